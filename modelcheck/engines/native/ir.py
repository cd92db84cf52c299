"""A builder of LLVM IR text that folds constants as it goes.

An operand of type i64 is a Python int or the name of an SSA value; one of type i1 is a bool or a
name. An operation on constants is computed at once and emits nothing, so unrolled code costs only
the time for the instructions that remain.

Code after a terminator, and blocks to which nothing jumps, are not emitted, and operations there
return a dummy value. So a caller need not test whether a condition was constant.

Integers are 64 bits wide and wrap around. The ranges of the model's expressions are checked
beforehand, so none of them overflows.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from hashlib import sha256
from typing import NamedTuple, TypeAlias

from modelcheck.engines.native.budget import current_budget
from modelcheck.engines.native.layout import Unsupported

Operand: TypeAlias = int | str
"""An LLVM i64 operand: a constant, or the name of an SSA value."""

Flag: TypeAlias = bool | str
"""An LLVM i1 operand: a constant, or the name of an SSA value."""

Definitions: TypeAlias = dict[str, tuple[str, int]]
"""The text of each function, constant and declaration by name, and the words of its stack frame."""


WORD = 64
MASK = (1 << WORD) - 1

_MAX_FRAME_WORDS = 1 << 18
"""The limit on words in all stack frames of a module's functions: half of a thread's stack."""


def signed(value: int) -> int:
    """Wrap an integer to a signed 64-bit value, as LLVM prints an i64."""
    value &= MASK
    return value - (1 << WORD) if value >> (WORD - 1) else value


def low_bits(count: int) -> int:
    """Return a mask with the lowest `count` bits set."""
    return (1 << count) - 1


def _name_for(stem: str, text: str) -> str:
    """Name a definition after its text, so that it has that name in whatever module it is."""
    return f"{stem}.{sha256(text.encode()).hexdigest()[:24]}"


class Blocks(NamedTuple):
    """Code that `FunctionBuilder.paste` can insert, with the state of its function at its end."""

    allocas: str
    lines: str
    frame_words: int
    block: str
    reachable: bool


class Module:
    """An LLVM module under construction: declarations, global constants and functions."""

    def __init__(self) -> None:
        self.definitions: Definitions = {}
        self._frame_words = 0
        self.parts: list[str] = []
        """The kernel files that the module's own code calls."""
        self._addresses: dict[str, int] = {}
        self.polls = False
        """True if some of the module's code may run for long, and polls for cancellation."""
        self.budget = current_budget()

    @property
    def addresses(self) -> str:
        """IR that defines the address constants. Kept apart so that `text` can be cached."""
        return "".join(f"@{name} = constant i64 {at}\n" for name, at in self._addresses.items())

    def declare(self, name: str, text: str) -> str:
        """Add a declaration or global to the module unless it is there; return `@name`."""
        self.definitions.setdefault(name, (text, 0))
        return f"@{name}"

    def address(self, name: str, value: int) -> str:
        """Declare a global constant that holds an address in this process; return `@name`."""
        self._addresses.setdefault(name, value)
        return self.declare(name, f"@{name} = external constant i64")

    def table(self, values: Iterable[int]) -> str:
        """Add a constant array of i64 and return its name. Equal arrays are shared."""
        items = [f"i64 {signed(value)}" for value in values]
        array = f"[{len(items)} x i64] [{', '.join(items)}]"
        name = _name_for("table", array)
        return self.declare(name, f"@{name} = private unnamed_addr constant {array}")

    def add(self, function: FunctionBuilder) -> None:
        """Add a finished function. Raises Unsupported if the stack frames become too large."""
        assert function.heading not in self.definitions
        self.include({function.heading: (function.text(), function.frame_words)})

    def add_helper(self, function: FunctionBuilder, stem: str) -> str:
        """Add a function whose heading calls it `@stem` as `add` does; return its unique name."""
        text = function.text()
        name = _name_for(stem, text)
        self.include({name: (text.replace(f"@{stem}(", f"@{name}(", 1), function.frame_words)})
        return f"@{name}"

    def include(self, definitions: Definitions) -> None:
        """Add those of the definitions that the module lacks. Raises as `add`."""
        for name, (text, frame_words) in definitions.items():
            if name not in self.definitions:
                self.definitions[name] = text, frame_words
                self._frame_words += frame_words
        if self._frame_words > _MAX_FRAME_WORDS:
            raise Unsupported(
                "expressions whose intermediate values take "
                f"{self._frame_words * 8:,} bytes at a time"
            )

    def text(self) -> str:
        """Return the LLVM IR text of the whole module."""
        return "\n".join([*(text for text, _ in self.definitions.values()), ""])


class FunctionBuilder:
    """A builder for one LLVM function, which emits instructions into the current basic block.

    frame_words  the size of the stack frame in words
    heading      the text between `define` and the brace:
                 `internal i64 @twice(i64 %x) alwaysinline`
    prefix       keeps its names apart from those of the function that its code is pasted into
    """

    def __init__(self, module: Module, heading: str, prefix: str = "") -> None:
        self.module = module
        self.heading = heading
        self._prefix = prefix
        self._allocas: list[str] = []
        self._lines: list[str] = []
        self._numbers = 0
        self.frame_words = 0
        self._countdown: str | None = None
        self._targets: set[str] = set()
        self.block = "entry"
        self.reachable = True

    def text(self) -> str:
        """Return the function's LLVM IR text. Its last block must be terminated."""
        assert not self.reachable, f"{self.heading}: the last block has no end"
        lines = "\n".join(self._lines)
        allocas = "\n".join(self._allocas)
        return f"define {self.heading} {{\nentry:\n{allocas}\n{lines}\n}}\n"

    def blocks(self) -> Blocks:
        """Return the code so far. It must not refer to the block `entry`, which it leaves first."""
        allocas = "\n".join(self._allocas)
        lines = "\n".join(self._lines)
        return Blocks(allocas, lines, self.frame_words, self.block, self.reachable)

    def paste(self, code: Blocks) -> None:
        """Emit the code of another function, which may use this one's operands and stack cells."""
        if self.reachable:
            self._allocas.append(code.allocas)
            self._lines.append(code.lines)
            self.frame_words += code.frame_words
            self.block = code.block
            self.reachable = code.reachable

    def draft(self) -> FunctionBuilder:
        """Return a scratch function whose code is discarded, and which may use this one's values.

        The draft continues this function's numbering, because values with one name count as equal.
        """
        other = FunctionBuilder(self.module, "", self._prefix)
        other._numbers = self._numbers
        return other

    # --- names, raw lines ---

    def name(self, hint: str = "v") -> str:
        """Return a fresh name for an SSA value."""
        self._numbers += 1
        return f"%{hint}.{self._prefix}{self._numbers}"

    def line(self, text: str) -> None:
        """Emit an instruction that has no result."""
        if self.reachable:
            self._lines.append(f"  {text}")

    def value(self, text: str, hint: str = "v") -> str:
        """Emit an instruction, and return the name of its result."""
        if not self.reachable:
            return "poison"
        name = self.name(hint)
        self._lines.append(f"  {name} = {text}")
        return name

    def mark(self) -> int:
        """Return the current position in the emitted code, for a later `insert`."""
        return len(self._lines)

    def insert(self, mark: int, lines: Sequence[str]) -> None:
        """Insert instructions at an earlier position that `mark` returned."""
        self._lines[mark:mark] = [f"  {line}" for line in lines]

    def alloca(self, words: int = 1, hint: str = "cell") -> str:
        """Reserve `words` words in the stack frame, shared by all iterations of a loop."""
        name = self.name(hint)
        self.frame_words += words
        kind = "i64" if words == 1 else f"[{words} x i64]"
        self._allocas.append(f"  {name} = alloca {kind}, align 8")
        return name

    def cell(self, first: Operand, hint: str = "cell") -> str:
        """Reserve one word in the stack frame, and emit a store of its first value."""
        name = self.alloca(hint=hint)
        self.store(first, name)
        return name

    def countdown(self) -> str:
        """Return the stack cell that counts down to the next cancellation poll; 0 on entry."""
        if self._countdown is None:
            self._countdown = self.alloca(hint="countdown")
            self._allocas.append(f"  store i64 0, ptr {self._countdown}, align 8")
        return self._countdown

    # --- blocks ---

    def label(self, hint: str = "b") -> str:
        """Return a fresh label for a basic block, to be jumped to and then passed to `begin`."""
        self.module.budget.count_block()
        self._numbers += 1
        return f"{hint}.{self._prefix}{self._numbers}"

    def begin(self, label: str) -> None:
        """Start the basic block `label`. An unterminated current block falls through to it."""
        self.jump(label)
        self.block = label
        self.reachable = label in self._targets
        if self.reachable:
            self._lines.append(f"{label}:")

    def jump(self, label: str) -> None:
        """End the current block with an unconditional branch to `label`."""
        self._end(f"br label %{label}", label)

    def branch(self, condition: Flag, then: str, otherwise: str) -> None:
        """End the current block with a conditional branch to `then` or `otherwise`."""
        if isinstance(condition, bool):
            self.jump(then if condition else otherwise)
        else:
            self._end(f"br i1 {condition}, label %{then}, label %{otherwise}", then, otherwise)

    def leave_if(self, condition: Flag, label: str) -> None:
        """Emit a jump to `label` if the condition is true. The next code runs otherwise."""
        further = self.label("further")
        self.branch(condition, label, further)
        self.begin(further)

    def leave_unless(self, condition: Flag, label: str) -> None:
        """Emit a jump to `label` if the condition is false. The next code runs otherwise."""
        further = self.label("further")
        self.branch(condition, further, label)
        self.begin(further)

    def leave_with[T](self, value: T, arms: list[tuple[T, str]], label: str) -> None:
        """Jump to `label`, and add the current block's value to the arms of a phi node there."""
        if self.reachable:
            arms.append((value, self.block))
        self.jump(label)

    def switch(self, value: Operand, cases: Sequence[tuple[int, str]], otherwise: str) -> None:
        """End the current block with a jump to the case for `value`, or else to `otherwise`."""
        if isinstance(value, int):
            self.jump(next((label for number, label in cases if number == value), otherwise))
            return
        arms = " ".join(f"i64 {number}, label %{label}" for number, label in cases)
        targets = [label for _, label in cases]
        self._end(f"switch i64 {value}, label %{otherwise} [ {arms} ]", otherwise, *targets)

    def unreachable(self) -> None:
        """End the current block with an `unreachable` instruction."""
        self._end("unreachable")

    def ret(self, value: str = "void") -> None:
        """Emit a return instruction. `value` is `void`, or a type and a value such as `i64 %x`."""
        self._end(f"ret {value}")

    def _end(self, text: str, *targets: str) -> None:
        if self.reachable:
            self._lines.append(f"  {text}")
            self._targets.update(targets)
            self.reachable = False

    # --- structure ---

    def when(self, condition: Flag, then: Callable[[], object]) -> None:
        """Emit an `if` without `else`. The callback `then` emits the body."""
        self.either(condition, then, lambda: None)

    def either(
        self, condition: Flag, then: Callable[[], object], otherwise: Callable[[], object]
    ) -> None:
        """Emit an `if` with `else`. The callbacks emit the two branches."""
        if isinstance(condition, bool):
            (then if condition else otherwise)()
            return
        yes = self.label("then")
        no = self.label("else")
        end = self.label("end")
        self.branch(condition, yes, no)
        self.begin(yes)
        then()
        self.jump(end)
        self.begin(no)
        otherwise()
        self.begin(end)

    def choose(
        self, condition: Flag, then: Callable[[], Operand], otherwise: Callable[[], Operand]
    ) -> Operand:
        """Emit a conditional i64 expression, of which only one branch is evaluated at run time."""
        if isinstance(condition, bool):
            return (then if condition else otherwise)()
        yes = self.label("then")
        no = self.label("else")
        end = self.label("end")
        self.branch(condition, yes, no)
        arms: list[tuple[Operand, str]] = []
        for label, side in ((yes, then), (no, otherwise)):
            self.begin(label)
            self.leave_with(side(), arms, end)
        self.begin(end)
        return self.phi(arms)

    def phi(self, arms: Sequence[tuple[Operand, str]]) -> Operand:
        """Emit an i64 phi node from (value, block) pairs. Only reachable blocks may be listed."""
        if not arms or not self.reachable:
            return 0
        values = {value for value, _ in arms}
        if len(values) == 1 and (isinstance(arms[0][0], int) or len(arms) == 1):
            return arms[0][0]
        listed = ", ".join(f"[ {constant(value)}, %{block} ]" for value, block in arms)
        return self.value(f"phi i64 {listed}", "v")

    def phi_flag(self, arms: Sequence[tuple[Flag, str]]) -> Flag:
        """Emit an i1 phi node from (flag, block) pairs. Only reachable blocks may be listed."""
        if not arms or not self.reachable:
            return False
        values = {value for value, _ in arms}
        if len(values) == 1 and (isinstance(arms[0][0], bool) or len(arms) == 1):
            return arms[0][0]
        listed = ", ".join(f"[ {constant(value)}, %{block} ]" for value, block in arms)
        return self.value(f"phi i1 {listed}", "c")

    def loop(self, low: Operand, high: Operand, body: Callable[[str], None]) -> None:
        """Emit a loop that runs `body(i)` for `low <= i < high` (signed)."""
        head = self.label("head")
        end = self.label("done")
        cell = self.cell(low, "i")
        self.begin(head)
        index = self.load(cell, "i")
        self.leave_unless(self.icmp("slt", index, high), end)
        body(index)
        self.store(self.add(index, 1), cell)
        self.jump(head)
        self.begin(end)

    def loop_through(self, first: Operand, last: Operand, body: Callable[[str], None]) -> None:
        """Emit a loop that runs `body(i)` for `first <= i <= last`; `last` may be the top i64."""
        inside = self.label("body")
        end = self.label("done")
        cell = self.cell(first, "n")
        self.branch(self.icmp("sle", first, last), inside, end)
        self.begin(inside)
        index = self.load(cell, "n")
        body(index)
        self.store(self.add(index, 1), cell)
        self.branch(self.icmp("slt", index, last), inside, end)
        self.begin(end)

    # --- memory ---

    def load(self, pointer: str, hint: str = "v") -> str:
        """Emit a load of the i64 at `pointer`."""
        return self.value(f"load i64, ptr {pointer}, align 8", hint)

    def store(self, value: Operand, pointer: str) -> None:
        """Emit a store of an i64 to `pointer`."""
        self.line(f"store i64 {constant(value)}, ptr {pointer}, align 8")

    def load_pointer(self, cell: str, hint: str = "p") -> str:
        """Emit a load of the pointer that `cell` holds."""
        return self.value(f"load ptr, ptr {cell}, align 8", hint)

    def store_pointer(self, pointer: str, cell: str) -> None:
        """Emit a store of a pointer into `cell`."""
        self.line(f"store ptr {pointer}, ptr {cell}, align 8")

    def word(self, base: str, index: Operand) -> str:
        """Emit the address of word `index` of the array at `base`."""
        if index == 0:
            return base
        return self.value(f"getelementptr inbounds i64, ptr {base}, i64 {index}", "p")

    def byte(self, base: str, offset: Operand) -> str:
        """Emit the address `base + offset`, counted in bytes."""
        if offset == 0:
            return base
        return self.value(f"getelementptr inbounds i8, ptr {base}, i64 {offset}", "p")

    def fetch(self, base: str, index: Operand, hint: str = "v") -> str:
        """Emit a load of word `index` of the array at `base`."""
        return self.load(self.word(base, index), hint)

    # --- arithmetic ---

    def add(self, a: Operand, b: Operand) -> Operand:
        """Emit the 64-bit sum `a + b`."""
        if isinstance(a, int) and isinstance(b, int):
            return signed(a + b)
        if a == 0:
            return b
        return a if b == 0 else self.value(f"add i64 {a}, {b}")

    def sub(self, a: Operand, b: Operand) -> Operand:
        """Emit the 64-bit difference `a - b`."""
        if isinstance(a, int) and isinstance(b, int):
            return signed(a - b)
        return a if b == 0 else self.value(f"sub i64 {a}, {b}")

    def mul(self, a: Operand, b: Operand) -> Operand:
        """Emit the 64-bit product `a * b`."""
        if isinstance(a, int) and isinstance(b, int):
            return signed(a * b)
        if a == 0 or b == 0:
            return 0
        if a == 1:
            return b
        return a if b == 1 else self.value(f"mul i64 {a}, {b}")

    def udiv(self, a: Operand, b: int) -> Operand:
        """Emit the unsigned quotient of `a` by the positive constant `b`."""
        if isinstance(a, int):
            return signed((a & MASK) // b)
        return a if b == 1 else self.value(f"udiv i64 {a}, {b}")

    def urem(self, a: Operand, b: int) -> Operand:
        """Emit the unsigned remainder of `a` by the positive constant `b`."""
        if isinstance(a, int):
            return signed((a & MASK) % b)
        return 0 if b == 1 else self.value(f"urem i64 {a}, {b}")

    def and_(self, a: Operand, b: Operand) -> Operand:
        """Emit the bitwise and of two words."""
        if isinstance(a, int) and isinstance(b, int):
            return signed(a & b)
        if a == 0 or b == 0:
            return 0
        if a == -1:
            return b
        return a if b == -1 else self.value(f"and i64 {a}, {b}")

    def or_(self, a: Operand, b: Operand) -> Operand:
        """Emit the bitwise or of two words."""
        if isinstance(a, int) and isinstance(b, int):
            return signed(a | b)
        if a == 0:
            return b
        return a if b == 0 else self.value(f"or i64 {a}, {b}")

    def xor(self, a: Operand, b: Operand) -> Operand:
        """Emit the bitwise exclusive or of two words."""
        if isinstance(a, int) and isinstance(b, int):
            return signed(a ^ b)
        if a == 0:
            return b
        return a if b == 0 else self.value(f"xor i64 {a}, {b}")

    def shl(self, a: Operand, b: Operand) -> Operand:
        """Emit the left shift `a << b`. `b` must be below 64, except a constant in dead code."""
        if isinstance(b, int) and not 0 <= b < WORD:
            return 0
        if isinstance(a, int) and isinstance(b, int):
            return signed(a << b)
        if a == 0:
            return 0
        return a if b == 0 else self.value(f"shl i64 {a}, {b}")

    def lshr(self, a: Operand, b: Operand) -> Operand:
        """Emit the logical shift `a >> b`. `b` must be below 64, except a constant in dead code."""
        if isinstance(b, int) and not 0 <= b < WORD:
            return 0
        if isinstance(a, int) and isinstance(b, int):
            return signed((a & MASK) >> b)
        if a == 0:
            return 0
        return a if b == 0 else self.value(f"lshr i64 {a}, {b}")

    def mask(self, a: Operand, count: int) -> Operand:
        """Emit code that keeps only the lowest `count` bits of `a`."""
        return a if count >= WORD else self.and_(a, low_bits(count))

    def icmp(self, predicate: str, a: Operand, b: Operand) -> Flag:
        """Emit an integer comparison: eq, ne, slt, sle, sgt, sge, ult, ule, ugt or uge."""
        if isinstance(a, int) and isinstance(b, int):
            return _COMPARE[predicate](a, b)
        if a == b:
            return predicate in ("eq", "sle", "sge", "ule", "uge")
        return self.value(f"icmp {predicate} i64 {constant(a)}, {constant(b)}", "c")

    def select(self, condition: Flag, a: Operand, b: Operand) -> Operand:
        """Emit `a if condition else b`, without a branch."""
        if isinstance(condition, bool):
            return a if condition else b
        if a == b and type(a) is type(b):
            return a
        return self.value(f"select i1 {condition}, i64 {constant(a)}, i64 {constant(b)}")

    def widen(self, flag: Flag) -> Operand:
        """Convert an i1 flag to an i64: 1 for true, 0 for false."""
        if isinstance(flag, bool):
            return int(flag)
        return self.value(f"zext i1 {flag} to i64")

    def truth(self, value: Operand) -> Flag:
        """Convert an i64 to an i1 flag that is true if its lowest bit is set."""
        if isinstance(value, int):
            return bool(value & 1)
        return self.value(f"trunc i64 {value} to i1", "c")

    def not_(self, flag: Flag) -> Flag:
        """Emit the negation of an i1 flag."""
        if isinstance(flag, bool):
            return not flag
        return self.value(f"xor i1 {flag}, true", "c")

    def both(self, a: Flag, b: Flag) -> Flag:
        """Emit the logical and of two i1 flags."""
        if isinstance(a, bool):
            return b if a else False
        if isinstance(b, bool):
            return a if b else False
        return self.value(f"and i1 {a}, {b}", "c")

    def any_of(self, a: Flag, b: Flag) -> Flag:
        """Emit the logical or of two i1 flags."""
        if isinstance(a, bool):
            return True if a else b
        if isinstance(b, bool):
            return True if b else a
        return self.value(f"or i1 {a}, {b}", "c")

    # --- bits ---

    def popcount(self, a: Operand) -> Operand:
        """Emit the number of set bits in a word."""
        if isinstance(a, int):
            return (a & MASK).bit_count()
        name = self.module.declare("llvm.ctpop.i64", "declare i64 @llvm.ctpop.i64(i64)")
        return self.value(f"call i64 {name}(i64 {a})")

    def lowest_bit(self, a: Operand) -> Operand:
        """Emit the position of the lowest set bit of a word; 64 if the word is zero."""
        if isinstance(a, int):
            a &= MASK
            return (a & -a).bit_length() - 1 if a else WORD
        name = self.module.declare("llvm.cttz.i64", "declare i64 @llvm.cttz.i64(i64, i1)")
        return self.value(f"call i64 {name}(i64 {a}, i1 false)")

    def highest_bit(self, a: Operand) -> Operand:
        """Emit the position of the highest set bit of a word; -1 if the word is zero."""
        if isinstance(a, int):
            return (a & MASK).bit_length() - 1
        name = self.module.declare("llvm.ctlz.i64", "declare i64 @llvm.ctlz.i64(i64, i1)")
        zeros = self.value(f"call i64 {name}(i64 {a}, i1 false)")
        return self.sub(WORD - 1, zeros)


def constant(value: Operand | Flag) -> str:
    """Format an operand or flag as LLVM IR text."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)


_COMPARE: dict[str, Callable[[int, int], bool]] = {
    "eq": lambda a, b: a == b,
    "ne": lambda a, b: a != b,
    "slt": lambda a, b: a < b,
    "sle": lambda a, b: a <= b,
    "sgt": lambda a, b: a > b,
    "sge": lambda a, b: a >= b,
    "ult": lambda a, b: (a & MASK) < (b & MASK),
    "ule": lambda a, b: (a & MASK) <= (b & MASK),
    "ugt": lambda a, b: (a & MASK) > (b & MASK),
    "uge": lambda a, b: (a & MASK) >= (b & MASK),
}
