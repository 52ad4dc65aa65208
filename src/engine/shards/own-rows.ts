/** Group checks at apply (M2). A gateway that routes wrongly gets an error instead of rows that nobody can find. */

import { errorCodeReply } from '../../protocol/reply.ts'
import { type GroupIdentity, groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { CommandAborted } from '../state/abort.ts'

/** Aborts the command unless this group holds the rows that `owner` sees in the table. */
export function checkOwnRows({ group, count }: GroupIdentity, table: TableDefinition, owner: string): void {
  const home = isOwned(table) ? groupOfOwner(owner, count) : META_GROUP
  if (home !== group) throw crossGroup(`these rows of ${table.namespace}.${table.name}`, home, group)
}

/** Aborts the command in a shard. `things` names what only the meta group has. */
export function checkMetaGroup({ group }: GroupIdentity, things: string): void {
  if (group !== META_GROUP) throw crossGroup(things, META_GROUP, group)
}

function crossGroup(things: string, home: number, group: number): CommandAborted {
  return new CommandAborted(
    errorCodeReply('CROSS_GROUP', `${things} are in group ${home}, not in group ${group}`),
  )
}
