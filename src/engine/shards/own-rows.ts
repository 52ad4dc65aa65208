/** Group checks at apply (M2). A gateway that routes wrongly gets an error instead of rows that nobody can find. */

import { commandKeys } from '../../protocol/command-keys.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { errorCodeReply, errorReply } from '../../protocol/reply.ts'
import { type GroupIdentity, groupOfOwner, keySlot, META_GROUP, shardOfSlot } from '../../protocol/shards.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { CommandAborted } from '../state/abort.ts'

const SLOT_BYTE_COST = 5

interface KeyContext {
  readonly sharding: GroupIdentity
  readonly meter: Pick<CostMeter, 'charge'>
}

/** Aborts the command unless this group holds the rows that `owner` sees in the table. */
export function checkOwnRows({ group, count }: GroupIdentity, table: TableDefinition, owner: string): void {
  const home = isOwned(table) ? groupOfOwner(owner, count) : META_GROUP
  if (home !== group) throw crossGroup(`these rows of ${table.namespace}.${table.name}`, home, group)
}

/** M18: another shard that has a key or shard channel of the command. The keys of the meta group have no slots. */
export function foreignShard(
  context: KeyContext,
  spec: CommandSpec,
  args: readonly Buffer[],
): number | undefined {
  return context.sharding.group === META_GROUP ? undefined : foreignShardOf(context, commandKeys(spec, args))
}

function foreignShardOf({ sharding, meter }: KeyContext, keys: readonly Buffer[]): number | undefined {
  for (const key of keys) {
    meter.charge(key.length * SLOT_BYTE_COST)
    const shard = shardOfSlot(keySlot(key), sharding.count)
    if (shard !== sharding.group) return shard
  }
  return undefined
}

/** Aborts a shard's command unless the shard has all of these keys. */
export function checkOwnKeys(context: KeyContext, keys: readonly Buffer[]): void {
  const home = foreignShardOf(context, keys)
  if (home !== undefined) throw crossGroup('these keys', home, context.sharding.group)
}

/** M17: Redis Cluster's error for what would need a database other than 0. */
export function notInClusterMode(what: string): Buffer {
  return errorReply(`ERR ${what} is not allowed in cluster mode`)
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
