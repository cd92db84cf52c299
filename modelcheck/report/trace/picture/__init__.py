"""Pictures of a trace: `data` defines their content, `build` computes it, the others draw it."""
