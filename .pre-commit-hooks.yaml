- id: modelcheck-format
  name: modelcheck format
  description: Formats the specifications that have changed.
  entry: modelcheck format
  language: python
  files: \.model$

# Not only the files that have changed: others may import them.
- id: modelcheck-check
  name: modelcheck check
  description: Checks the files or directories that you name in `args`, when a specification has changed.
  entry: modelcheck check --paths-only
  language: python
  files: \.model$
  pass_filenames: false
