/** Tests of the lock table in an engine: its commands, writes without locks, node sessions and saved state. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { errorCodeReply, OK_REPLY } from '../../protocol/reply.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import { end, held, LockingEngine, lock } from '../../testing/engine/locking-engine.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { internalCommands } from '../commands/command-table.ts'
import { KvEngine } from '../engine.ts'
import { POSTGRES_LEVEL } from '../history/versions.ts'
import { onceCommand } from '../kv/once-command.ts'
import { HOLDER_ENDED, readConflicts } from './lock-codec.ts'
import { type LockRequest, nameLock, objectLock, rowLock } from './lock-request.ts'
import { locksOfSchemaChange } from './schema-locks.ts'

const KEY = { key: Buffer.from('key'), fingerprint: Buffer.from('request') }

test('P18: only a first command creates its holder, and a write of a missing holder is refused', () => {
  const cluster = new LockingEngine()
  const insert = cluster.plan('INSERT INTO t VALUES (1, 1)')
  cluster.other(lock(1, []))
  for (const command of [lock(1, [], { client: null }), end(1), held(1, 'keep', insert)]) {
    assert.deepEqual(cluster.send(command), HOLDER_ENDED)
  }
  assert.deepEqual([cluster.sql.rows(cluster.table), cluster.engine.locks.stats.holders], [[], 1])
})

test('P14: a write that conflicts leaves nothing, and succeeds under its key once it has the locks', () => {
  const cluster = new LockingEngine()
  const { engine, sql, table } = cluster
  const insert = onceCommand(KEY, cluster.plan('INSERT INTO t VALUES (1, 1)'))
  cluster.other(lock(1, [cluster.tableLock('exclusive')]))
  const before = [sql.dump(), engine.revision]
  const conflicts = must(readConflicts(cluster.send(insert)), 'conflicts')
  assert.deepEqual(conflicts, [cluster.tableLock('shared')])
  assert.deepEqual([sql.dump(), engine.revision], before)

  cluster.send(lock(1, conflicts))
  cluster.other(end(1))
  cluster.other(lock(2, [cluster.tableLock('exclusive')]))
  const changed: number[][] = []
  engine.onEffects(({ holders }) => changed.push(holders.map(({ number }) => number)))
  // R2: the command misses rows and runs again.
  sql.store.missShare = 1
  assert.equal(decodeOnceReply(cluster.send(held(1, 'end', insert))).isReplay, false)
  sql.store.missShare = 0
  assert.deepEqual([sql.rows(table).length, changed], [1, [[2, 1]]])
  assert.equal(decodeOnceReply(cluster.send(insert)).isReplay, true)
})

test('P14: a conflict takes precedence over a constraint error, which keeps the locks of a holder', () => {
  const cluster = new LockingEngine()
  const insert = cluster.plan('INSERT INTO t VALUES (1, 1)')
  cluster.send(insert)
  cluster.send(lock(1, [cluster.tableLock('exclusive')]))
  assert.notEqual(readConflicts(cluster.send(insert)), null)
  assert.equal(readOutcome(cluster.send(held(1, 'end', insert)))?.kind, 'failed')
  assert.equal(cluster.engine.locks.stats.grants, 1)
})

test('P14: the reply names as many conflicts as the dedupe table keeps', () => {
  const cluster = new LockingEngine()
  const index = { columns: [2], isUnique: false, state: 'ready', problem: '' } as const
  const indexes = Array.from({ length: 60 }, (_, i) => ({
    ...index,
    id: i + 1,
    name: `i${i}`.padEnd(60, 'x'),
  }))
  const names = indexes.map(({ name }) => nameLock('default', name))
  cluster.other(lock(1, names))
  const reply = cluster.send(cluster.alter({ indexes }))
  const conflicts = must(readConflicts(reply), 'conflicts')
  assert.deepEqual(conflicts, names.slice(0, conflicts.length))
  assert.ok(reply.length <= limits.keptReplyBytes && reply.length > limits.keptReplyBytes - 200)
})

test('P14: a schema change conflicts with writers, and releases only when it is made', () => {
  const cluster = new LockingEngine()
  const { locks } = cluster.engine
  cluster.send(lock(1, [cluster.tableLock('shared')]))
  cluster.send(lock(1, [rowLock('a', 'update')], { scope: 'session' }))
  assert.deepEqual(readConflicts(cluster.send(cluster.alter({}))), [cluster.tableLock('exclusive')])
  assert.equal(`${cluster.send(held(1, 'release', cluster.alter({}, 7)))}`, ':0\r\n')
  assert.equal(locks.stats.grants, 2)
  assert.equal(`${cluster.send(held(1, 'release', cluster.alter({})))}`, ':1\r\n')
  assert.deepEqual([locks.stats.grants, locks.holder(1, 1)?.result.command], [1, 5])
})

test('P13: a schema change locks what it replaces, the names that it takes and what it newly needs', () => {
  const cluster = new LockingEngine()
  const { definitions } = cluster.engine.tables
  const { table } = cluster
  const locksOf = (id: number, after: TableDefinition | null): readonly LockRequest[] =>
    locksOfSchemaChange(definitions, {
      namespaces: [],
      tables: [{ id, before: 1, after, isEmptied: false, isEmpty: false }],
    })
  const renamed = { ...table, name: 'Other' }
  const names = [nameLock('default', 'other'), nameLock('default', 'other_pkey')]
  const namespace = objectLock(must(definitions.namespace('default')?.oid, 'OID'), 'shared')
  assert.deepEqual(locksOf(0, renamed), [namespace, ...names])
  assert.deepEqual(locksOf(table.id, renamed), [cluster.tableLock('exclusive'), ...names])
  assert.deepEqual(locksOf(table.id, null), [cluster.tableLock('exclusive')])
})

test('P18: a restart, a removal and a restore end holders in the same step', () => {
  const closings: [(engine: KvEngine) => void, number[]][] = [
    [(engine) => engine.openSession(3, 2, 'next boot'), [1]],
    [(engine) => engine.closeSessionsOf(2), [1]],
    [(engine) => engine.beginAfterRestore(engine.stampMs, engine.stampMs), []],
  ]
  for (const [close, left] of closings) {
    const cluster = new LockingEngine()
    const { engine } = cluster
    cluster.other(lock(2, [rowLock('a', 'update')]))
    cluster.send(lock(1, [rowLock('a', 'update')]))
    const changed: number[] = []
    engine.onEffects(({ holders }) => changed.push(...holders.map(({ number }) => number)))
    close(engine)
    assert.deepEqual(
      engine.locks.holders().map(({ number }) => number),
      left,
    )
    assert.deepEqual([changed, engine.locks.stats.waiters], [[1, 2], 0])
  }
})

test('P13: the saved state has the lock table from its cluster version on', () => {
  const cluster = new LockingEngine()
  cluster.other(lock(1, [rowLock('a', 'update')]))
  cluster.send(lock(1, [rowLock('a', 'share')]))
  const copy = new KvEngine(new MapStore())
  copy.load(cluster.engine.save())
  assert.deepEqual([copy.save(), copy.locks.stats], [cluster.engine.save(), cluster.engine.locks.stats])

  const old = new SqlEngine(new MapStore(), POSTGRES_LEVEL)
  assert.equal(old.write(internalCommands.takeLocks.code, lock(1, []).args), `${errorCodeReply('UPGRADING')}`)
  copy.load(old.engine.save())
  assert.deepEqual([old.engine.save().readUInt32LE(0), copy.locks.stats.holders], [9, 0])
})

test('R2, R6: a held write is prefetched and refused like its inner command, and a release is not refused', () => {
  const cluster = new LockingEngine()
  const { engine } = cluster
  const insert = onceCommand(KEY, cluster.plan('INSERT INTO t VALUES (1, 1)'))
  const wrapped = held(1, 'end', insert)
  const keysOf = ({ spec, database, args }: Command): string[] =>
    engine.declaredKeys({ code: spec.code, database, args })
  assert.deepEqual(keysOf(wrapped), keysOf(insert))
  cluster.send(lock(1, []))
  cluster.send(engine.growthCommand(true))
  assert.deepEqual(cluster.send(wrapped), errorCodeReply('DISK_FULL'))
  assert.deepEqual(cluster.send(end(1)), OK_REPLY)
})
