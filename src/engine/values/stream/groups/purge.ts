/** Consumer purge: the part of the collection GC (C11) that removes the pending entries of a deleted consumer. */
import { toByteString } from '../../../../lib/bytes.ts'
import { OK_REPLY } from '../../../../protocol/reply.ts'
import { internalCommand } from '../../../commands/command.ts'
import type { CommandContext } from '../../../context.ts'
import { CONSUMER_GROUPS_LEVEL } from '../../../history/versions.ts'
import { headRowKey, type NestedScope } from '../../../keyspace/collections/nested-collection.ts'
import { PATH_STEP_SIZE, parseRowKey, removalKey, removalOf } from '../../../keyspace/collections/row-keys.ts'
import { ConsumerGroup } from './consumer-group.ts'

/** Purges one batch for the removal mark with that key. The last batch removes the mark. */
export const purgeConsumer = internalCommand(25, 'internal|purgeconsumer', {
  isNeverRefused: true,
  syntax: 'mark:string',
  does: 'write',
  level: CONSUMER_GROUPS_LEVEL,
  summary: 'Removes pending entries of a deleted consumer.',
  execute: (context, [name]) => {
    const mark = toByteString(name as Buffer)
    if (context.rows.get(mark) !== null && purgeBatch(context, removalOf(mark))) context.rows.put(mark, null)
    return OK_REPLY
  },
})

/** Returns true if nothing is left to purge. */
function purgeBatch(context: CommandContext, scope: NestedScope): boolean {
  const groupScope = { ...scope, path: scope.path.slice(0, PATH_STEP_SIZE) }
  // Other commands may have taken over all of its entries, which removes the consumer.
  if (isBeingRemoved(context, groupScope) || context.rows.get(headRowKey(scope)) === null) return true
  const group = new ConsumerGroup(context, groupScope, null)
  const isDone = group.purge(group.consumerAt(parseRowKey(scope.path, PATH_STEP_SIZE).number))
  group.save()
  return isDone
}

/** Such a group must not be written: the GC has listed its rows, and would miss new ones. */
function isBeingRemoved(
  { databases, rows }: CommandContext,
  { physicalDatabase, id, path }: NestedScope,
): boolean {
  const mark = removalKey(physicalDatabase, id)
  return (
    databases.logicalOf(physicalDatabase) < 0 || rows.get(mark) !== null || rows.get(mark + path) !== null
  )
}
