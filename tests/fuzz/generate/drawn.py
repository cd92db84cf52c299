"""From a seed to a model. It is drawn, not searched: what its checks expect may be wrong."""

from __future__ import annotations

import re
from collections.abc import Iterator

from modelcheck.core.model.model import Check, Model
from modelcheck.support.diagnostics import SpecError

from .chance import Stuck
from .checks import check_lines, expectations, own_lines, settings
from .draft import Block, Draft
from .generated import MAIN, Generated
from .layout import text_of
from .loading import fixed, resolve_files
from .model import behaviour, claims
from .proofs import declare_proof

_ATTEMPTS = 20
_PROTOCOL = "Drawn"
_RARE = ("possible", "liveness", "refines", "lemma", "use")
"""More of these are kept."""
_CLAIMS = ("invariant", "lemma", "step", "reachable", "possible", "liveness", "use", "refines")


def generate(seed: int) -> Generated:
    """The model of this seed: a few hundredths of a second."""
    for attempt in range(_ATTEMPTS):
        try:
            return _drawn(seed, attempt)
        except Stuck:
            continue
    raise AssertionError(f"nothing came of {_ATTEMPTS} attempts for the seed {seed}")


def draft(seed: int) -> Model | None:
    """A model with more properties than a file has; None if nothing came of it."""
    try:
        d = behaviour(seed, 0)
        chosen = settings(d, base=True)
        claims(d)
        return fixed(_closed(d, chosen)).model
    except Stuck, SpecError:
        return None


def _drawn(seed: int, attempt: int) -> Generated:
    d = behaviour(seed, attempt)
    claims(d)
    _drop_claims(d)
    if _has_dependent_calls(d):
        raise Stuck
    chosen = settings(d, base=True)
    if d.has("axiom") and not _is_accepted(d, chosen):  # it is false for what is set
        d.blocks = [block for block in d.blocks if block.word != "axiom"]
    if d.chance.feature("proof", 0.95 if d.has("lemma") else 0.4):
        _prove(d, chosen)
    blocks = [*d.blocks, *_checks(d, chosen)]
    return Generated(seed, _files(d, blocks, laid_out=True), attempt)


def _drop_claims(d: Draft) -> None:
    """Keep a few of the properties: of many, some are false in nearly every model."""
    claimed = [block for block in d.blocks if block.word in _CLAIMS]
    kept = d.chance.some(claimed, 1, 3)
    kept += [block for block in claimed if block.word in _RARE and d.chance.roll(0.7)]
    kept += [block for block in claimed if " on " in block.lines[0] and d.chance.roll(0.3)]
    if d.chance.roll(0.12):  # so that some models hold
        kept = [block for block in kept if block.word == "invariant"][:1]
    d.blocks = [block for block in d.blocks if block not in claimed or block in kept]


def _has_dependent_calls(d: Draft) -> bool:
    """Whether the resolver rejects the order of some module calls and crashes.

    Statements are drawn without regard to that rule, which `fuzz/modules` tests. Any other
    rejection is left for the tests to find.
    """
    files = _files(d, d.blocks)
    if not re.search(r"\blose |\.put\(", files[MAIN]):
        return False
    try:
        resolve_files(files)
    except SpecError as error:
        return any(each.id == "dependent-calls" for each in error.diagnostics)
    return False


def _is_accepted(d: Draft, chosen: dict[str, str]) -> bool:
    """Whether the file may be checked under these settings."""
    try:
        _closed(d, chosen)
    except SpecError:
        return False
    return True


def _closed(d: Draft, chosen: dict[str, str]) -> Check:
    """The file under these settings. Raises SpecError."""
    lines = check_lines("probe", None, chosen, [], ["holds"])
    return resolve_files(_files(d, [*d.blocks, Block("check", "probe", tuple(lines))])).check(
        "probe"
    )


def _prove(d: Draft, chosen: dict[str, str]) -> None:
    """A proof, if the file has one to offer; of what may not be left open nothing is."""
    before = list(d.blocks)
    for leaves_open in (True, False):
        if declare_proof(d, chosen, leaves_open=leaves_open) and _is_accepted(d, chosen):
            return
        d.blocks = list(before)


def _files(d: Draft, blocks: list[Block], *, laid_out: bool = False) -> dict[str, str]:
    if laid_out:
        return {MAIN: text_of(d.chance, _PROTOCOL, blocks), **d.others}
    plain = "\n\n".join("\n".join(block.lines) for block in blocks)
    return {MAIN: f"protocol {_PROTOCOL}\n\n{plain}\n", **d.others}


# --- checks ------------------------------------------------------------------------


def _checks(d: Draft, chosen: dict[str, str]) -> Iterator[Block]:
    kinds = dict(_kinds(d))
    first = "small"
    yield _check(first, check_lines(first, None, chosen, [], expectations(d, kinds)))
    for name in d.chance.some(["other", "wide", "calm"], 0, 2):
        like = first if d.chance.feature("like", 0.5) else None
        others = settings(d, base=False)
        if like is not None and d.chance.roll(0.5):
            names = d.chance.some(list(others), 0, len(others))
            others = {key: others[key] for key in names}
        if not d.has("axiom") or _is_accepted(d, {**(chosen if like else {}), **others}):
            yield _check(
                name, check_lines(name, like, others, own_lines(d), expectations(d, kinds))
            )


def _check(name: str, lines: list[str]) -> Block:
    return Block("check", name, tuple(lines))


def _kinds(d: Draft) -> Iterator[tuple[str, str]]:
    """The kind of each property, by its name."""
    for block in d.blocks:
        if block.word == "use":
            yield from _parts(d, block)
        elif block.word in _CLAIMS:
            yield block.name, block.word


def _parts(d: Draft, use: Block) -> Iterator[tuple[str, str]]:
    """The same of the parts of a template."""
    texts = ["\n".join(block.lines) for block in d.blocks if block.word == "template"]
    name = re.match(r"use (\w+)", use.lines[0])
    assert name is not None
    for text in [*texts, *d.others.values()]:
        _, found, body = text.partition(f"template {name[1]}(")
        if found:
            for kind, part in re.findall(r"^  (\w+).* (\w+)$", body.partition("\n\n")[0], re.M):
                if kind != "use" and part[0].isupper():
                    yield f"{use.name}.{part}", kind
