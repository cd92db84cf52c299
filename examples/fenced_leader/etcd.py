"""A minimal client for the JSON gateway of etcd, so that the example needs no client library."""

import base64
import http.client
import json


class EtcdError(Exception):
    """Raised if etcd rejects a request."""


class LeaseNotFound(EtcdError):
    """Raised if a request names a lease that has expired or was revoked."""


class Etcd:
    """One connection to `host:port`, for use by one thread."""

    def __init__(self, address: str) -> None:
        self.connection = http.client.HTTPConnection(address, timeout=60)

    def call(self, path: str, **request: object) -> dict:
        """Send a request such as "kv/range". Keys and values are given as bytes."""
        body = json.dumps(request, default=lambda raw: base64.b64encode(raw).decode())
        self.connection.request("POST", f"/v3/{path}", body.encode())
        response = self.connection.getresponse()
        answer = json.load(response)
        if response.status != 200:
            raise (LeaseNotFound if response.status == 404 else EtcdError)(answer)
        return answer

    def get(self, key: bytes) -> dict | None:
        """Return the entry of a key, with its `value` as text; None if there is none."""
        for entry in self.call("kv/range", key=key).get("kvs", []):
            return entry | {"value": base64.b64decode(entry["value"]).decode()}
        return None

    def close(self) -> None:
        """Close the connection."""
        self.connection.close()
