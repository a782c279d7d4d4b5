"""MkDocs hooks: the search also works if the site is opened as files, without a web server.

A page from file:// may neither fetch the index nor start a worker from a file, but it may load a script. So each of them becomes a script.
Material's plug-in `offline` does the same, but loads a part of its code from the network."""

import json
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.plugins import event_priority
from mkdocs.structure.pages import Page


def on_page_markdown(markdown: str, page: Page, **_: object) -> None:
    # The changelog mentions nearly every term, and would push the pages of the manual down the list of results.
    if page.file.src_uri == "CHANGELOG.md":
        page.meta["search"] = {"exclude": True}


@event_priority(-100)  # after the search plug-in has written its index
def on_post_build(config: MkDocsConfig) -> None:
    site = Path(config.site_dir)
    (site / "search/search_index.js").write_text(f"var __index = {(site / 'search/search_index.json').read_text()};\n")  # The theme loads this.
    (worker,) = site.glob("assets/javascripts/workers/search.*.min.js")
    (site / "search/worker_source.js").write_text(f"var searchWorkerSource = {json.dumps(worker.read_text())};\n")
