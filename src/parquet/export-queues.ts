/**
 * ExportQueues (M4): the groups of a node take turns at each kind of export, in the order of their arrival. An export
 * holds a whole file in memory, which a node that leads many shards cannot afford for each of them.
 */

import type { LeaderJob } from '../api/group.ts'

export class ExportQueues {
  readonly #jobs = new Set<LeaderJob>()

  /** Joins the queue of the jobs with this name, unless the job is in it. Returns true if it is the first. */
  enter(job: LeaderJob): boolean {
    return [...this.#jobs.add(job)].find(({ name }) => name === job.name) === job
  }

  leave(job: LeaderJob): void {
    this.#jobs.delete(job)
  }
}
