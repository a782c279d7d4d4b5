"""MkDocs hooks: pages are parsed by GitHub's parser, so that they look the same on the site and in the repository.

MkDocs' own parser differs in how lists are indented, and knows no code block inside a list item."""

import html
import logging
import re
from collections import Counter
from xml.etree import ElementTree

import cmarkgfm
import pygments
from markdown import Extension, Markdown
from markdown.util import Registry
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.pages import Page
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name
from pygments.util import ClassNotFound

FORMER_ANCHOR = re.compile(r'<a id="([^"]+)"></a>')
COMMENT = re.compile(r"<!--.*?-->", re.S)
log = logging.getLogger("mkdocs.troupe")


def to_html(text: str, options: int = 0) -> str:
    return cmarkgfm.markdown_to_html_with_extensions(text, options, ["table", "strikethrough", "autolink"])


def add_anchors(root: ElementTree.Element) -> None:
    """Gives each heading the id that it has on GitHub."""
    seen: Counter[str] = Counter()
    for heading in root.iter():
        if re.fullmatch("h[1-6]", heading.tag):
            name = re.sub(r"[^\w -]", "", "".join(heading.itertext()).lower()).replace(" ", "-")
            heading.set("id", f"{name}-{seen[name]}" if seen[name] else name)
            seen[name] += 1


def highlight(block: ElementTree.Element) -> None:
    code = block[0]
    try:
        lexer = get_lexer_by_name(code.get("class", "").removeprefix("language-"))
    except ClassNotFound:
        return
    tokens = pygments.highlight(code.text or "", lexer, HtmlFormatter(nowrap=True))
    block[0] = ElementTree.fromstring(f"<code>{tokens}</code>")
    block.set("class", "highlight")


def parse(lines: list[str]) -> ElementTree.ElementTree:
    # MkDocs fails on an element `a` without `href`.
    text = FORMER_ANCHOR.sub(r'<span id="\1"></span>', "\n".join(lines))
    root = ElementTree.fromstring(f"<div>{COMMENT.sub('', to_html(text, cmarkgfm.Options.CMARK_OPT_UNSAFE))}</div>")
    add_anchors(root)
    for block in list(root.iter("pre")):
        highlight(block)
    return ElementTree.ElementTree(root)


class GitHubParser(Extension):
    def extendMarkdown(self, md: Markdown) -> None:
        md.preprocessors = Registry()
        md.parser.parseDocument = parse  # type: ignore[assignment]  # Python-Markdown has no hook for the whole parser.
        md.treeprocessors.deregister("inline")
        md.treeprocessors.deregister("prettify")


def on_config(config: MkDocsConfig) -> None:
    config["markdown_extensions"].append(GitHubParser())


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Reports text that GitHub would drop without notice: a `<word>` outside code, and the excess cells of a table's row."""
    text = COMMENT.sub(lambda comment: "\n" * comment[0].count("\n"), FORMER_ANCHOR.sub("", markdown))
    rendered = to_html(text, cmarkgfm.Options.CMARK_OPT_SOURCEPOS)
    if dropped := re.search(r"(.{0,60})<!-- raw HTML omitted -->", rendered):
        before = html.unescape(re.sub(r"^[^<]*>|<[^>]*>", "", dropped[1]))
        raise SystemExit(f"{page.file.src_uri}: the <...> after '{before}' is read as HTML; put it in backticks")
    lines = text.split("\n")
    for number, row in re.findall(r'<tr data-sourcepos="(\d+):[^>]*>(.*?)</tr>', rendered, re.S):
        cells = len(re.split(r"(?<!\\)\|", lines[int(number) - 1].strip())) - 2
        if cells != len(re.findall("<t[dh]", row)):
            log.warning(f"{page.file.src_uri}:{number}: this row has another number of cells than its table; write \\| for a | in a cell")
    return markdown
