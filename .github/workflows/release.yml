# Tests a tagged commit, builds it, and publishes the wheel and the source archive.
# This workflow is checked with actionlint, but it has not run on GitHub yet.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - name: Compare the tag with the version and the changelog
        run: |
          version="${GITHUB_REF_NAME#v}"
          grep --line-regexp --fixed-strings "version = \"$version\"" pyproject.toml
          grep --extended-regexp "^## $version, [0-9]{4}-[0-9]{2}-[0-9]{2}$" CHANGELOG.md
      # This builds the wheel from the source archive, so the smoke test covers both.
      - run: python -m pip install build && python -m build
      - run: python -m pip install dist/*.whl pytest && python .ci/smoke.py
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist

  # A job of its own, so that no test and no dependency runs with the right to publish.
  publish:
    needs: [test, build]
    runs-on: ubuntu-latest
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
