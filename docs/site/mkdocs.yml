# mkdocs build -f docs/site/mkdocs.yml      writes build/site; open its index.html
# mkdocs serve -f docs/site/mkdocs.yml      shows each change at once
#
# The site has the layout of the repository, so one link works in both. hooks.py finds the pages.
site_name: modelcheck
site_description: Explores every state a protocol can reach, and shows the shortest way it goes wrong
docs_dir: assets
exclude_docs: "!.*"    # pages link to .ci/
site_dir: ../../build/site
hooks: [hooks.py]
watch: [.., ../../README.md]

nav:
  - Start:
      - Home: README.md
      - Tutorial: docs/tutorial.md
      - Patterns: docs/patterns.md
      - Reading a report: docs/reports.md
      - What a verdict means: docs/guarantees.md
  - Language:
      - The language: docs/language.md
      - Property templates: docs/templates.md
      - Parts to build with: docs/parts.md
      - Histories: docs/histories.md
  - How to:
      - Install: docs/install.md
      - Set up an editor: docs/editors.md
      - Check on every save: docs/watch.md
      - Draw a trace: docs/pictures.md
      - Ask why a step is disabled: docs/why-not.md
      - Find vacuous properties: docs/vacuity.md
      - Try larger instances: docs/grow.md
      - Run a large search: docs/scale.md
      - Try every combination: docs/matrix.md
      - Simulate: docs/simulate.md
      - Prove for every size: docs/prove.md
      - Prove liveness: docs/ranks.md
      - Record counterexamples: docs/counterexamples.md
      - Run with pytest: docs/pytest.md
      - Run in CI: docs/ci.md
      - Skip unchanged checks: docs/cache.md
  - Tour:
      - The tour: docs/tour.md
      - 导览 (Chinese): docs/tour.zh.md
  - Gallery:
      - Pictures: counterexamples/gallery.md
      - All counterexamples: counterexamples/README.md
      - Mechanisms and claims: docs/mechanisms.md
      - Models: protocols/README.md
  - Reference:
      - Commands: reference/commands.md
      - Diagnostics: reference/diagnostics.md
      - JSON: docs/json.md
      - Python: docs/api.md
      - Changelog: CHANGELOG.md
  - How it works:
      - Overview: docs/overview.md
      - The native engine: docs/engine.md
      - Symmetry reduction: docs/symmetry.md
      - Benchmarks: benchmarks/README.md
      - The source: docs/reading.md
      - Contributing: CONTRIBUTING.md
      - Security: SECURITY.md

# A page of docs/ that is missing above fails the build, and so does a broken link or anchor.
strict: true
not_in_nav: |
  *
  !/docs/*.md
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false
  favicon: icon.svg
  icon:
    logo: material/source-branch-check
  features:
    - content.code.copy
    - navigation.footer
    - navigation.tabs
    - navigation.top
    - toc.follow
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      accent: custom
      toggle: {icon: material/weather-night, name: Switch to dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      accent: custom
      toggle: {icon: material/weather-sunny, name: Switch to light colours}

extra_css: [site.css]
extra:
  generator: false
  homepage: index.html
  polyfills: [iframe-worker.js]

plugins: [search, offline]

markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The anchors that headings have in the repository.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
