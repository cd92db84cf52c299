# Runs .ci/run on every pull request and on every push to main.
# This workflow is checked with actionlint, but it has not run on GitHub yet.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:    # by release.yml
permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # The tests are developed on Debian 12. Steps in a container run as root, which .ci/run
      # needs to install Debian packages.
      image: python:3.14-bookworm
      # --init reaps the orphaned processes of tests that kill a command. Ray keeps its objects in
      # shared memory. Docker's seccomp profile forbids `setarch -R`, which the sanitizer tests use.
      options: --init --shm-size=2g --security-opt seccomp=unconfined
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The checkout belongs to the runner's user, not to root, and one test clones it.
      - run: git config --global --add safe.directory '*'
      # Debian 12's own Node.js is too old for vsce, which packs the VS Code extension.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # .ci/run installs actionlint and Neovim with micromamba.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bash .ci/run
