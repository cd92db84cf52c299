"""Finds lemmas. The rest of the package uses only these names.

judge_pdr      proves an argument `by pdr`
suggest_lemma  suggests a lemma after a failed induction, from the states that were `Seen`
"""

from modelcheck.solver.lemmas.pdr import judge_pdr
from modelcheck.solver.lemmas.suggest import Seen, suggest_lemma

__all__ = ["Seen", "judge_pdr", "suggest_lemma"]
