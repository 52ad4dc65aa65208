/** Restore helpers: run a restore or unsafe recovery on a simulated machine, optionally interrupting it. */

import { type Restored, type RestoreOptions, restoreInto } from '../../node/restore/restore.ts'
import type { Survey } from '../../node/restore/survey.ts'
import { type Recovered, recoverFolder } from '../../node/restore/unsafe-recovery.ts'
import type { Callback } from '../../storage/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import type { CopiedBackup } from './copied-backup.ts'
import { DATA_FOLDER, type Machine, SMALL_COLLECTIONS } from './machine.ts'

/** How a process is interrupted. */
export type End = 'kill' | 'crash'

export interface Interruption {
  /** The number of simulation events before the interruption. */
  readonly events: number
  readonly end: End
}

/** Runs a process on the machine. Returns its result, or null if it was interrupted. Throws its error. */
export function runOn<T>(
  machine: Machine,
  run: (seams: SimSeams, done: Callback<T>) => void,
  interruption: Interruption | null = null,
): T | null {
  const { world } = machine.sim
  const answers: { error: Error | null; value: T }[] = []
  run(machine.sim.start(), (error, value) => answers.push({ error, value }))
  const endAt = world.eventCount + (interruption?.events ?? Number.POSITIVE_INFINITY)
  world.runUntil(() => answers.length > 0 || world.eventCount >= endAt, 'the end')
  if (interruption?.end === 'crash') machine.crash()
  else machine.kill()
  const [answer] = answers
  if (answer !== undefined && answer.error !== null) throw answer.error
  return answer?.value ?? null
}

/** Restores into a single-node cluster named after the machine. `changes` overrides the options. */
export function restoreOn(
  machine: Machine,
  backup: CopiedBackup,
  changes: Partial<RestoreOptions> = {},
  interruption: Interruption | null = null,
): Restored | null {
  const node = { name: machine.name, folder: DATA_FOLDER, peerAddress: '' }
  return runOn<Restored>(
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
  survey: (survey: Survey) => boolean = () => true,
  interruption: Interruption | null = null,
): Recovered | null {
  return runOn<Recovered>(
    machine,
    (seams, done) =>
      recoverFolder(
        {
          folder: DATA_FOLDER,
          seams,
          collectionShape: SMALL_COLLECTIONS,
          confirm: (found, answer) => answer(survey(found)),
        },
        done,
      ),
    interruption,
  )
}
