# Runs the nightly tests with all others but those for a release. It installs the newest versions of
# the Python dependencies, so that we notice a release that breaks modelcheck.
# A second job fuzzes with new seeds. What it finds is a bug, but rarely one of the latest change.
# A third runs the quick tests under an imitation of macOS with 12 cores.
# This workflow is checked with actionlint, but it has not run on GitHub yet.
name: nightly
on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # The container and the steps are those of ci.yml, which explains them.
    container:
      image: python:3.14-bookworm
      options: --init --shm-size=2g --security-opt seccomp=unconfined
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bash .ci/run --full --unpinned

  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - run: python -m pip install --constraint .ci/constraints.txt -e '.[test]'
      - run: python -m tests.fuzz --minutes 60

  imitated-macos:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - run: python -m pip install --constraint .ci/constraints.txt -e '.[test]'
      # On macOS, the path of the temporary directory has a symbolic link.
      - run: mkdir "$RUNNER_TEMP/real" && ln -s real "$RUNNER_TEMP/link"
      - run: TMPDIR="$RUNNER_TEMP/link" PYTHONPATH="$PWD/.ci/imitate_macos" pytest -n 2
