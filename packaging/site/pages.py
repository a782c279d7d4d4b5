"""MkDocs hooks: the site has the documents that the packages install, and its navigation is the index of the manual."""

import logging
import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.nav import Navigation

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"
ENTRY = re.compile(r"- \[([^]]+)\]\(([^)#]+)\)")
log = logging.getLogger("mkdocs.troupe")


def installed_documents() -> list[Path]:
    names = re.findall(r"(?m)^[^#\n].*", (ROOT / "packaging/documents.txt").read_text())
    return [path for name in names for path in (ROOT / name, *sorted((ROOT / name).rglob("*"))) if path.is_file()]


def on_config(config: MkDocsConfig) -> None:
    """Each heading of the index is a section, and each list item that begins with a link is a page of that section."""
    navigation: list[dict] = [{"Overview": "README.md"}, {"Contents": INDEX}]
    section = subsection = navigation
    for line in (ROOT / INDEX).read_text().splitlines():
        if line.startswith("## "):
            section = subsection = []
            navigation.append({line[3:]: section})
        elif line.startswith("### "):
            subsection = []
            section.append({line[4:]: subsection})
        elif entry := ENTRY.match(line):
            subsection.append({entry[1]: posixpath.normpath(posixpath.join("docs", entry[2]))})
    config["nav"] = navigation


def on_files(files: Files, config: MkDocsConfig) -> None:
    for path in installed_documents():
        files.append(File(str(path.relative_to(ROOT)), str(ROOT), config["site_dir"], config["use_directory_urls"]))


def on_nav(nav: Navigation, config: MkDocsConfig, files: Files) -> None:
    listed = {page.file.src_uri for page in nav.pages}
    for file in files.documentation_pages():
        if file.src_uri not in listed:
            log.warning(f"{file.src_uri} is missing in the navigation; add it to a list in {INDEX}")
