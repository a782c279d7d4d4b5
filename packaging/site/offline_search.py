"""MkDocs hook: the search also works if the site is opened as files, without a web server.

A page from file:// may neither fetch the index nor start a worker from a file, but it may load a script. So one script carries both,
and passes them to the theme in its variable `__search`."""

import json
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.plugins import event_priority


@event_priority(-100)  # after the search plug-in has written its index
def on_post_build(config: MkDocsConfig) -> None:
    site = Path(config["site_dir"])
    index = json.loads((site / "search/search_index.json").read_text())
    # The changelog mentions nearly every term, and would push the pages of the manual down the list of results.
    index["docs"] = [entry for entry in index["docs"] if not entry["location"].startswith("CHANGELOG.html#")]
    for entry in index["docs"]:
        if entry["location"] == "CHANGELOG.html":
            entry["text"] = ""
    worker, = site.glob("assets/javascripts/workers/search.*.min.js")
    (site / "search/offline.js").write_text(
        f"var __search = {{index: Promise.resolve({json.dumps(index)}),\n"
        f"  worker: URL.createObjectURL(new Blob([{json.dumps(worker.read_text())}]))}};\n")
