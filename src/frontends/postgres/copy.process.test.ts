/** Large loads with real processes: pgbench's own initialization, and a COPY whose leader dies. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { HOST, withKvorum } from '../../testing/bench/port-targets.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { withCluster } from '../../testing/processes/cluster.ts'

function connect(port: number): Promise<WireClient> {
  return WireClient.open({ host: HOST, port }, { user: 'root', database: 'kvorum' })
}

async function rowOf(client: WireClient, text: string): Promise<string> {
  const answer = await client.query(text)
  return 'rows' in answer ? answer.rows.join(';') : JSON.stringify(answer)
}

test('P23: pgbench -i loads its tables and adds their keys', () =>
  withKvorum(1, async ({ port }) => {
    const to = ['-h', HOST, '-p', `${port}`, '-U', 'root', 'kvorum']
    await promisify(execFile)('pgbench', ['-i', '--foreign-keys', ...to])
    const client = await connect(port)
    assert.equal(await rowOf(client, 'SELECT count(*), max(aid) FROM pgbench_accounts'), '100000,100000')
    assert.equal(await exchange(client, query('INSERT INTO pgbench_accounts VALUES (7, 1)')), 'E(23505) Z')
    assert.equal(await exchange(client, query('INSERT INTO pgbench_accounts VALUES (0, 2)')), 'E(23503) Z')
    client.close()
  }))

test('P23: a COPY through a follower survives the death of the leader', async () => {
  const first = await freePorts(3)
  const nodeFlags = [0, 1, 2].map((at) => ({ 'postgres-port': first + at }))
  await withCluster({ size: 3, nodeFlags }, async (cluster) => {
    const leader = await cluster.leader()
    const at = cluster.nodes.indexOf(leader)
    const [client, other] = [await connect(first + ((at + 1) % 3)), await connect(first + ((at + 2) % 3))]
    const half = (from: number): Buffer =>
      copyData(Array.from({ length: 20_000 }, (_, n) => `${from + n}\n`).join(''))
    await client.query('CREATE TABLE t (id int PRIMARY KEY)')
    client.socket.write(Buffer.concat([query('COPY t FROM STDIN'), half(0)]))
    while ((await rowOf(other, 'SELECT tuples_processed FROM pg_stat_progress_copy')) !== '20000');
    client.socket.write(half(20_000))
    await leader.kill()
    assert.equal(await exchange(client, COPY_DONE), 'G C(COPY 40000) Z')
    assert.equal(await rowOf(other, 'SELECT count(*), count(id), max(id) FROM t'), '40000,40000,39999')
    client.close()
    other.close()
  })
})
