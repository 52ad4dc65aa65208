/**
 * Listing of the backup destination that the operator configured; clients cannot name another. Concurrent requests
 * share one listing, so a hung mount blocks at most one thread of this process.
 */
import type { BackupPlan } from '../../api/backup-plan.ts'
import type { BackupListReply, ListedBackup } from '../../console/wire.ts'
import type { Clock } from '../../lib/clock.ts'
import { listBackups, type StoredBackup } from '../../storage/backup/list-backups.ts'

/** How long a listing is cached. */
const FRESH_MS = 2_000
/** How long a client waits for the destination. */
const WAIT_MS = 8_000
/** Only the newest backups are listed. */
const LISTED_MAX = 1_000

type Done = (listed: BackupListReply | null | Error) => void

export class BackupList {
  readonly #clock: Clock
  readonly #plan: () => BackupPlan | null
  readonly #waiting = new Set<Done>()
  #isReading = false
  #last: {
    readonly plan: BackupPlan
    readonly atMs: number
    readonly listed: BackupListReply | Error
  } | null = null

  constructor(clock: Clock, plan: () => BackupPlan | null) {
    this.#clock = clock
    this.#plan = plan
  }

  /** Calls `done` asynchronously, with null if no destination is configured. */
  read(done: Done): void {
    const plan = this.#plan()
    if (plan === null) return this.#clock.defer(() => done(null))
    const last = this.#last
    if (last?.plan === plan && this.#clock.monotonicMs() - last.atMs < FRESH_MS) {
      return this.#clock.defer(() => done(last.listed))
    }
    const timer = this.#clock.setTimer(WAIT_MS, () =>
      answer(new Error(`the backup destination ${plan.destination} did not respond in time`)),
    )
    const answer: Done = (listed) => {
      timer.cancel()
      this.#waiting.delete(answer)
      done(listed)
    }
    this.#waiting.add(answer)
    if (!this.#isReading) this.#list(plan)
  }

  #list(plan: BackupPlan): void {
    const end = (listed: BackupListReply | Error): void => {
      this.#isReading = false
      this.#last = { plan, atMs: this.#clock.monotonicMs(), listed }
      for (const answer of [...this.#waiting]) answer(listed)
    }
    this.#isReading = true
    plan.open((error, target) => {
      if (error !== null) return end(error)
      listBackups(target, (failure, listing) => {
        if (failure !== null) return end(failure)
        const { backups, unreadable } = listing
        const { destination, everyMs, keep, log } = plan
        end({
          ...{ place: destination, everyMs, keep, log },
          backups: backups.slice(-LISTED_MAX).map(listed).reverse(),
          unreadable: unreadable.slice(-LISTED_MAX).map(({ id }) => id),
        })
      })
    })
  }
}

function listed({ id, madeMs, bytes, head }: StoredBackup): ListedBackup {
  const { clusterId, node, revision, keys, rows } = head
  return { id, madeMs, bytes, clusterId, node, revision, keys, rows }
}
