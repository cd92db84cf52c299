"""A scheduler for pytest-xdist that keeps a file on one worker, and survives a worker's death."""

from __future__ import annotations

from xdist.scheduler import LoadGroupScheduling
from xdist.workermanage import WorkerController


def _file_of(unit: str) -> str:
    """The file of a test. A group counts as a file of its own."""
    return unit.partition("::")[0]


class GroupScheduler(LoadGroupScheduling):
    """Like `--dist loadgroup`, whose unit of work is a test or the tests of one `xdist_group`."""

    def _assign_work_unit(self, node: WorkerController) -> None:
        """Prefer a unit of a file that no other worker is running.

        The base class deals out the tests of a file in turn, so each worker builds its fixtures
        and fills its caches. Here workers share a file only when nothing else is left.
        """
        taken = {
            _file_of(unit)
            for other, units in self.assigned_work.items()
            if other is not node
            for unit in units
        }
        if free := next((unit for unit in self.workqueue if _file_of(unit) not in taken), None):
            self.workqueue.move_to_end(free, last=False)
        super()._assign_work_unit(node)

    def mark_test_complete(
        self, node: WorkerController, item_index: int, duration: float = 0
    ) -> None:
        """Forget the finished units, which the base class would go through after every test."""
        super().mark_test_complete(node, item_index, duration)
        units = self.assigned_work[node]
        for unit in [unit for unit, tests in units.items() if all(tests.values())]:
            del units[unit]

    def remove_node(self, node: WorkerController) -> str | None:
        """Do not run a test again that has ended its worker, as a timeout does.

        The base class reports the test as failed, and then gives it to the next worker, until no
        restart is left and the remaining tests are abandoned.
        """
        for group in self.assigned_work[node].values():
            for test, is_completed in group.items():
                if not is_completed:
                    group[test] = True
                    super().remove_node(node)
                    return test
        return super().remove_node(node)
