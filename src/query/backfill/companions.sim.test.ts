/** Companions (D19) and their background builds (D33), in a simulated cluster. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { isCompanion } from '../../sql/schema/index-keys.ts'
import { isBuildingInBackground } from '../../sql/schema/pending-change.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

const PAGE = 'SELECT name FROM t ORDER BY name LIMIT 20'
const NAME = "(ARRAY['a', 'B', 'É', 'c-', 'Z', 'e'])[n % 6 + 1] || n * 7919 % 1000"
const HEALTHY = /^(CHECK.*|SELECT 0|)$/

class Fixture {
  readonly cluster = new SmallCluster()
  readonly gateway = this.cluster.follower
  readonly session: SimSqlConnection

  constructor(rows: number) {
    this.connect('postgres').run("CREATE DATABASE d LOCALE 'en_US.UTF-8'")
    this.session = this.connect()
    this.run('CREATE TABLE t (id int PRIMARY KEY, name text, team text); CREATE INDEX i ON t (name)')
    this.run(`INSERT INTO t SELECT n, ${NAME}, 'x' || n % 3 FROM generate_series(1, ${rows}) n`)
  }

  connect(database = 'd', machine: Machine = this.gateway): SimSqlConnection {
    return new SimSqlConnection(this.cluster, machine, database)
  }

  run(text: string, session = this.session): string {
    const answer = session.run(text)
    assert.equal(session.result?.error, null, text)
    return answer
  }

  table(database = 'd'): TableDefinition {
    const { definitions } = must(this.gateway.node, 'node').engine.tables
    return must(definitions.table(`${database}.public`, 't'), 'table')
  }

  companions(database = 'd'): number {
    return this.table(database).indexes.filter(isCompanion).length
  }

  built(count: number): void {
    this.cluster.until('the companions', () => this.companions() === count)
  }

  /** Small batches make the build last for many commands. */
  beginBuild(context: TestContext): void {
    this.cluster.pass(100)
    context.after(lowerLimits({ sqlBackfillRows: 2, sqlEntryBatchBytes: 80 }))
    this.run('REINDEX INDEX i')
    this.cluster.until('the build', () => isBuildingInBackground(this.table()))
  }

  /** The query must read a companion, and answer as it does from a copy of the table without indexes. */
  compare(query: string): void {
    assert.match(this.run(`EXPLAIN ${query}`), /companion/, query)
    const unindexed = `WITH t AS MATERIALIZED (SELECT * FROM t) ${query}`
    assert.equal(this.run(query), this.run(unindexed), query)
  }

  verify(): void {
    this.compare('SELECT id, name FROM t ORDER BY name, id LIMIT 20')
    assert.match(this.run('CHECK DATABASE'), HEALTHY)
  }
}

test('D19: a plan that needs a companion gets it, and then reads one page of rows', () => {
  const db = new Fixture(1500)
  db.run("SELECT * FROM t WHERE name = 'a6'; SELECT * FROM t ORDER BY team LIMIT 1")
  db.run('SELECT * FROM t ORDER BY name COLLATE "C" LIMIT 1')
  db.cluster.pass(2000)
  assert.equal(db.companions(), 0)
  const catalogs = `SELECT (SELECT count(*) FROM pg_class), (SELECT count(*) FROM pg_index),
    (SELECT count(*) FROM pg_depend),
    (SELECT count(*) FROM pg_attribute), (SELECT string_agg(indexdef, ';') FROM pg_indexes)`
  const [page, listed] = [db.run(PAGE), db.run(catalogs)]
  db.built(1)
  assert.deepEqual([db.run(PAGE), db.run(catalogs)], [page, listed])
  const plan = db.run(`EXPLAIN ANALYZE ${PAGE}`)
  assert.doesNotMatch(plan, /Sort/)
  assert.match(plan, /companion index.*Returned 20 rows, read 20 rows/)
  for (const query of [
    "SELECT * FROM t WHERE name = 'a6'",
    'SELECT * FROM t WHERE name LIKE \'a6%\' ORDER BY name COLLATE "C"',
  ])
    assert.match(db.run(`EXPLAIN ${query}`), /using index i/)
  assert.doesNotMatch(db.run('EXPLAIN SELECT * FROM t ORDER BY name COLLATE "sv_SE" LIMIT 1'), /companion/)
  db.compare("SELECT id FROM t WHERE name BETWEEN 'b' AND 'B2' ORDER BY name, id")
  db.compare('SELECT id FROM t WHERE name COLLATE "C" < \'a\' ORDER BY name, id LIMIT 5')
  db.compare("SELECT id FROM t WHERE name LIKE '%5' AND name > 'e' ORDER BY name DESC, id DESC LIMIT 5")
  db.compare('SELECT min(name), max(name) FROM t')
  const keyset = "SELECT id FROM t WHERE (name, id) > ('É38', 2) ORDER BY name, id LIMIT 5"
  db.compare(keyset)
  assert.match(db.run(`EXPLAIN ${keyset}`), /where \(name, id\) >/)
})

test('D19: cut keys are rechecked, and their runs sorted', (context) => {
  const db = new Fixture(0)
  db.run(
    'CREATE UNIQUE INDEX j ON t (team, name DESC); CREATE INDEX k ON t (lower(name)) WHERE id > 5; REINDEX TABLE t',
  )
  db.built(3)
  // The cut falls into each level of the sort key, into the text after it, or into the next column.
  const text = "repeat('a', (ARRAY[0, 160, 166, 250, 254, 300, 900])[n % 7 + 1])"
  db.run(
    `INSERT INTO t SELECT n, ${text} || ${NAME}, repeat('x', n % 2 * 100) FROM generate_series(1, 105) n`,
  )
  db.run("INSERT INTO t VALUES (0, NULL, ''), (-1, repeat('b', 400), 'y'), (-2, repeat('b', 400), 'z')")
  db.run('UPDATE t SET name = upper(name) WHERE id % 11 = 0; DELETE FROM t WHERE id % 13 = 0')
  // These rows make a scan of the table too expensive.
  db.run("INSERT INTO t SELECT n, 'm' || n, '' FROM generate_series(5000, 7500) n")
  const bound = `'${'a'.repeat(300)}c'`
  for (const direction of ['ASC', 'DESC']) {
    const order = `ORDER BY name ${direction}, id ${direction}`
    for (const limit of [1, 60]) db.compare(`SELECT id FROM t WHERE name < 'c' ${order} LIMIT ${limit}`)
    for (const sign of ['<', '<=', '>='])
      db.compare(`SELECT id FROM t WHERE name ${sign} ${bound} ${order} LIMIT 30`)
    db.compare(`SELECT id FROM t WHERE team = '' AND name > ${bound} ORDER BY name ${direction} LIMIT 9`)
    db.compare(`SELECT id FROM t WHERE id > 5 ORDER BY lower(name) ${direction}, id ${direction} LIMIT 40`)
  }
  db.run(`BEGIN; INSERT INTO t VALUES (-3, ${bound}, 'y')`)
  db.compare(`SELECT id FROM t WHERE name >= ${bound} ORDER BY name, id LIMIT 3`)
  db.run('COMMIT')
  db.verify()
  db.run(`INSERT INTO t SELECT n, repeat('A', 900) || ${NAME}, n FROM generate_series(1000, 1499) n`)
  const query = `SELECT id FROM t WHERE name > '${'a'.repeat(899)}' ORDER BY name, id LIMIT 100`
  const expected = db.run(query)
  context.after(lowerLimits({ queryBytes: 800_000 }))
  assert.match(db.run(`EXPLAIN ${query}`), /companion/)
  assert.equal(db.run(query), expected)
})

test('D19: a companion goes with its index, its collation or the locale of a copy', () => {
  const db = new Fixture(200)
  db.run('ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (team, id); REINDEX TABLE t')
  db.built(2)
  db.compare('SELECT id FROM t ORDER BY team DESC, id DESC LIMIT 3')
  db.run('CREATE DATABASE same TEMPLATE d')
  db.run("CREATE DATABASE other TEMPLATE d LOCALE 'sv_SE.UTF-8'")
  assert.deepEqual([db.companions('same'), db.companions('other')], [2, 0])
  for (const copy of ['same', 'other']) assert.match(db.run('CHECK DATABASE', db.connect(copy)), HEALTHY)
  assert.equal(db.run(PAGE, db.connect('same')), db.run(PAGE))
  db.run('ALTER TABLE t ALTER id TYPE bigint, ADD extra int')
  db.verify()
  db.run('REINDEX TABLE t')
  db.built(2)
  db.run('ALTER TABLE t ALTER team TYPE text COLLATE "C"')
  assert.equal(db.companions(), 1)
  db.run('BEGIN; DROP INDEX i; COMMIT')
  assert.equal(db.companions(), 0)
  db.cluster.until('the entries to be removed', () => db.table().indexes.length === 0)
})

test('D33: a build yields to DDL, and waits for no transaction', (context) => {
  const db = new Fixture(1000)
  db.beginBuild(context)
  db.run('ALTER TABLE t ADD extra int')
  assert.deepEqual([db.companions(), db.table().pending], [0, undefined])
  const writer = db.connect()
  db.run("BEGIN; UPDATE t SET name = 'open' WHERE id = 1", writer)
  db.run(`SET lock_timeout = 300; ${PAGE}`)
  for (let at = 0; at < 30; at++) {
    db.cluster.pass(60)
    db.run("UPDATE t SET name = name || 'x' WHERE id = 2")
  }
  assert.equal(db.table().pending, undefined)
  db.run('COMMIT', writer)
  db.built(1)
  db.verify()
})

test('D33: a build survives the death of the leader, and the writes around it', (context) => {
  const db = new Fixture(300)
  db.beginBuild(context)
  db.run("UPDATE t SET name = 'A' WHERE id IN (1, 299)")
  const writer = db.connect()
  db.run("BEGIN; UPDATE t SET name = '0' WHERE id = 7", writer)
  assert.ok(isBuildingInBackground(db.table()))
  db.cluster.leader.kill()
  db.run('DELETE FROM t WHERE id = 298')
  db.built(1)
  db.run('COMMIT', writer)
  db.cluster.startAll()
  db.verify()
})

test('D19: large transactions cancel a build, and maintain a companion', (context) => {
  const db = new Fixture(300)
  db.beginBuild(context)
  context.after(lowerLimits({ sqlChangedRows: 10, sqlCommitRows: 20, sqlLayerCost: 0 }))
  db.run("BEGIN; UPDATE t SET name = 'b' || name; COMMIT")
  assert.equal(db.companions(), 0)
  db.run('REINDEX INDEX i')
  db.built(1)
  db.run('BEGIN; UPDATE t SET name = lower(name) || id; DELETE FROM t WHERE id % 3 = 0; COMMIT')
  db.verify()
})

test('D33: a build fails no transaction whose snapshot is older', () => {
  const db = new Fixture(50)
  const old = db.connect()
  db.run('BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1', old)
  db.run('REINDEX TABLE t')
  db.built(1)
  db.run("UPDATE t SET name = '0' WHERE id = 7", old)
  assert.equal(db.run('SELECT id FROM t ORDER BY name LIMIT 1', old), '7')
  db.run('COMMIT', old)
  assert.match(db.run('CHECK DATABASE'), HEALTHY)
})

test('D19: citext, arrays and jsonb get companions too, and a caseless array is found by its GIN index', () => {
  const fixture = new Fixture(1_200)
  fixture.run(`CREATE EXTENSION citext;
    CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    ALTER TABLE t ADD mail citext, ADD path text[], ADD data jsonb, ADD tags text[] COLLATE caseless`)
  fixture.run(
    "UPDATE t SET mail = name, path = ARRAY[team, name], data = jsonb_build_object('n', name), tags = ARRAY[name]",
  )
  fixture.run("CREATE INDEX ON t (mail); CREATE INDEX ON t (path DESC); CREATE INDEX ON t ((data -> 'n'))")
  fixture.run('CREATE INDEX by_tag ON t USING gin (tags); REINDEX TABLE t')
  fixture.built(4)
  fixture.run("UPDATE t SET mail = 'Éa', path = '{x1,Éa}', data = '{\"n\": \"Éa\"}' WHERE id % 100 = 0")
  for (const [key, low, high] of [
    ['mail', 'e9', 'F'],
    ['path', '{x1,e9}', '{x1,F}'],
    ["data -> 'n'", '"e9"', '"F"'],
  ]) {
    fixture.compare(
      `SELECT id FROM t WHERE ${key} > '${low}' AND ${key} <= '${high}' ORDER BY ${key}, id LIMIT 20`,
    )
    fixture.compare(`SELECT lower((${key})::text) FROM t ORDER BY ${key} DESC LIMIT 20`)
  }
  const tagged = "SELECT count(*) FROM t WHERE tags && '{b919,z676}'"
  assert.match(fixture.run(`EXPLAIN ${tagged}`), /by_tag/)
  assert.equal(fixture.run(tagged), fixture.run("SELECT count(*) FROM t WHERE name IN ('B919', 'Z676')"))
  fixture.verify()
})
