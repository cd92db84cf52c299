"""A scheduler for pytest-xdist that goes on with the next test after a worker has died."""

from __future__ import annotations

from xdist.scheduler import LoadGroupScheduling
from xdist.workermanage import WorkerController


class GroupScheduler(LoadGroupScheduling):
    """Like `--dist loadgroup`, but a test that has ended its worker is not run again.

    A timeout ends the worker's process. The base class reports the test as failed, and then gives
    it to the next worker, until no restart is left and the remaining tests are abandoned.
    """

    def remove_node(self, node: WorkerController) -> str | None:
        for group in self.assigned_work[node].values():
            for test, is_completed in group.items():
                if not is_completed:
                    group[test] = True
                    super().remove_node(node)
                    return test
        return super().remove_node(node)
