/** Hidden columns in a cluster whose nodes fail, and compute different results for the same row. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

/** The setting stands for the version of a node's stemmer. */
const SCHEMA = `CREATE FUNCTION stem(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql
    AS $$ BEGIN RETURN 10 * n + current_setting('stemmer.version')::int; END $$;
  CREATE TABLE t (id int PRIMARY KEY, n int, other int);
  CREATE UNIQUE INDEX ON t (stem(n));
  CREATE INDEX ON t (stem(id), other) WHERE stem(n) % 3 = 0`
/** Only a search of the index sees the stored keys. */
const KEYS = 'SELECT s, (SELECT id FROM t WHERE stem(n) = s) AS id FROM generate_series(0, 599) s'
const VERSIONS = `SELECT count(DISTINCT s % 10) FROM (${KEYS}) stems WHERE id IS NOT NULL`

function randomWrite(random: SeededRandom): string {
  const [id, n] = [random.below(30), random.below(40)]
  const upsert = `INSERT INTO t VALUES (${id}, ${n}) ON CONFLICT (id) DO UPDATE SET n = excluded.n`
  const writes = [
    `UPDATE t SET n = n + 1 WHERE id % 10 = ${id % 10}`,
    `UPDATE t SET id = ${id} WHERE n = ${n}`,
    `UPDATE t SET other = ${n} WHERE id > ${id}`,
    `DELETE FROM t WHERE id = ${id}`,
  ]
  return writes[random.below(2 * writes.length)] ?? upsert
}

test('F16: indexes match their rows on every node, although each node computes other keys', () => {
  const cluster = new SmallCluster()
  const random = new SeededRandom(1)
  const connect = (): SimSqlConnection[] =>
    cluster.machines.map((machine, at) => {
      const client = new SimSqlConnection(cluster, machine)
      assert.equal(client.run(`SET stemmer.version = ${at}`), 'SET')
      return client
    })
  assert.equal(connect()[0]?.run(SCHEMA).includes('ERROR'), false)
  for (let round = 0; round < 6; round++) {
    const clients = connect()
    for (let step = 0; step < 12; step++) {
      for (const client of clients) client.send(randomWrite(random))
      for (const client of clients) assert.doesNotMatch(client.wait(), /ERROR (?!23505|40P01)/)
    }
    for (const client of clients) client.send(round === 2 ? 'REINDEX TABLE t' : randomWrite(random))
    cluster.pass(random.below(20))
    must(cluster.machines[round % 3], 'machine').crash()
    cluster.pass(12_000)
    for (const machine of cluster.machines) if (machine.node !== null) machine.crash()
    cluster.startAll()
    const answers = connect().map((client) => {
      assert.match(client.run('CHECK TABLE t'), /^(CHECK.*|SELECT 0|)$/)
      return client.run(KEYS)
    })
    assert.equal(new Set(answers).size, 1)
  }
  const client = must(connect()[0], 'client')
  assert.equal(client.run(VERSIONS), '3')
  client.run('DELETE FROM t USING t u WHERE t.n = u.n AND t.id > u.id; REINDEX TABLE t')
  assert.equal(client.run(VERSIONS), '1')
})
