/** Tests of sequences and enums on simulated nodes, with concurrent statements and crashes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Value } from '../../sql/types/value.ts'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'
import { runSqlAtOnce } from './sql-client.ts'

/** Sends each statement to each machine at the same instant, and returns all values of their rows. */
function valuesOf(cluster: SmallCluster, machines: readonly Machine[], ...texts: readonly string[]): Value[] {
  const requests = machines.flatMap((machine) => texts.map((text) => [machine, text] as const))
  return runSqlAtOnce(cluster, requests, 'postgres').flatMap((outcome) => {
    if (outcome instanceof Error) throw outcome
    return typeof outcome === 'string' ? [] : outcome.flat()
  })
}

function withSchema(): SmallCluster {
  const cluster = new SmallCluster()
  valuesOf(cluster, [cluster.leader], 'CREATE SCHEMA app')
  return cluster
}

test('P6: no value is handed out twice or skipped, whichever nodes draw and crash', () => {
  const cluster = withSchema()
  const { machines } = cluster
  valuesOf(
    cluster,
    [cluster.leader],
    'CREATE TABLE t (id serial PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * id) STORED)',
  )
  valuesOf(cluster, [cluster.leader], 'CREATE UNIQUE INDEX ON t ((twice + 1) DESC) WHERE id > 3')
  const drawn: Value[] = []
  for (const crashes of [1, 3, 0]) {
    const query = "SELECT nextval('t_id_seq') FROM generate_series(1, 3)"
    drawn.push(...valuesOf(cluster, machines, query, 'INSERT INTO t DEFAULT VALUES', query))
    const victims = [cluster.leader, ...machines.filter((machine) => machine !== cluster.leader)].slice(
      0,
      crashes,
    )
    for (const machine of victims) machine.crash()
    cluster.pass(100)
    for (const machine of victims) machine.start()
    cluster.until('a leader', () =>
      machines.every(({ node }) => node?.group.replica != null && node.status().ready),
    )
  }
  drawn.push(...valuesOf(cluster, [cluster.follower], 'SELECT id FROM t'))
  assert.deepEqual(
    drawn.map(Number).sort((a, b) => a - b),
    Array.from({ length: 63 }, (_, at) => at + 1),
  )
})

test('O15: transactions on all nodes get consecutive values, although they predict the same ones', () => {
  const cluster = withSchema()
  valuesOf(cluster, [cluster.leader], 'CREATE TABLE t (id serial PRIMARY KEY)')
  const insert = 'BEGIN; INSERT INTO t DEFAULT VALUES; NOTIFY added; COMMIT'
  valuesOf(cluster, cluster.machines, ...Array(5).fill(insert))
  assert.deepEqual(
    valuesOf(cluster, [cluster.follower], 'SELECT count(*), max(id) FROM t').map(Number),
    [15, 15],
  )
})

test('P6: a query that sets a value which it has computed from the counter is atomic', () => {
  const cluster = withSchema()
  valuesOf(cluster, [cluster.leader], 'CREATE SEQUENCE s')
  const reserve = "SELECT setval('s', nextval('s') + 99)"
  const ends = valuesOf(cluster, cluster.machines, ...Array.from({ length: 15 }, () => reserve))
  const sorted = ends.map(Number).sort((a, b) => a - b)
  assert.equal(sorted.length, 45)
  for (const [at, end] of sorted.entries()) assert.ok(end - (sorted[at - 1] ?? 0) >= 100, `${sorted} overlap`)
})

test('F4: contention cannot starve a setval that only returns values of its own query', () => {
  const cluster = withSchema()
  const alone = (text: string): Value[] => valuesOf(cluster, [cluster.leader], text)
  alone('CREATE SEQUENCE s START 10')
  const [peek, reserve] = [
    "SELECT setval('s', nextval('s') - 1)",
    "SELECT setval('s', nextval('s') + 5, false)",
  ]
  assert.deepEqual([peek, peek, reserve, "SELECT nextval('s')"].flatMap(alone), [9, 9, 15, 15])
  const together = (text: string): Value[] => valuesOf(cluster, cluster.machines, ...Array(15).fill(text))
  assert.equal(together(peek).length, 45)
  const ends = together(reserve).map(Number)
  assert.equal(new Set(ends.flatMap((end) => [1, 2, 3, 4, 5].map((back) => end - back))).size, 5 * 45)
})

test('F4: returning the rest of a block never hands out a value twice', () => {
  const cluster = withSchema()
  valuesOf(cluster, [cluster.leader], 'CREATE SEQUENCE s')
  const queries = [2, 5, 9, 40].map((count) => `SELECT nextval('s') FROM generate_series(1, ${count})`)
  const drawn = [1, 2].flatMap(() => valuesOf(cluster, cluster.machines, ...queries))
  assert.equal(new Set(drawn).size, 2 * 3 * 56)
})

test('F4: a row that waits for the log keeps its branch, and repeats no call', () => {
  const cluster = withSchema()
  valuesOf(cluster, [cluster.leader], 'CREATE SEQUENCE s', 'CREATE SEQUENCE t')
  const step = "nextval('s') + 0 * setval('t', 1)"
  const query = `SELECT max(CASE WHEN random() < 0.5 THEN ${step} ELSE ${step} END) FROM generate_series(1, 30)`
  assert.deepEqual(valuesOf(cluster, [cluster.follower], query), [30])
})

test('P4: labels and tables that are added through all nodes at once see each other', () => {
  const cluster = withSchema()
  valuesOf(cluster, [cluster.leader], 'CREATE TYPE e AS ENUM ()')
  const requests = cluster.machines.flatMap((machine, i) =>
    [0, 1, 2, 3, 4].flatMap((k) => [
      [machine, `ALTER TYPE e ADD VALUE 'v${i}${k}'`] as const,
      [machine, `CREATE TABLE t${i}${k} (id serial, v e)`] as const,
    ]),
  )
  assert.deepEqual(
    runSqlAtOnce(cluster, requests, 'postgres').filter((outcome) => outcome instanceof Error),
    [],
  )
  const inserts = ['00', '12', '24'].map(
    (table) => `INSERT INTO t${table} (v) SELECT unnest(enum_range(NULL::e))`,
  )
  valuesOf(cluster, cluster.machines, ...inserts)
  assert.deepEqual(
    valuesOf(cluster, cluster.machines, 'SELECT count(DISTINCT v::text) FROM t00'),
    [15, 15, 15],
  )
})
