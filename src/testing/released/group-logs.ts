/**
 * Log fixtures of a sharded cluster, one for each group. They pass through the states in which a running node does not
 * stay: an outbox with an undelivered item of each kind, and a move of each kind.
 */

import assert from 'node:assert/strict'
import { encodeNote } from '../../engine/accounts/audit.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { publish } from '../../engine/effects/publish.ts'
import { decodeItem, OUTBOX } from '../../engine/shards/numbered-log.ts'
import { OutboxKind } from '../../engine/shards/outbox.ts'
import type { ShardMove } from '../../engine/shards/placement.ts'
import { placementCommand } from '../../engine/shards/set-placement.ts'
import { encodeStep } from '../../engine/tables/maintenance/job-steps.ts'
import { must } from '../../lib/assert.ts'
import { encodeHeader } from '../../sql/write-format/codec.ts'
import { encodeNotifications } from '../../sql/write-format/committed-notifications.ts'
import { groupEngine, ShardedEngines, send } from '../engine/sharded-engines.ts'
import { digestOf } from './replies.ts'
import type { RecordedSqlSession } from './write-plans.ts'

const [FROM, TO] = [
  { node: 1, generation: 1 },
  { node: 2, generation: 3 },
]
/** One for each shard. */
const MOVES: readonly ShardMove[] = [
  { kind: 'balance', from: FROM, to: TO },
  { kind: 'repair', from: null, to: TO },
  { kind: 'repair', from: FROM, to: null },
  { kind: 'cancelled', from: FROM, to: TO },
]

/** Records at this build's cluster version. The meta group comes first. */
export async function playGroups(): Promise<RecordedSqlSession[]> {
  const groups = new ShardedEngines(MOVES.length)
  await fillOutbox(groups)
  beginMoves(groups)
  groups.relay()
  return [groups.meta, ...groups.shards].map(({ log, engine }, group) => {
    const commands = log.map(({ args, ...rest }) => ({
      ...rest,
      args: args.map((arg) => arg.toString('latin1')),
    }))
    return { commands, ...replayGroup(group, engine.engineLevel, commands) }
  })
}

async function fillOutbox(groups: ShardedEngines): Promise<void> {
  const shard = groups.shardOf('root')
  await groups.change(`CREATE USER TABLE notes (id BIGINT PRIMARY KEY);
    CREATE TOPIC events; ALTER TOPIC events ADD SOURCE notes ON INSERT`)
  shard.as('root', 'INSERT INTO notes VALUES (1)')
  const header = encodeHeader({ isKept: true, rowsFor: 0, nowMs: 0, user: 'root', owner: 'root' })
  const notified = encodeNotifications({
    scope: '',
    processId: 1,
    messages: [{ channel: 'a', payload: 'b' }],
  })
  send(shard, { code: internalCommands.commit.code, args: [header, notified] })
  const note = encodeNote({ actor: 'root', action: 'a', subject: '', target: '', details: '', address: '' })
  send(shard, { code: internalCommands.writeRecord.code, args: [note] })
  send(shard, { code: publish.code, args: [Buffer.from('a'), Buffer.from('b')] })
  const table = must(groups.meta.engine.tables.definitions.table('default', 'notes'), 'table')
  groups.meta.beginFlush(table.id)
  groups.relay(['records'])
  const { number: job } = must(shard.engine.tables.maintenance.flushOf(table.id), 'flush job')
  const end = encodeStep({ kind: 'end', job, file: -1, state: 'failed', message: 'no space' })
  send(shard, { code: internalCommands.stepJob.code, args: [end] })
  const { from, to } = OUTBOX.range(0, shard.engine.sharding.outbox.last)
  const kinds = shard.store
    .range(from, to, Number.POSITIVE_INFINITY)
    .map(({ value }) => decodeItem(value).body[0])
  assert.deepEqual(new Set(kinds), new Set(Object.values(OutboxKind)))
}

function beginMoves({ meta }: ShardedEngines): void {
  const command = placementCommand({
    clusterId: 'cluster',
    version: 0,
    settings: { replicas: 1, isPaused: true, moveRate: 1_000 },
    nodes: [FROM, TO].map(({ node }) => ({ node, domain: `zone ${node}` })),
    leaving: [FROM.node],
    shards: MOVES.map((move) => ({
      replicas: [FROM],
      move,
      generation: TO.generation,
      preferredLeader: TO.node,
    })),
  })
  assert.equal(send(meta, command), ':1\r\n')
}

/** The engine loads its saved state after each command, so the digests cover reading it too. */
export function replayGroup(
  group: number,
  level: number,
  commands: RecordedSqlSession['commands'],
): Pick<RecordedSqlSession, 'replies' | 'digests'> {
  const sql = groupEngine(group, MOVES.length, level)
  const digests: string[] = []
  const replies = commands.map(({ code, args }) => {
    const reply = sql.write(
      code,
      args.map((arg) => Buffer.from(arg, 'latin1')),
    )
    sql.engine.load(sql.engine.save())
    digests.push(digestOf(sql))
    return reply
  })
  return { replies, digests }
}
