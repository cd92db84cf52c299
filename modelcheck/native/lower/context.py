"""The state shared by all lowering functions while they generate the code of one model."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from ctypes import c_uint64

from attrs import Factory, evolve

from modelcheck.analysis.collection_sizes import CollectionSizes
from modelcheck.lazy_attrs import define, frozen
from modelcheck.model.model import ErrorKind, Model
from modelcheck.model.terms import Term
from modelcheck.model.types import Type
from modelcheck.native.histories import Histories
from modelcheck.native.ir import FunctionBuilder, Module
from modelcheck.native.layout import StateLayout
from modelcheck.native.lower.code_size import Weights
from modelcheck.native.lower.events import Events
from modelcheck.native.lower.scope import ErrorSite, Scope, Value
from modelcheck.native.lower.stored import StoredFragments
from modelcheck.native.symmetry import NO_SYMMETRY, Symmetry


@frozen(eq=False)
class Compiled:
    """The LLVM function of a shared `let`: see `shared_calls.py`.

    sites          the runtime errors that a call may raise, by their status
    outcome_words  the size of what a call returns: a status, and the result or an error's values
    """

    name: str
    result: Type
    sites: dict[int, ErrorSite]
    outcome_words: int


@define(eq=False)
class Shared:
    """The code generator's state for shared `let`s: see `shared_calls.py`.

    compiled    the finished functions, by the `id` of the `let` and the types of the arguments
    statuses    the number that stands for each runtime error, from 1
    depth       the number of unfinished functions; 0 outside shared functions
    memo_words  the size of a memo for all finished functions
    """

    compiled: dict[tuple[object, ...], Compiled] = Factory(dict)
    statuses: dict[ErrorSite, int] = Factory(dict)
    depth: int = 0
    memo_words: int = 1


@frozen(eq=False)
class Lender:
    """The loaded successor function of a search, which passes may call: see `lending.py`.

    code       keeps the function loaded
    cell       holds the address of its best version so far
    words      the length of the states that it copies
    hit_words  the length of the array in which it reports events
    polls      as in `Module`
    """

    code: object
    cell: c_uint64
    words: int
    hit_words: int
    polls: bool


@define(eq=False)
class Context:
    """The code generator's state for one model, passed to nearly every lowering function.

    model           in a fragment, only the `outline`: see `fragments.py`
    fragments       the code that this module can reuse
    level           the optimisation level; at 0 only very small loops are unrolled
    detailed        the code writes a record of each step and failure: see `native/record.py`
    evaluate        `terms.evaluate`, for the modules that cannot import it without a cycle
    branch_on       `terms.branch_on`, likewise
    f               the function that is being generated
    fair            steps report their fairness instances
    faults          faults take steps too
    lends           other modules may call the steps: see `lending.py`
    lender          the search whose steps this module calls, instead of having its own
    walks           steps report their actions, for random runs
    symmetry        the sorts whose members are permuted
    histories       None if the model has no consistency claim about its calls
    depth           the nesting depth of the `let`s that are being inlined
    shared          the `let`s that are called instead of inlined
    has_markers     true once the code has the number of a marker, which only `histories` knows
    first_site      the number of the first of `sites`

    The remaining fields are collected for `Program`.
    """

    model: Model
    outline: Model
    layout: StateLayout
    events: Events
    fragments: StoredFragments
    level: int
    detailed: bool
    evaluate: Callable[[Context, Term, Scope], Value]
    branch_on: Callable[[Context, Term, Scope, str, str], None]
    module: Module = Factory(Module)
    f: FunctionBuilder = Factory(lambda self: FunctionBuilder(self.module, ""), takes_self=True)
    weights: Weights = Factory(Weights)
    sizes: CollectionSizes = Factory(CollectionSizes)
    fair: bool = False
    faults: bool = True
    lends: bool = False
    lender: Lender | None = None
    walks: bool = False
    symmetry: Symmetry = NO_SYMMETRY
    histories: Histories | None = None
    depth: int = 0
    shared: Shared = Factory(Shared)
    has_markers: bool = False
    first_site: int = 0
    sites: list[ErrorSite] = Factory(list)
    may_meet: set[ErrorKind] = Factory(set)
    at_limits: tuple[str, ...] = ()
    """Stack cells of `@step`, set to 1 when a limit is reached: see `Stats.at_limits`."""
    argument_words: int = 0
    result_words: int = 0
    payload_words: int = 0

    @property
    def reduces(self) -> bool:
        """True if the code is for a search that applies symmetry reduction."""
        return bool(self.symmetry) and not self.fair and not self.detailed


@contextmanager
def dry_run(c: Context, scope: Scope) -> Iterator[Scope]:
    """Discard the code emitted inside the `with` block, which runs only to learn value types.

    Use the yielded scope. A failure in the original scope would terminate the real basic block.
    """
    kept = c.f
    sites = len(c.sites)
    c.f = kept.draft()
    mark = kept.mark()
    yield evolve(scope, fail=lambda site, shown: c.f.unreachable())
    assert kept.mark() == mark, "a dry run has written real code"
    c.f = kept
    del c.sites[sites:]
