# SPDX-License-Identifier: Apache-2.0
# The manual as a site: mkdocs build --strict -f deploy/manual/mkdocs.yml
# The navigation is the index page, docs/README.md; see site_hooks.py.
site_name: presenced
docs_dir: ../../docs
site_dir: ../../build/manual
use_directory_urls: false
hooks: [site_hooks.py]
theme:
  name: readthedocs
  highlightjs: false  # it would be loaded from another site
  custom_dir: theme
extra_css: [manual.css]
markdown_extensions:
  - sane_lists
  - toc: {permalink: true}
