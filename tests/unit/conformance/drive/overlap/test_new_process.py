"""After a kill, the handler has another hash seed, process id, environment and time of import.

Each key is a module. Two real interpreters say whether it is the same in every process.
"""

from __future__ import annotations

import builtins
import importlib
import json
import os
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from uuid import uuid4

import pytest

import modelcheck
from modelcheck.conformance.drive.redelivery.memory.other_values import other_value
from modelcheck.core.results.result import Status

from .test_lost_memory import KILL, charging
from .test_redelivery import WithKey, failures, gaps, result_of

IMPORTS = """\
import dataclasses, datetime, enum, hashlib, os, pathlib, platform, random, secrets, socket
import time, uuid
"""

FAILING = {
    "hash": "def key(): return hash('A7')",
    "remainder": "def key(): return abs(hash('A7')) % 10**8",
    "first_digits": "def key(): return str(abs(hash('A7')))[:8]",
    "tuple": "def key(): return hash((7, ('A', None)))",
    "bytes": "def key(): return sum(map(hash, [b'A7']))",
    "date": "def key(): return hash(datetime.datetime(2020, 1, 1))",
    "path": "PATH = pathlib.Path('A7')\ndef key(): return hash(PATH)",
    "enum": "Kind = enum.Enum('Kind', 'PAID')\ndef key(): return hash(Kind.PAID)",
    "record": "@dataclasses.dataclass(frozen=True)\nclass Order: name: str\n"
    "def key(): return hash(Order('A7'))",
    "pid": "def key(): return f'{os.getpid()}-A7'",
    "imported_pid": "from os import getpid as me\ndef key(): return me()",
    "process": "import multiprocessing as mp\ndef key(): return mp.current_process().pid",
    "exported": "def key(): return os.environ.setdefault('SHOP_KEY', uuid.uuid4().hex)",
}

GAPS = {
    "time": "AT = time.time()\ndef key(): return f'{AT}-A7'",
    "derived": "from time import time_ns as now\nNOW = now()\nAT = f'shop-{NOW}'\n"
    "def key(): return hashlib.sha256(AT.encode()).hexdigest()",
    "text": "AT = datetime.datetime.now().isoformat()\n"
    "def key(): return datetime.datetime.fromisoformat(AT)",
    "uuid": "AT = uuid.uuid4()\ndef key(): return uuid.uuid5(AT, 'A7')",
    "helper": "def new():\n  token = secrets.token_hex()\n  return token\n"
    "AT = new()\ndef key(): return AT[:8]",
    "chain": f"AT = uuid.uuid4().hex{'.strip()' * 40}\ndef key(): return AT",
    "pid_at_import": "AT = os.getpid()\ndef key(): return AT",
    "hash_at_import": "AT = hash('A7')\ndef key(): return AT",
    "default": "def key(AT=uuid.uuid4().hex): return AT",
    "keyword_default": "def key(*, AT=random.random()): return AT",
    "in_class": "class Keys: AT = os.urandom(8)\ndef key(): return Keys.AT.hex()",
    "attribute": "class Keys:\n  def __init__(self): self.AT = time.monotonic()\n"
    "KEYS = Keys()\ndef key(): return KEYS.AT",
    "field": "@dataclasses.dataclass\nclass Keys:\n"
    "  AT: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)\n"
    "KEYS = Keys()\ndef key(): return KEYS.AT",
    "item": "CONFIG = {'run': {'AT': time.time()}}\ndef key(): return CONFIG['run']['AT']",
    "closure": "def create():\n  AT = uuid.uuid4().hex\n  return lambda: AT\nkey = create()",
    "assigned": "def start():\n  global AT\n  AT = time.time()\nstart()\ndef key(): return AT",
    "unset": "AT = os.getenv('SHOP_UNSET') or uuid.uuid4().hex\ndef key(): return AT",
    "other_module": "from shop_time import AT as THEN\nAT = str(THEN)\ndef key(): return AT",
    "exported_at_import": "os.environ['SHOP_AT'] = uuid.uuid4().hex\n"
    "def key(): return os.environ['SHOP_AT']",
}

PASSING = {
    "sha256": "def key(): return hashlib.sha256(b'A7').hexdigest()",
    "uuid5": "SPACE = uuid.uuid5(uuid.NAMESPACE_DNS, 'shop')\n"
    "def key(): return uuid.uuid5(SPACE, 'A7')",
    "numbers": "def key(): return hash((7, 1.5, None, '', frozenset({1}), uuid.UUID(int=7)))",
    "aware_date": "def key(): return hash(datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC))",
    "numbered": "@dataclasses.dataclass(frozen=True)\nclass Order: number: int\n"
    "def key(): return hash(Order(7))",
    "table": "@dataclasses.dataclass(frozen=True)\nclass Order: name: str\n"
    "KEYS = {Order('A7'): 'k'}\ndef key(): return KEYS.get(Order('A7'))",
    "setting": "def key(): return os.environ['SHOP_NAME'] + 'A7'",
    "given": "NAME = os.getenv('SHOP_NAME', uuid.uuid4().hex)\ndef key(): return NAME",
    "logged": "AT = time.time()\ndef key():\n"
    "  str((time.time() - AT, os.getpid(), hash('A7'), socket.gethostname()))\n  return 'A7'",
    "other_item": "CONFIG = {'at': time.time(), 'name': 'A' + '7'}\nNAME = CONFIG['name']\n"
    "def key(): return NAME + CONFIG['name']",
    "seeded": "NAME = random.Random(1).random()\ndef key(): return NAME",
    "fixed_date": "AT = time.strftime('%Y', time.gmtime(0))\ndef key(): return AT",
    "argument": "class Keys:\n  def __init__(self, name=''): self.name = name or uuid.uuid4().hex\n"
    "KEYS = Keys('shop')\ndef key(): return KEYS.name",
}

type Importer = Callable[..., ModuleType]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("keys")
    for name, text in (FAILING | GAPS | PASSING).items():
        (path / f"shop_{name}.py").write_text(f"{IMPORTS}{text}\n", "utf-8")
    return path


@pytest.fixture
def shop(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Importer]:
    """Return a function that imports a module, after writing it if a text is given."""

    def load(name: str, text: str = "") -> ModuleType:
        if text:
            (folder / f"shop_{name}.py").write_text(IMPORTS + text, "utf-8")
            importlib.invalidate_caches()
        return importlib.import_module(f"shop_{name}")

    monkeypatch.syspath_prepend(folder)
    monkeypatch.setenv("SHOP_NAME", "corner" + str(1))
    yield load
    for name in [name for name in sys.modules if name.startswith("shop_")]:
        del sys.modules[name]
    for name in [name for name in os.environ if name.startswith("SHOP_")]:
        del os.environ[name]


def charging_with(module: ModuleType) -> type:
    return charging(lambda: str(module.key()))


@pytest.mark.slow
def test_real_processes_agree_only_on_the_passing_keys(folder: Path) -> None:
    names = [*FAILING, *GAPS, *PASSING]
    table = f"{{n: str(__import__('shop_' + n).key()) for n in {names}}}"
    program = f"import json; print(json.dumps({table}))"

    def keys(seed: str) -> dict[str, str]:
        settings = os.environ | {"PYTHONHASHSEED": seed, "SHOP_NAME": "corner"}
        command = [sys.executable, "-c", program]
        return dict(json.loads(subprocess.check_output(command, cwd=folder, env=settings)))

    first, second = keys("1"), keys("2")
    assert [name for name in names if first[name] == second[name]] == list(PASSING)


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("name", FAILING)
def test_a_key_that_a_call_takes_from_its_process_fails(shop: Importer, name: str) -> None:
    assert failures(charging_with(shop(name)), schedule=KILL) == ["handle/kill"]


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("name", GAPS)
def test_a_key_from_the_start_of_the_process_is_a_gap(shop: Importer, name: str) -> None:
    (gap,) = gaps(charging_with(shop(name)), schedule=KILL)
    assert gap is not None and gap.endswith("AT.memory")


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("name", PASSING)
def test_a_key_that_every_process_computes_passes(shop: Importer, name: str) -> None:
    assert not modelcheck.drive(charging_with(shop(name)), schedule=KILL).gaps


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("is_between_pauses", [False, True])
def test_a_hash_in_the_adapter_fails_and_the_report_names_its_line(is_between_pauses: bool) -> None:
    class Shop:
        redelivered = ("deliver",)

        def __init__(self) -> None:
            self.charges: dict[int, int] = {}

        def deliver(self, w: str) -> None:
            if is_between_pauses:
                modelcheck.pause()
            key = hash("order A7")
            modelcheck.pause()
            self.charges.setdefault(key, 5)
            modelcheck.pause()

        def observe(self) -> object:
            return {"charges": len(self.charges)}

    text = " ".join(str(result_of(Shop)).split())
    assert "an effect is repeated if `deliver` is killed" in text
    assert "in which `hash` returns something else (" in text
    assert f"test_new_process.py:{Shop.deliver.__code__.co_firstlineno + 3})" in text
    waiver = "test_new_process.Shop.deliver.hash.memory"
    assert f'waive=["{waiver}"]' in text
    assert [gap.name for gap in modelcheck.drive(Shop, waive=[waiver]).gaps] == [waiver]


@pytest.mark.nightly
@pytest.mark.slow
def test_the_gap_names_the_assignment_and_a_waiver_accepts_it(shop: Importer) -> None:
    module = shop("time")
    before = module.AT
    text = " ".join(str(result_of(charging_with(module))).split())
    assert "`shop_time.AT` (shop_time.py:3), which comes from `time.time`" in text
    assert modelcheck.drive(charging_with(module), waive=["shop_time.AT.memory"])
    assert module.AT is before


def test_the_process_is_as_before_afterwards(shop: Importer) -> None:
    before = builtins.hash, os.getpid, os.putenv, socket.gethostname, dict(os.environ)
    assert failures(charging_with(shop("exported")), schedule=KILL)
    assert before == (builtins.hash, os.getpid, os.putenv, socket.gethostname, dict(os.environ))


def test_a_duplicate_has_another_hash_too(shop: Importer) -> None:
    assert failures(charging_with(shop("hash")), schedule=["handle(w1)", "handle(w2)"])


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "host",
    ["socket.gethostname()", "platform.node()", "os.uname().nodename", "os.environ['POD_NAME']"],
)
def test_a_key_from_the_host_is_a_gap(
    shop: Importer, monkeypatch: pytest.MonkeyPatch, host: str
) -> None:
    monkeypatch.setenv("POD_NAME", f"shop-{7}")
    assert gaps(charging_with(shop(f"host{len(host)}", f"def key(): return {host}")), schedule=KILL)


def test_what_an_import_in_a_call_exports_stays(shop: Importer, folder: Path) -> None:
    (folder / "shop_dotenv.py").write_text("import os\nos.environ['SHOP_LATE'] = 'A7'\n", "utf-8")
    module = shop("late", "def key():\n  import shop_dotenv\n  return os.getenv('SHOP_LATE')")
    modelcheck.drive(charging_with(module), schedule=KILL)


def test_an_error_that_only_the_made_up_pid_causes_is_no_failure(shop: Importer) -> None:
    module = shop("signal", "def key(): return os.kill(os.getpid(), 0)")
    assert gaps(charging_with(module), schedule=KILL) == ["shop_signal.key.getpid.memory"]


def test_a_handler_may_rely_on_being_another_process(shop: Importer) -> None:
    start = shop("uuid")

    class TakesOver(WithKey):
        def handle(self, w: str) -> None:
            if self.db.execute("insert or ignore into seen values (?)", [start.AT.hex]).rowcount:
                self._charge("order")

    modelcheck.drive(TakesOver, schedule=KILL)


def test_the_start_of_a_service_counts_also_if_the_adapter_creates_it() -> None:
    class Service:
        def __init__(self, charge: Callable[[str], None]) -> None:
            self.charge = charge
            self.boot = uuid4().hex

        def handle(self) -> None:
            self.charge(self.boot)

    class Serves(WithKey):
        def setup(self) -> None:
            self.service = Service(self._charge)

        def handle(self, w: str) -> None:
            self.service.handle()

    assert gaps(Serves, schedule=KILL) == ["self.service.boot.memory"]


@pytest.mark.slow
def test_a_random_message_of_the_test_is_the_same_at_each_delivery(shop: Importer) -> None:
    text = """
from tests.unit.conformance.drive.overlap.test_redelivery import WithKey
EVENT = {'data': {'id': uuid.uuid4().hex}}
@dataclasses.dataclass
class Order: number: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)
class Sends(WithKey):
  def setup(self): self.order, self.sent = Order(), time.time()
  def handle(self, w): self._charge(f"{EVENT['data']['id']} {self.order.number} {self.sent}")
"""
    modelcheck.drive(shop("message", text).Sends, schedule=KILL)


@pytest.mark.slow
def test_a_hash_that_the_adapter_of_a_script_has_taken_is_a_gap(tmp_path: Path) -> None:
    script = tmp_path / "shop.py"
    text = """
import modelcheck
class Shop:
  redelivered = ("deliver",)
  def __init__(self): self.charges, self.key = set(), hash("A7")
  def deliver(self, w): self.charges.add(self.key); modelcheck.pause()
  def observe(self): return len(self.charges)
modelcheck.drive(Shop)
"""
    script.write_text(text, "utf-8")
    ran = subprocess.run([sys.executable, script], capture_output=True, text=True, check=False)
    assert ran.returncode == 1 and 'waive=["self.key.memory"]' in ran.stderr


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("is_observed", [False, True])
def test_the_hash_of_a_mock_causes_no_failure(is_observed: bool) -> None:
    @dataclass
    class Provider:
        charges: set[int]

        def charge(self, key: str) -> None:
            self.charges.add(hash(key))

    def charge(charges: set[int], key: str) -> None:
        modelcheck.pause()
        charges.add(hash(key))
        modelcheck.pause()

    class Pays(WithKey):
        def setup(self) -> None:
            self.provider = Provider(set())

        def handle(self, w: str) -> None:
            self.provider.charge("A7") if is_observed else charge(self.provider.charges, "A7")
            self._is_new()

        def observe(self) -> object:
            return len(self.provider.charges)

    expected = Status.PASS if is_observed else Status.UNDECIDED
    assert result_of(Pays, schedule=KILL).status is expected


@pytest.mark.parametrize("value", [2**63 - 1, -(2**63), 2**61 - 1, -(2**55), 2**40, -(2**40)])
def test_another_hash_has_64_bits_and_other_remainders(value: int) -> None:
    other = other_value(value)
    assert -(2**63) <= other < 2**63
    assert all(abs(other) % n != abs(value) % n for n in range(2, 1025))


def test_no_process_has_the_other_id() -> None:
    assert 2**22 < other_value(os.getpid()) < 2**31  # Linux has the highest limit
