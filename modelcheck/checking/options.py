"""`CheckOptions`: the options that apply to every check of a run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal, TypeAlias

from attrs import Factory, evolve

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Origin, Outcome
from modelcheck.core.results.phase import Phase
from modelcheck.engines.native.options import SearchOptions, default_search_options
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Limits
from modelcheck.support.text import command_line

Vacuity: TypeAlias = Literal["error", "warn", "off"]


@frozen
class CheckOptions:
    """The options that apply to every check. The defaults are those of `modelcheck check`.

    search    the options of every search
    settings  what `-D`, `--without` and `--faults` override
    vacuity   what to do about what never came up in the checks that ran; None: a property that no
              check triggers is a gap, and the rest are warnings if these are all checks of the file
              as it is written
    shown     expressions that traces show beside the state
    private   whether reports show the private variables of modules
    grow      seconds for larger instances of each check that holds
    stats     whether reports show the time and memory of each search
    base      the Git revision with whose merge base a failure is compared
    seed      selects the random runs of the checks that ask for some
    all_traces  false to leave out the traces that the text of a report does not show
    needs_real_states  true if the covering search must not stand in for that of the check
    tries_neighbours   false for an instance that gets a verdict, but neither passes nor fails
    notes_neighbours   false to leave out the neighbours that can only give a note
    skipped   the phases that `--skip` names
    """

    search: SearchOptions = Factory(default_search_options)
    settings: Settings = Settings()
    stats: bool = False
    vacuity: Vacuity | None = None
    grow: float | None = None
    shown: tuple[str, ...] = ()
    private: bool = False
    base: str | None = None
    seed: int = 0
    all_traces: bool = True
    needs_real_states: bool = False
    tries_neighbours: bool = True
    notes_neighbours: bool = True
    skipped: frozenset[Phase] = frozenset()

    @property
    def limits(self) -> Limits:
        """The limits of each search. Proofs and simulations obey the seconds too."""
        return self.search.limits

    @property
    def words(self) -> list[str]:
        """The overridden settings, fault budgets and start, as command-line arguments."""
        start = self.search.start
        return [*self.settings.arguments(), *(() if start is None else ("--from", start.name))]

    def with_search(self, **changes: Any) -> CheckOptions:
        """Return a copy with other values for some fields of `search`."""
        return evolve(self, search=evolve(self.search, **changes))

    def with_settings(self, settings: Settings) -> CheckOptions:
        """Return a copy that also overrides the given settings."""
        return evolve(self, settings=self.settings | settings)

    def command(self, path: str, check: str, name: str, verb: str = "trace") -> str:
        """Return the shell command that shows a property's trace again with these options.

        name  the property; "" for the check's leading run
        """
        names = [name] if name else []
        if verb == "trace" and self.search.start is not None:  # `trace` has no `--from`
            return command_line(["modelcheck", "check", path, check, *self.words])
        return command_line(["modelcheck", verb, path, check, *names, *self.words])

    def command_for(self, path: str, outcome: Outcome, name: str) -> str:
        """Return the shell command that shows a result of `check` again, however it was found."""
        origin = outcome[name].origin
        check = outcome.check
        if origin is None or origin.is_of_search:
            return self.command(path, check.name, name)
        # The runs beside a search skip liveness in these cases, so `simulate` must not stop there.
        keep_going = check.model.constraint is not None or self.limits.depth is not None
        return self.with_search(keep_going=keep_going).simulation(path, check.name, origin)

    def simulation(
        self, path: str, check: str, origin: Origin, weights: Sequence[tuple[str, float]] = ()
    ) -> str:
        """Return the shell command that repeats a simulation up to the run that found a trace."""
        from modelcheck.engines.native.simulation.simulate import RUNS, SEED, STEPS

        words = ["modelcheck", "simulate", path, check]
        if (runs := origin.after or max(RUNS, origin.run + 1)) != RUNS:
            words += ["--runs", str(runs)]
        if origin.seed != SEED:
            words += ["--seed", str(origin.seed)]
        if origin.most_steps != STEPS:
            words += ["--steps", str(origin.most_steps)]
        for action, weight in weights:
            words += ["--weight", f"{action}={weight:g}"]
        words += self.words
        return command_line([*words, "--keep-going"] if self.search.keep_going else words)
