"""The parser, which turns source text into a syntax tree, and the source formatter."""
