"""What is packed comes back, for all sizes and bits."""

from __future__ import annotations

import ctypes
from array import array
from random import Random

import pytest

from modelcheck.native.kernel.abi import C
from modelcheck.native.link import kernel_alone
from modelcheck.native.search.packets import Packer, _divided, bytes_address, most_states


def round_trip(words: list[int], width: int, *, in_order: bool) -> tuple[list[int], int]:
    """The words that come back, and the bytes of the packet."""
    packer, data = Packer(width), array("Q", words).tobytes()
    ctypes.memmove(packer.states, data, len(data))
    packet = packer.pack(packer.states, len(words) // width, in_order=in_order)
    out = (ctypes.c_uint64 * len(words))()
    unpack = kernel_alone("packet").function("unpack", 3)
    count = unpack(bytes_address(packet), width, ctypes.addressof(out))
    return out[: count * width], len(packet)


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


@pytest.mark.parametrize("threads", [1, 2, 5])
def test_ranges_are_divided_without_loss(threads: int) -> None:
    for size in range(30):
        ranges = [(3, 3 + size), (50, 51), (40, 47)]
        shares = [
            [i for a, b in each for i in range(a, b)] for each in _divided(ranges, 8, threads)
        ]
        assert all(0 < len(each) <= 8 for each in shares)
        assert [i for each in shares for i in each] == [i for a, b in ranges for i in range(a, b)]
