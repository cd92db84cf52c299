"""How each model checker is called, and how its output is read.

The readers share the names of their figures. `distinct`, `generated` and `depth` are the counts of
the language reference, `stored` is what is left after a reduction, and `search s` is the time of
the search alone. A reader raises Failed or ValueError unless the search was complete and found no
error; ours and `read_limited_spin` report the verdict instead.
"""

from __future__ import annotations

import json
import os
import re
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

from attrs import evolve

from benchmarks.cases import Command, Failed, Figure, Figures, Output, Program, python
from benchmarks.search.instances import PEERS, Instance

_TLA_MODULES = {"twophase": "TwoPhase", "paxos": "Paxos", "fenced": "Fenced", "kafka": "KafkaTxn"}
_TLC_UNITS = {"ms": 0.001, "s": 1.0, "min": 60.0, "h": 3600.0, "d": 86400.0}

# modelcheck asks the kernel for huge pages. This setting makes glibc's malloc do the same.
_HUGE_PAGES = ("env", "GLIBC_TUNABLES=glibc.malloc.hugetlb=1")


def peers(instance: Instance) -> Iterator[Program]:
    """Yield each other tool that has a model of the instance. Each searches with one thread."""
    if has_promela(instance):
        yield tuned_spin(instance)
    if _murphi_file(instance).exists():
        yield _rumur()
    if instance.model in _TLA_MODULES and (jar := os.environ.get("TLA2TOOLS")):
        yield _tlc(Path(jar).absolute(), _TLA_MODULES[instance.model])
    if (source := PEERS / "yardstick" / f"{instance.model}.c").exists():
        yield _yardstick(source, instance)


def write_peer_files(instance: Instance, directory: Path) -> None:
    """Write the inputs of the tools that do not take parameters on their command line."""
    if _murphi_file(instance).exists():
        (directory / "model.m").write_text(_murphi_text(instance), "utf-8")
    if module := _TLA_MODULES.get(instance.model):
        shutil.copy(PEERS / "tla" / f"{module}.tla", directory)
        constants = "".join(f"  {name} = {value}\n" for name, value in _constants(instance))
        configuration = f"SPECIFICATION Spec\nINVARIANT Inv\nCONSTANTS\n{constants}"
        (directory / f"{module}.cfg").write_text(configuration, "utf-8")


def _constants(instance: Instance) -> tuple[tuple[str, int], ...]:
    return (*instance.settings, ("BUG", 0))


def _macros(instance: Instance) -> list[str]:
    return [f"-D{name}={value}" for name, value in _constants(instance)]


def _find(pattern: str, output: Output) -> re.Match[str]:
    match = re.search(pattern, output.text, re.MULTILINE)
    if match is None:
        raise ValueError(f"nothing matches {pattern}")
    return match


def _number(digits: str) -> int:
    return int(digits.replace(",", ""))


# --- modelcheck ---------------------------------------------------------------------------


def check(path: Path, arguments: str, label: str = "modelcheck") -> Program:
    """Return `modelcheck check` on one check of a file. `arguments` is split at spaces."""
    command = python("modelcheck", "check", path, *arguments.split(), "--format", "json", "--stats")
    return Program(label, command, read_check, is_ours=True)


def failing_check(path: Path) -> Program:
    """Return `modelcheck check` without any option, on a file whose check fails."""
    return Program("modelcheck", python("modelcheck", "check", path), read_failure, is_ours=True)


def read_failure(output: Output) -> Figures:
    """Read the length of the run without faults from the result line."""
    return {"without faults": int(_find(r"^FAIL .* after (\d+) steps with no fault", output)[1])}


def pipeline_audit(path: Path) -> Program:
    """Return `modelcheck audit` on a pipeline, with one thread."""
    command = python("modelcheck", "audit", path, "-j1", "--format", "json")
    return Program("modelcheck", command, read_pipeline_audit, is_ours=True)


def read_pipeline_audit(output: Output) -> Figures:
    """Count the incidents and the proposed changes in the JSON report of an audit."""
    (file,) = json.loads(output.text)["files"]
    (pipeline,) = file["audit"]["pipelines"]
    incidents = [each for each in pipeline["incidents"] if each["name"]]
    return {
        "incidents": len(incidents),
        "undecided": sum(each["verdict"] == "undecided" for each in incidents),
        "changes": len(pipeline["proposals"]),
    }


def all_checks(*arguments: object) -> Program:
    """Return `modelcheck check` on whole files, in one process and without random runs."""
    command = python("modelcheck", "check", *arguments, "-j1", "--hunt", "off")
    return Program(
        "modelcheck", (*command, "--format", "json", "--stats"), read_totals, is_ours=True
    )


def read_totals(output: Output) -> Figures:
    """Read the JSON report of several checks, and add up their counts."""
    checks = [each for file in json.loads(output.text)["files"] for each in file["checks"]]
    stats = [each["stats"] for each in checks]
    return {
        "checks": len(checks),
        "not passed": sum(each["status"] != "pass" for each in checks),
        "distinct": sum(each["distinct"] for each in stats),
        "searches": sum(each["effort"]["searches"] for each in stats),
        "compilations": sum(each["effort"]["compilations"] for each in stats),
    }


def read_check(output: Output) -> Figures:
    """Read the JSON report of one check."""
    (file,) = json.loads(output.text)["files"]
    (result,) = file["checks"]
    stats = result["stats"]
    stored = stats["representatives"] or stats["distinct"]
    figures: dict[str, Figure] = {
        "status": result["status"],
        "verdict": result["verdict"],
        "distinct": stats["distinct"],
        "generated": stats["generated"],
        "depth": stats["depth"],
        "stored": stored,
        "search s": float(stats["seconds"]),
    }
    if (covering := result.get("covering")) and covering["gave_counts"]:
        figures["ended by"] = "covering search"
    else:
        figures["ended by"] = "plain search"
        figures["words"] = stats["words_per_state"]
        figures["bytes/state"] = float(stats["bytes_per_state"])
        figures["liveness s"] = float(stats["liveness_seconds"])
    for phase in stats.get("phases", ()):
        if phase["name"] == "covering search":
            figures["covering s"] = float(phase["seconds"])
    if disk := stats.get("disk"):
        figures["disk MiB"] = disk["bytes"] >> 20
        figures["reads"] = disk["read"] / disk["bytes"]
    if output.written:
        figures["written/state"] = output.written / stored
    return figures


# --- Spin ---------------------------------------------------------------------------------


def _promela_file(instance: Instance) -> Path:
    return PEERS / "promela" / f"{instance.model}.pml"


def has_promela(instance: Instance) -> bool:
    """Return true if Spin has a model of the instance."""
    return _promela_file(instance).exists()


def tuned_spin(instance: Instance) -> Program:
    """Return Spin with the fastest options that we know for an exact search of every state."""
    # The Promela model of Paxos is written for three acceptors, and has no macro `A`.
    macros = [each for each in _macros(instance) if each != "-DA=3"]
    # NOCOMP stores a state as it is, without first removing its constant bytes.
    options = "-march=native -DNOREDUCE -DNOFAIR -DNOCOMP -DNOBOUNDCHECK -DMEMLIM=16000"
    # The hash table has a slot for every state from the start, so it never has to grow.
    slots = f"-w{instance.counts.distinct.bit_length()}"
    search = (*_HUGE_PAGES, "./pan", "-E", "-m2000000", slots)
    return _spin(_promela_file(instance), macros, ["-DSAFETY", *options.split()], search)


def limited_spin(source: Path, *macros: str) -> Program:
    """Return tuned Spin with 8 GiB, and a hundred times the time of the case's first program."""
    options = "-DSAFETY -march=native -DNOREDUCE -DNOFAIR -DNOCOMP -DNOBOUNDCHECK -DMEMLIM=8192"
    # The hash table takes 1 GiB, and has about a slot for each state that fits into the rest.
    search = (*_HUGE_PAGES, "./pan", "-E", "-n", "-m1000000", "-w27")
    program = _spin(source, macros, options.split(), search)
    return evolve(program, read=read_limited_spin, patience=100)


def reducing_spin(source: Path, *macros: str) -> Program:
    """Return Spin with its partial-order reduction, which is on by default."""
    return _spin(source, macros, ("-DSAFETY",), ("./pan", "-m1000000"))


def fair_spin(source: Path, *macros: str) -> Program:
    """Return Spin on the `ltl` formula of a model, with weak fairness for each process."""
    options = ("-march=native", "-DNFAIR=4", "-DNOBOUNDCHECK", "-DMEMLIM=16000")
    return _spin(source, macros, options, ("./pan", "-a", "-f", "-m20000000", "-w25"))


def _spin(source: Path, macros: Sequence[str], options: Sequence[str], search: Command) -> Program:
    generate = ("spin", "-a", *macros, str(source))
    compile_ = ("gcc", "-O2", "-w", "-DVECTORSZ=2048", *options, "-o", "pan", "pan.c")
    return Program("Spin", search, read_spin, (generate, compile_), needs=("spin", "gcc"))


def read_spin(output: Output) -> Figures:
    """Read the report of Spin's verifier."""
    _find(r"errors: 0$", output)
    if "Search not completed" in output.text or "depth too small" in output.text:
        raise Failed("Spin did not complete its search")
    stored = int(float(_find(r"^\s*(\S+) states, stored", output)[1]))
    seconds = float(_find(r"^pan: elapsed time (\S+) seconds", output)[1])
    figures = {"distinct": stored, "stored": stored, "search s": seconds}
    transitions = _find(r"^\s*(\S+) transitions", output)[1]
    if transitions.isdigit():  # a large count is rounded, as in 1.235584e+08
        figures["generated"] = int(transitions)
    return figures


def read_limited_spin(output: Output) -> Figures:
    """Read Spin's verdict, or else the limit that has ended its search, and how far that came."""
    if "depth too small" in output.text:
        raise Failed("Spin's stack was too small")
    if output.is_cut:  # it reports its progress after each million states
        counts = re.findall(r"(?m)^Depth=\s*\d+ States=\s*(\S+) T", output.text)
        return {"ended by": "time limit", "stored": int(float(counts[-1])) if counts else 0}
    stored = int(float(_find(r"^\s*(\S+) states, stored", output)[1]))
    if "reached -DMEMLIM bound" in output.text:
        return {"ended by": "memory limit", "stored": stored}
    if re.search(r"(?m)^pan:1: assertion violated", output.text):
        return {"verdict": "violated", "stored": stored}
    return {"verdict": "holds", **read_spin(output)}


# --- Rumur --------------------------------------------------------------------------------


def _murphi_file(instance: Instance) -> Path:
    return PEERS / "murphi" / f"{instance.model}.m"


def _murphi_text(instance: Instance) -> str:
    text = _murphi_file(instance).read_text("utf-8")
    for name, value in instance.settings:
        text, found = re.subn(rf"(?m)^(const|     ) {name}: \d+;", rf"\1 {name}: {value};", text)
        if found != 1:
            raise Failed(f"no constant `{name}` in the Murphi model of {instance.model}")
    return text


def _rumur() -> Program:
    generate = "rumur --deadlock-detection off --threads 1 -o model.c model.m"
    compile_ = "gcc -O3 -march=native -mcx16 -w -o model model.c -lpthread"
    build = tuple(generate.split()), tuple(compile_.split())
    return Program("Rumur", ("./model",), read_rumur, build, needs=("rumur", "gcc"))


def read_rumur(output: Output) -> Figures:
    """Read Rumur's counts. It reports only whole seconds; its repeated run is the search alone."""
    _find(r"No error found", output)
    counts = _find(r"([\d,]+) states, ([\d,]+) rules fired", output)
    # No rule generates the initial state.
    return {"distinct": _number(counts[1]), "generated": _number(counts[2]) + 1}


# --- TLC ----------------------------------------------------------------------------------


def _tlc(jar: Path, module: str) -> Program:
    java = ("java", "-XX:+UseParallelGC", "-Xmx16g", "-cp", str(jar))
    command = (*java, "tlc2.TLC", "-deadlock", "-workers", "1", module)
    return Program("TLC", command, read_tlc, needs=("java",))


def read_tlc(output: Output) -> Figures:
    """Read TLC's report. Its time includes reading the model."""
    _find(r"No error has been found", output)
    counts = _find(r"^([\d,]+) states generated, ([\d,]+) distinct states found, 0 states", output)
    depth = _find(r"^The depth of the complete state graph search is (\d+)", output)
    duration = re.findall(r"(\d+)([a-z]+)", _find(r"^Finished in ((?:\d+[a-z]+ )+)at", output)[1])
    return {
        "distinct": _number(counts[2]),
        "generated": _number(counts[1]),
        "depth": int(depth[1]),
        "search s": sum(int(count) * _TLC_UNITS[unit] for count, unit in duration),
    }


# --- a specialised search in C ------------------------------------------------------------


def _yardstick(source: Path, instance: Instance) -> Program:
    options = ("-O3", "-march=native", "-w", *_macros(instance))
    compile_ = ("gcc", *options, "-o", "search", str(source))
    return Program("C", ("./search",), read_yardstick, (compile_,), needs=("gcc",))


def read_yardstick(output: Output) -> Figures:
    """Read the one line that `peers/yardstick/search.h` prints."""
    distinct, generated, depth, seconds, bytes_per_state, verdict = output.text.split()
    if verdict != "ok":
        raise Failed(f"the verdict is `{verdict}`")
    return {
        "distinct": int(distinct),
        "generated": int(generated),
        "depth": int(depth),
        "search s": float(seconds),
        "bytes/state": float(bytes_per_state),
    }
