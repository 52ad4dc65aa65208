/** User export: a leader job that runs the jobs of EXPORT USER DATA one at a time, and removes the expired ones. */

import type { JobPass, JobSteps, LeaderJob } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { isUnfinished, type TableJob } from '../../engine/tables/maintenance/definitions.ts'
import { isExpired } from '../../engine/tables/maintenance/user-exports.ts'
import { isStepDone, stepCommand } from '../export-job.ts'
import { ATTEMPTS_MAX } from './archive-names.ts'
import { type AttemptHost, ExportAttempt } from './export-attempt.ts'

export class UserExportJob implements LeaderJob {
  readonly name = 'user_export'
  readonly intervalMs = 100
  readonly #host: AttemptHost
  readonly #self: string
  #attempt: ExportAttempt | null = null

  constructor(host: AttemptHost, self: string) {
    this.#host = host
    this.#self = self
  }

  *run(pass: JobPass): JobSteps {
    const { maintenance } = this.#host.group.state.tables
    const nowMs = pass.nowMs()
    if (maintenance.userExports.some((job) => isExpired(job, nowMs)))
      yield* pass.submit({ code: internalCommands.expireUserExports.code, args: [] })
    const [job] = maintenance.tasks('user_export')
    if (job !== undefined) {
      if (!this.#host.queues.enter(this)) return
      yield* this.#advance(pass, job)
    }
    this.stop()
  }

  stop(): void {
    this.#host.queues.leave(this)
    this.#attempt?.stop()
    this.#attempt = null
  }

  *#advance(pass: JobPass, { number, file }: TableJob): JobSteps {
    const { maintenance } = this.#host.group.state.tables
    if (file + 1 >= ATTEMPTS_MAX) {
      const message = `interrupted ${ATTEMPTS_MAX} times by heavy writes or a change of leader: try again later`
      yield* pass.submit(stepCommand({ kind: 'end', job: number, file, state: 'failed', message }))
      return
    }
    const reply = yield* pass.submit(stepCommand({ kind: 'take', job: number, node: this.#self, folder: '' }))
    const taken = maintenance.job(number)
    if (!isStepDone(reply) || taken === null || taken.file >= ATTEMPTS_MAX) return
    const attempt = new ExportAttempt(this.#host, taken)
    this.#attempt = attempt
    // A deposed leader's command may take the job late. This attempt's archive is then removed as an orphan.
    const isCurrent = (job: TableJob | null): boolean => job?.file === taken.file && isUnfinished(job)
    while (!attempt.isOver && isCurrent(maintenance.job(number))) yield* pass.sleep(0)
  }
}
