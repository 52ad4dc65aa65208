/** Tests of live queries on one node, without a cluster. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import type { LiveSubscription } from '../../api/live.ts'
import { KvEngine } from '../../engine/engine.ts'
import { SeededRandom } from '../../lib/random.ts'
import { Scheduler } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { LiveQueryMirror, textOf } from '../../testing/live/mirror.ts'
import { patch } from '../../testing/patch.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlReads } from '../scans/reads.ts'
import { LiveQuery } from './live-query.ts'

async function withRooms(): Promise<LiveNode> {
  const node = new LiveNode()
  await node.rows('CREATE TABLE chat (id INT PRIMARY KEY, room TEXT, text TEXT)')
  await node.rows("INSERT INTO chat VALUES (1, 'a', 'one'), (2, 'b', 'two'), (3, 'a', 'three')")
  return node
}

const ROOM_A = "SELECT id, text FROM default.chat WHERE room = 'a'"

test('Q13: a row that enters the condition is an insert, that stays an update, that leaves a delete', async () => {
  const node = await withRooms()
  const mirror = await node.subscribed(ROOM_A)
  assert.deepEqual(mirror.calls, ['opened 2', 'batch 0: 2, last', 'settled'])
  await node.rows("UPDATE chat SET room = 'a' WHERE id = 2")
  await node.rows("UPDATE chat SET text = 'TWO' WHERE id = 2")
  await node.rows("UPDATE chat SET room = 'b' WHERE id = 2")
  await node.rows("UPDATE chat SET text = 'nobody' WHERE id = 2")
  await node.rows('DELETE FROM chat WHERE id = 1')
  await until(() => mirror.changes.length === 4)
  assert.deepEqual(mirror.calls.slice(3), ['insert', 'update', 'delete', 'delete'])
  const [, update, left] = mirror.changes
  assert.deepEqual(
    [update?.before?.slice(0, 2), update?.after?.slice(0, 2)],
    [
      [2, 'two'],
      [2, 'TWO'],
    ],
  )
  assert.deepEqual([left?.key, left?.before?.[1], left?.after], [[2], 'TWO', null])
  assert.deepEqual([...mirror.rows.keys()], ['3'])
})

test('rows come in batches, the oldest change first, or only the newest ones', async () => {
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE INDEX numbers ON t (n)')
  assert.deepEqual((await node.subscribed('SELECT * FROM default.t')).calls, ['opened 0', 'settled'])
  const values = Array.from({ length: 25 }, (_none, i) => `(${25 - i}, 0)`)
  await node.rows(`INSERT INTO t VALUES ${values.join()}`)
  const all = await node.subscribed('SELECT * FROM default.t ORDER BY id', { batchRows: 10 })
  assert.deepEqual(all.calls, ['opened 25', 'batch 0: 10', 'batch 1: 10', 'batch 2: 5, last', 'settled'])
  assert.deepEqual([...all.rows.keys()].slice(0, 3), ['25', '24', '23'])
  for (const rows of [25, 2_000]) {
    const more = Array.from({ length: rows - 25 }, (_none, i) => `(${26 + i}, 0)`)
    if (more.length > 0) await node.rows(`INSERT INTO t VALUES ${more.join()}`)
    await node.rows('UPDATE t SET n = 1 WHERE id IN (7, 3)')
    const newest = await node.subscribed('SELECT id FROM default.t WHERE n = 1', { lastRows: 1 })
    assert.deepEqual(
      [[...newest.rows.keys()], newest.calls],
      [['7'], ['opened 1', 'batch 0: 1, last', 'settled']],
    )
    const first = await node.subscribed('SELECT id FROM default.t', { from: 0, lastRows: 0 })
    assert.equal(first.rows.size, rows, 'behind 0 there is everything')
    const none = await node.subscribed('SELECT id FROM default.t', { lastRows: 0 })
    assert.deepEqual(none.calls, ['opened 0', 'settled'])
    await node.rows('UPDATE t SET n = n + 2 WHERE id = 9')
    await until(() => none.changes.length === 1)
  }
  // A primary key range, an index lookup and a full scan.
  const ways = {
    'id < 30 AND id > 24': ['25', '26', '27', '28', '29'],
    'n = 1': ['3', '7'],
    'n + 0 = 1': ['3', '7'],
  }
  for (const [where, keys] of Object.entries(ways)) {
    const sql = `SELECT id FROM default.t WHERE ${where}`
    assert.deepEqual([...(await node.subscribed(sql)).rows.keys()], keys)
    assert.deepEqual([...(await node.subscribed(sql, { lastRows: 1 })).rows.keys()], keys.slice(-1), where)
  }
  const large = await node.subscribed('SELECT id FROM default.t', { batchRows: 1_000 })
  assert.deepEqual(large.calls, ['opened 2000', 'batch 0: 1000', 'batch 1: 1000, last', 'settled'])
})

test('Q14: who comes back is told what has changed, deletions included, and nothing that he cannot know', async () => {
  const node = await withRooms()
  const mirror = new LiveQueryMirror()
  const first = node.subscribe(ROOM_A, mirror)
  await until(() => mirror.isComplete)
  first.close()
  await node.rows(
    "INSERT INTO chat VALUES (4, 'a', 'four'), (5, 'a', 'came and went'), (6, 'b', 'elsewhere')",
  )
  await node.rows('DELETE FROM chat WHERE id IN (1, 5)')
  await node.rows("UPDATE chat SET text = 'THREE' WHERE id = 3")
  mirror.resume()
  mirror.calls.length = 0
  node.subscribe(ROOM_A, mirror, { from: mirror.checkpoint })
  await until(() => mirror.isComplete)
  assert.deepEqual(mirror.calls, ['opened 0', 'insert', 'delete', 'update', 'settled'])
  assert.deepEqual([...mirror.rows.keys()].sort(), ['3', '4'])
})

test('Q14: among many rows, too', async () => {
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, n INT)')
  const insert = (from: number): Promise<unknown> => {
    const values = Array.from({ length: 1_000 }, (_none, i) => `(${from + i}, 0)`)
    return node.rows(`INSERT INTO t VALUES ${values.join()}`)
  }
  await insert(0)
  const mirror = new LiveQueryMirror()
  const first = node.subscribe('SELECT * FROM default.t', mirror)
  await until(() => mirror.isComplete)
  first.close()
  await insert(1_000)
  await node.rows('DELETE FROM t WHERE id IN (5, 1005); UPDATE t SET n = 1 WHERE id IN (7, 1007)')
  const from = mirror.checkpoint as number
  mirror.resume()
  node.subscribe('SELECT * FROM default.t', mirror, { from })
  await until(() => mirror.isComplete)
  assert(mirror.changes.length < 1_010, `${mirror.changes.length} changes of 1 002 rows`)
  assert.deepEqual(mirror.texts, (await node.rows('SELECT * FROM t')).map(textOf).sort())
})

test('what is no live query, or none any more, is told by its code', async () => {
  const node = await withRooms()
  await node.rows('CREATE NAMESPACE plain')
  const codes = {
    INVALID_SQL: [
      'SELECT COUNT(*) FROM default.chat',
      'SELECT DISTINCT room FROM default.chat',
      'SELECT room FROM default.chat GROUP BY room',
      'SELECT * FROM default.chat LIMIT 3',
      'SELECT * FROM default.chat a JOIN default.chat b ON a.id = b.id',
      'WITH x AS (SELECT 1) SELECT * FROM default.chat',
      'SELECT nothing FROM default.chat',
      'DELETE FROM default.chat',
      'SELECT',
      'SELECT * FROM default.chat WHERE id = $1',
    ],
    NOT_FOUND: ['SELECT * FROM other', 'SELECT * FROM default.other', 'SELECT * FROM nowhere.chat'],
    UNSUPPORTED: ['SELECT * FROM system.users'],
  }
  for (const [code, texts] of Object.entries(codes)) {
    for (const text of texts) assert.equal((await node.subscribed(text)).error?.code, code, text)
  }
  const failing = await node.subscribed('SELECT id FROM default.chat WHERE 1 / (id - 9) < 2')
  await node.rows("INSERT INTO chat VALUES (9, 'a', '')")
  await until(() => failing.error !== null)
  assert.match(failing.error?.text ?? '', /zero/)
  assert.equal(node.executor.live.list().length, 0)
})

test('Q5: a new schema counts from its place on; what it cannot serve ends', async () => {
  const node = await withRooms()
  const [all, texts] = [await node.subscribed('SELECT * FROM default.chat'), await node.subscribed(ROOM_A)]
  await node.rows("INSERT INTO chat VALUES (7, 'a', 'seven')")
  await node.rows('ALTER TABLE chat ADD COLUMN mood TEXT')
  await node.rows("INSERT INTO chat VALUES (8, 'a', 'eight', 'glad')")
  await until(() => all.changes.length === 2 && texts.changes.length === 2)
  const names = all.changes.map(({ shape }) => shape.columns.map(({ name }) => name).join())
  assert.deepEqual(names, ['id,room,text,_seq,_deleted', 'id,room,text,mood,_seq,_deleted'])
  await node.rows('ALTER TABLE chat DROP COLUMN text')
  await until(() => texts.error !== null)
  assert.equal(texts.error?.code, 'INVALID_SQL')
  const ids = await node.subscribed('SELECT id FROM default.chat')
  await node.rows('TRUNCATE TABLE chat')
  await until(() => ids.error !== null)
  assert.equal(ids.error?.code, 'RESUME_TOO_OLD')
  const emptied = await node.subscribed('SELECT * FROM default.chat')
  await node.rows('DROP TABLE chat')
  await until(() => emptied.error !== null)
  assert.equal(emptied.error?.code, 'NOT_FOUND')
})

test('what was emptied, or is of another history, cannot be gone on with', async () => {
  const node = await withRooms()
  const { checkpoint } = await node.subscribed(ROOM_A)
  const from = checkpoint as number
  const tooOld = ['RESUME_TOO_OLD']
  assert.deepEqual((await node.subscribed(ROOM_A, { from: from + 1 })).calls, tooOld)
  await node.rows('TRUNCATE TABLE chat')
  assert.deepEqual((await node.subscribed(ROOM_A, { from })).calls, tooOld)
  await node.rows("INSERT INTO chat VALUES (1, 'a', 'one')")
  assert.deepEqual((await node.subscribed(ROOM_A, { from })).calls, tooOld)
  assert.deepEqual((await node.subscribed(ROOM_A, { from: from - 1 })).calls, tooOld)
})

test('R20: texts of live queries are bounded, each and all', async () => {
  const node = await withRooms()
  const long = (letters: number): string => `${ROOM_A} AND text <> '${'x'.repeat(letters)}'`
  assert.equal((await node.subscribed(long(limits.liveTextBytes))).error?.code, 'INVALID_SQL')
  const count = Math.ceil(limits.liveTextsBytes / 7_900)
  const mirrors = Array.from({ length: count }, () => new LiveQueryMirror())
  const open = mirrors.map((mirror, i) => node.subscribe(long(7_900 + (i % 2)), mirror))
  await until(() => mirrors.at(-1)?.error !== null)
  assert.equal(mirrors.at(-1)?.error?.code, 'SUBSCRIPTION_LIMIT_EXCEEDED')
  for (const one of open) one.close()
  assert.equal((await node.subscribed(ROOM_A)).error, null)
})

test('a node that lags asks the others before it says that a place is not known', async () => {
  const node = await withRooms()
  const { checkpoint } = await node.subscribed(ROOM_A)
  node.executor.isRecording = true
  const mirror = new LiveQueryMirror()
  const [session, from] = [node.executor.openSession(), (checkpoint as number) + 1]
  const request = { id: 's', connection: 'c', sql: ROOM_A, from, lastRows: null, batchRows: 1 }
  const options = { session, consistency: 'stale', deadlineMs: Infinity, principal: ROOT } as const
  node.executor.live.open(request, options, mirror)
  await until(() => mirror.error !== null)
  assert.equal(mirror.error?.code, 'RESUME_TOO_OLD')
  const asked = node.executor.seen.map(({ options: { consistency } }) => consistency)
  assert.deepEqual(asked, ['stale', 'stale', 'linearizable', 'stale'])
})

test('a slow client is told the newest when it has room again; others do not wait for it', async () => {
  const node = await withRooms()
  const slow = new LiveQueryMirror()
  const subscription = node.subscribe(ROOM_A, slow)
  const quick = await node.subscribed(ROOM_A)
  await until(() => slow.isComplete)
  slow.hasRoom = false
  for (let i = 0; i < 5; i++) await node.rows(`UPDATE chat SET text = 'now ${i}' WHERE id = 1`)
  await node.rows('DELETE FROM chat WHERE id = 3')
  await until(() => quick.changes.length === 6)
  assert.equal(slow.changes.length, 0)
  slow.hasRoom = true
  subscription.onDrain()
  await until(() => slow.changes.length === 2)
  assert.deepEqual(slow.texts, quick.texts)
  await node.rows("UPDATE chat SET text = 'at once' WHERE id = 1")
  await until(() => slow.changes.length === 3)
  assert.equal(slow.changes[2]?.before?.[1], 'now 4')
})

test('Q13: a subscription is not sent a queued change that it has already read', async (t) => {
  const node = await withRooms()
  const early = await node.subscribed(ROOM_A)
  const deliveries: (() => void)[] = []
  const restore = patch(Scheduler.prototype, 'wake', (wake) => {
    return function (this: Scheduler, task, priority) {
      if (priority === 'high') deliveries.push(() => wake.call(this, task, priority))
      else wake.call(this, task, priority)
    }
  })
  t.after(restore)
  await node.rows("INSERT INTO chat VALUES (4, 'a', 'four')")
  const late = await node.subscribed(ROOM_A)
  assert.equal(early.changes.length, 0)
  for (const deliver of deliveries) deliver()
  await until(() => early.changes.length === 1)
  assert.deepEqual(late.calls, ['opened 3', 'batch 0: 3, last', 'settled'])
})

test('of many live queries a change asks those alone that it may concern', async () => {
  const node = await withRooms()
  const mirrors = Array.from({ length: 2_000 }, () => new LiveQueryMirror())
  mirrors.forEach((mirror, i) => {
    node.subscribe(`SELECT * FROM default.chat WHERE text <> 'x' AND room = 'r${i}' AND id > 1`, mirror)
  })
  const same = await node.subscribed(
    "SELECT * FROM default.chat WHERE text <> 'x' AND room = 'r7' AND id > 1",
  )
  await until(() => mirrors.every(({ isComplete }) => isComplete))
  let asked = 0
  const undo = patch(
    LiveQuery.prototype,
    'evaluate',
    (evaluate) =>
      function (this: LiveQuery, event) {
        asked++
        return evaluate.call(this, event)
      },
  )
  await node.rows("INSERT INTO chat VALUES (10, 'r7', 'ten')")
  await node.rows("UPDATE chat SET room = 'r8' WHERE id = 10")
  await until(() => mirrors[8]?.changes.length === 1)
  undo()
  assert.equal(asked, 3)
  assert.deepEqual(
    [mirrors[7]?.calls.slice(-2), same.calls.slice(-2)],
    [
      ['insert', 'delete'],
      ['insert', 'delete'],
    ],
  )
  assert.equal(mirrors[7]?.changes[0], same.changes[0], 'one change for all who ask the same')
})

test('a change that is slow to be judged by many live queries leaves turns to others', async () => {
  const node = await withRooms()
  const mirrors = await Promise.all(
    Array.from({ length: 30 }, (_none, i) => node.subscribed(`SELECT id FROM default.chat WHERE id > ${i}`)),
  )
  let asked = 0
  let nowMs = 0
  const undoClock = patch(node.executor.live.host.clock, 'monotonicMs', () => () => nowMs)
  const undo = patch(
    LiveQuery.prototype,
    'evaluate',
    (evaluate) =>
      function (this: LiveQuery, event) {
        asked++
        nowMs += 2
        return evaluate.call(this, event)
      },
  )
  await node.rows("INSERT INTO chat VALUES (40, 'a', 'x')")
  const atOnce: number[] = []
  await until(() => {
    atOnce.push(asked)
    asked = 0
    return mirrors.every(({ changes }) => changes.length === 1)
  })
  undo()
  undoClock()
  assert.ok(Math.max(...atOnce) <= 2, `${atOnce}`)
})

test('rights are judged when it begins, and again as they change', async () => {
  const node = await withRooms()
  await node.rows("CREATE TABLE news (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'public')")
  const [ann, bob] = [new TestAccount('ann', 'service'), new TestAccount('bob', 'user')]
  const read = (sql: string, { principal }: TestAccount): Promise<LiveQueryMirror> =>
    node.subscribed(sql, {}, principal)
  assert.equal((await read(ROOM_A, bob)).error?.code, 'UNAUTHORIZED')
  assert.equal(
    (await read('SELECT * FROM default.none', bob)).error?.code,
    'UNAUTHORIZED',
    'it tells no tables',
  )
  const mine = await read('SELECT * FROM default.chat WHERE text = CURRENT_USER()', ann)
  const [rooms, news] = [await read(ROOM_A, ann), await read('SELECT * FROM default.news', bob)]
  await node.rows("INSERT INTO chat VALUES (7, 'b', 'ann'), (8, 'b', 'bob')")
  await until(() => mine.changes.length === 1)
  ann.change({ role: 'user' })
  await node.rows("INSERT INTO chat VALUES (9, 'a', 'secret')")
  await until(() => rooms.error !== null)
  assert.deepEqual([rooms.error?.code, rooms.changes.length], ['UNAUTHORIZED', 0])
  bob.change(null)
  await until(() => news.error !== null)
  assert.equal(news.error?.code, 'UNAUTHORIZED')
})

test('who loses his right while his first rows are read is told none of them', async () => {
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  await node.rows(`INSERT INTO t VALUES ${Array.from({ length: 300 }, (_none, i) => `(${i})`).join()}`)
  const ann = new TestAccount('ann', 'service')
  const undo = patch(
    SqlReads.prototype,
    'pinned',
    (pinned) =>
      function* (this: SqlReads, caller, table, begin) {
        yield* pinned.call(this, caller, table, begin)
        ann.change({ role: 'user' })
      },
  )
  const sql = 'SELECT id FROM default.t WHERE id IN (1, 2, 3)'
  const mirror = await node.subscribed(sql, { batchRows: 1 }, ann.principal)
  undo()
  assert.deepEqual(mirror.calls, ['UNAUTHORIZED'])
})

test('who asks the same about himself is answered for himself', async () => {
  const node = await withRooms()
  const people = ['ann', 'bob'].map((name) => new TestAccount(name, 'service'))
  // Inside CASE it cannot be folded into a constant.
  const sql = 'SELECT id FROM default.chat WHERE CASE WHEN id > 6 THEN text = CURRENT_USER() END'
  const [ann, bob] = await Promise.all(people.map(({ principal }) => node.subscribed(sql, {}, principal)))
  await node.rows("INSERT INTO chat VALUES (7, 'b', 'ann'), (8, 'b', 'bob'), (9, 'b', 'ann')")
  await until(() => ann?.changes.length === 2 && bob?.changes.length === 1)
  assert.deepEqual([[...(ann?.rows.keys() ?? [])], [...(bob?.rows.keys() ?? [])]], [['7', '9'], ['8']])
})

test('of rows that each has of his own nobody is told those of others', async () => {
  const node = new LiveNode()
  await node.rows('CREATE USER TABLE notes (id INT PRIMARY KEY, text TEXT)')
  const people = ['ann', 'bob'].map((name) => new TestAccount(name, 'user'))
  const write = async (at: number, sql: string): Promise<void> => {
    const { principal } = people[at] as TestAccount
    people[at]?.keepIn(node.executor.store)
    assert.equal((await node.answer(sql, [], { principal })).error, null, sql)
  }
  await write(0, "INSERT INTO notes VALUES (1, 'of ann')")
  const sql = 'SELECT id, text FROM default.notes'
  const [ann, bob] = await Promise.all(people.map(({ principal }) => node.subscribed(sql, {}, principal)))
  const root = await node.subscribed(sql)
  assert.deepEqual([ann?.calls[0], bob?.calls[0], root.calls[0]], ['opened 1', 'opened 0', 'opened 0'])
  await write(1, "INSERT INTO notes VALUES (1, 'of bob'), (2, 'too')")
  await write(0, 'DELETE FROM notes WHERE id = 1')
  await until(() => ann?.changes.length === 1 && bob?.changes.length === 2)
  assert.deepEqual([ann?.rows.size, bob?.rows.size, root.changes.length], [0, 2, 0])
  const later = await node.subscribed(sql, { from: ann?.checkpoint ?? 0 }, people[0]?.principal)
  assert.deepEqual(later.calls, ['opened 0', 'settled'])
})

test('of a table the engine is asked once, however many have rows of their own there', async () => {
  const node = new LiveNode()
  await node.rows('CREATE USER TABLE notes (id INT PRIMARY KEY, text TEXT)')
  const asked: number[] = []
  const undo = patch(
    KvEngine.prototype,
    'wantRows',
    (wantRows) =>
      function (this: KvEngine, tables) {
        asked.push(tables.size)
        wantRows.call(this, tables)
      },
  )
  const mirrors = Array.from({ length: 50 }, () => new LiveQueryMirror())
  const subscriptions = mirrors.map((mirror, i) =>
    node.subscribe('SELECT * FROM default.notes', mirror, {}, new TestAccount(`u${i}`, 'user').principal),
  )
  await until(() => mirrors.every(({ isComplete }) => isComplete))
  for (const subscription of subscriptions) subscription.close()
  undo()
  assert.deepEqual(asked, [1, 0])
})

test('system.live shows the live queries of the node; KILL LIVE QUERY ends one', async () => {
  const node = await withRooms()
  const mirrors = [
    await node.subscribed(ROOM_A),
    await node.subscribed('SELECT * FROM default.chat', { id: 's2' }),
  ]
  await node.rows("INSERT INTO chat VALUES (4, 'b', 'four')")
  await until(() => mirrors[1]?.changes.length === 1)
  const columns = 'live_id, subscription_id, table_name, status, changes, last_update IS NULL'
  assert.deepEqual(await node.rows(`SELECT ${columns} FROM system.live ORDER BY subscription_id`), [
    ['root-node1.c1-s1', 's1', 'chat', 'active', 0, true],
    ['root-node1.c1-s2', 's2', 'chat', 'active', 1, false],
  ])
  await node.rows("KILL LIVE QUERY 'root-node1.c1-s2'")
  await until(() => mirrors[1]?.error !== null)
  assert.equal(mirrors[1]?.error?.code, 'KILLED')
  assert.deepEqual(await node.rows('SELECT subscription_id, query FROM system.live_queries'), [
    ['s1', ROOM_A],
  ])
})

test('whatever is written, each copy is what the SELECT answers', async () => {
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, kind TEXT, n INT)')
  const random = new SeededRandom(7)
  const wheres = [
    '',
    " WHERE kind = 'a'",
    " WHERE n > 3 AND kind = 'b'",
    ' WHERE n = 2',
    ' WHERE 5 = id',
    ' WHERE kind IS NULL',
  ]
  const copies = wheres.map((where) => ({
    sql: `SELECT * FROM default.t${where}`,
    mirror: new LiveQueryMirror(),
  }))
  const open = (sql: string, mirror: LiveQueryMirror): LiveSubscription => {
    mirror.resume()
    const lastRows = mirror.checkpoint === null && random.below(4) === 0 ? 1_000 : null
    return node.subscribe(sql, mirror, { from: mirror.checkpoint, lastRows, batchRows: 1 + random.below(5) })
  }
  const subscriptions = copies.map(({ sql, mirror }) => open(sql, mirror))
  const some = (): string => `id IN (${random.below(12)}, ${random.below(12)}, ${random.below(12)})`
  const kind = (): string => ["'a'", "'b'", 'NULL'][random.below(3)] as string
  for (let i = 0; i < 600; i++) {
    const statements = [
      `INSERT INTO t VALUES (${random.below(12)}, ${kind()}, ${random.below(6)}) ON CONFLICT (id) DO UPDATE SET n = 9`,
      `UPDATE t SET kind = ${kind()} WHERE ${some()}`,
      `UPDATE t SET n = n + 1 WHERE ${some()}`,
      `UPDATE t SET id = id + 20 WHERE id < 3`,
      `UPDATE t SET id = id - 20 WHERE id >= 20`,
      `DELETE FROM t WHERE ${some()}`,
    ]
    const { error } = await node.answer(statements[random.below(statements.length)] as string)
    assert(error === null || error.kind === 'sql', JSON.stringify(error))
    const at = random.below(copies.length)
    const { sql, mirror } = copies[at] as (typeof copies)[number]
    if (random.below(10) === 0) {
      subscriptions[at]?.close()
      subscriptions[at] = open(sql, mirror)
    } else if (random.below(5) === 0) {
      mirror.hasRoom = !mirror.hasRoom
      if (mirror.hasRoom) subscriptions[at]?.onDrain()
    }
    if (random.below(50) === 0) node.executor.live.reset()
  }
  for (const [at, { mirror }] of copies.entries()) {
    mirror.hasRoom = true
    subscriptions[at]?.onDrain()
  }
  for (const { sql, mirror } of copies) {
    const rows = (await node.rows(sql)).map(textOf).sort()
    await until(() => mirror.texts.join('\n') === rows.join('\n'))
    assert.equal(mirror.error, null)
  }
})
