"""From a syntax tree to a model: names, types, and the settings of a check."""
