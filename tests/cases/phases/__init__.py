"""The order, budgets and stops of the phases of a check. The models are model-written."""
