"""Every shipped module can be used in a proof for any size, and its lemmas are inductive.

Each file in `module_proofs/` calls the operations of a module with arbitrary arguments, so a lemma
that is proved there does not depend on a well-behaved protocol.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck.resolve.declarations.module_uses import module_uses
from modelcheck.resolve.proof import open_proof
from modelcheck.running.proofs import run_proofs
from tests.markers import nightly_if
from tests.protocols.templates.test_templates import shipped

FILES = sorted(Path(__file__).with_name("module_proofs").glob("*.model"))


@pytest.mark.nightly
def test_every_module_and_every_lemma_has_a_proof() -> None:
    used = set()
    for path in FILES:
        file = modelcheck.load(path).resolved
        used |= {module_use.template.name for module_use in module_uses(file.module)}
        line, *_ = open_proof(file, "Lemmas").arguments
        assert list(line.names) == file.proof_table.template_lemmas, path.name
    assert used == {name for name, template in shipped().items() if template.members}


@pytest.mark.parametrize(
    "name", nightly_if(lambda name: name not in ("rpc", "sql"), [path.stem for path in FILES])
)
def test_the_lemmas_of_a_module_are_proved(name: str) -> None:
    (result,) = run_proofs(modelcheck.load(FILES[0].with_stem(name)))
    assert result, modelcheck.describe(result)


@pytest.mark.nightly
@pytest.mark.parametrize("level", ["RepeatableRead", "Serializable"])
def test_the_lemmas_of_sql_are_proved_at_the_other_isolation_levels(level: str) -> None:
    (result,) = run_proofs(modelcheck.load(FILES[0].with_stem("sql")), settings={"LEVEL": level})
    assert result, modelcheck.describe(result)
