"""The compiler's libstdc++ and libgcc_s, as cmake/runtime.cmake has put them into a build directory. No Debian package owns them."""

import re
import shutil
from pathlib import Path

from system import output


def cached(build: Path, variable: str) -> str:
    value: str = re.findall(rf"(?m)^{variable}:\w+=(.*)", (build / "CMakeCache.txt").read_text())[0]
    return value


class GccRuntime:
    name = "gcc-runtime"

    def __init__(self, build: Path) -> None:
        self.libraries = sorted(build.glob("lib/troupe/*"))
        if not self.libraries:
            raise SystemExit(f"{build}/lib/troupe has no libraries: build the target troupe_private_libraries")
        self.notice = build / "gcc-runtime-license.txt"
        self.version = output(cached(build, "CMAKE_CXX_COMPILER"), "-dumpfullversion").strip()

    def copy_to(self, directory: Path) -> None:
        for library in self.libraries:
            shutil.copy(library, directory)
