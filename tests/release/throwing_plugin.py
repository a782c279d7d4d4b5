"""For the tests that load throwing_plugin.cpp into a packed node."""

import re
import shutil

from artifacts import BUILD, run

NEWEST_VERSION_OF_DEBIAN_12 = 30
# A line of sh. It succeeds if the node has caught the plug-in's exception, and still writes afterwards.
CALL = "{cli} create /zookeeper/call/test.throw 2>&1 | grep -i 'not *empty' && {cli} create /after-the-exception"


def copy_to(directory):
    """As throwing.so."""
    plugin = BUILD / "release/tests/release/libthrowing_plugin.so"
    needed = re.findall(r"GLIBCXX_3\.4\.(\d+)", run("readelf", "--version-info", plugin))
    assert max(map(int, needed)) > NEWEST_VERSION_OF_DEBIAN_12, "the plug-in must need the private libstdc++"
    shutil.copy(plugin, directory / "throwing.so")
