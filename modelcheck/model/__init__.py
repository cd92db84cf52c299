"""The data that all engines share: types, terms, models, traces and outcomes."""
