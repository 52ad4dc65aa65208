/** Restore helpers: run a restore or unsafe recovery on a simulated machine, optionally interrupting it. */

import { type RestoreOptions, type RestoreResult, restoreInto } from '../../node/restore/restore.ts'
import type { RecoverySurvey } from '../../node/restore/survey.ts'
import { type UnsafeRecoveryResult, unsafeRecover } from '../../node/restore/unsafe-recovery.ts'
import { asCallback, type Callback, type Completion } from '../../storage/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import type { InMemoryBackup } from './in-memory-backup.ts'
import { DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from './machine.ts'

/** How a process is interrupted. */
export type InterruptionKind = 'kill' | 'crash'

export interface ProcessInterruption {
  /** The number of simulation events before the interruption. */
  readonly events: number
  readonly end: InterruptionKind
}

/** Runs a process on the machine. Returns its result, or null if it was interrupted. Throws its error. */
export function runOn<T>(
  machine: Machine,
  run: (seams: SimSeams, done: Callback<T>) => void,
  interruption: ProcessInterruption | null = null,
): T | null {
  const { world } = machine.sim
  const answers: Completion<T>[] = []
  run(
    machine.sim.start(),
    asCallback<T>((...completion) => answers.push(completion)),
  )
  const endAt = world.eventCount + (interruption?.events ?? Number.POSITIVE_INFINITY)
  world.runUntil(() => answers.length > 0 || world.eventCount >= endAt, 'the end')
  if (interruption?.end === 'crash') machine.crash()
  else machine.kill()
  const [answer] = answers
  if (answer === undefined) return null
  const [error, value] = answer
  if (error !== null) throw error
  return value ?? null
}

/** Restores into a single-node cluster named after the machine. `changes` overrides the options. */
export function restoreOn(
  machine: Machine,
  backup: InMemoryBackup,
  changes: Partial<RestoreOptions> = {},
  interruption: ProcessInterruption | null = null,
): RestoreResult | null {
  const node = { name: machine.name, folder: DATA_DIRECTORY, peerAddress: '' }
  return runOn<RestoreResult>(
    machine,
    (seams, done) =>
      restoreInto(
        {
          backup: backup.source(seams.process),
          entries: null,
          untilMs: Number.POSITIVE_INFINITY,
          nodes: [node],
          seams,
          collectionShape: SMALL_COLLECTIONS,
          ...changes,
        },
        done,
      ),
    interruption,
  )
}

/** Recovers the machine's node as a single-node cluster. `survey` receives its previous state. */
export function recoverOn(
  machine: Machine,
  survey: (survey: RecoverySurvey) => boolean = () => true,
  interruption: ProcessInterruption | null = null,
): UnsafeRecoveryResult | null {
  return runOn<UnsafeRecoveryResult>(
    machine,
    (seams, done) =>
      unsafeRecover(
        {
          folder: DATA_DIRECTORY,
          seams,
          collectionShape: SMALL_COLLECTIONS,
          confirm: (found, answer) => answer(survey(found)),
        },
        done,
      ),
    interruption,
  )
}
