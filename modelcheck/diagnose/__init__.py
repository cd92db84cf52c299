"""Works out reasons: why a predicate is false, an action disabled, a property vacuous."""
