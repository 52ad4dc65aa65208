/**
 * Requested backups: the leader job that runs the jobs of BACKUP DATABASE, one at a time. A job that its node did not
 * finish starts again on the next leader, in that node's directory.
 */
import type { JobPass, JobSteps, LeaderJob } from '../api/group.ts'
import { internalCommands } from '../engine/commands/command-table.ts'
import type { TableJob } from '../engine/tables/maintenance/definitions.ts'
import { encodeStep, type JobStep } from '../engine/tables/maintenance/job-steps.ts'
import { must } from '../lib/assert.ts'
import { integerReply } from '../protocol/reply.ts'
import { BackupAttempt, type BackupAttemptOptions, type BackupOutcome } from './backup-attempt.ts'

const POLL_MS = 100
/** A job that keeps bringing down its leader must end. */
const ATTEMPTS_MAX = 5
/** An attempt without progress has failed. It may legitimately wait a minute for its checkpoint. */
const STALL_MS = 120_000
/** After this long without progress, a normal exit of the process might wait forever. */
const HANGING_MS = 5_000

export class RequestedBackups implements LeaderJob {
  readonly name = 'backup_database'
  readonly intervalMs = POLL_MS
  readonly #options: BackupAttemptOptions
  /** The newest attempt of this process. It outlives a pass, so that a lost command does not repeat the backup. */
  #attempt: BackupAttempt | null = null

  constructor(options: BackupAttemptOptions) {
    this.#options = options
  }

  get isHanging(): boolean {
    return (this.#attempt?.silentMs ?? 0) > HANGING_MS
  }

  *run(pass: JobPass): JobSteps {
    const { group, node } = this.#options
    const [job] = group.state.tables.maintenance.tasks('backup')
    const attempt = this.#attempt
    const isStalled = attempt !== null && attempt.silentMs > STALL_MS
    if (attempt?.isWanted === false) attempt.stop()
    if (job === undefined) return
    if (isStalled) yield* end(pass, job, failure(`the backup directory of ${node} is not responding`))
    else if (attempt?.isWanted === true) {
      if (attempt.outcome !== null) yield* end(pass, job, attempt.outcome)
    } else if (job.file + 1 >= ATTEMPTS_MAX)
      yield* end(
        pass,
        job,
        failure(`the leader changed or restarted during each of ${ATTEMPTS_MAX} attempts`),
      )
    // Only one attempt does I/O at a time, so a directory that hangs blocks only one thread.
    else if (attempt?.outcome !== null) yield* this.#take(pass, job)
  }

  stop(): void {
    this.#attempt?.stop()
  }

  *#take(pass: JobPass, { number }: TableJob): JobSteps {
    const { group, node } = this.#options
    if (!(yield* submit(pass, { kind: 'take', job: number, node, folder: '' }))) return
    const job = must(group.state.tables.maintenance.job(number), 'job that was just taken')
    this.#attempt = new BackupAttempt(this.#options, job)
  }
}

function failure(message: string): BackupOutcome {
  return { state: 'failed', message }
}

function* end(pass: JobPass, { number, file }: TableJob, outcome: BackupOutcome): JobSteps {
  yield* submit(pass, { kind: 'end', job: number, file, ...outcome })
}

/** False if the job has changed since the step was made. */
function* submit(pass: JobPass, step: JobStep): JobSteps<boolean> {
  const reply = yield* pass.submit({ code: internalCommands.stepJob.code, args: [encodeStep(step)] })
  return reply.equals(integerReply(1))
}
