/** Tests of the leader jobs that look at the lock table. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { ANNOUNCE_READ, endHoldersCommand, RENEW_LEASE } from '../../engine/locks/command-builders.ts'
import { readConflicts } from '../../engine/locks/lock-codec.ts'
import { rowLock } from '../../engine/locks/lock-request.ts'
import { encodeBackfill } from '../../engine/write-plans/backfill.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { end, LockingEngine, lock, OTHER_SESSION } from '../../testing/engine/locking-engine.ts'
import { runLeaderJobs } from '../../testing/leader-jobs.ts'
import { holderExpiry } from './holder-expiry.ts'
import { IndexBackfill } from './index-backfill.ts'

test('P21: the removal of an index waits for an exclusive lock, but not for writers', () => {
  const cluster = new LockingEngine()
  const { engine, table } = cluster
  const current = (): TableDefinition => must(engine.tables.definitions.tableById(table.id), 'table')
  const index = { id: 1, name: '', columns: [], isUnique: false, state: 'dropped', problem: '' } as const
  cluster.send(cluster.alter({ indexes: [index] }))
  cluster.other(lock(1, [cluster.tableLock('exclusive')]))
  const commands = cluster.sql.log.length
  cluster.runJobs(new IndexBackfill(engine))
  assert.equal(cluster.sql.log.length, commands)
  const batch = encodeBackfill(current(), { kind: 'drop', position: 0 }, ['entry'])
  const ending = cluster.alter({}, current().version).args
  assert.notEqual(
    readConflicts(cluster.send({ code: internalCommands.backfillIndexes.code, args: batch })),
    null,
  )
  assert.notEqual(
    readConflicts(cluster.send({ code: internalCommands.endBackfill.code, args: ending })),
    null,
  )
  cluster.other(lock(2, [cluster.tableLock('shared')]))
  cluster.other(end(1))
  cluster.runJobs(new IndexBackfill(engine))
  assert.deepEqual(current().indexes, [])
})

test('P18: the leader ends the holders of a silent node, and apply checks the lease again', () => {
  const cluster = new LockingEngine()
  const { engine, sql } = cluster
  cluster.other(lock(1, [rowLock('a', 'update')]))
  cluster.send(lock(1, [rowLock('a', 'update')]))
  sql.nowMs += limits.sqlHolderLeaseMs
  cluster.other(RENEW_LEASE)
  cluster.send(endHoldersCommand(OTHER_SESSION))
  assert.equal(engine.locks.stats.waiters, 1)
  sql.nowMs += limits.sqlHolderLeaseMs
  cluster.send(RENEW_LEASE)
  cluster.runJobs(holderExpiry(engine))
  assert.deepEqual(
    engine.locks.holders().map(({ session, waiting }) => [session, waiting]),
    [[1, null]],
  )
})

test('P18: the leader counts expensive commands that it has yet to apply, and apply ignores them', () => {
  const cluster = new LockingEngine()
  const { engine, sql } = cluster
  cluster.other(lock(1, [rowLock('a', 'update')]))
  sql.nowMs += limits.sqlHolderLeaseMs
  const unapplied = [ANNOUNCE_READ]
  const runner = runLeaderJobs([holderExpiry(engine)], sql.store, {
    leaderTimeMs: () => sql.nowMs,
    submit: (command, done) => {
      for (const earlier of unapplied.splice(0)) cluster.send(earlier)
      done({ reply: cluster.send(command), error: null })
    },
  })
  for (const nowMs of [1_000, 2_000]) runner.tick(nowMs)
  assert.deepEqual([unapplied.length, engine.locks.holders().length], [0, 1])
  cluster.send(endHoldersCommand(OTHER_SESSION))
  assert.equal(engine.locks.holders().length, 0)
})
