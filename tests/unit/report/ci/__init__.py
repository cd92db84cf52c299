"""CI reports, the GitHub action, the pre-commit hooks, and the examples in `docs/how-to/ci.md`.

Reports are validated with the real schemas and with Mermaid's parser, which `.ci/run` installs from
`tests/package.json`.
"""
