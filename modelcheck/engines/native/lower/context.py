"""The state shared by all lowering functions while they generate the code of one model.

The same functions generate several variants of the code: for the search, for traces (`detailed`),
for liveness (`fair`) and for random runs (`walks`). The switches of `Context` select the variant.

A *fragment* is the code of one action, property or `let`, which is cached for later modules. A
*shared* `let` would grow too much if it were inlined, and becomes a function that remembers its
results. A *site* is a place in the code where a runtime error can occur.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from ctypes import c_uint64

from attrs import Factory, evolve

from modelcheck.core.analysis.collection_sizes import CollectionSizes
from modelcheck.core.model.model import ErrorKind, Model
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Type
from modelcheck.engines.native.histories import Histories
from modelcheck.engines.native.ir import FunctionBuilder, Module
from modelcheck.engines.native.layout import StateLayout
from modelcheck.engines.native.lower.code_size import Weights
from modelcheck.engines.native.lower.events import Events
from modelcheck.engines.native.lower.scope import ErrorSite, Scope, Value
from modelcheck.engines.native.lower.stored import StoredFragments
from modelcheck.engines.native.symmetry import NO_SYMMETRY, Symmetry
from modelcheck.support.lazy_attrs import define, frozen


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
    polls      true if it may run for long, and therefore polls for cancellation
    """

    code: object
    cell: c_uint64
    words: int
    hit_words: int
    polls: bool


@define(eq=False)
class Context:
    """The code generator's state for one model, passed to nearly every lowering function.

    model           the model; while a fragment is generated, only its outline
    outline         the model without the code of its actions and state properties
    fragments       the code that this module can reuse
    level           the optimisation level; at 0 only very small loops are unrolled
    detailed        the code writes a record of each step and failure: see `native/record.py`
    evaluate        `terms.evaluate`, for the modules that cannot import it without a cycle
    branch_on       `terms.branch_on`, likewise
    f               the function that is being generated
    fair            steps report their fairness instances
    faults          faults take steps too
    lends           other modules may call the steps: see `lending.py`
    lends_to_traces the code of a search can also describe the steps that it takes: see `lending.py`
    quotes          the record of a runtime error has the values that its message quotes
    lender          the search whose steps this module calls, instead of having its own
    walks           steps report their actions, for random runs
    symmetry        the sorts whose members are permuted
    histories       None if the model has no consistency claim about its calls
    depth           the nesting depth of the `let`s that are being inlined
    shared          the `let`s that are called instead of inlined
    has_markers     true once the code uses the number that `histories` has given to a `call`,
                    `return`, `abandon` or renaming; such code cannot be cached
    first_site      the number of the first of `sites`

    `sites` and `may_meet` collect the sites, and the kinds of error that checking or mapping a
    state can raise. The `_words` fields are the sizes of a record's sections: an action's
    arguments, its result, and the values that an error message quotes.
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
    lends_to_traces: bool = False
    quotes: bool = True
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
    def describes_steps(self) -> bool:
        """True if the code can write the record of a step, and names a property's false line."""
        return self.detailed or self.lends_to_traces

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
