/**
 * Benchmark of live queries under a policy (`npm run bench -- --live-policies`). 5,000 users with a token and a
 * WebSocket each are members of 500 rooms, on one node with `--memory 512mb`. Each follows one table through a policy
 * that reads the memberships, and an equal table without a policy through a condition on its room. The benchmark
 * measures the time from sending a write until the last subscriber has its effect.
 */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent } from 'node:http'
import { WebSocket } from 'ws'
import { open } from '../../embedded/index.ts'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { TestOidcProvider } from '../../testing/oidc-provider.ts'
import { cpuUs, machineInfo, memoryBytes } from '../../testing/processes/statistics.ts'
import { until } from '../../testing/processes/wait.ts'
import { interleave } from './interleave.ts'
import { quantile } from './live-bench.ts'
import type { Print } from './markdown-table.ts'

const ROOMS = 500
const MEMBERS = 10
/** The messages of each room at the start, and the users who connect at the same time. */
const HISTORY = 20
const CONNECTING = 50
const PASSWORD = 'a-benchmark'

const schemaOf = (rooms: number): string[] => [
  'CREATE ROLE chat',
  `GRANT CONNECT ON DATABASE kvorum TO chat;
  CREATE TABLE members (user_id text, room int, PRIMARY KEY (user_id, room));
  CREATE TABLE secured (id int PRIMARY KEY, room int, body text); CREATE INDEX ON secured (room);
  CREATE TABLE plain (id int PRIMARY KEY, room int, body text); CREATE INDEX ON plain (room);
  CREATE FUNCTION uid() RETURNS text STABLE RETURN current_setting('request.jwt.claims', true)::jsonb ->> 'sub';
  CREATE POLICY own_rooms ON secured USING (room IN (SELECT room FROM members WHERE user_id = uid()));
  ALTER TABLE secured ENABLE ROW LEVEL SECURITY; GRANT SELECT ON members, secured, plain TO chat`,
  `INSERT INTO members SELECT 'user' || n, n % ${rooms} FROM generate_series(0, ${rooms * MEMBERS - 1}) n`,
  ...['secured', 'plain'].map(
    (table) =>
      `INSERT INTO ${table} SELECT -n, n % ${rooms}, 'hello' FROM generate_series(1, ${rooms * HISTORY}) n`,
  ),
]

export async function livePoliciesBench(share: number, rounds: number, print: Print): Promise<object[]> {
  const provider = await TestOidcProvider.open()
  const server = await open({
    memory: '512mb',
    password: PASSWORD,
    oidcIssuers: provider.issuer,
    oidcAudiences: provider.audience,
    oidcDefaultRoles: 'chat',
    oidcCreateUsers: true,
  })
  try {
    const [port, pid] = [Number(new URL(server.urls.http).port), Number(server.members[0].pid)]
    return await measure({ port, pid, provider, rooms: ROOMS * share, rounds }, print)
  } finally {
    await Promise.all([server.close(), provider.close()])
  }
}

interface ChatBench {
  readonly port: number
  readonly pid: number
  readonly provider: TestOidcProvider
  readonly rooms: number
  readonly rounds: number
}

async function measure({ port, pid, provider, rooms, rounds }: ChatBench, print: Print): Promise<object[]> {
  const agent = new Agent({ keepAlive: true })
  const sql = async (text: string): Promise<void> => {
    const headers = { authorization: `Bearer ${PASSWORD}` }
    const body = { sql: text, dialect: 'postgres' }
    const answer = await httpRequest(port, '/v1/api/sql', {
      method: 'POST',
      body,
      headers,
      agent,
      limitMs: 0,
    })
    assert.equal(answer.status, 200, answer.text)
  }
  for (const text of schemaOf(rooms)) await sql(text)
  const users = new ChatUsers()
  for (let first = 0; first < rooms * MEMBERS; first += CONNECTING) {
    const numbers = Array.from({ length: CONNECTING }, (_none, at) => first + at)
    await Promise.all(
      numbers.map(async (n) => users.connect(port, await provider.token(`user${n}`), n % rooms)),
    )
    await until('the initial rows', () => users.ready === 2 * (first + CONNECTING))
  }
  let id = 0
  const insert = (table: string) => () =>
    `INSERT INTO ${table} VALUES (${id++}, ${id % rooms}, 'hello to all of you')`
  // One more room for each user in turn. Nobody writes to it, and it has one message.
  await sql(`INSERT INTO secured VALUES (${id++}, -1, 'welcome')`)
  let joined = 0
  const join = (): string => `INSERT INTO members VALUES ('user${joined++}', -1)`
  const cases = [
    { name: 'A message, without a policy', write: insert('plain'), receivers: MEMBERS, count: 2 * rooms },
    { name: 'A message, under the policy', write: insert('secured'), receivers: MEMBERS, count: 2 * rooms },
    {
      name: 'Joining a room',
      write: join,
      receivers: 1,
      count: Math.floor((rooms * MEMBERS) / (2 * rounds + 2)),
    },
  ]
  const results = await interleave(rounds, cases, async ({ write, receivers, count }) => {
    const times: number[] = []
    const before = cpuUs([pid])
    while (times.length < count) {
      const [sinceMs, received] = [performance.now(), users.next(receivers)]
      await sql(write())
      times.push((await received) - sinceMs)
    }
    const cpu = Math.round((cpuUs([pid]) - before) / count)
    return { p50Ms: quantile(times, 0.5), p99Ms: quantile(times, 0.99), cpuUs: cpu }
  })
  // Every subscription under the policy computes its filter again, and then gets its room's message.
  const [sinceMs, received] = [performance.now(), users.next(rooms * MEMBERS)]
  await sql('CREATE TABLE other (id int PRIMARY KEY)')
  await sql(`INSERT INTO secured SELECT ${id} + n, n, 'again' FROM generate_series(0, ${rooms - 1}) n`)
  const schemaChangeMs = Math.round((await received) - sinceMs)
  const peakMiB = Math.round(memoryBytes(pid, 'VmHWM') / 2 ** 20)
  users.close()
  agent.destroy()
  for (const [{ name }, { p50Ms, p99Ms, cpuUs }] of results)
    print(`${name}: ${p50Ms} ms, p99 ${p99Ms} ms, ${cpuUs} us`)
  print(`All have caught up ${schemaChangeMs} ms after a schema change. Peak RSS: ${peakMiB} MiB`)
  return [
    ...results.map(([{ name }, stats]) => ({ name, ...stats })),
    { schemaChangeMs, peakMiB, ...machineInfo() },
  ]
}

class ChatUsers {
  /** The subscriptions that have their initial rows. */
  ready = 0
  readonly #sockets: WebSocket[] = []
  #missing = 0
  #resolve: (ms: number) => void = () => {}

  async connect(port: number, token: string, room: number): Promise<void> {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/v1/ws`)
    this.#sockets.push(socket)
    socket.on('message', (data) => this.#onMessage(String(data)))
    await once(socket, 'open')
    socket.send(JSON.stringify({ type: 'authenticate', method: 'jwt', token }))
    for (const sql of ['SELECT * FROM secured', `SELECT * FROM plain WHERE room = ${room}`]) {
      const subscription = { id: sql, sql, dialect: 'postgres', options: { last_rows: HISTORY } }
      socket.send(JSON.stringify({ type: 'subscribe', subscription }))
    }
  }

  /** Resolves to the time at which `count` more changes have arrived. */
  next(count: number): Promise<number> {
    this.#missing = count
    return new Promise((resolve) => {
      this.#resolve = resolve
    })
  }

  close(): void {
    for (const socket of this.#sockets) socket.terminate()
  }

  #onMessage(message: string): void {
    assert.doesNotMatch(message, /^{"type":"(auth_)?error"/)
    if (message.includes('"status":"ready"')) this.ready++
    if (!message.startsWith('{"type":"change"')) return
    assert.ok(this.#missing > 0, `A subscriber got a change that is not for it: ${message}`)
    if (--this.#missing === 0) this.#resolve(performance.now())
  }
}
