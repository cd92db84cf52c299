"""A loaded model file, and the checks that are instantiated from it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from functools import cached_property, partial

from attrs import asdict, evolve, field

from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import Action, Check, ExpectProperty
from modelcheck.core.model.old_reads import OldRead
from modelcheck.core.model.related_checks import Baseline, Growth
from modelcheck.core.model.settings import Settings, SettingsLike, as_names
from modelcheck.core.model.view import Change
from modelcheck.language.loading import shipped
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.loading.stage_baselines import stage_changes
from modelcheck.language.loading.versions import Base, Versions
from modelcheck.language.parse import tree
from modelcheck.language.parse.fragments import parse_term
from modelcheck.language.resolve.checks import changed
from modelcheck.language.resolve.declarations.rules import rule_guards
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.file import CheckInfo, ProofInfo, ResolvedFile
from modelcheck.language.resolve.instance import (
    Overrides,
    declared_baselines,
    instantiate,
    sizes_and_budgets,
)
from modelcheck.language.resolve.sizes import growth_of, limit_parameters, members_of, sizes_of
from modelcheck.support.acceptances import unaccepted
from modelcheck.support.diagnostics import Diagnostic, SpecError, hint
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.source import Span
from modelcheck.support.text import command_line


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
    versions: Versions | None = field(default=None, eq=False, repr=False)
    base_warning: Diagnostic | None = field(default=None, eq=False, repr=False)
    _load_proof_file: Callable[[File], File | None] = field(
        default=lambda _: None, eq=False, repr=False
    )
    # Of the inferred bounds of its finished checks: see `checking/sibling_sizes.py`.
    needed_sizes: dict[frozenset[tuple[str, float]], dict[Inferred, int]] = field(
        factory=dict, init=False, eq=False, repr=False
    )

    @property
    def protocol(self) -> str | None:
        """The protocol's name, None for a library."""
        return self.resolved.protocol

    @property
    def base(self) -> Base | None:
        """The version from which the branch has started; None unless `--base` has found it."""
        return None if self.versions is None else self.versions.base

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
        """The descriptions of the file's proofs, and of those in the proof file that it names.

        Raises SpecError if that file has errors.
        """
        return self.for_proofs.resolved.proofs

    @property
    def is_proof_file(self) -> bool:
        """True for the proof file of a design. It has the design's protocol and checks too."""
        return self.syntax.added is not None

    @cached_property
    def for_proofs(self) -> File:
        """The proof file that this design names, or else this file. Raises SpecError."""
        proof_file = self._load_proof_file(self)
        return self if proof_file is None else proof_file

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """The warnings about the file's text that no comment accepts, and about its base."""
        about_base = () if self.base_warning is None else (self.base_warning,)
        shown = (w for w in self.resolved.warnings if not isinstance(w.subject, OldRead))
        return (*unaccepted(shown), *about_base)

    @property
    def old_reads(self) -> dict[OldRead, Diagnostic]:
        """The reads below a write whose warnings are shown only if they explain a symptom."""
        warnings = unaccepted(self.resolved.warnings)
        return {w.subject: w for w in warnings if isinstance(w.subject, OldRead)}

    @property
    def reachable(self) -> frozenset[str]:
        """The names of the file's own `reachable` properties."""
        declared = self.syntax.declarations
        return frozenset(
            declaration.name.name
            for declaration in declared
            if isinstance(declaration, tree.Reachable)
        )

    @property
    def properties(self) -> frozenset[str]:
        """The names of the file's properties, not including deadlock and runtime errors."""
        return frozenset(self.resolved.table.properties)

    def __iter__(self) -> Iterator[str]:
        return iter(check.name for check in self.checks)

    def require_checks(self) -> None:
        """Raises SpecError if the file has no checks: running nothing must not count as success.

        >>> load("fencing/fenced_leader").require_checks()
        """
        if not self.checks:
            library = self.protocol is None
            raise SpecError([no_checks(self.path, library=library, unset=self.resolved.unset)])

    @rejecting_long_chains()
    def proof_errors(self) -> tuple[Diagnostic, ...]:
        """Return the errors for which `prove` would reject a proof. They do not affect checks.

        >>> load("commit/two_phase").proof_errors()
        ()
        """
        errors: dict[object, Diagnostic] = {}
        for proof in self.resolved.proofs:
            from modelcheck.language.resolve.proof import open_proof

            try:
                open_proof(self.resolved, proof.name)
            except SpecError as spec_error:
                for error in spec_error.diagnostics:
                    errors.setdefault(error.order, error)
        return tuple(errors.values())

    def __getitem__(self, name: str) -> LoadedCheck:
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
        changes: Sequence[Change] = (),
    ) -> LoadedCheck:
        """Instantiate the check `name`, overriding some of its settings. Raises SpecError.

        settings  parameters and sorts by name, each with a number, a Boolean or the text of an
                  expression; or `Settings`, which can also remove rules and set fault budgets
        shown     expressions that traces show beside the state; they may name members, `n1.role`
        private   whether traces show the private variables of modules
        changes   each replaces an argument of a `use`, as the `changes` of the check's model do

        Raises TypeError if `settings` has another shape, and ValueError if it has restrictions.

        >>> file = load("fencing/fenced_leader")
        >>> file.instance("fenced", {"Node": 1}).model.settings.values
        {'Node': 1, 'MAX_TOKEN': 2, 'MAX_VALUE': 2}
        >>> print(file.instance("fenced", Settings(budgets={"crash": 1})).model.settings)
        Node = 2, MAX_TOKEN = 2, MAX_VALUE = 2, faults crash = 1
        """
        check_info(self, name)
        overrides = as_overrides(Settings.of(settings))
        overrides = evolve(overrides, changed=tuple(map(_as_argument, changes)))
        terms = tuple((text, parse_term(text, f"--show {text}")) for text in as_names(shown))
        overrides = evolve(overrides, shown=terms, private=private)
        check = instantiate(self.resolved, name, overrides)
        return LoadedCheck.of(check, self, overrides, None if changes else Settings.of(settings))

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
        return rule_guards(self.resolved.module)


@frozen(kw_only=True)
class LoadedCheck(Check):
    """A check that knows its file, and so can list related checks: other sizes, and baselines.

    overrides      all that was changed in the `check` block to instantiate it, as syntax
    settings       those that `file.instance` needs to give this check again; None if no settings
                   would, as after `changes`
    blames_edits   whether a violation may be explained by a recent edit of the files
    blames_stages  whether it may be explained by a setting of a pipeline's stage
    """

    file: File = field(eq=False, repr=False)
    overrides: Overrides = field(eq=False, repr=False)
    settings: Settings | None = field(eq=False, repr=False)
    blames_edits: bool = field(eq=False, repr=False)
    blames_stages: bool = field(eq=False, repr=False)
    # The baselines that `_build_once` has built. The copies that `evolve` makes share them.
    _built: dict[Hashable, Check | None] = field(factory=dict, eq=False, repr=False)

    @classmethod
    def of(
        cls, check: Check, file: File, overrides: Overrides, settings: Settings | None
    ) -> LoadedCheck:
        """Add to a check what it was instantiated from."""
        return cls(
            **asdict(check, recurse=False),
            file=file,
            overrides=overrides,
            settings=settings,
            blames_edits=settings is not None,
            blames_stages=settings is not None,
        )

    def sizes(self, *, ranges: bool = False) -> Settings:
        """Return the sorts, parameters and budgets to lower for a smaller instance, with values.

        ranges  also return the parameters at which a type of numbers ends
        """
        return sizes_of(self, self.file.resolved.module, ranges=ranges)

    def members(self) -> Settings:
        """Return the sorts and parameters that say how many members there are, with values."""
        return members_of(self, self.file.resolved.module)

    def limit_parameters(self, limits: Collection[str]) -> dict[str, int]:
        """Return the number parameters on which the `limit` lines with these texts depend."""
        return limit_parameters(self, self.file.resolved.module, limits)

    def growth(self) -> Growth:
        """Return the sizes to raise for a larger instance."""
        table = self.file.resolved.table
        declared = table.checks[self.name]
        settings = changed(table.settings(declared), self.overrides.settings)
        return growth_of(self, self.file.resolved.module, settings, table.restrictions(declared))

    def declared_baselines(self, violated: str) -> Iterator[Baseline]:
        """Yield the settings that may explain the violation of a property, most likely first."""
        baselines = declared_baselines(self.file.resolved, self.name, self.overrides, violated)
        for position, (undone, build) in enumerate(baselines):
            yield undone, partial(self._build_once, (violated, position), build)

    def edit_baselines(self, actions: Sequence[Action]) -> Iterator[list[Baseline]]:
        """Yield the recent edits of the files singly, then in pairs, and so on. It may start Git.

        actions  those of a trace; the edits in their code come first
        """
        if self.blames_edits and (versions := self.file.versions) is not None:
            overrides = self._overrides_for_replay()
            from modelcheck.language.loading.edit_baselines import edit_baselines

            yield from edit_baselines(
                self.file.resolved, versions, self.name, overrides, actions, self._build_once
            )

    def changed_since_base(self) -> list[Span]:
        """Return the lines of the files that differ from the base; none without `--base`."""
        if not self.blames_edits or (base := self.file.base) is None:
            return []
        from modelcheck.language.loading.edit_baselines import edits_of

        return [edit.span for edit in edits_of(self.file.resolved, base.texts)]

    def stage_baselines(self, stage: str) -> Iterator[Baseline]:
        """Yield the changes of one setting of the `use` `stage`."""
        if self.blames_stages:
            for undone, change in stage_changes(self.file.syntax, self.model, stage):
                yield undone, partial(self._build_once, change, partial(self._changed, change))

    @rejecting_long_chains()
    def _changed(self, change: Change) -> Check:
        overrides = evolve(
            self._overrides_for_replay(),
            changed=(_as_argument(change),),
            purpose=Purpose.REPLAY,
            viewed=frozenset(self.model.summaries),
        )
        return instantiate(self.file.resolved, self.name, overrides)

    def _overrides_for_replay(self) -> Overrides:
        return evolve(self.overrides, shown=(), private=False)

    def _build_once(self, key: Hashable, build: Callable[[], Check | None]) -> Check | None:
        """Several traces are often replayed in one baseline, as when a sink has many symptoms."""
        if key not in self._built:
            self._built[key] = build()
        return self._built[key]


def saved_after(file: File, previous: File | None) -> File:
    """Return a file that remembers its previous save, so that a failure can name the edit."""
    if previous is None or previous.versions is None:
        return file
    return evolve(file, versions=previous.versions.followed_by(file.resolved.sources))


def check_info(file: File, name: str) -> CheckInfo:
    """Return the description of the check `name`. Raises SpecError."""
    for check in file.checks:
        if check.name == name:
            return check
    raise SpecError([unknown_check(name, [file])])


def selected_checks(file: File, names: Sequence[str]) -> list[str]:
    """Return the named checks in file order, or all checks if there are no names."""
    return [check.name for check in file.checks if not names or check.name in names]


@rejecting_long_chains()
def interpreted_instance(
    file: File,
    name: str,
    settings: Settings,
    capacities: Mapping[Inferred, int],
) -> LoadedCheck:
    """Instantiate a check for the interpreter alone, without the native engine's size limits.

    capacities  the sizes of inferred bounds; those that are missing get a default
    """
    check_info(file, name)
    overrides = evolve(as_overrides(settings), purpose=Purpose.INTERPRETED)
    check = instantiate(file.resolved, name, overrides, dict(capacities))
    return LoadedCheck.of(check, file, overrides, settings=None)


@rejecting_long_chains()
def instance_for_verdicts(
    file: File,
    name: str,
    settings: Settings,
    changes: Sequence[Change],
    *,
    is_described: bool = True,
) -> Check:
    """Instantiate a check with other arguments for its modules. Raises SpecError.

    It is faster than `File.instance`, because it leaves out what only the report of a trace needs.

    is_described  if false, the model has no `module_settings` and no assumptions either
    """
    check_info(file, name)
    changed = tuple(map(_as_argument, changes))
    purpose = Purpose.VARIANT if is_described else Purpose.QUICK_VARIANT
    overrides = evolve(as_overrides(settings), changed=changed, purpose=purpose)
    return instantiate(file.resolved, name, overrides)


def _as_argument(change: Change) -> tuple[str, tree.ValueBinding]:
    value = parse_term(change.value, str(change))
    setting = tree.Identifier(change.setting, span=value.span)
    return change.module, tree.ValueBinding(setting, None, value, span=value.span)


def sort_sizes(file: File, name: str) -> dict[str, int]:
    """Return the sizes that a check gives to the sorts, without building it. Raises SpecError."""
    sizes, _ = sizes_and_budgets(file.resolved, name)
    return {sort: size for sort, size in sizes.items() if file.resolved.unset.get(sort)}


def unknown_check(name: str, files: Sequence[File]) -> Diagnostic:
    """Build the error for an unknown check name, with a hint if the name is a property's."""
    names = [check_name for file in files for check_name in file]
    for file in files:
        if name in file.properties and file.checks:
            about = [
                check
                for check in file.checks
                for expectation in check.expectations
                if isinstance(expectation, ExpectProperty) and expectation.name == name
            ]
            having = [check for check in file.checks if name not in check.settings.left_out]
            check = (about or having or file.checks)[0].name
            trace = command_line(["modelcheck", "trace", shipped.called(file.path), check, name])
            return Diagnostic(
                "unknown-check",
                f"`{name}` is a property, not a check",
                help=(f"`{trace}` shows its result in a check",),
            )
    help = hint(name, names)
    return Diagnostic("unknown-check", f"no check `{name}`", help=(help,) if names else ())


def no_checks(path: str, *, library: bool, unset: Mapping[str, bool] | None = None) -> Diagnostic:
    """Build the error for a file that has no checks.

    unset  the names that a check must set, each with true if it is a sort
    """
    if library:
        return Diagnostic(
            "no-checks",
            f"`{path}` is a library: it has no checks",
            notes=("it is checked by the protocols that import it",),
            help=("a protocol begins with `protocol Name`; `modelcheck new` creates an example",),
        )
    settings = [f"{name} = {2 if is_sort else '...'}" for name, is_sort in (unset or {}).items()]
    lines = ["check small", *filter(None, [", ".join(settings)]), "expect holds"]
    return Diagnostic(
        "no-checks",
        f"`{path}` has no checks",
        help=("a check says what to search and what to expect; add one:\n\n" + "\n  ".join(lines),),
    )
