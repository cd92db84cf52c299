"""A write of `Watch` returns the object that it has stored, and none unless it succeeds."""

from __future__ import annotations

from tests.searching import plain_search

from .written import formatted_protocol

WRITES = """
import "watch.model" (Watch, Uid, ResourceVersion, ApiStatus)
sort Client
type Name = TheName
use Watch(Client = Client, Key = Name, Value = bool, initial(k) = none) as api
state
  client
    status: ApiStatus? = none
    uid: Uid? = none
    version: ResourceVersion? = none
action create
  let response = api.create_returning(TheName, false)
  {remember}
action patch(v in bool)
  let response = api.patch_returning(TheName, v)
  {remember}
action update(v in bool)
  when client.version is some(version)
  let response = api.update_returning(TheName, version, v)
  {remember}
invariant OnlyAfterSuccess
  (client.version != none) == (client.status == Succeeded)
invariant IsStored
  if api.get(TheName) is some(o) and client.status == Succeeded
    then client.uid == o.uid and client.version == o.resource_version
    else client.status != Succeeded
check reliable
  Client = 1
  faults none
  expect holds
# A delayed request replaces the object after the client has got a later response.
check delayed
  Client = 1
  expect OnlyAfterSuccess holds, IsStored fails
"""

REMEMBER = """client.status := response.status
  client.uid := if response.object is some(o) then o.uid else none
  client.version := if response.object is some(o) then o.resource_version else none"""


def test_a_successful_write_returns_the_stored_object() -> None:
    file = formatted_protocol(WRITES.format(remember=REMEMBER))
    for name in file:
        assert plain_search(file[name], engine="reference").as_expected, name
