# mkdocs build -f docs/site/mkdocs.yml      writes build/site; open its index.html
# mkdocs serve -f docs/site/mkdocs.yml      shows each change at once
#
# The site has the layout of the repository, so one link works in both. hooks.py finds the pages.
site_name: modelcheck
site_description: Explores every state a protocol can reach, and shows the shortest way it goes wrong
docs_dir: assets
exclude_docs: "!.*"    # pages link to .ci/ and .github/
site_dir: ../../build/site
hooks: [hooks.py]
watch: [.., ../../README.md]

nav:
  - Home: README.md
  - Tutorial: docs/tutorial/tutorial.md
  - How-to:
      - Install: docs/how-to/install.md
      - Set up an editor: docs/how-to/editors.md
      - Model common mechanisms: docs/how-to/patterns.md
      - Check a data pipeline: docs/how-to/pipelines.md
      - Use a coding agent: docs/how-to/agents.md
      - Check on every save: docs/how-to/watch.md
      - Draw a trace: docs/how-to/pictures.md
      - Ask why an action is disabled: docs/how-to/why-not.md
      - Find vacuous properties: docs/how-to/vacuity.md
      - Audit a model: docs/how-to/audit.md
      - Try larger instances: docs/how-to/grow.md
      - Handle state explosion: docs/how-to/scale.md
      - Compare designs: docs/how-to/matrix.md
      - Simulate: docs/how-to/simulate.md
      - Prove for every size: docs/how-to/prove.md
      - Write lemmas: docs/how-to/lemmas.md
      - Prove liveness: docs/how-to/ranks.md
      - Record counterexamples: docs/how-to/counterexamples.md
      - Test your code: docs/how-to/test-your-code.md
      - Is my handler exactly-once?: docs/how-to/exactly-once.md
      - Find races: docs/how-to/find-races.md
      - Check logs against a model: docs/how-to/check-logs.md
      - Check a recorded history: docs/how-to/check-histories.md
      - Run with pytest: docs/how-to/pytest.md
      - Run in CI: docs/how-to/ci.md
      - Skip unchanged checks: docs/how-to/cache.md
      - Export to TLA+: docs/how-to/tla.md
  - Reference:
      - Syntax sheet: docs/reference/syntax.md
      - The language: docs/reference/language.md
      - The library: specs/README.md
      - Property templates: docs/reference/templates.md
      - Library modules: docs/reference/modules.md
      - Stages of a pipeline: reference/stages.md
      - Histories: docs/reference/histories.md
      - Logs: docs/reference/logs.md
      - Recorded histories: docs/reference/recorded-histories.md
      - Audits: docs/reference/audit.md
      - Proofs: docs/reference/proofs.md
      - Driving a system: docs/reference/drive.md
      - Overlapping and interrupted calls: docs/reference/overlaps.md
      - Redelivery: docs/reference/redelivery.md
      - Reports: docs/reference/reports.md
      - Commands: reference/commands.md
      - Debugging options: docs/reference/debugging.md
      - Diagnostics: reference/diagnostics.md
      - JSON: docs/reference/json.md
      - Python API: docs/reference/api.md
      - The skill for coding agents: docs/SKILL.md
      - Glossary: docs/reference/glossary.md
      - Changelog: CHANGELOG.md
  - Explanation:
      - What a verdict means: docs/explanation/guarantees.md
      - Bugs found in released libraries: docs/explanation/bugs-found.md
      - Overview: docs/explanation/overview.md
      - The native engine: docs/explanation/engine.md
      - Symmetry reduction: docs/explanation/symmetry.md
      - Benchmarks: benchmarks/README.md
      - Speed of the search: benchmarks/search/README.md
      - Speed of proofs: benchmarks/proofs/README.md
      - Speed on real code: benchmarks/real_code/README.md
      - Architecture: ARCHITECTURE.md
      - The source: docs/explanation/reading.md
      - Contributing: CONTRIBUTING.md
      - Security: SECURITY.md
  - Examples:
      - The tour: docs/generated/tour.md
      - 导览 (Chinese): docs/generated/tour.zh.md
      - Pictures: counterexamples/gallery.md
      - Failures by system: counterexamples/README.md
      - Mechanisms and claims: docs/generated/mechanisms.md
      - What is checked and proved: docs/generated/systems.md
      - Models: protocols/README.md
      - Real systems:
          - Overview: examples/README.md
          - A sink on SQLite: examples/sqlite_sink/README.md
          - A fenced leader: examples/fenced_leader/README.md
          - Two-phase commit: examples/two_phase_commit/README.md
          - The locks of redis-py: examples/redis_lock/README.md
          - The job queue rq: examples/rq_jobs/README.md
          - Raft in PySyncObj: examples/pysyncobj_raft/README.md
          - Flink's database sink: examples/flink_sink/README.md
          - Spark Structured Streaming: examples/spark_query/README.md
          - Kafka transactions: examples/kafka_transactions/README.md
          - Kafka Streams: examples/kafka_streams/README.md
          - Flink's KafkaSink: examples/flink_kafka_sink/README.md
          - Three pipelines: examples/pipelines/README.md
          - Real outcomes of pipelines: examples/pipelines/outcomes/README.md

# A page of docs/ that is missing above fails the build, and so does a broken link or anchor.
strict: true
not_in_nav: |
  *
  !/docs/**/*.md
  *.model.md
  *.yml.md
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
