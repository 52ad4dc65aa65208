/**
 * Serialization of the engine's in-memory state, in a format that every binary at the cluster's version reads (R7).
 * Little-endian. Each named part is written by its own save():
 *
 *   u32 state version, u32 cluster version, u32 draft (from cluster version 17),
 *   u64 stamp, wall time (from 5), u64 revision, u8 growth refused,
 *   databases, deletions, creations (from 4), idempotency keys and settings (from 2), collections (from 6),
 *   tables (from 7), locks (from 10), totals of function libraries (from 11), u64 end of the busy period (from 12),
 *   layers, replication log and usage (from 13), sharding (only with shards), sessions
 *
 * A newer version is refused as too new. Missing or extra bytes mean corruption.
 */

import { assert } from '../lib/assert.ts'
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'
import { RELEASE_19_LEVEL } from '../protocol/cluster-versions.ts'
import type { CommandContext } from './context.ts'
import {
  ACCOUNTS_LEVEL,
  BUSY_PERIOD_LEVEL,
  COLLECTIONS_LEVEL,
  CREATIONS_LEVEL,
  DRAFTS_LEVEL,
  FUNCTIONS_LEVEL,
  LAYERS_LEVEL,
  POSTGRES_LEVEL,
  SQL_LEVEL,
  TRANSACTIONS_LEVEL,
  WALL_TIME_LEVEL,
} from './history/versions.ts'
import { draftOf } from './level.ts'
import type { Sessions } from './sessions/sessions.ts'
import type { TablesFormat } from './tables/tables.ts'
import { tooNew } from './too-new.ts'

/**
 * Version 1 had no idempotency keys or settings, 2 tracked flushes only for all databases together, 3 had no creations,
 * 4 no wall time, 5 no collections, 6 no tables, 7 no origin of `_seq` after a restore, 8 no schema objects,
 * 9 no lock table, 10 no function libraries, 11 no busy period or rules epoch, 12 no layers,
 * transaction ids, replication log or usage, and 13 no last clock_timestamp() or stored locks.
 */
const STATE_VERSION = 14
const WITHOUT_CREATIONS = 3
const WITHOUT_WALL_TIME = 4
const WITHOUT_COLLECTIONS = 5
const WITHOUT_TABLES = 6
const WITHOUT_SEQ_ORIGIN = 7
const WITHOUT_OBJECTS = 8
const WITHOUT_LOCKS = 9
const WITHOUT_LIBRARIES = 10
const WITHOUT_BUSY_PERIOD = 11
const WITHOUT_LAYERS = 12
const WITHOUT_CLOCK_TICK = 13
/** Added to the version in a sharded cluster, whose state a binary without shards therefore refuses as too new. */
const SHARDED = 0x1_0000

/** How far the log has been applied, as clients see it. */
export interface AppliedClock {
  readonly stampMs: number
  readonly revision: number
}

export function saveState(
  context: CommandContext,
  sessions: Sessions,
  { stampMs, revision }: AppliedClock,
): Buffer {
  const writer = new ByteWriter()
  const version = stateVersionOf(context.engineLevel)
  const isSharded = context.sharding.count > 0
  writer.u32(isSharded ? version + SHARDED : version)
  writer.u32(context.engineLevel)
  if (context.engineLevel >= DRAFTS_LEVEL) writer.u32(draftOf(context.engineLevel))
  writer.u64(stampMs)
  if (version > WITHOUT_WALL_TIME) context.wallTime.save(writer, stampMs)
  writer.u64(revision)
  writer.u8(context.growthRefused ? 1 : 0)
  context.databases.save(writer)
  context.presence.deletions.save(writer)
  if (version > WITHOUT_CREATIONS) context.presence.creations.save(writer)
  context.idempotency.save(writer)
  context.settings.save(writer)
  if (version > WITHOUT_COLLECTIONS) context.collections.save(writer)
  if (version > WITHOUT_TABLES) context.tables.save(writer, tablesFormat(version))
  if (version > WITHOUT_LOCKS)
    context.lockTable.store.save(writer, version > WITHOUT_LAYERS, version > WITHOUT_CLOCK_TICK)
  if (version > WITHOUT_LIBRARIES) context.libraries.save(writer)
  if (version > WITHOUT_BUSY_PERIOD) writer.u64(context.lockTable.busy.untilMs)
  if (version > WITHOUT_LAYERS) context.layers.save(writer)
  if (version > WITHOUT_LAYERS) context.replication.save(writer)
  if (version > WITHOUT_LAYERS) context.usage.save(writer)
  if (isSharded) context.sharding.save(writer)
  sessions.save(writer)
  // Copy it to its exact length, because the store keeps it and the writer's buffer is larger.
  return Buffer.from(writer.finish())
}

/** `adoptLevel` throws tooNew() if this binary does not know the cluster version. */
export function loadState(
  state: Buffer,
  context: CommandContext,
  sessions: Sessions,
  adoptLevel: (level: number, draft: number) => void,
): AppliedClock {
  const reader = new ByteReader(state)
  const stored = reader.u32()
  const isSharded = stored >= SHARDED
  const version = isSharded ? stored - SHARDED : stored
  assert(version >= 1, () => `Engine state has version ${version}`)
  if (version > STATE_VERSION) throw tooNew(`engine state of version ${version}`)
  const level = reader.u32()
  adoptLevel(level, level >= DRAFTS_LEVEL ? reader.u32() : 0)
  const stampMs = reader.u64()
  if (version > WITHOUT_WALL_TIME) context.wallTime.load(reader, stampMs)
  else context.wallTime.clear()
  const revision = reader.u64()
  context.growthRefused = reader.u8() === 1
  context.databases.load(reader)
  context.presence.deletions.load(reader, version)
  if (version > WITHOUT_CREATIONS) context.presence.creations.load(reader)
  else context.presence.creations.forget()
  context.idempotency.load(version === 1 ? null : reader)
  context.settings.load(version === 1 ? null : reader)
  context.collections.load(version > WITHOUT_COLLECTIONS ? reader : null)
  context.tables.load(version > WITHOUT_TABLES ? reader : null, tablesFormat(version))
  context.lockTable.store.load(
    version > WITHOUT_LOCKS ? reader : null,
    version > WITHOUT_LAYERS,
    version > WITHOUT_CLOCK_TICK,
  )
  context.libraries.load(version > WITHOUT_LIBRARIES ? reader : null)
  context.lockTable.busy.untilMs = version > WITHOUT_BUSY_PERIOD ? reader.u64() : 0
  context.layers.load(version > WITHOUT_LAYERS ? reader : null)
  context.replication.load(version > WITHOUT_LAYERS ? reader : null)
  context.usage.load(version > WITHOUT_LAYERS ? reader : null)
  if (isSharded) context.sharding.load(reader)
  sessions.load(reader)
  reader.end()
  return { stampMs, revision }
}

function tablesFormat(version: number): TablesFormat {
  return {
    hasSeqOrigin: version > WITHOUT_SEQ_ORIGIN,
    hasObjects: version > WITHOUT_OBJECTS,
    hasRulesEpoch: version > WITHOUT_BUSY_PERIOD,
    hasTransactionIds: version > WITHOUT_LAYERS,
    hasClockTick: version > WITHOUT_CLOCK_TICK,
  }
}

/** The newest format that every binary of a cluster at `level` can read. */
function stateVersionOf(level: number): number {
  if (level >= RELEASE_19_LEVEL) return STATE_VERSION
  if (level >= LAYERS_LEVEL) return WITHOUT_CLOCK_TICK
  if (level >= BUSY_PERIOD_LEVEL) return WITHOUT_LAYERS
  if (level >= FUNCTIONS_LEVEL) return WITHOUT_BUSY_PERIOD
  if (level >= TRANSACTIONS_LEVEL) return WITHOUT_LIBRARIES
  if (level >= POSTGRES_LEVEL) return WITHOUT_LOCKS
  if (level >= ACCOUNTS_LEVEL) return WITHOUT_OBJECTS
  if (level >= SQL_LEVEL) return WITHOUT_SEQ_ORIGIN
  if (level >= COLLECTIONS_LEVEL) return WITHOUT_TABLES
  if (level >= WALL_TIME_LEVEL) return WITHOUT_COLLECTIONS
  return level >= CREATIONS_LEVEL ? WITHOUT_WALL_TIME : WITHOUT_CREATIONS
}
