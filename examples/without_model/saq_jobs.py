"""One job of SAQ, with a worker and either an abort or the sweeper."""

import logging

import saq

import modelcheck

logging.disable()


class _Job:
    def __init__(self, port):
        self.queue = saq.Queue.from_url(f"redis://127.0.0.1:{modelcheck.through(port)}")
        self.worker = saq.Worker(self.queue, [("task", self._task)], dequeue_timeout=0.005)
        self.runs = 0

    async def _task(self, context):
        self.runs += 1

    async def setup(self):
        await self.queue.redis.flushdb()
        await self.queue.enqueue("task", key="k")

    async def work(self):
        await self.worker.process()

    async def observe(self):
        job = await self.queue.job("k")
        return self.runs, job and job.status.value, await self.queue.count("queued")

    async def close(self):
        await self.queue.disconnect()


class Aborted(_Job):
    atomic = ("work",)  # an abort is meant to come between the steps of a worker

    async def abort(self):
        if (job := await self.queue.job("k")) and not job.completed:
            await job.abort("user")


class Swept(_Job):
    async def sweep(self):
        await self.queue.sweep(abort=0.01)
