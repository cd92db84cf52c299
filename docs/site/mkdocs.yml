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

# A section with the title of a heading in docs/README.md begins with the pages that are listed
# there (see navigation.py). The pages below are those that the index does not list.
nav:
  - Home: README.md
  - Contents: docs/README.md
  - Start here: []
  - More guides: []
  - Reference:
      - The language: []
      - Commands and results:
          - Commands: reference/commands.md
          - Diagnostics: reference/diagnostics.md
  - Data pipelines:
      - Stages of a pipeline: reference/stages.md
  - Tests of real code: []
  - Examples:
      - Pictures: counterexamples/gallery.md
      - Real systems:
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
  - Project:
      - Speed of the search: benchmarks/search/README.md
      - Speed of proofs: benchmarks/proofs/README.md
      - Speed on real code: benchmarks/real_code/README.md

# A page of docs/ that is missing from the index fails the build, and so does a broken link or anchor.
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
