/** KalamDB's cases for live queries. An event that must not arrive is followed by one that must. */
import assert from 'node:assert/strict'
import type { LiveSocket } from '../clients/live-socket.ts'
import { until } from '../processes/wait.ts'
import { type CaseClient, type CaseStep, casesOn, nextRows, OK, range } from './case-runner.ts'

const kalamCase = casesOn({ size: 1 })

const ALL = 'SELECT * FROM n.t'
const create = (options = ''): CaseStep => [
  `CREATE TABLE n.t (id INT PRIMARY KEY, name TEXT, type TEXT) ${options}`,
]
const insert = (ids: readonly number[], as = 'root'): CaseStep => [
  `INSERT INTO n.t VALUES ${ids.map((id) => `(${id}, 'old', 'a')`)}`,
  OK,
  { as },
]
const idsOf = (rows: readonly Record<string, unknown>[]) => rows.map(({ id }) => id)
const nextIds = async (socket: LiveSocket, count: number) => idsOf(await nextRows(socket, count))

function assertSeqRises(rows: readonly Record<string, unknown>[]): void {
  const seqs = rows.map(({ _seq }) => BigInt(String(_seq)))
  assert.ok(
    seqs.every((seq, at) => seq > (seqs[at - 1] ?? 0n)),
    String(seqs),
  )
}

async function refusal(client: CaseClient, sql: string, as: string | null = 'root'): Promise<unknown> {
  const socket = await client.socket(as)
  socket.subscribe('s', sql, {})
  return (await socket.nextMessage()).code
}

kalamCase(97, 'initial rows, then inserts', async (client) => {
  await client.run(create(), insert([1, 2]))
  const { socket, rows } = await client.subscribe(ALL)
  assert.deepEqual(idsOf(rows), [1, 2])
  await client.run(insert([3]))
  assert.match(await socket.next(), /"change_type":"insert","rows":\[\{"id":3,[^{]*\}\]/)
})
kalamCase(98, 'updates and deletes carry the old values', async (client) => {
  await client.run(create(), insert([1]))
  const { socket } = await client.subscribe(ALL)
  await client.run(["UPDATE n.t SET name = 'new' WHERE id = 1"])
  assert.match(
    await socket.next(),
    /"update","rows":\[\{"id":1,"name":"new".*"old_values":\[\{"id":1,"name":"old"/,
  )
  await client.run(['DELETE FROM n.t WHERE id = 1'])
  assert.match(await socket.next(), /"delete","old_values":\[\{"id":1,"name":"new"/)
})
kalamCase(99, 'WHERE filters events', async (client) => {
  await client.run(create())
  const { socket } = await client.subscribe(`${ALL} WHERE type = 'a'`)
  await client.run(["INSERT INTO n.t VALUES (1, 'x', 'b')"], insert([2]))
  assert.deepEqual(await nextIds(socket, 1), [2])
})
kalamCase(100, 'events carry only the selected columns and _seq', async (client) => {
  await client.run(create(), insert([1]))
  const { socket } = await client.subscribe('SELECT id, name FROM n.t')
  await client.run(["UPDATE n.t SET type = 'b' WHERE id = 1"], insert([2]))
  while (!(await socket.next()).includes('"id":2'));
  for (const text of socket.texts.filter((each) => each.includes('"change"')))
    assert.match(text, /^(?!.*"type":"[ab]").*"_seq":"\d+"/)
})
kalamCase(101, 'initial rows come in batches', async (client) => {
  await client.run(create(), insert(range(1, 25)))
  const { batches, rows } = await client.subscribe(ALL, {}, { batch_size: 10 })
  assert.deepEqual(
    batches.map((batch) => [batch.rows.length, batch.batch_control.batch_num, batch.batch_control.status]),
    [
      [10, 0, 'loading'],
      [10, 1, 'loading_batch'],
      [5, 2, 'ready'],
    ],
  )
  assert.deepEqual(idsOf(rows), range(1, 25))
  assertSeqRises(rows)
})
kalamCase(102, 'an empty table is ready at once', async (client) => {
  await client.run(create())
  const { socket, rows } = await client.subscribe(ALL)
  assert.match(socket.texts[1] ?? '', /"subscription_ack".*"has_more":false,"status":"ready"/)
  assert.deepEqual(rows, [])
})
kalamCase(103, 'last_rows', async (client) => {
  await client.run(create(), insert(range(1, 10)))
  assert.deepEqual(idsOf((await client.subscribe(ALL, {}, { last_rows: 2 })).rows), [9, 10])
  assert.deepEqual((await client.subscribe(ALL, {}, { last_rows: 0 })).rows, [])
})
kalamCase(104, 'a subscription resumes from a _seq', async (client) => {
  await client.run(create(), insert([1, 2]))
  const { socket, rows } = await client.subscribe(ALL)
  socket.close()
  await client.run(insert([3]))
  const resumed = await client.subscribe(ALL, {}, { from: Number(rows.at(-1)?._seq) })
  await client.run(insert([4]))
  assert.deepEqual([resumed.rows, await nextIds(resumed.socket, 2)], [[], [3, 4]])
})
kalamCase(105, 'three subscriptions resume twice without gaps or repeats', async (client) => {
  await client.run(create())
  const seen: Record<string, unknown>[][] = [[], [], []]
  for (const first of [0, 6, 12]) {
    await client.run(insert(range(first, first + 2)))
    const sockets = []
    for (const [at, rows] of seen.entries()) {
      const options = first === 0 ? {} : { from: Number(rows.at(-1)?._seq) }
      const subscription = await client.subscribe(`${ALL} WHERE id % 3 = ${at}`, {}, options)
      // What a resumed subscription has missed arrives as changes.
      rows.push(...(first === 0 ? subscription.rows : await nextRows(subscription.socket, 1)))
      sockets.push(subscription.socket)
    }
    await client.run(insert(range(first + 3, first + 5)))
    for (const [at, socket] of sockets.entries()) seen[at]?.push(...(await nextRows(socket, 1)))
    client.closeSockets()
  }
  assert.deepEqual(
    seen.map(idsOf),
    [0, 1, 2].map((at) => range(0, 17).filter((id) => id % 3 === at)),
  )
})
kalamCase(106, 'a socket must authenticate, and in time', async (client) => {
  const silent = await client.socket(null)
  assert.equal(await refusal(client, ALL, null), 'AUTH_REQUIRED')
  assert.equal((await silent.nextMessage()).type, 'auth_error')
  assert.match(await silent.end(), /^1008 /)
})
kalamCase(107, 'which queries can be subscribed to', async (client) => {
  await client.run(create("WITH (ACCESS_LEVEL = 'PUBLIC')"), [
    "INSERT INTO n.t (id, name) VALUES (1, 'bob'), (2, 'alice')",
  ])
  for (const sql of [
    `${ALL} a JOIN n.t b ON a.id = b.id`,
    'SELECT type FROM n.t GROUP BY type',
    `WITH w AS (${ALL}) SELECT * FROM w`,
  ])
    assert.equal(await refusal(client, sql), 'INVALID_SQL')
  assert.equal(await refusal(client, 'SELECT * FROM n.missing'), 'NOT_FOUND')
  const { rows } = await client.subscribe(`${ALL} WHERE name = CURRENT_USER()`, { as: 'alice' })
  assert.deepEqual(idsOf(rows), [2])
})
kalamCase(108, 'a subscription needs the privilege to read', async (client) => {
  await client.run(create(), insert([1]))
  for (const sql of ['SELECT * FROM system.users', ALL])
    assert.equal(await refusal(client, sql, 'alice'), 'UNAUTHORIZED')
  await client.run(['ALTER TABLE n.t SET ACCESS LEVEL public'])
  const { socket, rows } = await client.subscribe(ALL, { as: 'alice' })
  await client.run(insert([2]))
  assert.deepEqual([idsOf(rows), await nextIds(socket, 1)], [[1], [2]])
})
kalamCase(109, "a subscriber never sees another user's rows", async (client) => {
  await client.run(create("WITH (TYPE = 'USER')"), insert([1], 'bob'))
  const { socket, rows } = await client.subscribe(ALL, { as: 'alice' })
  await client.run(insert([2], 'bob'), insert([3], 'alice'))
  assert.deepEqual([rows, await nextIds(socket, 1)], [[], [3]])
})
kalamCase(110, 'system.live lists subscriptions while they last', async (client) => {
  await client.run(create())
  const listed = "SELECT user_id FROM system.live WHERE query LIKE '%id <> 110%'"
  const unsubscribe = (socket: LiveSocket) => socket.send({ type: 'unsubscribe', subscription_id: 's' })
  for (const end of [unsubscribe, (socket: LiveSocket) => socket.close()]) {
    const { socket } = await client.subscribe(`${ALL} WHERE id <> 110`)
    await client.run([listed, [['root']]])
    end(socket)
    await until('the subscription to end', async () => (await client.rows(listed)).length === 0)
  }
})

async function burst(client: CaseClient, subscribers: number, writers: number): Promise<void> {
  await client.run(create())
  const subscriptions = await Promise.all(range(1, subscribers).map(() => client.subscribe(ALL)))
  const stepsOf = (writer: number) =>
    range(0, 99)
      .filter((id) => id % writers === writer)
      .map((id) => insert([id]))
  await Promise.all(range(0, writers - 1).map((writer) => client.run(...stepsOf(writer))))
  await client.run(insert([100]))
  for (const { socket } of subscriptions) {
    const rows = await nextRows(socket, 101)
    assertSeqRises(rows)
    assert.deepEqual(new Set(idsOf(rows)), new Set(range(0, 100)))
  }
}

kalamCase(111, 'a burst of inserts arrives in the order of _seq', (client) => burst(client, 1, 100))
kalamCase(112, 'every subscriber gets the rows of every writer once', (client) => burst(client, 4, 4))
kalamCase(131, 'SUBSCRIBE TO describes a subscription', async (client) => {
  await client.run(create())
  const rows = await client.rows('SUBSCRIBE TO n.t WHERE id=1 OPTIONS (last_rows=10)')
  assert.deepEqual(
    rows.map(([status]) => status),
    ['active'],
  )
  assert.match(JSON.stringify(rows[0]?.[2]), /SELECT \* FROM n\.t WHERE id ?= ?1/)
})
