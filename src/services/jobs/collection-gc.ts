/**
 * Collection GC (C11): a leader job that removes the rows of deleted hashes, lists, sets and other collections. It
 * works in batches, so deleting a large collection blocks nobody. One batch covers many small collections, which can
 * therefore be deleted as fast as they are created. A command names the position at which it starts, so it does nothing
 * if another leader has removed those rows already.
 */
import type { LeaderJob } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeRemoval, removalStep } from '../../engine/keyspace/collections/collection-gc.ts'
import { isPurgeMark } from '../../engine/keyspace/collections/removal-mark.ts'
import { REMOVALS } from '../../engine/keyspace/collections/row-keys.ts'
import { fromByteString } from '../../lib/bytes.ts'

/** Each row takes a few microseconds on every replica. */
const BATCH_ROWS = 1_000
/** Each collection has a command of its own. */
const BATCH_COLLECTIONS = 100

export const collectionGc: LeaderJob = {
  name: 'collection_gc',
  intervalMs: 200,
  *run(pass) {
    for (;;) {
      const removals = yield* pass.read(REMOVALS, BATCH_COLLECTIONS)
      if (removals.length === 0) return
      let rowsLeft = BATCH_ROWS
      for (const removal of removals) {
        if (isPurgeMark(removal.value)) {
          // The pending entries of a deleted consumer are a whole batch.
          pass.propose({ code: internalCommands.purgeConsumer.code, args: [fromByteString(removal.key)] })
          break
        }
        const step = removalStep(removal)
        const rows = yield* pass.read(step, rowsLeft, step.valueBytes)
        const args = encodeRemoval(removal, step, rows, rows.length < rowsLeft)
        pass.propose({ code: internalCommands.removeCollectionRows.code, args })
        rowsLeft -= rows.length
        if (rowsLeft === 0) break
      }
      yield* pass.sleep(0)
    }
  },
}
