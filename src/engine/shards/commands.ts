/**
 * Internal commands that connect the groups of a sharded cluster (M7, M13), and their builders. Several relays may
 * submit the same one, in any order, so a repeated or outdated command does nothing.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { errorCodeReply, errorReply, integerReply, OK_REPLY } from '../../protocol/reply.ts'
import { type CommandRow, type Execute, internalCommand } from '../commands/command.ts'
import { FIRST_LEVEL, SHARDS_LEVEL } from '../history/versions.ts'
import { applyRecord, deleteRecords } from './catalog-log.ts'
import { deliverItems } from './delivery.ts'
import { trimOutbox } from './outbox.ts'
import { readShardStatus, type ShardStatus, writeShardStatus } from './sharding.ts'

export type RelayedCommand = Pick<DecodedCommand, 'code' | 'args'>

const WRONG_GROUP = errorCodeReply('CROSS_GROUP')
const GAP = errorReply('ERR earlier items of the outbox have not been delivered')

/** They bound their own work, and run when disks are full, because other groups depend on them (M8). */
const UNREFUSED = { does: 'write', isNeverRefused: true, level: SHARDS_LEVEL } as const

function inMetaGroup(execute: Execute): Execute {
  return (context, args) => (context.sharding.hasShards ? execute(context, args) : WRONG_GROUP)
}

function inShard(execute: Execute): Execute {
  return (context, args) => (context.sharding.isShard ? execute(context, args) : WRONG_GROUP)
}

export const shardCommands = {
  emptyRecord: internalCommand(90, 'internal|emptyrecord', {
    ...UNREFUSED,
    syntax: '',
    summary: 'Stores a catalog record without changing the catalog.',
    execute: inMetaGroup(({ catalog, sharding }) => {
      catalog.isRequested = true
      return integerReply(sharding.version + 1)
    }),
  }),

  applyRecord: internalCommand(94, 'internal|applyrecord', {
    ...UNREFUSED,
    // M6: a shard gets its cluster version from record 1.
    level: FIRST_LEVEL,
    syntax: 'record:string',
    summary: 'Applies a catalog record to a shard.',
    execute: inShard((context, [record]) => {
      applyRecord(context, record as Buffer)
      return OK_REPLY
    }),
  }),

  deleteRecords: internalCommand(95, 'internal|deleterecords', {
    ...UNREFUSED,
    syntax: 'until:string',
    summary: 'Deletes old catalog records.',
    execute: inMetaGroup((context, [until]) => {
      deleteRecords(context, Number(`${until}`))
      return OK_REPLY
    }),
  }),

  reportShard: internalCommand(96, 'internal|reportshard', {
    ...UNREFUSED,
    syntax: 'shard:string status:string',
    summary: "Stores a shard's catalog version and Raft configuration.",
    execute: inMetaGroup(({ sharding }, [number, status]) => {
      const shard = Number(`${number}`)
      const known = sharding.reportOf(shard)
      const { version, bytes, configuration } = readShardStatus(new ByteReader(status as Buffer))
      if (version > known.version) sharding.updateReport(shard, { version, bytes })
      if (configuration.index > known.configuration.index) sharding.updateReport(shard, { configuration })
      return OK_REPLY
    }),
  }),

  deliverItems: internalCommand(97, 'internal|deliver', {
    ...UNREFUSED,
    syntax: 'shard:string items:string',
    summary: "Delivers items of a shard's outbox.",
    execute: inMetaGroup((context, [shard, items]) =>
      deliverItems(context, Number(`${shard}`), items as Buffer) ? OK_REPLY : GAP,
    ),
  }),

  trimOutbox: internalCommand(98, 'internal|trimoutbox', {
    ...UNREFUSED,
    syntax: 'delivered:string version:string',
    summary: "Deletes delivered items from a shard's outbox.",
    execute: inShard((context, [delivered, version]) => {
      trimOutbox(context, Number(`${delivered}`), Number(`${version}`))
      return OK_REPLY
    }),
  }),
}

/** The reply is the number of the record. */
export function emptyRecordCommand(): RelayedCommand {
  return commandOf(shardCommands.emptyRecord)
}

/** `record` is the value of a row of the catalog log. */
export function applyRecordCommand(record: Buffer): RelayedCommand {
  return commandOf(shardCommands.applyRecord, record)
}

export function deleteRecordsCommand(until: number): RelayedCommand {
  return commandOf(shardCommands.deleteRecords, until)
}

export function reportCommand(shard: number, status: ShardStatus): RelayedCommand {
  const writer = new ByteWriter()
  writeShardStatus(writer, status)
  return commandOf(shardCommands.reportShard, shard, writer.finish())
}

/** `items` are the values of consecutive rows of the outbox. */
export function deliverCommand(shard: number, items: readonly Buffer[]): RelayedCommand {
  return commandOf(shardCommands.deliverItems, shard, Buffer.concat(items))
}

/** Both numbers must come from one state of the meta group. */
export function trimCommand(delivered: number, version: number): RelayedCommand {
  return commandOf(shardCommands.trimOutbox, delivered, version)
}

function commandOf({ code }: CommandRow, ...args: readonly (Buffer | number)[]): RelayedCommand {
  return { code, args: args.map((arg) => (typeof arg === 'number' ? Buffer.from(`${arg}`) : arg)) }
}
