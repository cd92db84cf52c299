"""The requests that wait at the proxy, and their contents in the model's terms."""

import base64
import json
from collections.abc import Callable
from dataclasses import dataclass

from examples.kafka_transactions.cluster import Json, values_of
from examples.kafka_transactions.observer import Observer
from examples.support.batches import read_batches
from examples.support.gates import Call


@dataclass(eq=False)
class Request:
    """A request that the broker has not seen yet.

    client    the client.id of its sender
    messages  the model's messages that it contains, each with or without a `partition`
    is_late   whether its sender has given up waiting for the response
    """

    observer: Observer
    call: Call
    api: str
    client: str
    messages: list[Json]
    is_late: bool = False

    @classmethod
    def of(cls, call: Call, observer: Observer) -> Request:
        """Decode a call of Proxy.java."""
        api, client, _version, body = map(str, call.arguments)
        return cls(observer, call, api, client, _DECODERS[api](json.loads(body), observer))

    @property
    def partitions(self) -> list[str]:
        """The partitions that it is for."""
        return values_of(self.messages, "partition")

    def delay(self) -> None:
        """Close the sender's connection, and keep the request in the network."""
        self.call.answer("delay")
        self.call = self.observer.cluster.take(lambda call: call.name == "delayed")
        self.is_late = True

    def deliver(self, on_verification: Callable[[Request], None] | None = None) -> Response:
        """Pass the request to the broker, and return the response before the sender gets it.

        To verify a batch, the broker sends AddPartitionsToTxn to itself. That is a request like
        any other, which `on_verification` has to deliver or delay.
        """

        def is_next(call: Call) -> bool:
            if call.name == "request":
                return call.arguments[0] == "AddPartitionsToTxn" != self.api
            return call.name == "response"

        self.call.answer()
        while (call := self.observer.cluster.take(is_next)).name == "request":
            on_verification(Request.of(call, self.observer))
        return Response(call, self._errors(json.loads(str(call.arguments[1]))))

    def _errors(self, response: Json) -> list[int]:
        """Return the error code for each message."""
        by_partition = {}
        if self.api == "Produce":
            [results] = values_of(response, "partitionResponses")
            by_partition = {self.observer.outputs[result["index"]]: result for result in results}
        elif self.api == "WriteTxnMarkers":
            for topic in response["markers"][0]["topics"]:
                for partition in topic["partitions"]:
                    name = self.observer.name_of(topic["name"], partition["partitionIndex"])
                    by_partition[name] = partition
        else:
            codes = values_of(response, "errorCode") + values_of(response, "partitionErrorCode")
            return [max(codes)] * len(self.messages)
        return [by_partition[partition]["errorCode"] for partition in self.partitions]


@dataclass(frozen=True)
class Response:
    """A response that waits at the proxy, with an error code for each message of the request."""

    call: Call
    errors: list[int]

    def release(self) -> None:
        """Pass the response on to the request's sender."""
        self.call.answer()


def _produce(body: Json, observer: Observer) -> list[Json]:
    return [
        {
            "partition": observer.outputs[partition["index"]],
            "producer_epoch": batch.producer_epoch + 1,
            "sequence": batch.sequence,
            "value": int(batch.value),
        }
        for partition in body["topicData"][0]["partitionData"]
        for batch in read_batches(base64.b64decode(partition["records"]))
    ]


def _offset_commit(body: Json, observer: Observer) -> list[Json]:
    [offset] = values_of(body, "committedOffset")
    epoch = body["producerEpoch"] + 1
    return [
        {"partition": observer.offsets, "producer_epoch": epoch, "sequence": 0, "value": offset}
    ]


def _add_partitions(body: Json, observer: Observer) -> list[Json]:
    return [
        {
            "partition": observer.name_of(topic["name"], index),
            "producer_epoch": transaction["producerEpoch"] + 1,
        }
        for transaction in body["transactions"]
        for topic in transaction["topics"]
        for index in topic["partitions"]
    ]


def _end_txn(body: Json, _observer: Observer) -> list[Json]:
    return [{"producer_epoch": body["producerEpoch"] + 1, "result": _result(body["committed"])}]


def _markers(body: Json, observer: Observer) -> list[Json]:
    [marker] = body["markers"]
    return [
        {
            "partition": observer.name_of(topic["name"], index),
            "producer_epoch": marker["producerEpoch"] + 1,
            "result": _result(marker["transactionResult"]),
        }
        for topic in marker["topics"]
        for index in topic["partitionIndexes"]
    ]


def _result(is_commit: bool) -> str:
    return "Commit" if is_commit else "Abort"


_DECODERS = {
    "InitProducerId": lambda body, observer: [{}],
    "Produce": _produce,
    "TxnOffsetCommit": _offset_commit,
    "AddPartitionsToTxn": _add_partitions,
    "EndTxn": _end_txn,
    "WriteTxnMarkers": _markers,
}
