@0xe7c2a94d15b3f608;
# The calls of typed_data.cpp.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("values");

struct All {
  text @0 :Text;
  int8 @1 :Int8;
  int16 @2 :Int16;
  int32 @3 :Int32;
  int64 @4 :Int64;
  uint8 @5 :UInt8;
  uint16 @6 :UInt16;
  uint32 @7 :UInt32;
  uint64 @8 :UInt64;
  float64 @9 :Float64;
  flag @10 :Bool;
  nothing @11 :Void;
  list @12 :List(All);
  voids @13 :List(Void);
}
