"""The syntax tree: immutable nodes with source spans, before names are resolved.

Every node has a `span`, which takes no part in equality: two texts that
differ only in layout have equal trees. Case tells kinds apart, as in the
language: `Name` is a lower-case word, `Upper` an upper-case one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cache, cached_property
from typing import Any, Literal, TypeAlias

from attrs import field, fields

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class Node:
    """The base class of all syntax tree nodes. The parser gives every node its source span."""

    span: Span = field(eq=False, repr=False, kw_only=True)


@frozen
class Identifier(Node):
    """An identifier in the source, in a declaration or in a reference."""

    name: str


@frozen
class MayBeRule(Node):
    """The base class of syntax nodes that can be named rules, such as `fenced: when ...`.

    A check can remove a named rule with `without`. The span does not include the name.
    """

    rule: Identifier | None = field(default=None, kw_only=True)


# --- types -----------------------------------------------------------------------


@frozen
class NamedType(Node):
    """A reference to a type by name, possibly optional: `Node`, `Token?`."""

    name: str
    optional: bool = False


@frozen
class BasicType(Node):
    """A built-in type, possibly optional: `int`, `bool`, `bool?`."""

    name: Literal["int", "bool"]
    optional: bool = False


@frozen
class RangeType(Node):
    """An integer range type: `0..MAX`."""

    low: Term
    high: Term


@frozen
class SetType(Node):
    """A set type, with or without a capacity: `set of T`, `set of T up to k`."""

    element: ElementType
    bound: Term | None = None


@frozen
class BagType(Node):
    """A bag (multiset) type: `bag of T up to k`."""

    element: ElementType
    bound: Term | None


@frozen
class SeqType(Node):
    """A sequence type: `seq of T up to k`."""

    element: ElementType
    bound: Term | None


@frozen
class MapType(Node):
    """A map type: `map K to V`."""

    key: ElementType
    value: TypeRef


ElementType: TypeAlias = NamedType | BasicType | RangeType
TypeRef: TypeAlias = NamedType | BasicType | RangeType | SetType | BagType | SeqType | MapType


# --- binders ---------------------------------------------------------------------


@frozen
class InTerm(Node):
    """A binder's domain that is given by an expression: a type, set, bag or sequence."""

    term: Term


@frozen
class InRange(Node):
    """A binder's domain that is an integer range: `1..len(s)`."""

    low: Term
    high: Term


@frozen
class InSubsets(Node):
    """A binder's domain that consists of all subsets of another domain: `subset of D`."""

    of: Domain


@frozen
class InType(Node):
    """A binder's domain that is a type but no expression: `bool`, `int`, `Node?`, `map K to V`."""

    type: BasicType | NamedType | MapType


Domain: TypeAlias = InTerm | InRange | InSubsets | InType


@frozen
class Binder(Node):
    """A bound variable with its domain and an optional filter: `x in domain where P`."""

    name: Identifier
    domain: Domain
    where: Term | None = None


# --- patterns --------------------------------------------------------------------


@frozen
class VariantPattern(Node):
    """A pattern that matches a variant (`Write(a, _, 3)`, `Idle`) or a parameter's value.

    arguments  None when no parentheses were written
    """

    name: Identifier
    arguments: tuple[Pattern, ...] | None = None


@frozen
class SomePattern(Node):
    """The pattern `some(p)`, which matches an optional value that is present."""

    item: Pattern


@frozen
class NonePattern(Node):
    """The pattern `none`, which matches an absent optional value."""


@frozen
class BindPattern(Node):
    """A pattern that matches any value: a lower-case name, which binds the value, or `_`."""

    name: str


@frozen
class IntPattern(Node):
    """An integer literal as a pattern: `3`, `-1`."""

    value: int


@frozen
class BoolPattern(Node):
    """A Boolean literal as a pattern: `true`, `false`."""

    value: bool


@frozen
class SeqPattern(Node):
    """A sequence pattern: `[a, b]`, or `[a, ..]` if more elements may follow."""

    items: tuple[Pattern, ...]
    more: bool


Pattern: TypeAlias = (
    SeqPattern | VariantPattern | SomePattern | NonePattern | BindPattern | IntPattern | BoolPattern
)


# --- expressions -----------------------------------------------------------------


@frozen
class Name(Node):
    """A lower-case name as an expression: a group, a bound name, or a `let` without parameters."""

    name: str


@frozen
class Upper(Node):
    """An upper-case name as an expression: a parameter, a variant without fields, or a type."""

    name: str


@frozen
class Call(Node):
    """A call of a `let` function or a built-in function: `f(a, b)`."""

    function: Identifier
    arguments: tuple[Term, ...]


@frozen
class Make(Node):
    """An expression that constructs a variant from its fields: `Write(n, t, v)`."""

    variant: Identifier
    arguments: tuple[Term, ...]


@frozen
class IntLiteral(Node):
    """An integer literal: `3`."""

    value: int


@frozen
class BoolLiteral(Node):
    """A Boolean literal: `true` or `false`."""

    value: bool


@frozen
class NoneLiteral(Node):
    """The literal `none`, the absent value of an optional type."""


@frozen
class SetLiteral(Node):
    """A set literal: `{a, b}`, `{}`."""

    items: tuple[Term, ...]


@frozen
class SeqLiteral(Node):
    """A sequence literal: `[a, b]`, `[]`."""

    items: tuple[Term, ...]


@frozen
class TupleTerm(Node):
    """A tuple of two or more expressions, `(a, b)`, which can only be compared."""

    items: tuple[Term, ...]


@frozen
class Parenthesized(MayBeRule):
    """An expression in parentheses, `(t)`, which has the value of `t`."""

    inner: Term


@frozen
class RuleTest(MayBeRule):
    """The condition `rule name`: it declares a named rule, and is true unless that is removed."""


@frozen
class Comprehension(Node):
    """A set comprehension: `{head | x in D where P, ...}`."""

    head: Term
    binders: tuple[Binder, ...]


@frozen
class Get(Node):
    """An access to a field or a state variable: `subject.field`."""

    subject: Term
    field: Identifier


@frozen
class Next(Node):
    """A primed expression, `subject'`: its value in the state after the step."""

    subject: Term


@frozen
class Index(Node):
    """An indexing expression: `subject[index]`."""

    subject: Term
    index: Term


@frozen
class Slice(Node):
    """A slice of a sequence: `subject[low .. high]`, `subject[low ..]`."""

    subject: Term
    low: Term
    high: Term | None


@frozen
class Negative(Node):
    """An arithmetic negation: `-t`."""

    operand: Term


BinaryOperator: TypeAlias = Literal[
    "+", "-", "*", "div", "mod", "++", "union", "minus", "intersect"
]


@frozen
class Binary(Node):
    """A binary operation on integers or collections: `a + b`, `s ++ t`, `S union T`."""

    operator: BinaryOperator
    left: Term
    right: Term


CompareOperator: TypeAlias = Literal["==", "!=", "<", "<=", ">", ">="]


@frozen
class Compare(Node):
    """A comparison of two expressions: `a == b`, `a < b`."""

    operator: CompareOperator
    left: Term
    right: Term


@frozen
class Is(Node):
    """A pattern match test: `v is P`, `v is not P`."""

    subject: Term
    pattern: Pattern
    negated: bool = False


@frozen
class At(Node):
    """A test of which action a process takes next: `h at charge`, `h not at {charge, end}`."""

    subject: Term
    actions: tuple[Identifier, ...]
    negated: bool = False


@frozen
class In(Node):
    """A membership test: `x in S`, `x not in S`."""

    element: Term
    collection: Term
    negated: bool = False


@frozen
class Subset(Node):
    """A subset test: `S subset T`."""

    left: Term
    right: Term


@frozen
class With(Node):
    """A copy of a record with some fields replaced: `r with (a = 1, b = 2)`."""

    subject: Term
    fields: tuple[tuple[Identifier, Term], ...]


@frozen
class Not(Node):
    """A logical negation: `not p`."""

    operand: Term


@frozen
class And(Node):
    """A conjunction: `p and q`."""

    left: Term
    right: Term


@frozen
class Or(Node):
    """A disjunction: `p or q`."""

    left: Term
    right: Term


@frozen
class Implies(Node):
    """An implication: `p implies q`."""

    left: Term
    right: Term


@frozen
class Quantified(Node):
    """A quantifier or aggregate expression: `forall x in D, y in E where P: body`."""

    quantifier: Literal["forall", "exists", "count", "sum", "the"]
    binders: tuple[Binder, ...]
    body: Term


@frozen
class If(Node):
    """A conditional expression: `if a then b else c`. An `elif` is an `If` in `otherwise`."""

    condition: Term
    then: Term
    otherwise: Term


@frozen
class Each(Node):
    """An expression that builds a map from a value for each key: `each k in K: t`."""

    binder: Binder
    body: Term


@frozen
class Extreme(Node):
    """An expression for the element with the largest or smallest key: `max v in S by v.ballot`."""

    which: str
    binder: Binder
    key: Term


@frozen
class SeqComprehension(Node):
    """A sequence comprehension: `[head | x in s where P]`."""

    head: Term
    binder: Binder


@frozen
class LetTerm(Node):
    """An expression with a local name: `let name = value: body`, `let name: T = value: body`."""

    name: Identifier
    type: TypeRef | None
    value: Term
    body: Term


@frozen
class Fold(Node):
    """A fold, which updates an accumulator for each element: `fold name = initial for x in D: t`.

    type  the declared type of the accumulator, as in `fold name: 0..9 = ...`
    """

    name: Identifier
    type: TypeRef | None
    initial: Term
    binder: Binder
    body: Term


@frozen
class Reach(Node):
    """The set of the values that are reachable from some values: `reach(x in S: successors)`."""

    binder: Binder
    successors: Term


Term: TypeAlias = (
    Name
    | LetTerm
    | Fold
    | Reach
    | Extreme
    | SeqComprehension
    | Upper
    | Call
    | Make
    | IntLiteral
    | BoolLiteral
    | NoneLiteral
    | SetLiteral
    | SeqLiteral
    | TupleTerm
    | Parenthesized
    | RuleTest
    | Comprehension
    | Get
    | Next
    | Index
    | Slice
    | Negative
    | Binary
    | Compare
    | Is
    | At
    | In
    | Subset
    | With
    | Not
    | And
    | Or
    | Implies
    | Quantified
    | If
    | Each
)


# --- statements ------------------------------------------------------------------


@frozen
class When(MayBeRule):
    """A guard statement, `when P`, or a limit on the search, `limit P`."""

    condition: Term
    limit: bool = False

    @property
    def text(self) -> str:
        """The condition as it is written, on one line. Reports name a `limit` by this."""
        return " ".join(self.condition.span.text.split())


@frozen
class LocalLet(MayBeRule):
    """A local definition among statements or conditions: `let x = t`, `let x: T = t`."""

    name: Identifier
    value: Term
    type: TypeRef | None = None


@frozen
class Update(MayBeRule):
    """An assignment statement: `place := t`, `place += t`, `place -= t`."""

    place: Term
    operator: Literal[":=", "+=", "-="]
    value: Term


@frozen
class IfStatement(MayBeRule):
    """An `if` statement: its `if` and `elif` branches in order, and its `else` block or None."""

    branches: tuple[tuple[Term, tuple[Statement, ...]], ...]
    otherwise: tuple[Statement, ...] | None


@frozen
class For(MayBeRule):
    """A `for x in D` statement with its block."""

    binders: tuple[Binder, ...]
    body: tuple[Statement, ...]


@frozen
class Lose(MayBeRule):
    """A statement that resets an owner's volatile variables: `lose n`, `lose coordinator`.

    everything  true for `lose all n`, which in a module is not limited to the module's variables
    only        true for `lose only n`, which leaves the connections of `n` as they are
    """

    owner: Term
    everything: bool = False
    only: bool = False


@frozen
class EffectCall(MayBeRule):
    """A statement that calls an effect or an operation: `decide(true, e)`."""

    effect: Identifier
    arguments: tuple[Term, ...]


@frozen
class CallMarker(MayBeRule):
    """A statement that records the start of an operation on an object: `call reg.write(v) by c`."""

    object: Identifier
    operation: Identifier
    arguments: tuple[Term, ...]
    caller: Term


@frozen
class ReturnMarker(MayBeRule):
    """A statement that records the end of a caller's operation: `return v by c`, `return by c`."""

    value: Term | None
    caller: Term


@frozen
class Abandon(MayBeRule):
    """A statement by which a caller gives up its pending operation: `abandon c`."""

    caller: Term


@frozen
class Returns(MayBeRule):
    """The statement that gives the result of an operation: `returns t`."""

    value: Term


@frozen
class Jump(MayBeRule):
    """The base class of the statements that say where a process continues.

    They stand between the actions of a process, or at the end of one of its actions.
    """


@frozen
class Break(Jump):
    """The statement `break`, which leaves the innermost loop, or the loop that it names."""

    loop: Identifier | None = None


@frozen
class Continue(Jump):
    """The statement `continue`, which starts the next iteration of the innermost or named loop."""

    loop: Identifier | None = None


@frozen
class Goto(Jump):
    """The statement `goto commit`, which makes an action, or `end`, the next one."""

    action: Identifier


@frozen
class Return(Jump):
    """The statement that ends a procedure: `return`, `return t`."""

    value: Term | None = None


Statement: TypeAlias = (
    When
    | LocalLet
    | Update
    | IfStatement
    | For
    | Lose
    | EffectCall
    | CallMarker
    | ReturnMarker
    | Abandon
    | Returns
    | Jump
)


# --- declarations ----------------------------------------------------------------


@frozen
class Declaration(Node):
    """The base class of declarations. `doc` is the doc comment without its `##`, or None."""

    doc: str | None = field(default=None, kw_only=True)

    @cached_property
    def descendants(self) -> tuple[Node, ...]:
        """All nodes inside the declaration, in pre-order. The resolver goes through them often."""
        return tuple(nodes(tuple(children(self))))


@frozen
class Import(Declaration):
    """An import declaration: `import "path" (a, B)`.

    path   the text between the quotes; path_span is the quoted string
    names  empty if there is no list, which imports all names of a library
    """

    path: str
    names: tuple[Identifier, ...]
    path_span: Span = field(eq=False, repr=False, kw_only=True)


@frozen
class Parameter(Declaration):
    """A declaration of model parameters, with `param` or `axis`: `param A, B: int = 3`."""

    names: tuple[Identifier, ...]
    type: TypeRef
    default: Term | None
    axis: bool = False


@frozen
class RuleAxis(Declaration):
    """A declaration of named rules as axes of the result matrix: `axis fenced, logged`."""

    names: tuple[Identifier, ...]


@frozen
class Sort(Declaration):
    """A declaration of sorts (finite sets of interchangeable values): `sort A, B`."""

    names: tuple[Identifier, ...]


@frozen
class FieldDeclaration(Node):
    """The declaration of one field of a variant: `token: Token`."""

    name: Identifier
    type: TypeRef


@frozen
class Variant(Node):
    """One variant of a union type: `Leading(token: Token, seen: Value)`."""

    name: Identifier
    fields: tuple[FieldDeclaration, ...] = ()


@frozen
class Alias(Declaration):
    """The declaration `type T = A`: an alias if `A` is a type, else a union with one variant."""

    name: Identifier
    type: TypeRef


@frozen
class Union(Declaration):
    """A declaration of a union type: `type T = A | B(x: X)`, `type T = A(x: X)`.

    The record `type T(x: X)` is a union whose only variant is also named `T`.

    ordered  true for an ordered enum, `type T = A < B`
    fresh    true for `type T = fresh`, which has no variants that a file can name
    """

    name: Identifier
    variants: tuple[Variant, ...]
    ordered: bool = False
    fresh: bool = False


@frozen
class ValueParameter(Node):
    """A value parameter of a `let`, effect, operation, object or template: `n: Node`."""

    name: Identifier
    type: TypeRef
    default: Term | BasicType | None = None


@frozen
class TypeParameter(Node):
    """A type or sort parameter of an object or template: `Event: type`, `Node: sort`."""

    name: Identifier
    kind: Literal["sort", "type"]
    default: Term | BasicType | None = None


@frozen
class FunctionParameter(Node):
    """A parameter that is itself a function: `effects(e: Event): int`."""

    name: Identifier
    parameters: tuple[FormalParameter, ...]
    type: TypeRef
    default: Term | BasicType | None = None


@frozen
class UpperParameter(Node):
    """An upper-case constant parameter of an object or template: `MAX: int`."""

    name: Identifier
    type: TypeRef
    default: Term | BasicType | None = None


FormalParameter: TypeAlias = ValueParameter | TypeParameter | FunctionParameter | UpperParameter
"""A parameter in parentheses. Only those of templates and objects can have a `default`."""


@frozen
class Let(Declaration):
    """A top-level definition of a named expression or function: `let leads(n: Node): bool = t`.

    parameters  None when no parentheses were written
    """

    name: Identifier
    parameters: tuple[FormalParameter, ...] | None
    type: TypeRef | None
    value: Term


@frozen
class Variable(Declaration, MayBeRule):
    """The declaration of a state variable: `volatile role: Role = Idle`.

    initial  the initial value, after `=`
    choice   the domain of initial values, after `in`; at most one of the two is given
    private  true if only the module that declares it may write it
    """

    name: Identifier
    type: TypeRef
    modifier: Literal["volatile", "durable", "ghost", "proof"] | None = None
    initial: Term | None = None
    choice: Domain | None = None
    private: bool = False


@frozen
class Group(Declaration):
    """A group of state variables with one owner: `store`, `each n in Node`, `channel network`."""

    kind: Literal["single", "each", "channel"]
    name: Identifier
    variables: tuple[Variable, ...]
    member: Identifier | None = None


@frozen
class State(Declaration):
    """A `state` declaration with its groups of variables."""

    groups: tuple[Group, ...]


@frozen
class Init(Declaration):
    """An `init` declaration: predicates that every initial state must satisfy."""

    body: tuple[Term | LocalLet, ...]


@frozen
class Fairness(Node):
    """A fairness annotation, `fair` or `strongly fair`; `per` is None if not written."""

    strong: bool
    per: tuple[Identifier, ...] | None = None


@frozen
class Finite(Node):
    """The budget of a fault that stops at some point: `finitely often`, or `finite` in a check."""


@frozen
class Action(Declaration, MayBeRule):
    """The declaration of an action or a fault, with its parameters, guards and updates.

    Examples: `fair action accept(w in network.writes)`, `fault crash(n in Node) at most 2`.
    """

    name: Identifier
    fault: bool
    fairness: Fairness | None
    binders: tuple[Binder, ...]
    at_most: Term | Finite | None
    body: tuple[Statement, ...]


@frozen
class Branch(Node):
    """An `if` between the actions of a process: its branches in order, and its `else` or None."""

    branches: tuple[tuple[Term, ProcessBlock], ...]
    otherwise: ProcessBlock | None


@frozen
class Loop(Node):
    """A loop in a process: `while condition`, or `loop`, whose condition is None.

    name  follows `as`, for a `break` or `continue` in an inner loop
    """

    condition: Term | None
    name: Identifier | None
    body: ProcessBlock


@frozen
class ForLoop(Node):
    """A `for x in D` between the actions of a process, which takes its steps for each value."""

    binder: Binder
    name: Identifier | None
    body: ProcessBlock


@frozen
class Either(Node):
    """A choice in a process, `either` ... `or` ...; the first action of a branch selects it."""

    branches: tuple[ProcessBlock, ...]


@frozen
class ProcedureCall(Node):
    """A call of a procedure on a line of its own: `increment`, `transfer(w, 2)`.

    A call whose result is used is the value of a `LocalLet`.
    """

    procedure: Identifier
    arguments: tuple[Term, ...]


ProcessStatement: TypeAlias = (
    Action | LocalLet | Branch | Loop | ForLoop | Either | Jump | ProcedureCall
)
ProcessBlock: TypeAlias = tuple[ProcessStatement, ...]


@frozen
class Process(Declaration):
    """A `process` declaration: actions that are taken in order.

    member  the `h in Handler` of `process handler(h in Handler)`; None for a single process
    guards  the `when` lines directly under the header, which apply to every step
    """

    name: Identifier
    member: Binder | None
    guards: tuple[When, ...]
    body: ProcessBlock
    fairness: Fairness | None = None

    @property
    def actions(self) -> list[Action]:
        """The actions and faults of the process, in the order of the text."""
        return [node for node in nodes(self.body) if isinstance(node, Action)]


@frozen
class Procedure(Declaration):
    """A `procedure` declaration: steps that processes share. `result` is None without a type."""

    name: Identifier
    parameters: tuple[FormalParameter, ...]
    result: TypeRef | None
    body: ProcessBlock


@frozen
class FairGroup(Declaration):
    """A fairness declaration for several actions taken together: `fair one of deliver, drop`."""

    fairness: Fairness
    actions: tuple[Identifier, ...]


@frozen
class Effect(Declaration):
    """The declaration of an effect, a reusable block of updates: `effect decide(commit: bool)`."""

    name: Identifier
    parameters: tuple[FormalParameter, ...]
    body: tuple[Statement, ...]
    private: bool = False


@frozen
class Operation(Declaration):
    """The declaration of an operation of an object or a module: `operation write(v: Value)`."""

    name: Identifier
    parameters: tuple[FormalParameter, ...]
    result: TypeRef | None
    body: tuple[Statement, ...]
    private: bool = False


@frozen
class OnLose(Declaration):
    """The updates that a module adds to a crash of a member: `on lose c`, `on lose c in Client`.

    type  None if it is not written; it is then the type of the module's only `each` group
    """

    name: Identifier
    type: NamedType | None
    body: tuple[Statement, ...]


@frozen
class Object(Declaration):
    """The declaration of a sequential object, the specification for a consistency property."""

    name: Identifier
    parameters: tuple[FormalParameter, ...]
    variables: tuple[Variable, ...]
    operations: tuple[Operation, ...]


@frozen
class Words(Node):
    """A literal part of a message."""

    text: str


@frozen
class TextIf(Node):
    """A part of a message that depends on a condition: `if c then "once" else "{n} times"`."""

    condition: Term
    then: Text
    otherwise: Text


TextPiece: TypeAlias = Words | TextIf | Term
Text: TypeAlias = tuple[TextPiece, ...]


@frozen
class Message(Node):
    """An `otherwise` line. `after` is the number of lines of the property's body above it."""

    after: int
    text: Text


@frozen
class Formula(Declaration):
    """The base class of the properties that consist of lines, and can have messages.

    `nodes` and `children` leave the messages out, so that what they mention affects no model.
    """

    messages: tuple[Message, ...] = field(default=(), kw_only=True)


@frozen
class Invariant(Formula):
    """An `invariant` declaration, or a `lemma`: an invariant that strengthens an induction."""

    name: Identifier
    body: tuple[Term | LocalLet, ...]
    lemma: bool = False


@frozen
class Axiom(Declaration):
    """An `axiom` declaration: facts about parameters, which proofs assume."""

    name: Identifier
    body: tuple[Term | LocalLet, ...]


@frozen
class IncidentArgument(Node):
    """A value for a parameter of the template, which switches an incident on."""

    name: Name
    value: Term


@frozen
class Incident(Formula):
    """A way in which an assumption can be false: `incident lost_disk "..."`, and its lines.

    steps   the names after `by`
    unless  the condition under which it happens without one of these steps
    """

    kind: str
    name: Identifier
    when: Term | None
    arguments: tuple[IncidentArgument, ...]
    steps: tuple[Identifier, ...]
    unless: Term | None
    watched: tuple[Name, ...]


@frozen
class Assumption(Declaration):
    """An `assumption` declaration: something that a verdict rests on, and therefore names.

    name    that of a named rule which no real process could enforce, or any other for an omission
    unless  the condition on parameters and faults under which it does not apply
    """

    name: Identifier
    unless: Term | None
    incidents: tuple[Incident, ...] = ()


@frozen
class Event(Node):
    """An action named after `on` in a step property, with its arguments: `accept(w, _)`.

    names  None when no parentheses were written
    """

    action: Identifier
    names: tuple[Identifier, ...] | None


@frozen
class Step(Formula):
    """A property of transitions: `step P on a(x), b(y)`. `events` is None without `on`."""

    name: Identifier
    events: tuple[Event, ...] | None
    body: tuple[Term | LocalLet, ...]


@frozen
class Reachable(Formula):
    """A `reachable` property: some reachable state satisfies the body."""

    name: Identifier
    body: tuple[Term | LocalLet, ...]


@frozen
class AlwaysPossible(Formula):
    """An `always possible` property: from every state, one that satisfies the body is reachable."""

    name: Identifier
    body: tuple[Term | LocalLet, ...]


@frozen
class LeadsTo(Node):
    """The temporal formula `p ~> q` (p leads to q), or `p ~> always q` if the goal `stays`."""

    premise: Term
    conclusion: Term
    stays: bool = False


@frozen
class Modal(Node):
    """A temporal formula `always eventually p`, `eventually always p` or `eventually p`."""

    operator: Literal["always eventually", "eventually always", "eventually"]
    body: Term


@frozen
class ForallTemporal(Node):
    """A universally quantified temporal formula: `forall n in Node: p ~> q`."""

    binders: tuple[Binder, ...]
    body: Temporal


@frozen
class ExistsTemporal(Node):
    """The temporal formula `exists n in Node: eventually always p`."""

    binders: tuple[Binder, ...]
    body: Modal


@frozen
class IfTemporal(Node):
    """A temporal formula with assumptions: `if eventually always p then eventually q`."""

    assumed: tuple[Temporal, ...]
    body: Temporal


Temporal: TypeAlias = LeadsTo | Modal | ForallTemporal | ExistsTemporal | IfTemporal


@frozen
class Liveness(Formula):
    """A `liveness` property, whose body is a list of temporal formulas."""

    name: Identifier
    body: tuple[Temporal, ...]


@frozen
class StopsWhen(Declaration):
    """A `stops when` declaration: the states in which termination is not a deadlock."""

    condition: Term


@frozen
class Requires(Formula):
    """A condition on the arguments of a module, with one message: `requires c otherwise "..."`."""

    condition: Term


@frozen
class Constraint(Declaration):
    """A `constraint` declaration: a state predicate that bounds the search."""

    condition: Term


@frozen
class Mapping(Node):
    """One entry of a refinement mapping: `Acceptor = Node`, `service.granted = t`.

    name   the sort, parameter, or group (for a variable)
    field  the variable's name, None for a sort or parameter
    """

    name: Identifier
    field: Identifier | None
    value: Term


@frozen
class Refines(Declaration):
    """A refinement declaration: `refines Voting with (...) and its liveness`.

    protocol   the name of the abstract protocol or module
    bindings   the arguments in parentheses after that name
    condition  follows `if`: only the checks whose settings satisfy it have the refinement
    """

    protocol: Identifier
    mappings: tuple[Mapping, ...]
    liveness: bool
    bindings: tuple[Binding, ...] = ()
    condition: Term | None = None

    @property
    def name(self) -> Identifier:
        """The name of the property, which is that of the abstract side."""
        return self.protocol


@frozen
class TypeBinding(Node):
    """An argument for an upper-case template or object parameter: `Event = Record`, `MAX = 3`.

    value  a BasicType for `Value = bool`, else an expression (an Upper may name a type)
    """

    name: Identifier
    value: Term | BasicType


@frozen
class ValueBinding(Node):
    """An argument for a lower-case template or object parameter: `done = t`, `effects(r) = t`.

    parameters  None when no parentheses were written
    """

    name: Identifier
    parameters: tuple[Identifier, ...] | None
    value: Term


Binding: TypeAlias = TypeBinding | ValueBinding


@frozen
class Linearizable(Declaration):
    """A linearizability property: `linearizable reg: Register(Value = Stamp, first = 0)`."""

    name: Identifier
    object: Identifier
    bindings: tuple[Binding, ...]


@frozen
class SequentiallyConsistent(Declaration):
    """A sequential consistency property: `sequentially consistent reg: Register(first = 0)`."""

    name: Identifier
    object: Identifier
    bindings: tuple[Binding, ...]


Claim: TypeAlias = Linearizable | SequentiallyConsistent


Property: TypeAlias = Invariant | Step | Reachable | AlwaysPossible | Liveness


@frozen
class Show(Declaration):
    """A value that traces show in the lane of a template's user: `show read = task.offsets`."""

    name: Identifier
    value: Term


@frozen
class Symptom(Declaration):
    """What it means that a property of a template is violated: `symptom NoLoss "loses events"`."""

    property: Identifier
    text: str


@frozen
class Summary(Declaration):
    """What it means that all properties of a template's user hold: `summary "exactly once"`."""

    text: str


@frozen
class SettingValues(Node):
    """A parameter after `setting`, with the values to try; None for all values of its type."""

    name: Name
    values: Term | None


@frozen
class SettingDetail(Node):
    """A line below `setting`, such as `safest All`, `vendor "acks=all"` or `threshold`."""

    keyword: str
    value: Term | None = None
    text: Text = ()


@frozen
class SettingList(Declaration):
    """The parameters of a template that `matrix` may change: `setting acks, retries in {0, 5}`."""

    settings: tuple[SettingValues, ...]
    details: tuple[SettingDetail, ...] = ()


Presentation: TypeAlias = Show | Summary | Symptom | SettingList


@frozen
class Template(Declaration):
    """A `template` declaration: parameterised properties, and optionally state and actions."""

    name: Identifier
    parameters: tuple[FormalParameter, ...]
    properties: tuple[Property, ...]
    members: tuple[AnyDeclaration, ...] = ()
    """The declarations other than properties. A template that has any is a module."""
    presentation: tuple[Presentation, ...] = ()
    """The lines that only reports read. They do not count as members."""
    extension: Extension | None = field(default=None, kw_only=True, repr=False)
    """Its `extend` block, once that has been merged into it for a proof."""


@frozen
class DeferredTemplate(Declaration):
    """A template of an imported library, which `parse` parses when it is first needed."""

    name: Identifier
    parse: Callable[[], Template] = field(eq=False, repr=False)


@frozen
class Use(Declaration):
    """An instantiation of a template: `use ExactlyOnce(Event = Record) as Sink`.

    `alias` is None without `as`, and `condition` is None without `if`.
    """

    template: Identifier
    bindings: tuple[Binding, ...]
    alias: Identifier | None
    condition: Term | None = None


@frozen
class Setting(Node):
    """A setting of a parameter or a sort's size in a check or proof: `MAX = 2`, `Node = 3`.

    `without fenced` is a setting of `fenced` whose value is the Name `without`.
    """

    name: Identifier
    value: Term

    @property
    def keyword(self) -> str | None:
        """`with` or `without` for the setting of a named rule or a property; None for a value."""
        word = self.value.name if isinstance(self.value, Name) else None
        return word if word in ("with", "without") else None


@frozen
class Budget(Node):
    """A fault budget in a check: `crash = 2`, or `suspect = any`, whose `bound` is None.

    `only` is true after `faults only`, which disables all faults that are not listed.
    """

    fault: Identifier
    bound: Term | Finite | None
    only: bool = False


@frozen
class Restriction(Node):
    """An `init P` or `constraint P` line that restricts the states of one check."""

    word: str
    condition: Term


@frozen
class Sampling(Node):
    """The random runs that an expectation is about: `in 50000 runs of 200 steps`."""

    runs: int
    steps: int | None


@frozen
class ExpectHolds(Node):
    """The expectation `holds` in the `expect` line of a check, or `no failure` in some runs."""

    sampling: Sampling | None = None


@frozen
class ExpectProperty(Node):
    """A check's expected verdict for one property: `Sink.NoLoss fails in 3 steps`."""

    path: tuple[Identifier, ...]
    verdict: Literal["holds", "fails", "blocks", "livelocks"]
    steps: int | None = None
    sampling: Sampling | None = None

    @property
    def name(self) -> str:
        """The property's qualified name, with its components joined by dots."""
        return ".".join(part.name for part in self.path)


@frozen
class ExpectError(Node):
    """A check's expectation of a deadlock or a runtime error, such as `range` or `undefined`."""

    kind: Literal["deadlock", "range", "capacity", "undefined", "two-writes"]
    sampling: Sampling | None = None


@frozen
class ExpectCount(Node):
    """A check's expected number of states, or expected search depth: `distinct 288`."""

    kind: Literal["distinct", "generated", "depth"]
    count: int


Expectation: TypeAlias = ExpectHolds | ExpectProperty | ExpectError | ExpectCount


@frozen
class AnyArgument(Node):
    """The argument `_` of a scenario's step, which matches every value."""


@frozen
class ScenarioStep(Node):
    """An action or fault in a scenario: `accept(h1, _)`.

    arguments  None when no parentheses were written; then any arguments match
    """

    action: Identifier
    arguments: tuple[Term | AnyArgument, ...] | None


@frozen
class Then(Node):
    """A condition that must be true at its place in a scenario: `then P`."""

    condition: Term


@frozen
class Cannot(Node):
    """A step that must be disabled at its place in a scenario: `cannot claim(h1)`."""

    step: ScenarioStep


@frozen
class Scenario(Node):
    """A hand-written run in a check: its steps and assertions, in order."""

    lines: tuple[ScenarioStep | Then | Cannot, ...]


@frozen
class Check(Declaration):
    """A `check` declaration: its settings, fault budgets and expectations.

    faults  None without a `faults` line; an empty tuple for `faults none`
    """

    name: Identifier
    like: Identifier | None
    settings: tuple[Setting, ...]
    faults: tuple[Budget, ...] | None
    expectations: tuple[Expectation, ...]
    restrictions: tuple[Restriction, ...] = ()
    scenarios: tuple[Scenario, ...] = ()


@frozen
class Goal(Node):
    """One goal of a proof, with its method: `FenceWasGranted by induction using L`.

    method   "induction", "k-induction" (with `k`), "inference" or "rank" (with `rank`)
    lasting  the condition after `while`
    """

    names: tuple[tuple[Identifier, ...], ...]
    method: Literal["induction", "k-induction", "inference", "rank"]
    k: int | None
    using: tuple[Identifier, ...]
    rank: Term | None = None
    lasting: Term | None = None


@frozen
class Proof(Declaration):
    """A `proof` declaration: the names after `for any`, the settings, and the goals.

    faults  None without a `faults` line; empty for `faults none`
    """

    name: Identifier
    generalised: tuple[Identifier, ...]
    settings: tuple[Setting, ...]
    goals: tuple[Goal, ...]
    faults: tuple[Budget, ...] | None = None


# --- what only proofs read -----------------------------------------------------------


@frozen
class ProofImport(Declaration):
    """The line by which a file names its proof file: `proof import "path"`."""

    path: str
    path_span: Span = field(eq=False, repr=False, kw_only=True)


@frozen
class Extends(Declaration):
    """The first line of a proof file, which names the file that it belongs to: `extends "path"`."""

    path: str
    path_span: Span = field(eq=False, repr=False, kw_only=True)


@frozen
class Replacement(Declaration):
    """Another definition of a name, for proofs: `replace type Offset = 1..ROOM`."""

    declared: Let | Alias | Union


@frozen
class AddedField(Node):
    """A field of a record or a parameter of a template that only proofs have, with its default."""

    name: Identifier
    type: TypeRef
    value: Term


@frozen
class AddedArguments(Declaration):
    """The arguments for added parameters: `extend use task with (is_atomic = true)`."""

    name: Identifier
    bindings: tuple[Binding, ...]


@frozen
class AddedValues(Declaration):
    """The values of added fields in a `let`: `extend output with (is_ordered = false)`."""

    name: Identifier
    fields: tuple[tuple[Identifier, Term], ...]


@frozen
class AddedUpdates(Declaration):
    """Updates of `proof` variables at the end of an action or effect: `extend process`.

    kind  the keyword before the name, as in `extend effect publish`; None without one
    """

    kind: str | None
    name: Identifier
    body: tuple[Statement, ...]


@frozen
class ExtendedCheck(Declaration):
    """The lemmas that a design's check leaves out or takes back: `extend check old_version`."""

    name: Identifier
    lines: tuple[tuple[Setting, ...], ...]


@frozen
class StageLemma(Declaration):
    """A lemma in an `extend` block: `lemma Arrives proves NoLoss if key != EntityKey`.

    proves  the properties of the template that it stands for; empty unless it is a goal
    using   what it assumes of the earlier stages: `input`, `all`, or both
    """

    name: Identifier
    proves: tuple[Identifier, ...]
    using: tuple[Identifier, ...]
    condition: Term | None
    body: tuple[Term | LocalLet, ...]
    is_corollary: bool = False


@frozen
class ProofNote(Declaration):
    """A line on what a stage's lemmas cover: `gap "no lemmas for sums" for RightValues if sums`.

    properties  of a gap: the names after `for`; empty if it concerns all
    """

    keyword: Literal["gap", "covers", "bound"]
    text: Text
    properties: tuple[Identifier, ...]
    condition: Term | None


@frozen
class Lifts(Declaration):
    """An assumption of a template that its proof does not need: `lifts few_failures`."""

    name: Identifier
    condition: Term | None


@frozen
class LemmaOrder(Declaration):
    """The `proof` block of an extension. The lemmas of one line are proved together."""

    lines: tuple[tuple[Identifier, ...], ...]


Addition: TypeAlias = (
    State
    | Let
    | Effect
    | Assumption
    | Replacement
    | AddedArguments
    | AddedValues
    | AddedUpdates
    | StageLemma
    | ProofNote
    | Lifts
    | LemmaOrder
)


@frozen
class Extension(Declaration):
    """What a proof adds to a template or a record: `extend Flink`, `extend Stream(n: int = 0)`."""

    name: Identifier
    fields: tuple[AddedField, ...]
    additions: tuple[Addition, ...]


ForProofs: TypeAlias = (
    ProofImport | Extends | Replacement | Extension | AddedUpdates | ExtendedCheck
)

AnyDeclaration: TypeAlias = (
    Import
    | Parameter
    | RuleAxis
    | Sort
    | Alias
    | Union
    | Let
    | State
    | Init
    | Action
    | Process
    | Procedure
    | FairGroup
    | Effect
    | Operation
    | OnLose
    | Object
    | Template
    | DeferredTemplate
    | Use
    | Proof
    | Invariant
    | Step
    | Reachable
    | AlwaysPossible
    | Liveness
    | Axiom
    | Assumption
    | Check
    | StopsWhen
    | Requires
    | Presentation
    | Constraint
    | Refines
    | Linearizable
    | SequentiallyConsistent
)


BindsName: TypeAlias = Binder | LocalLet | LetTerm | Fold | ValueParameter
"""The nodes whose `name` is a new local name."""


@frozen
class File(Node):
    """The syntax tree of a file: its protocol name (None in a library) and its declarations."""

    protocol: Identifier | None
    declarations: tuple[AnyDeclaration, ...]
    doc: str | None = field(default=None, kw_only=True)
    for_proofs: tuple[ForProofs | AnyDeclaration, ...] = field(default=(), kw_only=True, repr=False)
    """What only proofs read, which in a proof file is everything. `nodes` and `children` leave it
    out, so that it affects no check."""
    added: Span | None = field(default=None, kw_only=True, eq=False, repr=False)
    """The whole text of the proof file that has been merged into this design, if any."""

    @property
    def written(self) -> tuple[ForProofs | AnyDeclaration, ...]:
        """All declarations of the text, whether checks read them or not."""
        return (*self.declarations, *self.for_proofs)

    @property
    def extends(self) -> Extends | None:
        """The first line of a proof file; None in any other file."""
        return next((line for line in self.for_proofs if isinstance(line, Extends)), None)


def nodes(part: Node | tuple[object, ...]) -> Iterator[Node]:
    """Yield all nodes of one or more syntax trees in pre-order, which is the order of the text."""
    stack: list[object] = [part]
    while stack:
        current = stack.pop()
        if isinstance(current, tuple):
            stack.extend(reversed(current))
        elif isinstance(current, Declaration):
            yield current
            yield from current.descendants
        elif isinstance(current, Node):
            yield current
            kind: Any = type(current)
            stack += [getattr(current, name) for name in _parts(kind)]


def messages(part: Node | tuple[object, ...]) -> tuple[Message, ...]:
    """Return the messages of all properties in one or more syntax trees."""
    return tuple(one for node in nodes(part) if isinstance(node, Formula) for one in node.messages)


def names_bound_in(part: Node | tuple[object, ...]) -> set[str]:
    """Return the names that binders, parameters, `let`s and patterns introduce in syntax trees."""
    found = list(nodes(part))
    patterns = {node.name for node in found if isinstance(node, BindPattern)}
    return patterns | {node.name.name for node in found if isinstance(node, BindsName)}


def children(node: Node) -> Iterator[Node]:
    """Yield the direct children of a syntax node, in the order of the text."""
    kind: Any = type(node)
    stack: list[object] = [getattr(node, name) for name in _parts(kind)]
    while stack:
        part = stack.pop()
        if isinstance(part, tuple):
            stack.extend(reversed(part))
        elif isinstance(part, Node):
            yield part


@cache
def _parts(kind: Any) -> list[str]:
    """Return the names of a node class's fields that may hold nodes, in reverse order."""
    names = (field.name for field in reversed(fields(kind)) if field.type not in ("Span", "str"))
    return [name for name in names if name not in ("messages", "for_proofs")]
