"""Shortens one path to a violation. Fewer faults count for more than fewer steps: see `cost`.

Five heuristics are used, none exhaustive: cutting out loops; deleting steps, together with those
that this disables; random edits (`variation.py`); searching for a shortcut between two states of
the path; and searching from an initial state for any state with the same violation. Their budgets
are counted in steps, not seconds, so a walk yields the same trace on every machine.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

from modelcheck.engines.native.simulation.replay import Label, Move, Replayer
from modelcheck.engines.native.simulation.variation import Editor
from modelcheck.support.lazy_attrs import define, frozen

_DELETING_WORK = 1 << 25
_FROM_INITIAL_WORK = 1 << 14
_SHORTCUT_WORK = 1 << 10
_ALL_SHORTCUTS_WORK = 1 << 13
"""Budgets in units of `Replayer.work`: for deleting steps, for the search from the initial states,
for the search from one state of the path, and for all searches of that last kind together."""

_MOST_PIECES = 256
"""A pass replays the rest of the path for each piece that it tries to delete. So a long path is cut
into no more than about this many, which keeps the time in proportion to its length."""

_WORK_PER_EDIT = 50
"""The cost of Python's work on one edit."""

_EDITS_PER_STEP = 200
"""Editing ends after this many edits in vain for each step of the path."""

_TOLERANCES = (0, 50, 100, 100)


@frozen(eq=False)
class PackedPath:
    """A sequence of packed states and labelled steps that leads to a violation.

    The event occurs in the last state, or when that state is expanded.
    """

    states: tuple[bytes, ...]
    labels: tuple[Label, ...]

    def __len__(self) -> int:
        return len(self.labels)

    def __add__(self, other: PackedPath) -> PackedPath:
        assert self.states[-1] == other.states[0]
        return PackedPath(self.states + other.states[1:], self.labels + other.labels)

    def up_to(self, position: int) -> PackedPath:
        """Return the prefix of the path that ends in the state at `position`."""
        return PackedPath(self.states[: position + 1], self.labels[:position])

    def starting_at(self, position: int) -> PackedPath:
        """Return the suffix of the path that begins in the state at `position`."""
        return PackedPath(self.states[position:], self.labels[position:])

    def followed_by(self, moves: Sequence[Move]) -> PackedPath:
        """Append steps, each with the state after it."""
        return PackedPath(
            (*self.states, *(state for _, state in moves)),
            (*self.labels, *(label for label, _ in moves)),
        )

    def without_loops(self) -> PackedPath:
        """Remove the path's loops, by continuing from the last occurrence of each state."""
        last = {state: index for index, state in enumerate(self.states)}
        at = last[self.states[0]]
        states = [self.states[at]]
        labels = list[Label]()
        while at < len(self):
            labels.append(self.labels[at])
            at = last[self.states[at + 1]]
            states.append(self.states[at])
        return PackedPath(tuple(states), tuple(labels))


@define(eq=False)
class Shortener:
    """Shortens the path of a random run while preserving the violation at its end.

    goal    the event that must occur at the end
    path    the shortest path so far, which stays valid if the work is interrupted
    starts  other initial states from which to search for a shorter path
    """

    replayer: Replayer
    goal: int
    path: PackedPath
    starts: Sequence[bytes] = ()

    @property
    def faults(self) -> list[int]:
        """The numbers of the faults in the path, in the order of their first steps."""
        return list(dict.fromkeys(self._fault_steps(self.path)))

    def _fault_steps(self, path: PackedPath) -> list[int]:
        actions = self.replayer.model.actions
        return [label[0] for label in path.labels if actions[label[0]].fault]

    def cost(self, path: PackedPath) -> tuple[int, int, int, int]:
        """Return a path's numbers of different faults, their steps, all steps, and members."""
        faults = self._fault_steps(path)
        members = set(map(self._editor.member, path.labels))
        return len(set(faults)), len(faults), len(path), len(members - {None})

    @cached_property
    def _editor(self) -> Editor:
        return Editor(self.replayer.model.actions)

    def _accept(self, path: PackedPath) -> bool:
        """Make a path to the event the current one, unless it costs more; return true if so."""
        if self.cost(path) > self.cost(self.path):
            return False
        self.path = path
        return True

    def _bar_faults(self, allowed: Sequence[int] = ()) -> None:
        actions = enumerate(self.replayer.model.actions)
        self.replayer.bar({n for n, action in actions if action.fault and n not in allowed})

    def shorten(self, editing_work: int) -> None:
        """Delete steps, and then try random edits within a budget."""
        self.leave_out()
        self.path = self.path.without_loops()
        self._edit(editing_work)

    def finish(self) -> None:
        """Search for shortcuts, which is too slow for any path but the best."""
        if self.take_shortcuts():
            self.shorten(editing_work=0)

    def _edit(self, work: int) -> None:
        self._bar_faults()
        limit = self.replayer.work + work
        random = self._editor.random
        in_vain = 0
        while self.replayer.work < limit and in_vain < _EDITS_PER_STEP * len(self.path):
            self.replayer.charge(_WORK_PER_EDIT)
            in_vain += 1
            path = self.path
            labels = self._editor.edited(path.labels)
            pairs = enumerate(zip(labels, path.labels, strict=False))
            first = next((at for at, (new, old) in pairs if new != old), None)
            if first is None:  # no proper prefix of the path has the event
                continue
            moves = self.replayer.imitate(
                path.states[first],
                labels[first:],
                self.goal,
                tolerance=random.choice(_TOLERANCES),
                seed=random.getrandbits(63),
            )
            is_accepted = moves is not None and self._accept(path.up_to(first).followed_by(moves))
            if is_accepted and self.cost(self.path) < self.cost(path):
                in_vain = 0

    # --- leaving out ---

    def leave_out(self) -> None:
        """Delete pieces of the path, halving their length until none of the least can go."""
        limit = self.replayer.work + _DELETING_WORK
        if self._least_piece > 1:
            self._leave_out_actions()
        size = max(1, len(self.path) // 2)
        while len(self.path):
            shorter = False
            # From the end: what happened last needed what came before it.
            end = len(self.path)
            while end > 0:
                if self.replayer.work > limit:
                    return
                first = max(0, end - size)
                if self._without(first, end):
                    shorter = True
                    end = min(first, len(self.path))
                else:
                    end = first
            if size <= self._least_piece and not shorter:
                return
            size = max(self._least_piece, min(size // 2, len(self.path) // 2))

    @property
    def _least_piece(self) -> int:
        return max(1, len(self.path) // _MOST_PIECES)

    def _leave_out_actions(self) -> None:
        """Delete all steps of each action that is not needed, which no long piece would isolate."""
        for action in dict.fromkeys((*self.faults, *(label[0] for label in self.path.labels))):
            path = self.path
            others = [label for label in path.labels if label[0] != action]
            if (moves := self.replayer.replay(path.states[0], others, self.goal)) is not None:
                self._accept(path.up_to(0).followed_by(moves))

    def _without(self, first: int, end: int) -> bool:
        """Delete the steps in `range(first, end)` if the event still occurs; return true if so."""
        path = self.path
        moves = self.replayer.replay(path.states[first], path.labels[end:], self.goal)
        return moves is not None and self._accept(path.up_to(first).followed_by(moves))

    # --- searching for shortcuts ---

    def take_shortcuts(self) -> bool:
        """Search for shortcuts along the path and from initial states; return true if any helps."""
        self._bar_faults(self.faults)
        along_path = self._find_local_shortcuts()
        from_initial = self._find_shortcut(0, _FROM_INITIAL_WORK, self.starts)
        return along_path or from_initial

    def _find_local_shortcuts(self) -> bool:
        limit = self.replayer.work + _ALL_SHORTCUTS_WORK
        shorter = False
        first = 0
        while first < len(self.path) - 1 and self.replayer.work < limit:
            if self._find_shortcut(first, _SHORTCUT_WORK):
                shorter = True
            else:
                first += 1
        return shorter

    def _find_shortcut(self, first: int, most: int, others: Sequence[bytes] = ()) -> bool:
        """Search breadth first for a shortcut from a state of the path; return true on success.

        A shortcut leads to the event, or to a later state of the path.

        others  further states from which the shortcut may start

        `first` is the position of the state, and `most` the budget of work. A shorter way to the
        event is taken at once. Otherwise the search ends with the state `through` that saves the
        most steps: reaching position 9 in two steps from position 3 saves 4. `predecessors` gives
        each state's parent and its position among the parent's successors; None for a start.
        """
        path = self.path
        limit = self.replayer.work + most
        start = path.states[first]
        index = {state: i for i, state in enumerate(path.states)}
        predecessors: dict[bytes, tuple[bytes, int] | None] = dict.fromkeys((start, *others))
        # Each state is queued with the position that it would get in the path.
        queue = [(state, first) for state in predecessors]
        best = 0
        through = start
        for state, at in queue:  # it grows during the loop
            if at == len(path) or self.replayer.work > limit:
                break
            hit, successors = self.replayer.expand(state, self.goal)
            if hit:
                return self._splice(first, predecessors, state)
            for position, (after, has_event) in enumerate(successors):
                if after in predecessors:
                    continue
                predecessors[after] = state, position
                queue.append((after, at + 1))
                if has_event and at + 1 < len(path):
                    return self._splice(first, predecessors, after)
                saved = index.get(after, 0) - at - 1
                if saved > best:
                    best = saved
                    through = after
        rest = path.starting_at(path.states.index(through))
        return best > 0 and self._splice(first, predecessors, through, rest)

    def _splice(
        self,
        first: int,
        predecessors: dict[bytes, tuple[bytes, int] | None],
        end: bytes,
        rest: PackedPath | None = None,
    ) -> bool:
        """Replace the path from position `first` on by the shortcut to `end`, then `rest`."""
        states = [end]
        labels = list[Label]()
        while (step := predecessors[states[-1]]) is not None:
            before, position = step
            labels.append(self.replayer.label(before, position, bars=True))
            states.append(before)
        # A shortcut from position 0 may begin in another initial state.
        shortcut = PackedPath(tuple(reversed(states)), tuple(reversed(labels)))
        path = self.path.up_to(first) + shortcut if first else shortcut
        return self._accept(path + rest if rest else path)
