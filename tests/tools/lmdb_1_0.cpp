/// With LD_PRELOAD, makes the installed LMDB report the release 1.0.1.

extern "C" const char* mdb_version(int* major, int* minor, int* patch) {
  *major = 1;
  *minor = 0;
  *patch = 1;
  return "LMDB 1.0.1";
}
