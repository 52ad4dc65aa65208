/** Tests of the retention sweep of per-owner rows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { internalCommands } from '../commands/command-table.ts'
import { floorOf } from '../write-plans/tombstone-gc.ts'
import { sweep } from './sweep.ts'

const HOUR_MS = 60 * 60 * 1000
const USERS = ['ann', 'bob', 'a\0b']

/** Counts how often a command had to wait. */
class CountingStore extends MapStore {
  fetches = 0

  constructor() {
    super({ random: new SeededRandom(1) })
  }

  override fetch(...missed: Parameters<MapStore['fetch']>): void {
    this.fetches++
    super.fetch(...missed)
  }
}

class Owners extends SqlEngine {
  readonly table: TableDefinition

  constructor(store = new MapStore()) {
    super(store)
    this.table = this.create(
      'CREATE USER TABLE t (id INT PRIMARY KEY, n INT) WITH (DELETED_RETENTION_HOURS = 48)',
    )
  }

  /** The number of the owner's tombstones, and whether resuming is cut off by a floor. */
  memory(owner: string): [number, boolean] {
    const keyspace = TableKeyspace.of(this.table, owner)
    const { from, to } = keyspace.range(kinds.deleted)
    const floor = floorOf(this.store.get(keyspace.metadataKey))
    return [this.store.range(from, to, 10_000).length, floor > 0]
  }
}

test('deletions of an owner are forgotten when their time is over, those of others when theirs is', () => {
  const engine = new Owners()
  for (const user of USERS) engine.as(user, 'INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)')
  assert.deepEqual(engine.due, [])
  engine.as('ann', 'DELETE FROM t WHERE id = 1')
  engine.nowMs += 24 * HOUR_MS
  engine.as('ann', 'DELETE FROM t WHERE id = 2')
  engine.as('bob', 'UPDATE t SET id = 9 WHERE id = 3')
  assert.equal(engine.sweepAll(), 0)
  engine.nowMs += 24.1 * HOUR_MS
  assert.equal(engine.sweepAll(), 1)
  assert.deepEqual(
    USERS.map((user) => engine.memory(user)),
    [
      [1, true],
      [1, false],
      [0, false],
    ],
  )
  engine.nowMs += 24.1 * HOUR_MS
  engine.sweepAll()
  assert.deepEqual(
    USERS.map((user) => engine.memory(user)),
    [
      [0, true],
      [0, true],
      [0, false],
    ],
  )
  engine.nowMs += 1_000 * HOUR_MS
  assert.deepEqual(engine.due, [], 'nothing is left to do')
  engine.owner = 'ann'
  assert.deepEqual(engine.rows(engine.table), [[3, 3]])
})

test('many deletions go some at a time, and a table that is gone leaves no work', () => {
  const engine = new Owners()
  const rows = Array.from({ length: 2_500 }, (_none, id) => `(${id}, 0)`)
  engine.as('ann', `INSERT INTO t VALUES ${rows.join()}`)
  engine.as('ann', 'DELETE FROM t WHERE id % 2 = 0')
  engine.as('bob', 'INSERT INTO t VALUES (1, 1); DELETE FROM t WHERE id = 1')
  engine.nowMs += 49 * HOUR_MS
  const commands = engine.sweepAll()
  assert(commands >= 3 && commands < 10, `${commands} commands`)
  assert.deepEqual(
    [engine.memory('ann'), engine.memory('bob')],
    [
      [0, true],
      [0, true],
    ],
  )
  engine.as('ann', 'DELETE FROM t WHERE id = 1')
  const { id, version } = engine.table
  const dropped = { id, before: version, after: null, isEmptied: false, isEmpty: false }
  const change = encodeSchemaChange({ namespaces: [], tables: [dropped] })
  assert.equal(engine.write(internalCommands.changeSchema.code, [change]), ':1\r\n')
  engine.nowMs += 49 * HOUR_MS
  assert.equal(engine.due.length, 1)
  engine.sweepAll()
  assert.deepEqual(engine.due, [])
})

test('where `_seq` is ahead of the time, deletions are looked at once a minute', () => {
  const engine = new Owners()
  engine.create('CREATE USER TABLE s (id INT PRIMARY KEY) WITH (DELETED_RETENTION_HOURS = 0)')
  // Simulates a restore of a cluster that predates accounts.
  engine.engine.tables.beginAfterRestore(engine.nowMs + HOUR_MS, null)
  engine.as('ann', 'INSERT INTO s VALUES (1); DELETE FROM s')
  let commands = 0
  for (const endMs = engine.nowMs + HOUR_MS / 2; engine.nowMs < endMs; engine.nowMs += 1_000) {
    const { due } = engine
    if (due.length === 0) continue
    engine.write(sweep.code, due)
    commands++
  }
  assert.ok(commands > 25 && commands < 35, `${commands} commands`)
  engine.nowMs += HOUR_MS
  engine.sweepAll()
  assert.deepEqual(engine.due, [])
})

test('C2: what is not in memory of many owners is one miss', () => {
  const store = new CountingStore()
  const engine = new Owners(store)
  for (let i = 0; i < 100; i++) engine.as(`user${i}`, 'INSERT INTO t VALUES (1, 1); DELETE FROM t')
  engine.nowMs += 49 * HOUR_MS
  const { due } = engine
  assert.equal(due.length, 100)
  store.missShare = 1
  engine.write(sweep.code, due)
  store.missShare = 0
  assert.ok(store.fetches < 30, `${store.fetches} fetches`)
  assert.deepEqual(engine.memory('user99'), [0, true])
})
