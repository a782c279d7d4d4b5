# `./dev docs` builds this site. pages.py adds the pages, and takes the navigation from docs/README.md.
site_name: Troupe
docs_dir: static
site_dir: ../../build/site
strict: true
use_directory_urls: false  # so that links work without a web server
hooks: [pages.py, github_markdown.py, offline_search.py]
plugins:
  - search:  # A hyphen or a dot within a word does not separate, so that log-retain-bytes is one word.
      separator: '&[#\w]+;|[^\w.&-]+|(?<!\w)[.-]+|[.-]+(?!\w)'
extra_css: [manual.css]
extra:
  generator: false
  polyfills: [search/worker_source.js, search_worker.js]  # Unlike extra_javascript, these run before the theme's script.
theme:
  name: material
  font: false  # the theme would load its fonts from Google
  features: [navigation.sections, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
markdown_extensions:
  - toc: {permalink: true}
