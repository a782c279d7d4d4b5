"""An image under buildah, for tests that need its files and no engine: a root for the stand-in kubelet, or another architecture."""

import json
import pathlib

import artifacts
from artifacts import MACHINE, VERSION, run


class LoadedImage:
    def __init__(self, *source):
        """`source`: the arguments of `buildah pull`, for another image than the packed one."""
        storage = artifacts.scratch()
        self.buildah = ["buildah", f"--root={storage}/root", f"--runroot={storage}/run", "--storage-driver=vfs"]
        source = source or ["docker-archive:" + str(artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.tar"))]
        self.id = run(*self.buildah, "pull", "--quiet", *source).strip()
        self.config = json.loads(run(*self.buildah, "inspect", "--type=image", self.id))["Docker"]["config"]
        self.files = pathlib.Path(run(*self.buildah, "mount", self.create()).strip())

    def create(self):
        return run(*self.buildah, "from", "--pull-never", self.id).strip()
