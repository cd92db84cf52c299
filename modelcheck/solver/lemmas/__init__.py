"""Finds lemmas. The rest of the package uses only these names.

judge_pdr      proves an argument `by pdr`
suggest_lemma  suggests a lemma after a failed induction, from a `Sample` of reachable states
"""

from modelcheck.solver.lemmas.pdr import judge_pdr
from modelcheck.solver.lemmas.suggest import Sample, suggest_lemma

__all__ = ["Sample", "judge_pdr", "suggest_lemma"]
