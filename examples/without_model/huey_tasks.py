"""Two queued tasks of huey, of which one is revoked."""

import logging

import huey

import modelcheck

logging.disable()


class Tasks:
    def __init__(self, port):
        self.app = huey.RedisHuey("app", port=modelcheck.through(port), blocking=False)
        self.app.flush()
        task = self.app.task(name="job")(lambda: "ran")
        task()
        task()
        task.revoke(revoke_once=True)

    def work(self):
        return (task := self.app.dequeue()) and self.app.execute(task)
