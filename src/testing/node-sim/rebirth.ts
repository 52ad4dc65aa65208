/** Restores on a simulated machine, to the end or to a moment in between. */

import { type Restored, type RestoreOptions, restoreInto } from '../../node/restore/restore.ts'
import type { Survey } from '../../node/restore/survey.ts'
import { type Recovered, recoverFolder } from '../../node/restore/unsafe-recovery.ts'
import type { Callback } from '../../storage/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import type { CopiedBackup } from './copied-backup.ts'
import { DATA_FOLDER, type Machine, SMALL_COLLECTIONS } from './machine.ts'

/** What ends a process before its time. */
export type End = 'kill' | 'crash'

export interface Interruption {
  /** So many events of the world later. */
  readonly events: number
  readonly end: End
}

/** What a process on the machine answers, or null when it was ended before. Throws its error. */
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

/** As a node of the machine's name, a cluster of its own; `changes` say more. */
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

/** Makes a cluster of its own of the machine's node; `survey` gets what it was before. */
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
