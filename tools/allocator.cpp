/// How jemalloc works in this program; without it, as under sanitizers, nobody reads this.
///
/// What a busy moment needs is needed again in the next: a megabyte of replies per turn of the loop costs ten times as much if its pages
/// go back to the kernel after each. jemalloc keeps them for ten seconds. A thread of its own gives them back, since a node that has
/// become idle allocates nothing that would remind it.
///
/// The node's memory must not depend on its host. By default jemalloc has four arenas for each CPU, and where the kernel gives huge
/// pages to all memory, each arena takes megabytes. The tree's slabs ask for huge pages themselves.

extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "background_thread:true,max_background_threads:1,narenas:4,thp:never";
}
