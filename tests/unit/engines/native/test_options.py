"""Which search options are part of the key of the verdict cache."""

from __future__ import annotations

from attrs import evolve, fields_dict

from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Limits

DEFAULT = SearchOptions()


def test_only_options_that_cannot_change_a_result_are_left_out() -> None:
    left_out = {
        name
        for name in fields_dict(SearchOptions)
        if evolve(DEFAULT, **{name: "other"}).cache_key() == DEFAULT.cache_key()
    }
    assert left_out == {
        "threads",
        "shared",
        "cache",
        "checkpoint",
        "disk",
        "cluster",
        "hand_over",
        "hunt",
        "loops_of",  # loops are sought after the cache has answered
        "samples_states",  # it only measures
    }


def test_only_the_limits_of_time_and_memory_are_left_out() -> None:
    left_out = {
        name
        for name in fields_dict(Limits)
        if SearchOptions(limits=Limits(**{name: 7})).cache_key() == DEFAULT.cache_key()
    }
    assert left_out == {"seconds", "memory"}


def test_a_new_option_is_in_the_key_without_further_work() -> None:
    @frozen(eq=False, kw_only=True)
    class Extended(SearchOptions):
        novel: int = 0

    assert Extended(novel=1).cache_key() != Extended(novel=2).cache_key()
