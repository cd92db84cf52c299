"""Makes Python on Linux look like Python on macOS to modelcheck and its tests.

    PYTHONPATH=$PWD/.ci/imitate_macos CORES=12 pytest -n 2

Only this project's modules see another `sys.platform` and no /proc, because libraries such as
psutil and Z3 must still load their Linux code. The kernel's behaviour is not imitated.
"""

import builtins
import io
import mmap
import multiprocessing
import os
import select
import selectors
import socket
import sys
import time
import types

OURS = ("modelcheck", "tests", "examples", "benchmarks")
MISSING = {
    os: "sched_getaffinity sched_setaffinity fdatasync posix_fadvise posix_fallocate pipe2 splice"
    " copy_file_range memfd_create pidfd_open eventfd waitid O_TMPFILE O_PATH O_DIRECT"
    " getxattr setxattr listxattr removexattr",
    mmap: "MADV_HUGEPAGE MADV_NOHUGEPAGE MAP_POPULATE",
    select: "epoll",
    socket: "SOCK_NONBLOCK SOCK_CLOEXEC TCP_QUICKACK TCP_CORK TCP_KEEPIDLE SO_PEERCRED",
    time: "pthread_getcpuclockid CLOCK_BOOTTIME",
}


def is_ours(frame):
    """Whether a call comes from this project, perhaps by way of the modules that pass it on."""
    passing = ("pathlib", "genericpath", "modelcheck.conformance.drive.pausing.files")
    while frame.f_back and frame.f_globals.get("__name__") in passing:
        frame = frame.f_back
    return str(frame.f_globals.get("__name__")).startswith(OURS)


class System(types.ModuleType):
    """The class of the module `sys`, whose `platform` then depends on who asks."""

    def __new__(cls, *arguments):
        return types.ModuleType(*arguments)  # importlib makes every module with `type(sys)`

    @property
    def platform(self):
        return "darwin" if is_ours(sys._getframe(1)) else "linux"


class Hiding:
    """A function of the file system for which the folders of Linux do not exist."""

    def __init__(self, function):
        self.function = function
        self.__name__ = function.__name__

    def __call__(self, *arguments, **keywords):
        path = str(arguments[0]) if arguments else ""
        if path.startswith(("/proc", "/sys/", "/dev/full")) and is_ours(sys._getframe(1)):
            raise FileNotFoundError(2, "No such file or directory", path)
        return self.function(*arguments, **keywords)


for module, names in MISSING.items():
    for name in names.split():
        vars(module).pop(name, None)
selectors.DefaultSelector = selectors.PollSelector
for name in ("stat", "listdir", "readlink"):
    setattr(os, name, Hiding(getattr(os, name)))
os.supports_follow_symlinks.add(os.stat)
builtins.open = io.open = Hiding(io.open)
sys.__class__ = System
mmap.PAGESIZE = 16384
multiprocessing.set_start_method("spawn")
os.cpu_count = os.process_cpu_count = lambda: int(os.environ.get("CORES", 12))
