/** Picks a random position among a database's keys for RANDOMKEY. It uses only memory and does no disk read. */
import type { RandomKeyRange } from '../api/execute.ts'
import { recordRange, userKeyOf } from '../engine/keyspace/keys.ts'
import type { Engine } from '../engine/types.ts'
import type { Store } from '../storage/lsm/types.ts'

/** `fraction`, in [0, 1), selects the position. Every stored row is about equally likely. */
export function randomKeyPosition(
  { engine, store }: { readonly engine: Engine; readonly store: Pick<Store, 'seek'> },
  database: number,
  fraction: number,
): RandomKeyRange {
  const { from, to } = recordRange(engine.physicalDatabase(database), '')
  const position = store.seek(from, to, fraction)
  return position === null
    ? { key: Buffer.alloc(0), rows: 1 }
    : { key: userKeyOf(position.from), rows: position.rows }
}
