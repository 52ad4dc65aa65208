/**
 * Client workload for any runtime, run while nodes fail. It increments a counter, writes keys and rows, watches both,
 * and takes a lock that all runtimes compete for. It throws as soon as anything is lost, duplicated or out of order. It
 * uses no Node.js API, and stops when the key `stop` is set.
 */
import { type Client, type ClientOptions, connect, sql } from '../../client/web.ts'

export interface JourneyPlan {
  readonly name: string
  readonly addresses: readonly string[]
  readonly password: string
}

/** No test waits for this timeout. It only has to be long enough for a busy machine. */
const TIMEOUT_MS = 100_000

function expect(what: string, got: unknown, expected: unknown): void {
  const [a, b] = [JSON.stringify(got), JSON.stringify(expected)]
  if (a !== b) throw new Error(`${what}: got ${a}, wanted ${b}`)
}

/** Runs the workload on the multiplexed connection and over HTTP at once. Resolves to the rounds of each. */
export function journeys(plan: JourneyPlan): Promise<number[]> {
  const send = fetch
  let calls = 0
  globalThis.fetch = (url, init) => {
    if (String(url).includes('/v1/txn')) calls++
    return send(url, init)
  }
  const leavesFetch = async (client: Client): Promise<void> => {
    for (let before = -1; before !== calls; await client.get('stop')) before = calls
  }
  const overHttp = { ...plan, name: `${plan.name}-http` }
  return Promise.all([journey(plan, {}, leavesFetch), journey(overHttp, { fetch: send, webSocket: true })])
}

export async function journey(
  { name, addresses, password }: JourneyPlan,
  options: ClientOptions = {},
  check?: (client: Client) => Promise<void>,
): Promise<number> {
  const client = await connect(addresses, { ...options, password, timeoutMs: TIMEOUT_MS })
  try {
    await check?.(client)
    const lease = await client.lease({ ttlMs: TIMEOUT_MS })
    await client.set(`alive/${name}`, true, { lease })
    const followed = Promise.all([followKeys(client, name), followRows(client, name)])
    const [rounds, notified] = await Promise.all([work(client, name), followed])
    expect('changes that were told', notified, [rounds, rounds])
    expect('the lease', [lease.signal.aborted, await client.get(`alive/${name}`)], [false, true])
    await check?.(client)
    // Left open on purpose: the application must still exit once its client is closed.
    await client.live('SELECT round FROM default.rounds', { lastRows: 0 }).next()
    return rounds
  } finally {
    await client.close()
  }
}

async function work(client: Client, name: string): Promise<number> {
  for (let round = 1; ; round++) {
    const isLast = (await client.get('stop')) !== undefined
    expect('the counter', await client.command(['INCR', `count/${name}`]), round)
    await client.set(`${name}/item`, Uint8Array.of(0xff, round % 256, isLast ? 1 : 0))
    await client.sql`INSERT INTO rounds (who, round, is_last) VALUES (${name}, ${round}, ${isLast})`
    await fenced(client)
    if (isLast) return round
  }
}

/** Two concurrent holders would lose an increment, and a stale holder would find a higher token. */
async function fenced(client: Client): Promise<void> {
  const lock = await client.lock('shared', { ttlMs: TIMEOUT_MS })
  const { turns = 0, token = 0 } = (await client.get<{ turns: number; token: number }>('fence')) ?? {}
  expect('the token is higher', lock.token > token, true)
  const value = { turns: turns + 1, token: lock.token }
  expect(
    'the lock is held',
    (await client.transaction().if(lock.held).then({ set: 'fence', value }).commit()).succeeded,
    true,
  )
  await lock.release()
}

async function followKeys(client: Client, name: string): Promise<number> {
  let count = 0
  for await (const event of client.watch<Uint8Array>({ prefix: `${name}/`, after: 0 })) {
    if (event.type !== 'put') throw new Error(`A ${event.type} was told`)
    const { value, version } = event.entry
    expect('the next change', [version, value[1]], [++count, count % 256])
    if (value[2] === 1) break
  }
  return count
}

async function followRows(client: Client, name: string): Promise<number> {
  let count = 0
  const query = sql`SELECT round, is_last FROM default.rounds WHERE who = ${name}`
  for await (const event of client.live<{ round: number; is_last: boolean }>(query)) {
    if (event.type === 'rows') count = 0
    for (const row of event.type === 'rows' ? event.rows : 'row' in event ? [event.row] : []) {
      expect('the next row', row.round, ++count)
      if (row.is_last) return count
    }
  }
  return count
}
