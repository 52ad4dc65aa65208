/** Through the followers of a real cluster: a database in use stays, and a failed schema change has no effect. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { query } from '../testing/postgres/messages.ts'
import { answerOf, type WireAnswer, WireClient } from '../testing/postgres/wire-client.ts'
import { NO_REFUSALS, type TestCluster, withCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { until } from '../testing/processes/wait.ts'

const flags = { ...NO_REFUSALS, 'postgres-port': 0 }

async function connect(node: NodeProcess, database = 'kvorum'): Promise<WireClient> {
  const port = await until(
    'the port is logged',
    () => Number(/postgresPort\W+(\d+)/.exec(node.output)?.[1]) || null,
  )
  return WireClient.open({ host: '127.0.0.1', port }, { user: 'root', database })
}

/** The SQLSTATE of an error, or else the rows. */
function textOf(answer: WireAnswer): string {
  return 'error' in answer ? `${answer.error.C}` : answer.rows.join(';')
}

async function ask(client: WireClient, text: string): Promise<string> {
  return textOf(await client.query(text))
}

async function followersOf(cluster: TestCluster): Promise<[NodeProcess, NodeProcess]> {
  return cluster.others(await cluster.leader()) as [NodeProcess, NodeProcess]
}

test('P3: DROP DATABASE waits for the sessions of every node, and FORCE ends them', () =>
  withCluster({ flags }, async (cluster) => {
    const [near, far] = await followersOf(cluster)
    const admin = await connect(near)
    const create = async (): Promise<WireClient> => {
      assert.equal(await ask(admin, 'CREATE DATABASE shop'), '')
      const client = await connect(far, 'shop')
      assert.equal(await ask(client, 'CREATE TABLE t AS SELECT 1 AS n'), '')
      return client
    }
    const idle = await create()
    const refused = await admin.query('DROP DATABASE shop')
    assert.deepEqual('error' in refused && [refused.error.C, refused.error.D], [
      '55006',
      'There is 1 other session using the database.',
    ])
    assert.equal(await ask(idle, 'TABLE t'), '1')
    const busy = await connect(near, 'shop')
    assert.equal(await ask(busy, 'BEGIN; INSERT INTO t VALUES (2)'), '')
    assert.equal(await ask(admin, 'DROP DATABASE shop WITH (FORCE)'), '')
    for (const client of [idle, busy]) assert.equal(textOf(answerOf(await client.untilReady())), '57P01')

    // A test framework does not wait until the server has noticed that its connections are closed.
    for (let round = 0; round < 10; round++) {
      ;(await create()).close()
      assert.equal(await ask(admin, 'DROP DATABASE shop'), '')
    }

    // A pool replaces each connection that it loses. None may write into the database that is being dropped.
    let pooled = await create()
    const reconnecting = (async () => {
      for (; ; pooled = await connect(far, 'shop')) await pooled.untilReady()
    })().catch((error: Error) => error.message)
    assert.equal(await ask(admin, 'DROP DATABASE shop (FORCE)'), '')
    assert.match(await reconnecting, /does not exist/)

    // An owner must not end the sessions of others, and a stranger must not even learn of them.
    const guarded = await create()
    await admin.query('CREATE ROLE keeper; CREATE ROLE stranger; ALTER DATABASE shop OWNER TO keeper')
    for (const [role, message] of [
      ['stranger', /must be owner|permission denied/],
      ['keeper', /whose connection is being signaled/],
    ] as const) {
      await admin.query(`SET ROLE ${role}`)
      const denied = await admin.query('DROP DATABASE shop WITH (FORCE)')
      assert.match('error' in denied ? `${denied.error.M}` : '', message)
      assert.equal(await ask(guarded, 'TABLE t'), '1')
    }
    await admin.query('RESET ROLE')
    guarded.close()
    assert.equal(await ask(admin, 'DROP DATABASE shop'), '')

    // A node that hangs cannot prevent a drop, and its sessions do not enter the next database of that name.
    const stranded = await create()
    far.signal('SIGSTOP')
    try {
      assert.equal(await ask(admin, 'DROP DATABASE shop'), '')
      assert.equal(await ask(admin, 'CREATE DATABASE shop'), '')
    } finally {
      far.signal('SIGCONT')
    }
    assert.match(await ask(stranded, 'CREATE TABLE late (n int)'), /^(3D000|57P01|08007)$/)
    const fresh = await connect(far, 'shop')
    assert.equal(await ask(fresh, 'TABLE late'), '42P01')
    await far.kill()
    assert.equal(await ask(admin, 'DROP DATABASE shop'), '')
    admin.close()
  }))

test('Q18: a schema change on a connection ends with its statement', () =>
  withCluster({ flags }, async (cluster) => {
    const [near, far] = await followersOf(cluster)
    const admin = await connect(far)
    assert.equal(await ask(admin, 'CREATE TABLE t AS SELECT generate_series(1, 100000) AS n'), '')
    const slow = 'length(md5(repeat(n::text, 20000)))'
    const changes = [
      `ALTER TABLE t ADD CONSTRAINT c CHECK (${slow} > 0)`,
      `CREATE INDEX CONCURRENTLY i ON t (${slow})`,
    ]
    const running = "SELECT count(*) FROM system.jobs WHERE status = 'running'"
    const made = `SELECT (SELECT count(*) FROM pg_constraint WHERE conname = 'c'), to_regclass('i') IS NULL`
    const interruptions: Record<string, (client: WireClient, pid: string) => unknown> = {
      reset: (client) => client.socket.resetAndDestroy(),
      close: (client) => client.socket.destroy(),
      terminate: (_client, pid) => admin.query(`SELECT pg_terminate_backend(${pid})`),
    }
    for (const change of changes) {
      const client = await connect(near)
      await client.query('SET statement_timeout = 100')
      assert.equal(await ask(client, change), '57014', change)
      assert.deepEqual([await ask(admin, running), await ask(admin, made)], ['0', '0,t'])
      client.close()
      for (const [name, interrupt] of Object.entries(interruptions)) {
        const client = await connect(near)
        const pid = await ask(client, 'SELECT pg_backend_pid()')
        client.socket.write(query(change))
        await until('the job runs', async () => (await ask(admin, running)) === '1')
        await interrupt(client, pid)
        await until('the job has ended', async () => (await ask(admin, running)) === '0')
        assert.equal(await ask(admin, made), '0,t', `${name}: ${change}`)
        client.close()
      }
    }
    admin.close()
  }))
