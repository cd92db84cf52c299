"""After a kill, the handler is in another process, and a key that differs there does not pass.

Each key is a module. Two real interpreters say whether it is the same in every process.
"""

from __future__ import annotations

import hashlib
import importlib
import json
import os
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any
from uuid import uuid4

import pytest

import modelcheck
from modelcheck.core.results.result import Status

from .programs import key_from_set_order, late_import
from .test_lost_memory import KILL, charging
from .test_redelivery import WithKey, failures, gaps, result_of

pytestmark = pytest.mark.usefixtures("second_process")

PROGRAMS = Path(__file__).with_name("programs")

IMPORTS = """\
import dataclasses, datetime, enum, hashlib, os, pathlib, platform, random, secrets, socket
import time, uuid
"""

FAILING = {"exported": "def key(): return os.environ.setdefault('SHOP_KEY', uuid.uuid4().hex)"}

GAPS = {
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
    "set": "def key(): return '-'.join({'apple', 'pear', 'plum', 'fig', 'lime'})",
    "address": "def key(): return id(key)",
    "library": "import multiprocessing as mp\ndef key(): return mp.current_process().authkey.hex()",
    "given_at_start": "def create(boot): return lambda: boot\nkey = create(uuid.uuid4().hex)",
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


def run(*arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "expected"),
    [("key_from_set_order", 'waive=["deliver.key"]'), ("late_import", "`late_keys.KEYS`")],
)
def test_a_script_with_a_broken_key_does_not_pass(name: str, expected: str) -> None:
    ran = run(f"{name}.py", cwd=PROGRAMS)
    assert ran.returncode == 1 and expected in ran.stderr


@pytest.mark.nightly
def test_a_key_from_the_order_of_a_set_is_a_gap_that_names_its_line() -> None:
    result = result_of(key_from_set_order.Shop)
    (gap,) = result.gaps
    assert result.status is Status.UNDECIDED and gap.name == "deliver.key"
    assert "`key` (" in gap.description and "key_from_set_order.py:" in gap.description


@pytest.mark.nightly
def test_a_module_that_a_call_imports_loses_its_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(PROGRAMS)
    try:
        assert failures(late_import.Webhook) == ["shipped/kill"]
    finally:
        del sys.modules["late_keys"]


@pytest.mark.nightly
@pytest.mark.parametrize("name", GAPS)
def test_a_key_that_differs_in_a_second_process_is_a_gap(shop: Importer, name: str) -> None:
    assert gaps(charging_with(shop(name)), schedule=KILL) == ["handle.key"]


@pytest.mark.nightly
@pytest.mark.parametrize(
    "start", ["datetime.date.today()", "time.strftime('%Y%m%d')", "int(time.time()) // 60"]
)
def test_a_key_from_the_day_of_the_start_is_a_gap(shop: Importer, start: str) -> None:
    module = shop(f"day{len(start)}", f"AT = {start}\ndef key(): return AT")
    assert gaps(charging_with(module), schedule=KILL) == ["handle.key"]


@pytest.mark.nightly
@pytest.mark.parametrize("name", PASSING)
def test_a_key_that_every_process_computes_passes(shop: Importer, name: str) -> None:
    assert not modelcheck.drive(charging_with(shop(name)), schedule=KILL).gaps


@pytest.mark.nightly
def test_a_hash_that_goes_straight_into_a_mock_is_a_gap_that_can_be_waived() -> None:
    class Shop:
        redelivered = ("deliver",)

        def __init__(self) -> None:
            self.charges: dict[int, int] = {}

        def deliver(self, w: str) -> None:
            self.charges.setdefault(hash("order A7"), 5)
            modelcheck.pause()

        def observe(self) -> object:
            return {"charges": len(self.charges)}

    result = modelcheck.drive(Shop, waive=["deliver.key"])
    assert ["an entry of `self.charges`" in gap.description for gap in result.gaps] == [True]


@pytest.mark.nightly
def test_the_process_is_as_before_afterwards(shop: Importer) -> None:
    before = SourceFileLoader.exec_module, os.putenv, dict(os.environ)
    assert failures(charging_with(shop("exported")), schedule=KILL) == ["handle/kill"]
    assert before == (SourceFileLoader.exec_module, os.putenv, dict(os.environ))


@pytest.mark.nightly
def test_a_duplicate_has_another_hash_too(shop: Importer) -> None:
    schedule = ["handle(w1)", "handle(w2)"]
    assert gaps(charging_with(shop("hash")), schedule=schedule) == ["handle.key"]
    assert [sys.monitoring.get_tool(number) for number in (3, 4)] == [None, None]


@pytest.mark.nightly
@pytest.mark.parametrize(
    "host",
    ["socket.gethostname()", "platform.node()", "os.uname().nodename", "os.environ['POD_NAME']"],
)
def test_a_key_from_the_host_is_a_gap(
    shop: Importer, monkeypatch: pytest.MonkeyPatch, host: str
) -> None:
    monkeypatch.setenv("POD_NAME", f"shop-{7}")
    module = shop(f"host{len(host)}", f"def key(): return {host}")
    assert gaps(charging_with(module), schedule=KILL) == ["handle.key"]


@pytest.mark.nightly
def test_what_an_import_in_a_call_exports_stays(shop: Importer, folder: Path) -> None:
    (folder / "shop_dotenv.py").write_text("import os\nos.environ['SHOP_LATE'] = 'A7'\n", "utf-8")
    module = shop("late", "def key():\n  import shop_dotenv\n  return os.getenv('SHOP_LATE')")
    modelcheck.drive(charging_with(module), schedule=KILL)


@pytest.mark.nightly
def test_a_handler_that_relies_on_being_another_process_does_not_fail(shop: Importer) -> None:
    start = shop("uuid")

    class TakesOver(WithKey):
        def handle(self, w: str) -> None:
            if self.db.execute("insert or ignore into seen values (?)", [start.AT.hex]).rowcount:
                self._charge("order")

    result = modelcheck.drive(TakesOver, schedule=KILL, waive=["handle.restart"])
    assert [gap.name for gap in result.gaps] == ["handle.restart"]


@pytest.mark.nightly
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

    assert gaps(Serves, schedule=KILL) == ["handle.key"]


@pytest.mark.nightly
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


@pytest.mark.nightly
@pytest.mark.parametrize("has_process_id", [False, True])
def test_a_digest_of_a_random_message_passes_unless_the_process_is_in_it(
    has_process_id: bool,
) -> None:
    order = uuid4().hex

    class Digests(WithKey):
        def setup(self) -> None:
            self.line = uuid4().hex
            self.db.execute("insert into seen values (?)", [self.line])

        def handle(self, w: str) -> None:
            (line,) = self.db.execute("select * from seen").fetchone()
            text = f"{order} {line} {has_process_id and os.getpid()}"
            self._charge(hashlib.sha256(text.encode()).hexdigest())

    found = [gap.name for gap in result_of(Digests, schedule=KILL).gaps]
    assert found == (["handle.key"] if has_process_id else [])


@pytest.mark.nightly
@pytest.mark.parametrize("is_read_back", [True, False])
def test_a_key_of_the_process_passes_if_it_is_stored_and_read_back(is_read_back: bool) -> None:
    class Stores(WithKey):
        def handle(self, w: str) -> None:
            key = f"{os.getpid()}-A7"
            if not self.db.execute("select * from seen").fetchall():
                self.db.execute("insert into seen values (?)", [key])
            (stored,) = self.db.execute("select * from seen").fetchone()
            self._charge(stored if is_read_back else key)

    found = [gap.name for gap in result_of(Stores, schedule=KILL).gaps]
    assert found == ([] if is_read_back else ["handle.key"])


@pytest.mark.nightly
def test_a_key_in_a_field_that_only_a_library_reads_is_a_gap(tmp_path: Path) -> None:
    orm = pytest.importorskip("sqlalchemy.orm")
    sqlalchemy = pytest.importorskip("sqlalchemy")

    class Payment(orm.declarative_base()):
        __tablename__ = "charge"
        key = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True)

    class Saves:
        redelivered = ("handle",)

        def __init__(self) -> None:
            address = f"sqlite:///{tmp_path / 'db'}"
            self.engine = sqlalchemy.create_engine(address, poolclass=sqlalchemy.NullPool)
            Payment.metadata.drop_all(self.engine)
            Payment.metadata.create_all(self.engine)

        def observe(self) -> object:
            with orm.Session(self.engine) as session:
                return session.query(Payment).count()

        def handle(self, w: str) -> None:
            payment = Payment()
            vars(payment)["key"] = os.getpid()  # Django's fields are such plain attributes
            with orm.Session(self.engine) as session, suppress(sqlalchemy.exc.IntegrityError):
                session.add(payment)
                session.commit()

    (gap,) = result_of(Saves, schedule=KILL).gaps
    assert gap.name == "handle.key"


# --- the ways in which `drive` is called ---

SCRIPT = """
import os, sys, modelcheck
class Shop:
  redelivered = ("deliver",)
  def __init__(self, key): self.charges, self.key = set(), key()
  def deliver(self, w): self.charges.add(self.key); modelcheck.pause()
  def observe(self): return len(self.charges)
def test(key, **options):
  try: print(modelcheck.drive(Shop, key, **options).status.name)
  except modelcheck.Undecided as error: print(*(gap.name for gap in error.result.gaps))
"""


@pytest.mark.nightly
@pytest.mark.parametrize("how", [["shop.py"], ["-m", "shop"], ["-c"]])
def test_each_call_of_a_program_gets_its_own_result(tmp_path: Path, how: list[str]) -> None:
    # Nothing shows where `python -c` has started, and it imports from the current folder itself.
    move = "" if how == ["-c"] else "os.chdir('other'); "
    text = f"{SCRIPT}{move}test(os.getpid); test(lambda: 'A7')"
    (tmp_path / "shop.py").write_text(text, "utf-8")
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "pickle.py").write_text("raise SystemExit('a decoy')", "utf-8")
    ran = run(*how, text, cwd=tmp_path)
    assert ran.stdout.split() == ["deliver.key", "PASS"], ran.stderr


@pytest.mark.nightly
def test_a_program_that_cannot_run_again_has_a_gap_whose_waiver_starts_none(tmp_path: Path) -> None:
    assert run("-", input=SCRIPT + "test(str)").stdout.split() == ["second-process"]
    text = SCRIPT + "print(file=open('starts', 'a')); os.mkdir(sys.argv[1])\n"
    (tmp_path / "shop.py").write_text(text + "test(str, waive=sys.argv[2:])", "utf-8")
    assert run("shop.py", "a", cwd=tmp_path).stdout.split() == ["second-process"]
    assert run("shop.py", "b", "second-process", cwd=tmp_path).stdout.split() == ["PASS"]
    assert (tmp_path / "starts").read_text("utf-8") == "\n" * 3


@pytest.mark.nightly
def test_the_second_process_leaves_a_shared_server_to_the_first(tmp_path: Path) -> None:
    text = """
modelcheck.through(int(sys.argv[1]))
try: test(str)
finally: print(file=open("cleanups", "a"))
"""
    (tmp_path / "shop.py").write_text(SCRIPT + text, "utf-8")
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert run("shop.py", server.getsockname()[1], cwd=tmp_path).stdout.split() == ["PASS"]
    assert (tmp_path / "cleanups").read_text("utf-8") == "\n"


@pytest.mark.nightly
def test_a_program_that_hangs_the_second_time_has_a_gap(tmp_path: Path) -> None:
    text = SCRIPT + "import time; os.path.exists('a') and time.sleep(999); os.mkdir('a')\n"
    (tmp_path / "shop.py").write_text(text + "test(str, timeout=0.5)", "utf-8")
    assert run("shop.py", cwd=tmp_path).stdout.split() == ["second-process"]


@pytest.mark.nightly
@pytest.mark.parametrize("options", [[], ["-n1"]])
def test_pytest_repeats_only_the_one_test_and_keeps_its_files(
    tmp_path: Path, options: list[str]
) -> None:
    text = """
import asyncio, pytest
del test
def test_other(): print(file=open("others", "a"))
class TestShop:
  @pytest.mark.parametrize("key", [os.getpid, str])
  def test_key(self, key, tmp_path):
    (tmp_path / "file").touch()
    try: found = asyncio.run(modelcheck.drive_async(Shop, key)).gaps
    except modelcheck.Undecided as error: found = error.result.gaps
    assert [gap.name for gap in found] == ([] if key is str else ["deliver.key"])
    assert (tmp_path / "file").exists()
"""
    (tmp_path / "test_shop.py").write_text(SCRIPT + text, "utf-8")
    ran = run("-m", "pytest", "--basetemp=files", *options, cwd=tmp_path)
    assert "3 passed" in ran.stdout, ran.stdout
    assert (tmp_path / "others").read_text("utf-8") == "\n"


@pytest.mark.nightly
def test_a_set_that_an_operator_creates_gets_several_seeds(tmp_path: Path) -> None:
    text = """
class Changes(Shop):
  def deliver(self, w):
    added = {"mail": 1, "phone": 2}.keys() - {}.keys()
    self.charges.add("+".join(added)); modelcheck.pause()
Shop = Changes
test(str)
"""
    (tmp_path / "shop.py").write_text(SCRIPT + text, "utf-8")
    order = "print({'mail': 1, 'phone': 2}.keys() - {}.keys())"
    settings = [os.environ | {"PYTHONHASHSEED": str(seed)} for seed in range(1, 20)]
    first = run("-c", order, env=settings[0]).stdout  # that of the first other process
    same = next(env for env in settings[1:] if run("-c", order, env=env).stdout == first)
    assert run("shop.py", cwd=tmp_path, env=same).stdout.split() == ["deliver.key"]


def run_tests(folder: Path, text: str, *options: str, start: str = "") -> None:
    """Run pytest without the current folder on its path, after `start` or else as its command."""
    (folder / "test_shop.py").write_text(f"{SCRIPT}del test\n{text}", "utf-8")
    command = "from pytest import console_main; console_main()"
    program = f"import os, pytest; {start}; pytest.main()" if start else command
    settings = os.environ | {"SHOP_DB": "development"}
    del settings["PYTEST_VERSION"]
    ran = run("-P", "-c", program, *options, cwd=folder, env=settings)
    assert "1 passed" in ran.stdout, ran.stdout


@pytest.mark.nightly
def test_pytest_keeps_its_log_and_coverage_and_loads_no_decoy(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\nlog_file = log\n", "utf-8")
    (tmp_path / "queue.py").write_text("raise SystemExit('a decoy')", "utf-8")
    text = """
import coverage, logging
def test_key():
  coverage.Coverage(data_suffix=True).erase()  # as pytest-cov does at its start
  if not os.path.exists("started"):
    open("started", "w").close(); open(".coverage.worker", "w").close()
    logging.warning("earlier")
  modelcheck.drive(Shop, str)
"""
    run_tests(tmp_path, text)
    assert "earlier" in (tmp_path / "log").read_text("utf-8")
    assert (tmp_path / ".coverage.worker").exists()


@pytest.mark.nightly
def test_the_settings_of_a_script_that_starts_pytest_reach_the_second_process(
    tmp_path: Path,
) -> None:
    text = """
os.environ.setdefault("SHOP_ID", str(os.getpid()))
def test_key():
  print(os.environ["SHOP_DB"], file=open("databases", "a"))
  assert modelcheck.drive(Shop, lambda: os.environ["SHOP_ID"], waive=["deliver.key"]).gaps
"""
    run_tests(tmp_path, text, start="os.environ['SHOP_DB'] = 'test'")
    assert (tmp_path / "databases").read_text("utf-8").split() == ["test", "test"]


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform == "win32", reason="it has no process groups")
def test_the_second_process_ends_if_the_first_is_killed(tmp_path: Path) -> None:
    text = """
import socket
if os.path.exists("a"): socket.create_connection(("127.0.0.1", int(sys.argv[1]))).recv(1); exit()
os.mkdir("a"); test(str)
"""
    (tmp_path / "shop.py").write_text(SCRIPT + text, "utf-8")
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(60)
        command = [sys.executable, "shop.py", str(server.getsockname()[1])]
        with subprocess.Popen(command, cwd=tmp_path) as first, server.accept()[0] as second:
            first.kill()
            second.settimeout(10)
            assert second.recv(1) == b""
