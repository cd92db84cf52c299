"""The collections that `records.py` puts into messages, each with ways to spell its values.

In the texts, `$a` and `$b` are collections, `$v` is an item, and `$p` is a node.
"""

from __future__ import annotations

from attrs import frozen


@frozen(kw_only=True)
class Payload:
    """
    type     that of the collection, after the declarations of `TYPES`
    item     the domain of `$v`
    empty    spellings of the initial value
    copies   spellings of `$a`
    grown    spellings of `$a` after the `statement`, which is about `$a`
    room     the condition that `grown` fits the type
    others   values that are sometimes `$a` or `grown`, and sometimes not
    wide     values that may be outside the type, and are then equal to none of its values
    alike    that `$a` and `$b` are equal, said of their parts
    below    that `$b` may have grown from `$a`. It does not imply that they are equal
    """

    type: str
    item: str
    empty: tuple[str, ...]
    copies: tuple[str, ...]
    statement: str
    grown: tuple[str, ...]
    room: str = "true"
    others: tuple[str, ...]
    wide: tuple[str, ...] = ()
    alike: str
    below: str


TYPES = """\
type Slot = 1..N
type Bit = 0..1
type Group = set of Node
type Slots = set of Slot
type Entry = Noop | Put(by: Node) | Mark(slot: Slot)"""


def _set(element: str, *wide: str, capacity: str = "", room: str = "true") -> Payload:
    return Payload(
        type=f"set of {element}{capacity}",
        item=element if element[0].isupper() else "0..N",
        empty=("{}",),
        copies=("{x | x in $a}", "($a union $a)", "($a minus {})"),
        statement="$a += $v",
        grown=("($a union {$v})", "({$v} union $a)", "(($a minus {$v}) union {$v})"),
        room=room,
        others=("($a minus {$v})", "{$v}", "{x | x in $a where x == $v}"),
        wide=wide,
        alike="($a subset $b and $b subset $a)",
        below="$a subset $b",
    )


def _set_of_sets(element: str, item: str, *wide: str) -> Payload:
    return Payload(
        type=f"set of {element}",
        item=item,
        empty=("{}",),
        copies=("{x | x in $a}", "{x union x | x in $a}"),
        statement="$a += {{$v}}",
        grown=("($a union {{$v}})", "($a union {{$v} union {$v}})"),
        others=("($a minus {{$v}})", "{x union {$v} | x in $a}"),
        wide=wide,
        alike="($a subset $b and $b subset $a)",
        below="$a subset $b",
    )


def _sequence(element: str, item: str, new: str, most: str = "", *wide: str) -> Payload:
    return Payload(
        type=f"seq of {element}" + (most and f" up to {most}"),
        item=item,
        empty=("[]",),
        copies=("($a ++ [])", "prefix($a, len($a))", "$a[1..]"),
        statement=f"$a += {new}",
        grown=(f"($a ++ [{new}])", f"($a[1..] ++ [{new}])"),
        room=f"len($a) < {most or 2}",
        others=(
            f"([{new}] ++ $a)",
            "prefix($a, 1)",
            "$a[2..]",
            f"(if $p.flag then [{new}] else [])",
        ),
        wide=(f"($a ++ [{new}, {new}])", *wide),
        alike="(len($a) == len($b) and (forall i in 1..len($a): $a[i] == $b[i]))",
        below="$a == prefix($b, len($a))",
    )


def _clock(key: str, value: str, most: str) -> Payload:
    return Payload(
        type=f"map {key} to {value}",
        item=key,
        empty=(f"(each k in {key}: 0)",),
        copies=(f"(each k in {key}: $a[k])", f"(each k in {key}: max($a[k], $a[k]))"),
        statement="$a[$v] += 1",
        grown=(
            f"(each k in {key}: if k == $v then $a[k] + 1 else $a[k])",
            f"(each k in {key}: $a[k] + (if k == $v then 1 else 0))",
        ),
        room=f"$a[$v] < {most}",
        others=(
            f"(each k in {key}: if k == $v then 1 else $a[k])",
            f"(each k in {key}: if k == $v then $a[k] else 0)",
        ),
        wide=(f"(each k in {key}: $a[k] + 1)", f"(each k in {key}: 2 * $a[k])"),
        alike=f"(forall k in {key}: $a[k] == $b[k])",
        below=f"(forall k in {key}: $a[k] <= $b[k])",
    )


def _bag(element: str) -> Payload:
    return Payload(
        type=f"bag of {element}",
        item=element,
        empty=("{}",),
        copies=("(if $p.flag then $a else $a)",),
        statement="$a += $v",
        grown=(),
        room="$a[$v] < 2",
        others=("$p.data",),
        alike=f"(forall k in {element}: $a[k] == $b[k])",
        below=f"(forall k in {element}: $a[k] <= $b[k])",
    )


_GROUPS_BY_NODE = Payload(
    type="map Node to Group",
    item="Node",
    empty=("(each k in Node: {x | x in Node where false})",),
    copies=("(each k in Node: $a[k] union $a[k])",),
    statement="$a[$v] += $p",
    grown=("(each k in Node: if k == $v then $a[k] union {$p} else $a[k])",),
    others=("(each k in Node: $a[k] union {$p})", "(each k in Node: $a[k] minus {$v})"),
    alike="(forall k in Node: $a[k] == $b[k])",
    below="(forall k in Node: $a[k] subset $b[k])",
)

_SHIFTED = "{x + 1 | x in $a}"

PAYLOADS = (
    _set("Node"),
    _set("Node"),
    _set("Node", "($a union {$p})", capacity=" up to 1", room="empty($a)"),
    _set("Bit", _SHIFTED, "($a union {2})", "($a union {N})"),
    _set("Slot", _SHIFTED, "($a union {N + 1})", "($a union {1})"),
    _set("int", _SHIFTED),
    _set_of_sets("Group", "Node"),
    _set_of_sets("Slots", "Slot", "($a union {{N + 1}})", "($a union {{1}})"),
    _sequence("Node", "Node", "$v"),
    _sequence("Node", "Node", "$v", "2"),
    _sequence("Bit", "Bit", "$v", "2", "($a ++ [2])"),
    _sequence("Slot", "Slot", "$v", "N", "($a ++ [N + 1])"),
    _sequence("Entry", "Slot", "(if $p.flag then Put($p) else Mark($v))"),
    _sequence("Group", "Node", "{$v, $p}"),
    _clock("Node", "int", "2"),
    _clock("Node", "Bit", "1"),
    _clock("Slot", "0..N", "N"),
    _clock("Bit", "int", "1"),
    _GROUPS_BY_NODE,
    _bag("Node"),
    _bag("Bit"),
)
