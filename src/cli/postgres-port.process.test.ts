/** Tests of the PostgreSQL port with real processes: cancellation between nodes, bounded memory, and psql over TLS. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { extendedTest } from '../testing/extended.ts'
import { cancelRequest, exchange, query, SSL_REQUEST, transcript } from '../testing/postgres/messages.ts'
import { logInAsRoot, rawClient } from '../testing/postgres/port-fixture.ts'
import { startupMessage, type WireClient } from '../testing/postgres/wire-client.ts'
import { NO_REFUSALS, withCluster } from '../testing/processes/cluster.ts'
import { lacksExecutables, runExecutable } from '../testing/processes/executables.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { until } from '../testing/processes/wait.ts'
import { TestCa } from './testing/certificates.ts'

const flags = { ...NO_REFUSALS, 'postgres-port': 0 }
const MiB = 2 ** 20

function portOf(node: NodeProcess): Promise<number> {
  return until('the port is logged', () => Number(/postgresPort\W+(\d+)/.exec(node.output)?.[1] ?? 0) || null)
}

async function metric(node: NodeProcess, name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${node.options.httpPort}/metrics`)).text()
  return Number(
    must(
      text.split('\n').find((line) => line.startsWith(`${name} `)),
      name,
    ).slice(name.length),
  )
}

test('P24: a statement is canceled and a session is ended through any node', () =>
  withCluster({ flags }, async (cluster) => {
    const ports = await Promise.all(cluster.nodes.map(portOf))
    const client = await logInAsRoot(rawClient(must(ports[0], 'port')))
    const id = client.key.readInt32BE()
    const cancels = async (cancel: () => Promise<unknown>): Promise<string> => {
      client.socket.write(query('SELECT pg_sleep(60)'))
      await until('it runs', async () => (await metric(cluster.node(0), 'kvorum_commands_in_flight')) === 1)
      await cancel()
      return transcript((await client.untilReady()).filter(({ type }) => type !== 'T'))
    }
    for (const port of ports) {
      const other = await logInAsRoot(rawClient(port))
      assert.equal(await cancels(() => exchange(rawClient(port), cancelRequest(client.key))), 'E(57014) Z')
      assert.equal(await cancels(() => other.query(`SELECT pg_cancel_backend(${id})`)), 'E(57014) Z')
      for (let round = 0; round < 50; round++) {
        await other.query(`SELECT pg_cancel_backend(${id})`)
        assert.ok('rows' in (await client.query('SELECT pg_sleep(0.002)')), 'A later statement was canceled')
      }
      for (const text of [
        'SELECT pg_cancel_backend(pg_backend_pid())',
        'DO $$ BEGIN PERFORM pg_cancel_backend(pg_backend_pid()); END $$',
      ]) {
        const answer = await other.query(text)
        assert.equal('error' in answer && answer.error.C, '57014', text)
      }
      if (port === ports.at(-1))
        assert.equal(await cancels(() => other.query(`SELECT pg_terminate_backend(${id})`)), 'E(57P01)')
      other.close()
    }
  }))

extendedTest('R20: 5,000 idle connections and a slow reader of a million rows need little memory', () =>
  withCluster({ size: 1, flags }, async (cluster) => {
    const node = cluster.node(0)
    const port = await portOf(node)
    const residentBytes = (): Promise<number> => metric(node, 'process_resident_memory_bytes')
    const reader = await logInAsRoot(rawClient(port))
    const atStart = await residentBytes()
    reader.socket.write(query("SELECT n, repeat('x', 80) FROM generate_series(1, 1000000) n"))
    const idle: WireClient[] = []
    while (idle.length < 5_000)
      idle.push(...(await Promise.all(Array.from({ length: 250 }, () => logInAsRoot(rawClient(port))))))
    assert.ok((await metric(node, 'kvorum_sent_bytes_total')) < 40 * MiB)
    const grown = (await residentBytes()) - atStart
    assert.ok(grown < 200 * MiB, `${grown / MiB} MiB`)
    let last: Buffer = Buffer.alloc(0)
    reader.socket.end()
    for await (const chunk of reader.socket) last = Buffer.concat([last.subarray(-32), chunk.subarray(-32)])
    assert.match(last.toString(), /SELECT 1000000\0Z/)
    for (const client of idle) client.close()
  }),
)

test('R19: psql logs in over TLS with SCRAM, channel binding and a client certificate', {
  skip: lacksExecutables('psql') ?? false,
}, async (t) => {
  const ca = new TestCa()
  t.after(() => ca.remove())
  const app = ca.make('client', 'app', [])
  const password = 'pass\u00adword Ⅸ'
  const tls = {
    ...ca.flags(ca.make('node', 'n1')),
    'tls-clients': 'required',
    'tls-http': 'off',
    'tls-redis': 'off',
  }
  await withCluster({ size: 1, flags: { ...flags, ...tls, password } }, async (cluster) => {
    const port = await portOf(cluster.node(0))
    const psql = async (sql: string, given: Record<string, string> = {}): Promise<string> => {
      const env = {
        ...{ PGUSER: 'root', PGPASSWORD: password, PGSSLMODE: 'verify-full', PGCHANNELBINDING: 'require' },
        ...{ PGSSLROOTCERT: ca.caFile, PGSSLCERT: app.cert, PGSSLKEY: app.key, ...given },
      }
      const { stdout, stderr } = await runExecutable(
        'psql',
        [`postgres://localhost:${port}/postgres`, '-XAtc', sql],
        { env },
      )
      return (stdout + stderr).trim()
    }
    assert.equal(await psql("CREATE USER ann WITH PASSWORD 'ﬁne print'"), 'CREATE ROLE')
    assert.equal(await psql('SELECT current_user', { PGUSER: 'ann', PGPASSWORD: 'ﬁne print' }), 'ann')
    assert.equal(await psql('SELECT current_user', { PGCHANNELBINDING: 'disable' }), 'root')
    assert.match(await psql('SELECT 1', { PGPASSWORD: 'wrong' }), /password authentication failed/)
    assert.match(await psql('SELECT 1', { PGSSLMODE: 'disable' }), /requires TLS/)
    assert.match(await psql('SELECT 1', { PGSSLCERT: '/nonexistent' }), /requires a client certificate/)
    const injected = [SSL_REQUEST, startupMessage({ user: 'root' })]
    assert.equal(await exchange(rawClient(port), ...injected), 'E(08P01)')
  })
})
