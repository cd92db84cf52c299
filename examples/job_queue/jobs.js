// A job queue in memory: the system under test of adapter.js.

class Rejected extends Error {}

class JobQueue {
  constructor(jobs, { skipsDuplicates = true } = {}) {
    this.skipsDuplicates = skipsDuplicates;
    this.ready = new Set(jobs);
    this.claimed = new Set();
    this.results = [];
    this.tasks = new Map(); // by worker: { job, done }
  }

  claim(worker, job) {
    if (this.tasks.has(worker) || !this.ready.delete(job)) throw new Rejected();
    this.claimed.add(job);
    this.tasks.set(worker, { job, done: false });
  }

  work(worker) {
    const task = this.tasks.get(worker);
    if (!task || task.done) throw new Rejected();
    if (!(this.skipsDuplicates && this.results.includes(task.job))) this.results.push(task.job);
    task.done = true;
  }

  ack(worker) {
    const task = this.tasks.get(worker);
    if (!task?.done) throw new Rejected();
    this.claimed.delete(task.job);
    this.tasks.delete(worker);
  }

  disconnect(worker) {
    this.tasks.delete(worker);
  }

  requeue(job) {
    if ([...this.tasks.values()].some((task) => task.job === job)) throw new Rejected();
    if (this.claimed.delete(job)) this.ready.add(job);
  }
}

module.exports = { JobQueue, Rejected };
