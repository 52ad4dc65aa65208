/**
 * Test driver for the engines of a sharded cluster, one for each group. Nothing passes between them unless the test
 * runs a flow of the relay. Their stores miss often (R2).
 */

import assert from 'node:assert/strict'
import type { OwnCommand } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { FIRST_LEVEL } from '../../engine/history/versions.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { emptyRecordCommand } from '../../engine/shards/commands.ts'
import type { Engine } from '../../engine/types.ts'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import { catalogJobs } from '../../services/shards/catalog-jobs.ts'
import { BATCH_ITEMS, firstBatch, RELAY_FLOWS } from '../../services/shards/relay-flows.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { encodeNamespace, encodeTable } from '../../sql/schema/definition-codec.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import { decodeSchemaChange, encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { runLeaderJobs } from '../leader-jobs.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { MapStore } from '../storage/map-store.ts'
import { SqlEngine } from './sql-engine.ts'

type FlowName = keyof typeof RELAY_FLOWS

export class ShardedEngines {
  readonly meta: SqlEngine
  readonly shards: readonly SqlEngine[]
  /** An unsharded node that turns statements into commands. The meta group applies each of them too. */
  readonly gateway = new SqlNode()

  constructor(count = 2) {
    this.meta = groupEngine(0, count)
    this.shards = Array.from({ length: count }, (_, at) => groupEngine(at + 1, count))
    const { engine } = this.gateway.executor
    const executeWrite = engine.executeWrite.bind(engine)
    engine.executeWrite = (command, ...rest) => {
      send(this.meta, assumingRows(command))
      return executeWrite(command, ...rest)
    }
    send(this.meta, emptyRecordCommand())
    this.relay()
  }

  shardOf(owner: string): SqlEngine {
    return must(this.shards[groupOfOwner(owner, this.shards.length) - 1], 'shard')
  }

  /** Runs statements in the meta group, and relays their records. */
  async change(text: string): Promise<void> {
    await this.gateway.rows(text)
    this.relay(['records', 'status'])
  }

  runCatalogJobs(): void {
    const { meta } = this
    const jobs = runLeaderJobs(catalogJobs(meta.engine), meta.store, {
      leaderTimeMs: () => meta.nowMs,
      submit: (command, done) => done({ reply: Buffer.from(send(meta, command)), error: null }),
    })
    for (let tick = 1; tick <= 4; tick++) jobs.tick(tick)
  }

  /** What the shard's relay would submit now. */
  commandsOf(name: FlowName, shard: SqlEngine): OwnCommand[] {
    const flow = RELAY_FLOWS[name]
    const cluster = { members: [], voters: [], leader: 0, appliedIndex: shard.log.length }
    const step = flow.next({ state: shard.engine, cluster }, this.meta.engine.sharding)
    if (step?.items === undefined) return step?.commands([]) ?? []
    const { from, to } = step.items.range
    const rows = (flow.target === 'shard' ? this.meta : shard).store.range(from, to, BATCH_ITEMS)
    return step.commands(firstBatch(rows).map(({ value }) => value))
  }

  /** Runs each of the flows until it has nothing to do. */
  relay(names = Object.keys(RELAY_FLOWS) as FlowName[], shards = this.shards): void {
    for (const name of names) {
      for (const shard of shards) {
        const target = RELAY_FLOWS[name].target === 'shard' ? shard : this.meta
        for (let round = 0, commands = this.commandsOf(name, shard); commands.length > 0; round++) {
          assert.ok(round < 1_000, `The flow ${name} makes no progress`)
          for (const command of commands) assert.equal(send(target, command), '+OK\r\n')
          commands = this.commandsOf(name, shard)
        }
      }
    }
  }
}

/** Applies a command with cache misses, and returns its reply. */
export function send(group: SqlEngine, { code, args }: OwnCommand, authStamp?: Buffer): string {
  group.store.missShare = 0.5
  const reply = group.write(code, args, authStamp)
  group.store.missShare = 0
  group.store.release()
  return reply
}

/** M11: unlike the gateway of a sharded cluster, an unsharded one relies on its tables being empty. */
function assumingRows({ code, args }: OwnCommand): OwnCommand {
  if (code !== internalCommands.changeSchema.code) return { code, args }
  const change = decodeSchemaChange(must(args[0], 'schema change'))
  const tables = change.tables.map((table) => ({ ...table, isEmpty: false }))
  return { code, args: [encodeSchemaChange({ ...change, tables }), ...args.slice(1)] }
}

export function groupEngine(group: number, count: number, level = ENGINE_LEVEL): SqlEngine {
  const sql = new SqlEngine(
    new MapStore({ random: new SeededRandom(group) }),
    group === 0 ? level : FIRST_LEVEL,
  )
  sql.engine.assignGroup({ group, count })
  return sql
}

/** The catalog as far as it must be equal in all groups at one catalog version. */
export function catalogOf({
  engine: { tables, sharding, engineLevel },
}: {
  readonly engine: Engine
}): unknown {
  const { definitions, maintenance } = tables
  const { namespaces, objects } = definitions
  const members = namespaces.map(({ name }) =>
    definitions
      .membersOf(name)
      .map((member) =>
        isTable(member) ? encodeTable({ ...member, floorSeq: 0, expiredSeq: 0 }) : member.oid,
      ),
  )
  return {
    head: sharding.head,
    engineLevel,
    namespaces: namespaces.map(encodeNamespace),
    members,
    objects: objects.map(encodeObject),
    storages: maintenance.storages,
  }
}
