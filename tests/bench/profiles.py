"""profiles.py: where the processors' time goes under the loads that miss their aims. It needs Debian's linux-perf, the right
to profile the kernel, and what `./dev bench` has built."""
import collections
import concurrent.futures
import os
import shutil
import subprocess
import sys

import points
import servers
import tables

LOADS = {**{name: words for name, words in points.LOADS.items() if not name.startswith("get")}, "churn": "--ephemeral-churn",
         "sessions": "--sessions 100000 --hang-up --timeout 40000"}
# The first that fits one of the kernel's frames.
KERNEL = {"new pages": ("post_alloc_hook", "page_fault"), "disk": ("sys_fdatasync", "sys_pwrite", "sys_writev", "ext4_", "blk_"),
          "network": ("sys_send", "sys_recv", "sys_accept", "sys_connect", "sock_close")}
LIBRARIES = {"LMDB": "liblmdb", "Cap'n Proto": "libcapnp", "CAF": "libcaf", "Troupe": "/troupe)"}
COLUMNS = ["idle", *KERNEL, "other kernel", *LIBRARIES, "libc, allocator", "load generator"]


def column_of(program, frames):
    if program == "swapper":
        return "idle"
    if "[kernel." in frames[0]:
        stack = "".join(frames)
        return next((name for name, signs in KERNEL.items() if any(sign in stack for sign in signs)), "other kernel")
    if program == "zkload":
        return "load generator"
    return next((name for name, sign in LIBRARIES.items() if sign in frames[0]), "libc, allocator")


def profile(machine, words):
    """Cells: the parts of all samples, and that of the busiest of Troupe's functions."""
    ensemble = machine.troupe(fresh=True)
    data = os.path.join(machine.scratch, "perf.data")
    with concurrent.futures.ThreadPoolExecutor() as beside:
        load = beside.submit(servers.zkload, ensemble, *words.split(), "--seconds", 10)
        subprocess.run(["perf", "record", "-q", "-e", "cpu-clock", "-F", "1999", "-a", "-g", "-D", "4000", "-o", data, "sleep", "9"], check=True)
    load.result()
    text = subprocess.check_output(["perf", "script", "-i", data, "-F", "comm,ip,sym,dso"], text=True)
    parts, functions = collections.Counter(), collections.Counter()
    for sample in text.strip().split("\n\n"):
        program, *frames = sample.strip().splitlines()
        column = column_of(program.strip(), frames or [""])
        parts[column] += 1
        if column == "Troupe":
            functions[frames[0].split(maxsplit=1)[1]] += 1
    counts = [*(parts[column] for column in COLUMNS), max(functions.values())]
    return ["%.0f" % (100 * count / parts.total()) for count in counts]


def main():
    if sys.argv[1:] or not shutil.which("perf"):
        sys.exit(__doc__)
    with servers.Machine(3, with_zookeeper=False) as machine:
        rows = [[name, *profile(machine, words)] for name, words in LOADS.items()]
    print(tables.table(["% of both cores", *COLUMNS, "Troupe's busiest function"], rows))


if __name__ == "__main__":
    main()
