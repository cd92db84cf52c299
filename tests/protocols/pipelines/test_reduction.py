"""A pipeline costs the sum of its stages, and has the results of its whole model."""

from __future__ import annotations

import pytest

from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.search.stages.forgetting import unneeded
from modelcheck.engines.search.stages.tree import StageTree
from modelcheck.support.limits import Limits
from tests.loading import load
from tests.markers import release_after
from tests.searching import plain_search
from tests.stage_reduction import Compared, compare

from .chains import check_of, text_of
from .trees import random_tree

EXACTLY_ONCE = "KafkaStreams(processing_guarantee = ExactlyOnceV2) | KafkaTopic"


def search_within(states: int, text: str) -> Outcome:
    outcome = plain_search(load(text)["only"], Limits(states=states), keep_going=True, traced=())
    assert outcome.complete and outcome.stats.distinct < states
    return outcome


def with_second_connector(chain: str, connector: str, table: str) -> str:
    """Add a connector and the sink `second` to the topic that is the chain's second stage."""
    return (
        f"{text_of(chain)}use ConnectSink(input = stage_3.output, {connector}) as connector\n"
        f"use JdbcSink(input = connector.output, {table}) as second\n"
    )


@pytest.mark.nightly
def test_processors_in_a_row_do_not_multiply_the_states() -> None:
    chain = " | ".join([*[EXACTLY_ONCE] * 6, "Reader(isolation_level = ReadCommitted)"])
    assert search_within(1_000, text_of(chain)).verdict == "holds"


@pytest.mark.nightly
def test_two_connectors_on_one_topic_do_not_interleave() -> None:
    connector = "isolation_level = ReadCommitted"
    table = "insert_mode = Upsert, primary_key = EventId"
    chain = f"{EXACTLY_ONCE} | ConnectSink({connector}) | JdbcSink({table})"
    assert search_within(1_000, with_second_connector(chain, connector, table)).verdict == "holds"


@pytest.mark.nightly
def test_two_connectors_behind_a_source_that_duplicates_are_both_decided() -> None:
    table = "insert_mode = Upsert, primary_key = EntityKey"
    chain = f"Debezium(database = MySql) | KafkaTopic | ConnectSink | JdbcSink({table})"
    text = with_second_connector(chain, "failures = 1", f"{table}, compares_version = true")
    outcome = search_within(50_000, text)
    assert outcome["sink.InOrder"].verdict is Verdict.FAILS
    assert outcome.verdict_of("second") is Verdict.HOLDS


LINKS = [
    "Flink(enable_checkpointing = true) | KafkaSink | KafkaTopic(loses_disk = true)",
    "Spark | SparkKafkaSink | KafkaTopic(partitions = 2)",
    "Dataflow | KafkaIO | KafkaTopic(cleanup_policy = Compact)",
    "Consumer | KafkaProducer(acks = One) | KafkaTopic",
]


@pytest.mark.nightly
@pytest.mark.parametrize("link", LINKS)
def test_a_processor_needs_only_the_keys_of_the_stages_before_it(link: str) -> None:
    model = check_of(f"Debezium | KafkaTopic | {link} | ConnectSink | JdbcSink").model
    tree = StageTree(model)
    forgotten = unneeded(tree, (*model.actions, *model.properties))
    starts = [each for each in model.actions if each.name.endswith("task.start")]
    for stage in map(tree.owner, starts[1:]):
        assert stage is not None and tree.parent(stage) is not None
        earlier = {position for each in tree.path_to(stage)[:-1] for position in each.writes}
        kept = {model.variables[each].short_name for each in earlier - forgotten[stage]}
        assert kept <= {"chosen_keys"}
    assert len(set(map(tree.owner, starts))) == 3


@pytest.mark.nightly
@pytest.mark.sample(3)
@pytest.mark.parametrize("seed", release_after(5, range(12)))
def test_a_random_tree_has_the_results_of_its_whole_model(seed: int) -> None:
    text, check = random_tree(seed)
    assert compare(check, "native", 200_000) in (Compared.EQUAL, Compared.UNFINISHED), text
