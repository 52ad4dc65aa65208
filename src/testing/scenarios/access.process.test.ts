/** Tests of routine administration that must cause no outage, on three real nodes. Every shard has one replica. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Redis } from 'ioredis'
import { type EmbeddedServer, open } from '../../embedded/index.ts'
import { FAILURES_MAX } from '../../engine/accounts/commands.ts'
import { runKvorum } from '../processes/kvorum.ts'
import { until } from '../processes/wait.ts'

/** The driver has no types, so the compiler must not see its name. */
const DRIVER: string = 'pg'
const { default: pg } = await import(DRIVER)
const POSTGRES = { dialect: 'postgres' } as const

let server: EmbeddedServer

before(async () => {
  server = await open({ nodes: 3, shards: 2, replicas: 1, password: 'tea-for-two', postgresPort: 0 })
})

after(() => server.close())

async function connectAsApp(url: string | null, password: string) {
  const { hostname: host, port } = new URL(`${url}`)
  const client = new pg.Client({ host, port, user: 'app', password, database: 'kvorum' })
  await client.on('error', () => {}).connect()
  return client
}

test('a new password interrupts no connection or transaction, and stale clients lock nobody out', async (t) => {
  const { client: root, members } = server
  for (const text of [
    "CREATE USER app PASSWORD 'old' ROLE dba",
    "CREATE TABLE own (id serial PRIMARY KEY) WITH (TYPE = 'USER'); CREATE TABLE common (id int PRIMARY KEY)",
  ])
    await root.query(text, POSTGRES)
  // Two of these go through a tunnel to the shard of the account.
  const pool = await Promise.all(members.map(({ urls }) => connectAsApp(urls.postgres, 'old')))
  const redis = members.map(({ urls }) => {
    const { hostname: host, port } = new URL(urls.redis)
    return new Redis({
      host,
      port: Number(port),
      username: 'app',
      password: 'old',
      retryStrategy: () => null,
    })
  })
  t.after(() => Promise.all([...pool.map((one) => one.end()), ...redis.map((one) => one.disconnect())]))
  await Promise.all(redis.map((one) => one.ping()))
  const { origin } = new URL(server.urls.http)
  const login = await fetch(`${origin}/v1/api/auth/login`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ username: 'app', password: 'old' }),
  })
  const { access_token: token } = (await login.json()) as { access_token: string }
  const statusWith = async (authorization: string): Promise<number> =>
    (await fetch(`${origin}/v1/kv/absent`, { headers: { authorization } })).status
  const credentials = [`Bearer ${token}`, `Basic ${btoa('app:old')}`]
  assert.deepEqual(await Promise.all(credentials.map(statusWith)), [404, 404])
  for (const [at, one] of pool.entries()) await one.query(`BEGIN; INSERT INTO common VALUES (${at})`)

  await root.query("ALTER USER app PASSWORD 'new'", POSTGRES)
  assert.deepEqual(await Promise.all(credentials.map(statusWith)), [401, 401])
  for (const one of pool) await one.query('COMMIT')
  for (const one of pool) await one.query('INSERT INTO own DEFAULT VALUES')
  for (const one of redis) await one.incr('visits')
  for (let i = 0; i <= FAILURES_MAX; i++)
    await assert.rejects(connectAsApp(server.urls.postgres, 'old'), { code: '28P01' })
  pool.push(await connectAsApp(server.urls.postgres, 'new'))
  for (const table of ['own', 'common'])
    assert.equal((await pool[3].query(`SELECT FROM ${table}`)).rowCount, members.length)

  await root.query('ALTER ROLE app NOLOGIN', POSTGRES)
  await until('the connections to close', () => redis.every(({ status }) => status === 'end'))
  for (const one of pool) await assert.rejects(one.query('SELECT FROM own'))
})

test('a running node cannot be removed while the quorum depends on it', async () => {
  const leader = await server.leader()
  const [down, running] = server.members.filter((member) => member !== leader)
  await down?.kill()
  for (const name of [`${running?.name}`, leader.name]) {
    const { status, stderr } = await runKvorum(['-u', leader.urls.redis, 'node', 'remove', name])
    assert.notEqual(status, 0)
    assert.match(stderr, new RegExp(`would have no quorum, because ${down?.name} does not respond`))
  }
  await server.client.query('INSERT INTO common VALUES (9)', POSTGRES)
})
