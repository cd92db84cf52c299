"""The Python API: load a model file, then run its checks, simulations and proofs.

    >>> import modelcheck
    >>> outcome = modelcheck.check("fencing/fenced_leader", "read_before_fence")
    >>> outcome.verdict, outcome.as_expected
    ('violated', True)

The stages are decode, parse, resolve, instantiate, search. Each raises
`SpecError` with everything it has found wrong, or hands on a result that the
next one can rely on.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from math import prod
from pathlib import Path
from typing import TYPE_CHECKING, Unpack, overload

from attrs import evolve

from modelcheck import import_paths, shipped
from modelcheck.diagnostics import Collector, Diagnostic, SpecError, hint
from modelcheck.lazy_attrs import frozen
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check, ExpectHolds, ExpectProperty, has_only_scenarios
from modelcheck.model.settings import Settings, SettingsLike, as_names
from modelcheck.recursion import deep_recursion, under_users_limit
from modelcheck.results.outcome import Outcome
from modelcheck.running.file import CheckOrigin, LoadedFile
from modelcheck.running.long_chains import rejecting_long_chains
from modelcheck.running.search import ENGINES as ENGINES
from modelcheck.running.search import scenario_results
from modelcheck.source import Source, Span

if TYPE_CHECKING:
    from modelcheck.api.check_keywords import CheckKeywords
    from modelcheck.model.capacities import Inferred
    from modelcheck.model.proof_scope import ChosenScope
    from modelcheck.model.view import Change
    from modelcheck.native.simulation.simulate import SimulationOptions
    from modelcheck.parse import tree
    from modelcheck.resolve.file import CheckInfo, ProofInfo, Read, ResolvedFile
    from modelcheck.resolve.symbols.uses import Uses
    from modelcheck.results.matrix import Axis, Cell
    from modelcheck.results.proof import ProofResult, ProofResults
    from modelcheck.results.sample import SimulationResult
    from modelcheck.running.result import FileResult
    from modelcheck.solver.queries import ProofOptions

_MOST_CELLS = 10_000


@frozen
class File:
    """A parsed and resolved model file, from which checks can be instantiated.

    Iterating goes through the names of its checks, and `file[name]` is a check.

    >>> file = load("fencing/fenced_leader")
    >>> file.protocol, list(file)
    ('FencedLeader', ['fenced', 'read_before_fence', 'reused_token'])
    """

    path: str
    resolved: ResolvedFile

    @property
    def protocol(self) -> str | None:
        """The protocol's name, None for a library."""
        return self.resolved.protocol

    @property
    def syntax(self) -> tree.File:
        """The file's syntax tree."""
        assert self.resolved.module.file is not None
        return self.resolved.module.file

    @property
    def about(self) -> str:
        """The first paragraph of the file's doc comment, in one line; "" without one.

        >>> load("fencing/fenced_leader").about.partition(":")[0]
        'Fencing tokens'
        """
        return " ".join((self.syntax.doc or "").split("\n\n")[0].split())

    @property
    def checks(self) -> tuple[CheckInfo, ...]:
        """The descriptions of the file's checks, in source order."""
        return self.resolved.checks

    @property
    def proofs(self) -> tuple[ProofInfo, ...]:
        """The descriptions of the file's proofs, in source order."""
        return self.resolved.proofs

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """The warnings that were found while resolving the file."""
        return self.resolved.warnings

    @property
    def reachable(self) -> frozenset[str]:
        """The names of the file's own `reachable` properties."""
        from modelcheck.parse import tree

        declared = self.syntax.declarations
        return frozenset(each.name.name for each in declared if isinstance(each, tree.Reachable))

    @property
    def properties(self) -> frozenset[str]:
        """The names of the file's properties, not including deadlock and runtime errors."""
        return frozenset(self.resolved.table.properties)

    def __iter__(self) -> Iterator[str]:
        return iter(each.name for each in self.checks)

    def require_checks(self) -> None:
        """Raises SpecError if the file has no checks: running nothing must not count as success.

        >>> load("fencing/fenced_leader").require_checks()
        """
        from modelcheck.report.usage_errors import no_checks

        if not self.checks:
            library = self.protocol is None
            raise SpecError([no_checks(self.path, library=library, unset=self.resolved.unset)])

    def _info(self, name: str) -> CheckInfo:
        """Return the description of the check `name`. Raises SpecError."""
        for each in self.checks:
            if each.name == name:
                return each
        raise SpecError([unknown_check(name, [self])])

    @rejecting_long_chains()
    def proof_errors(self) -> tuple[Diagnostic, ...]:
        """Return the errors for which `prove` would reject a proof. They do not affect checks.

        >>> load("commit/two_phase").proof_errors()
        ()
        """
        from modelcheck.resolve.proof import open_proof

        errors: dict[object, Diagnostic] = {}
        for each in self.proofs:
            try:
                open_proof(self.resolved, each.name)
            except SpecError as spec_error:
                for error in spec_error.diagnostics:
                    errors.setdefault(error.order, error)
        return tuple(errors.values())

    def __getitem__(self, name: str) -> Check:
        """Instantiate the check `name` with the file's own settings. Raises SpecError."""
        return self.instance(name)

    @rejecting_long_chains()
    def instance(
        self,
        name: str,
        settings: SettingsLike = None,
        *,
        shown: Sequence[str] = (),
        private: bool = False,
        change: Change | None = None,
    ) -> Check:
        """Instantiate the check `name`, overriding some of its settings. Raises SpecError.

        settings  parameters and sorts by name, each with a number, a Boolean or the text of an
                  expression; or `Settings`, which can also remove rules and set fault budgets
        shown     expressions that traces show beside the state; they may name members, `n1.role`
        private   whether traces show the private variables of modules
        change    one of the `changes` of the check's model, which replaces an argument of a `use`

        Raises TypeError if `settings` has another shape, and ValueError if it has restrictions.

        >>> file = load("fencing/fenced_leader")
        >>> file.instance("fenced", {"Node": 1}).model.settings.values
        {'Node': 1, 'MAX_TOKEN': 2, 'MAX_VALUE': 2}
        >>> print(file.instance("fenced", Settings(budgets={"crash": 1})).model.settings)
        Node = 2, MAX_TOKEN = 2, MAX_VALUE = 2, faults crash = 1
        """
        from modelcheck.api.settings import as_overrides
        from modelcheck.parse import tree
        from modelcheck.parse.fragments import parse_term
        from modelcheck.resolve.instance import instantiate

        self._info(name)
        overrides = as_overrides(Settings.of(settings))
        if change is not None:
            for part in change.parts:
                value = parse_term(part.value, str(change))
                setting = tree.Identifier(part.setting, span=value.span)
                argument = tree.ValueBinding(setting, None, value, span=value.span)
                overrides = evolve(overrides, changed=(*overrides.changed, (part.module, argument)))
        terms = tuple((text, parse_term(text, f"--show {text}")) for text in as_names(shown))
        check = instantiate(self.resolved, name, evolve(overrides, shown=terms, private=private))
        if change is not None:  # the settings alone would not give this check again
            return check
        return evolve(check, origin=CheckOrigin(self, Settings.of(settings)))

    @property
    def rules(self) -> tuple[str, ...]:
        """The names of the rules that a check may remove.

        >>> load("zoo/commit_broadcast").rules
        ('tells_first',)
        """
        return tuple(self.resolved.table.rules)

    @property
    @deep_recursion()
    def rule_guards(self) -> dict[str, list[Span]]:
        """The lines of each of the file's own named rules that consists only of `when` lines.

        >>> file = load("zoo/commit_broadcast")
        >>> set(file.rule_guards) <= set(file.rules)
        True
        """
        from modelcheck.resolve.declarations.rules import rule_guards

        return rule_guards(self.resolved.module)

    @property
    def has_settings(self) -> bool:
        """True if the file has checks, and a module with a `setting` line that `matrix` can use."""
        from modelcheck.parse import tree
        from modelcheck.resolve.declarations.parts import parts_of

        parts = (each for each in parts_of(self.resolved.module) if each.outer is None)
        lines = (line for each in parts for line in each.template.declaration.presentation)
        return bool(self.checks) and any(isinstance(each, tree.SettingList) for each in lines)

    @deep_recursion()
    def axes(self, settings: SettingsLike = None) -> tuple[Axis, ...]:
        """Return the axes of the file's matrix that `settings` does not fix. Raises SpecError.

        >>> [axis.name for axis in load("streams/exactly_once_matrix").axes({"SINK": "Plain"})]
        ['MECHANISM', 'DETERMINISTIC']
        """
        from modelcheck.resolve.axes import axes

        given = Settings.of(settings).names
        return tuple(axis for axis in axes(self.resolved) if axis.name not in given)

    def matrix_axes(self, settings: SettingsLike = None) -> tuple[Axis, ...]:
        """Return the matrix axes like `axes`; raise SpecError if the matrix is empty or too large.

        >>> len(load("streams/exactly_once_matrix").matrix_axes())
        3
        """
        from modelcheck.report.usage_errors import no_axes, too_many_cells

        axes = self.axes(settings)
        if not axes or not self.checks:
            raise SpecError([no_axes(self.path, bool(self.checks))])
        if (total := prod(len(axis.values) for axis in axes)) > _MOST_CELLS:
            raise SpecError([too_many_cells(total)])
        return axes

    @deep_recursion()
    def cells(
        self,
        name: str,
        place: Sequence[str],
        settings: SettingsLike = None,
    ) -> tuple[Cell, ...]:
        """Return the matrix cells for `place`, one for each matching check. Raises SpecError.

        `place` has one value per axis. The check `name` comes first, the others in the order of the
        file. If no check has these values, the one cell is like the check `name`, and expects that
        everything holds. The rest is as for `instance`.

        >>> file = load("streams/exactly_once_matrix")
        >>> [each.check.name for each in file.cells("millwheel", ("KStreams", "true", "Plain"))]
        ['kafka_streams_plain']
        """
        from modelcheck.resolve.axes import set_apart
        from modelcheck.results.matrix import Cell

        given = Settings.of(settings)
        place = as_names(place)
        axes = (axis.name for axis in self.axes(given))
        own_settings = self._info(name).settings
        overrides = given | Settings.from_text(zip(axes, place, strict=True))
        wanted = set_apart(self.resolved, own_settings | overrides.excluding_faults())
        # A check without an `expect` line is not searched, so it has no verdict for a cell.
        searched = (e for e in self.checks if not has_only_scenarios(e.expectations))
        own = [e.name for e in searched if set_apart(self.resolved, e.settings) == wanted]
        # The check's own `faults`, `init` and `constraint` lines apply anyway, and each check
        # leaves out its own properties.
        values = evolve(own_settings.excluding_faults(), restrictions={}, properties={})
        replaced = values | overrides
        if own and not given.sets_faults:
            own.sort(key=lambda each: each != name)
            return tuple(Cell(place, self.instance(each, replaced), named=True) for each in own)
        check = evolve(self.instance(name, replaced), expectations=(ExpectHolds(),))
        return (Cell(place, check, named=False),)

    @deep_recursion()
    def unchanged_checks(self, settings: SettingsLike = None) -> tuple[str, ...]:
        """The names of the checks that already have these settings; none if they set faults.

        Values are compared as they are written.

        >>> load("streams/exactly_once_matrix").unchanged_checks({"FAILURES": 2})
        ('larger',)
        """
        from modelcheck.resolve.axes import set_apart

        given = Settings.of(settings)
        if given.sets_faults:
            return ()

        def is_unchanged(check: CheckInfo) -> bool:
            replaced = check.settings | given
            return set_apart(self.resolved, replaced) == set_apart(self.resolved, check.settings)

        return tuple(check.name for check in self.checks if is_unchanged(check))

    def prove(
        self,
        name: str | None = None,
        options: ProofOptions | None = None,
        settings: SettingsLike = None,
        *,
        waive: str | Iterable[str] = (),
    ) -> ProofResults:
        """Run the proof `name`, or all proofs, and return their results. Raises SpecError.

        settings  as for `instance`; fault budgets raise ValueError
        waive     as for the function `prove`

        >>> (result,) = load("tests/unit/solver/models/lock_server.model").prove()
        >>> result.verdict.value, result.proof.general
        ('proved', ('Client',))
        """
        return prove(self, name, options, settings=settings, waive=waive)


@rejecting_long_chains()
def interpreted_instance(
    file: File,
    name: str,
    settings: Settings,
    capacities: Mapping[Inferred, int],
) -> Check:
    """Instantiate a check for the interpreter alone, without the native engine's size limits.

    capacities  the sizes of inferred bounds; those that are missing get a default
    """
    from modelcheck.api.settings import as_overrides
    from modelcheck.resolve.instance import instantiate

    file._info(name)
    overrides = evolve(as_overrides(settings), interpreted=True)
    return instantiate(file.resolved, name, overrides, dict(capacities))


def sort_sizes(file: File, name: str) -> dict[str, int]:
    """Return the sizes that a check gives to the sorts, without building it. Raises SpecError."""
    from modelcheck.resolve.instance import sizes_and_budgets

    sizes, _ = sizes_and_budgets(file.resolved, name)
    return {each: size for each, size in sizes.items() if file.resolved.unset.get(each)}


def load(path: str | os.PathLike[str]) -> File:
    """Load a model file by its path or its shipped name. Raises SpecError.

    >>> load("fencing/fenced_leader").path
    'protocols/fencing/fenced_leader.model'
    >>> load("fencing/fence_leader")
    Traceback (most recent call last):
    modelcheck.diagnostics.SpecError: no file `fencing/fence_leader`
    """
    return load_file(shipped.find(path))


def load_file(path: Path) -> File:
    """Load the model file at exactly this path, without any lookup. Raises SpecError."""
    return load_source(read_source(path))


@deep_recursion()
def load_source(source: Source) -> File:
    """Load a model file from text in memory, reading its imports from disk. Raises SpecError."""
    from modelcheck.parse.stored import parse

    return load_parsed(source, parse(source))


def load_parsed(source: Source, parsed: tree.File) -> File:
    """Resolve a file that is already parsed, reading its imports from disk. Raises SpecError."""
    return load_tree(source, parsed, partial(_read_import, known={}))


@rejecting_long_chains()
def load_tree(source: Source, parsed: tree.File, read: Read, uses: Uses | None = None) -> File:
    """Resolve a file that is already parsed, using `read` for its imports. Raises SpecError."""
    from modelcheck.parse.tree import Import
    from modelcheck.resolve.file import resolve
    from modelcheck.resolve.symbols.uses import UNWANTED

    try:
        resolved = resolve(
            source, parsed, read, import_paths.importable, uses or UNWANTED, shipped.is_library
        )
    except SpecError as error:
        imports = [each for each in parsed.declarations if isinstance(each, Import)]
        origins = {name.name: each.path for each in imports for name in each.names}
        origins |= {each.path: each.path for each in imports if not each.names}
        raise import_paths.offering_local(error, source.path, origins) from None
    return File(source.path, resolved)


def read_source(path: Path) -> Source:
    """Read and decode a model file. Raises SpecError."""
    return decode(path.as_posix(), shipped.read(path))


def decode(path: str, data: bytes) -> Source:
    """Decode the bytes that were read from `path` as UTF-8 source text. Raises SpecError."""
    from modelcheck.parse.decode import decode

    return decode(path, data)


@deep_recursion()
def declared_names(source: Source, kind: str) -> list[str]:
    """Return the names of each "check" or "proof" that parses, whatever errors the file has."""
    from modelcheck.parse import tree
    from modelcheck.parse.parser import parse_partly

    wanted: type[tree.Check | tree.Proof] = tree.Check if kind == "check" else tree.Proof
    declarations = parse_partly(source, Collector()).declarations
    return [each.name.name for each in declarations if isinstance(each, wanted)]


@deep_recursion()
def format_source(source: Source) -> str:
    """Return a source text in canonical layout. Raises SpecError if it does not parse.

    All lines end as the first line of the source does: with LF or with CRLF.
    """
    from modelcheck.parse.formatter import format_text

    first_line, line_feed, _ = source.text.partition("\n")
    ending = "\r\n" if line_feed and first_line.endswith("\r") else "\n"
    return format_text(source).replace("\n", ending)


@overload
def check(
    subject: File | str | os.PathLike[str], name: None = None, **keywords: Unpack[CheckKeywords]
) -> FileResult: ...


@overload
def check(
    subject: File | str | os.PathLike[str], name: str, **keywords: Unpack[CheckKeywords]
) -> Outcome: ...


@overload
def check(subject: Check, **keywords: Unpack[CheckKeywords]) -> Outcome: ...


@rejecting_long_chains()
def check(
    subject: Check | File | str | os.PathLike[str],
    name: str | None = None,
    **keywords: Unpack[CheckKeywords],
) -> FileResult | Outcome:
    """Do what `modelcheck check` does, for all checks of a file or for one.

    subject   a path, the name of a shipped protocol, a loaded file, or a check of such a file
    name      the check to run. Without it, the result for a file is a `FileResult`
    keywords  the options of the command, with its defaults: `settings`, `states`, `depth`,
              `seconds`, `memory`, `disk`, `threads`, `keep_going`, `hunt`, `grow`, `vacuity`,
              `cache`, `checkpoint`, `cluster`, `engine`, `symmetry` and `trace_order`. `progress`
              is called now and then with the counts of a search, and ends it by returning true

    Raises SpecError if the file is invalid or has nothing to check, ValueError for an invalid
    option, and TimeoutError if `seconds` ends work that has no partial result, such as the
    evaluation of constants. A search that a limit stops has an outcome, which is never a success:

    >>> outcome = check("fencing/fenced_leader", "fenced", depth=3)
    >>> outcome.verdict, outcome.as_expected, outcome.limits[0].reason.name
    ('unfinished', None, 'DEPTH')
    """
    from modelcheck.api.check_keywords import runner_for

    file: LoadedFile
    if isinstance(subject, Check):
        if name is not None or keywords.get("settings") is not None:
            raise TypeError("a check has its name and settings; pass its file to choose others")
        if not isinstance(subject.origin, CheckOrigin):
            raise TypeError("the check must come from `file[name]` or `file.instance`")
        file = subject.origin.file
        keywords["settings"] = subject.origin.settings
        runner = runner_for(keywords)
        outcome = runner.run_instance(file, subject)
    else:
        runner = runner_for(keywords)
        loaded = subject if isinstance(subject, File) else load(subject)
        loaded.require_checks()
        file = loaded
        if name is None:
            return runner.run_file(file)
        outcome = runner.run_check(file, name)
    assert outcome is not None  # this runner's reporter swallows no error
    result = runner.finish_file(file, [outcome], [outcome.check.name])
    return evolve(outcome, file_warnings=(*file.warnings, *result.vacuity))


@rejecting_long_chains()
def simulate(
    check: Check,
    options: SimulationOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> SimulationResult:
    """Simulate random runs of a check, which can find violations only.

    The result is true only if the runs find everything that the check expects, so a check that
    expects `holds` is at best undecided. Raises SpecError for an invalid model or an unknown action
    in the weights. By default it makes 10,000 runs of at most 1,000 steps.

    progress  called now and then with the runs and steps so far

    >>> sampled = simulate(load("fencing/fenced_leader")["read_before_fence"])
    >>> sampled.outcome["NoLostUpdate"].verdict.value
    'fails'
    """
    from modelcheck.checking.search import rejecting_uncompiled
    from modelcheck.checking.simulate import simulate
    from modelcheck.diagnose.limit_notes import with_edge_of_runs
    from modelcheck.diagnose.scenarios import with_scenarios
    from modelcheck.diagnose.why_not import unknown_action
    from modelcheck.native.simulation.simulate import SimulationOptions

    progress = under_users_limit(progress)
    options = options or SimulationOptions()
    actions = check.model.actions
    if unknown := dict(options.weights).keys() - {each.name for each in actions}:
        raise SpecError(unknown_action(name, actions) for name in sorted(unknown))
    deadline = Deadline(options.seconds)
    scenarios = scenario_results(check, Limits(), deadline)
    with rejecting_uncompiled():
        sampled = simulate(check, options, deadline, progress)
    outcome = with_edge_of_runs(sampled.outcome)
    return evolve(sampled, outcome=with_scenarios(outcome, scenarios))


@rejecting_long_chains()
def prove(
    file: File | str | os.PathLike[str],
    name: str | None = None,
    options: ProofOptions | None = None,
    progress: Callable[[str], None] | None = None,
    settings: SettingsLike = None,
    early: Callable[[ProofResult], None] | None = None,
    *,
    waive: str | Iterable[str] = (),
) -> ProofResults:
    """Run a file's proof `name`, or all its proofs, and return the results.

    The results are a sequence with one item for each proof. It is true only if all are proved.
    For a file without a `proof` block there is one result, of the default proof: the invariants
    and `step` properties that checks expect to hold, `by pdr`, with the sizes left open. A safety
    property that it cannot attempt is a gap, which makes the result undecided.
    `result.proof.uncovered` names the properties that no proof of the file covers.

    Raises SpecError if the file has nothing to prove, no proof of that name, or an invalid one.
    Each solver query may take 20 seconds unless the options set other limits.

    file      a loaded file, a path, or the name of a shipped protocol
    options   the solver's time limits, threads and seed
    settings  as for `File.instance`; a name in the proof's `for any` line is then fixed.
              Fault budgets raise ValueError, because a proof uses those of the file
    progress  called with what is being done, in a few words
    early     called with counterexamples to induction, before lemmas are looked for
    waive     the names of the gaps to accept
    """
    from modelcheck.api.settings import as_overrides
    from modelcheck.proving.prove import prove
    from modelcheck.resolve.proof import check_models, check_scopes, instances, open_proof
    from modelcheck.results.proof import ProofResults
    from modelcheck.solver.queries import ProofOptions

    progress = under_users_limit(progress)
    early = under_users_limit(early)
    file = file if isinstance(file, File) else load(file)
    overrides = as_overrides(Settings.of(settings))
    if overrides.faults is not None:
        raise ValueError("a proof uses the fault budgets of the file; they cannot be overridden")
    others = overrides.settings
    names = [each.name for each in file.proofs]
    if name is not None and name not in names:
        from modelcheck.report.usage_errors import unknown_proof

        raise SpecError([unknown_proof(name, names)])
    scope = None
    if not names:
        file, scope = _with_default_proof(file, others)
    chosen = [each.name for each in file.proofs] if name is None else [name]
    proofs = (evolve(open_proof(file.resolved, each, others), chosen=scope) for each in chosen)
    results = (
        prove(
            proof,
            instances(file.resolved, proof.name, others),
            check_models(file.resolved, proof, others),
            options or ProofOptions(),
            progress,
            early,
            check_scopes(file.resolved, proof),
        )
        for proof in proofs
    )
    waivers = as_names(waive)
    return ProofResults(tuple(evolve(result, waivers=waivers) for result in results))


def _with_default_proof(file: File, given: Sequence[tree.Setting]) -> tuple[File, ChosenScope]:
    """Add the default proof to a file that has none. Raises SpecError."""
    from modelcheck.parse.parser import parse
    from modelcheck.report.usage_errors import fixed_sizes, no_proofs
    from modelcheck.resolve.default_proof import with_default_proof

    def declarations(text: str) -> Sequence[tree.AnyDeclaration]:
        return parse(Source("the default proof", text)).declarations

    if file.has_settings and not any(file.resolved.unset.values()):
        raise SpecError([fixed_sizes(file.path)])
    extended = with_default_proof(file.resolved, given, declarations)
    if extended is None:
        raise SpecError([no_proofs(file.path)])
    resolved, scope = extended
    return File(file.path, resolved), scope


@rejecting_long_chains()
def bounded(
    check: Check,
    steps: int,
    options: ProofOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Outcome:
    """Run bounded model checking to depth `steps` with the solver. Raises SpecError.

    Finding no violation proves nothing, so the outcome is never complete. Every run that the solver
    finds is replayed by the reference engine.
    """
    from modelcheck.checking.capacities import with_enough_capacity
    from modelcheck.diagnose.scenarios import with_scenarios
    from modelcheck.proving import bounded

    def search(sized: Check, most: int | None = None) -> Outcome:
        return bounded.check(sized, steps if most is None else most, options, progress)

    scenarios = scenario_results(
        check, Limits(), Deadline() if options is None else options.deadline
    )
    return with_scenarios(with_enough_capacity(check, search, probe=search), scenarios)


def unknown_check(name: str, files: Sequence[File]) -> Diagnostic:
    """Build the error for an unknown check name, with a hint if the name is a property's."""
    from modelcheck.text import command_line

    names = [each for file in files for each in file]
    for file in files:
        if name in file.properties and file.checks:
            about = [
                check
                for check in file.checks
                for each in check.expectations
                if isinstance(each, ExpectProperty) and each.name == name
            ]
            having = [each for each in file.checks if name not in each.settings.left_out]
            check = (about or having or file.checks)[0].name
            trace = command_line(["modelcheck", "trace", shipped.called(file.path), check, name])
            return Diagnostic(
                "unknown-check",
                f"`{name}` is a property, not a check",
                help=(f"`{trace}` shows its result in a check",),
            )
    help = hint(name, names)
    return Diagnostic("unknown-check", f"no check `{name}`", help=(help,) if names else ())


def _read_import(
    importing: str, path: str, known: dict[Path, tuple[Source, tree.File]]
) -> tuple[Source, tree.File] | None:
    """Read and parse an imported file, unless it is `known`; None if it does not exist.

    Raises NotAModelFile.
    """
    from modelcheck.parse.stored import parse, parse_library

    if (found := import_paths.find_import(importing, path)) is None:
        return None
    if found not in known:
        source = read_source(shipped.shown(found))
        known[found] = source, (parse_library if shipped.is_library(source) else parse)(source)
    return known[found]
