/**
 * PostgreSQL clients during rolling restarts. Transfers run at all nodes. In addition, each other node keeps a
 * transaction with a schema change, sequence values and locks open during a restart, and commits it afterward.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { throttled } from '../processes/throttle.ts'
import { type PostgresCluster, transfersDuring } from './transactions.ts'

/** Calls `restart`, which stops the node and starts it again. */
export type AroundRestart = (node: NodeProcess, restart: () => Promise<void>) => Promise<void>

export async function withOpenTransactions<Report extends object>(
  cluster: PostgresCluster,
  clients: number,
  run: (around: AroundRestart) => Promise<Report>,
): Promise<Report & { readonly transactions: string }> {
  let report: Report | undefined
  let migrations = 0
  const transfers = await transfersDuring(cluster, clients, async (load) => {
    report = await run(async (node, restart) => {
      const others = cluster.nodes.others(node)
      // One at a time, because another schema change can restart an INSERT, which then skips an id.
      const open = []
      for (const other of others)
        open.push(await throttled(() => beginMigration(cluster, other, ++migrations)))
      await load.through(node, restart)
      for (const finish of open) await throttled(() => finish(node))
    })
  })
  return { ...must(report, 'report'), transactions: `${transfers}, ${migrations} migrations` }
}

/** Returns a function that commits the transaction, continues the migration at another node, and checks the rows. */
async function beginMigration(
  cluster: PostgresCluster,
  gateway: NodeProcess,
  id: number,
): Promise<(restarted: NodeProcess) => Promise<void>> {
  const table = `items_${id}`
  const client = await cluster.connect(gateway)
  await client.run(
    `CREATE TABLE ${table} (id serial PRIMARY KEY, up int REFERENCES ${table} INITIALLY DEFERRED)`,
  )
  await client.run(`INSERT INTO ${table} (up) VALUES (NULL), (1)`)
  await client.run(`BEGIN; SELECT pg_advisory_xact_lock(${id}, 0); ALTER TABLE ${table} ADD n int DEFAULT 3`)
  await client.run(`CREATE INDEX ON ${table} (n); INSERT INTO ${table} (up) VALUES (4)`)
  return async (restarted) => {
    const other = await cluster.connect(restarted)
    assert.equal(await other.run(`SELECT pg_try_advisory_xact_lock(${id}, 0)`), 'f')
    assert.equal(await client.run(`INSERT INTO ${table} (up) VALUES (2); COMMIT`), 'COMMIT')
    await other.run(`CREATE UNIQUE INDEX CONCURRENTLY ON ${table} (up)`)
    await other.run(`CREATE VIEW view_${id} AS SELECT id, up FROM ${table} WHERE n = 3 GROUP BY id`)
    await other.run(`ALTER SEQUENCE ${table}_id_seq RESTART 10`)
    await client.run(`INSERT INTO ${table} (up) VALUES (3)`)
    // An idle test client does not read, so its node would wait five seconds for it at the next shutdown.
    client.close()
    other.close()
    for (const node of cluster.nodes.running) {
      const reader = await cluster.connect(node)
      assert.equal(await reader.run(`SELECT * FROM view_${id} WHERE up > 0 ORDER BY up`), '2,1;4,2;10,3;3,4')
      reader.close()
    }
  }
}
