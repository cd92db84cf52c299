"""What is packed comes back, for all sizes and bits."""

from __future__ import annotations

import ctypes
from array import array
from random import Random

import pytest

from modelcheck.engines.native.kernel.abi import C
from modelcheck.engines.native.link import kernel_alone
from modelcheck.engines.native.search.levels import without
from modelcheck.engines.native.search.packets import Packer, bytes_address, most_states


def round_trip(words: list[int], width: int, *, in_order: bool) -> tuple[list[int], int]:
    """The words that come back, and the bytes of the packet."""
    packer, data = Packer(width), array("Q", words).tobytes()
    ctypes.memmove(packer.states, data, len(data))
    packet = packer.pack(packer.states, len(words) // width, in_order=in_order)
    out = (ctypes.c_uint64 * len(words))()
    unpack = kernel_alone("packet").function("unpack", 3)
    count = unpack(bytes_address(packet), width, ctypes.addressof(out))
    return out[: count * width], len(packet)


@pytest.mark.ci_cases(5)
@pytest.mark.slow
@pytest.mark.parametrize("in_order", [True, False])
@pytest.mark.parametrize("width", [1, 2, 7, 8, 9, 17, 300])
def test_states_come_back(width: int, in_order: bool) -> None:
    random = Random(width)
    for count in (0, 1, 2, C.FEW, C.FEW + 1, most_states(width)):
        for mask in (0, 1, 1 << 63, 0xFF00FF00_00000F0F, (1 << 64) - 1):
            words = [random.getrandbits(64) & mask for _ in range(count * width)]
            back, size = round_trip(words, width, in_order=in_order)
            sorts = width == 1 and count > C.FEW and not in_order
            assert back == (sorted(set(words)) if sorts else words)
            assert size <= 10 * len(words) + 16


def test_neighbours_take_a_byte_each() -> None:
    words = [(1 << 40) + 3 * i for i in range(5000)]
    Random(0).shuffle(words)
    assert round_trip(words, 1, in_order=False)[1] < 5020


def test_holes_are_removed_from_ranges() -> None:
    ranges, holes = [(40, 47), (3, 9), (9, 20), (50, 50)], [(15, 20), (5, 9), (40, 47), (9, 11)]
    assert without(ranges, holes) == [(3, 5), (11, 15)]
