/** Commits through a layer (L4 to L10), with a threshold of zero and tiny blocks. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { blocksOf } from '../../../engine/layers/layer-format.ts'
import { writePlanCommands } from '../../../engine/write-plans/commands.ts'
import { SeededRandom } from '../../../lib/random.ts'
import type { Slice } from '../../../lib/slice.ts'
import { limits } from '../../../protocol/limits.ts'
import { tableRange } from '../../../sql/rows/storage-keys.ts'
import type { PinnedState, Row, ScanRange } from '../../../storage/lsm/types.ts'
import { eventually } from '../../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../../testing/frontends/real-clock.ts'
import { lowerLimits } from '../../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession, runAll } from '../../../testing/postgres/local-session.ts'
import { SqlNode } from '../../../testing/queries/sql-node.ts'

const LAYERED = { sqlLayerCost: 0, sqlLayerBlockBytes: 60 }
const PLAIN = { sqlLayerCost: limits.sqlLayerCost }

class LayeredNode {
  readonly node = new SqlNode({ clock: realClock }).withBackfill()
  readonly executor = this.node.executor
  readonly session = this.connect()

  connect(): LocalSession {
    return new LocalSession(this.node)
  }

  run(...statements: string[]): Promise<string> {
    return runAll(this.session, ...statements)
  }

  /** Returns once the statements are committed, with their layer unmerged. `answer` is that of COMMIT. */
  async commit(...statements: string[]): Promise<{ answer: Promise<string> }> {
    const session = this.connect()
    this.executor.holdsMerges = true
    assert.equal(await runAll(session, 'BEGIN', ...statements), '')
    const before = this.executor.engine.layers.merging.length
    const answer = runAll(session, 'COMMIT')
    await eventually(() => this.executor.engine.layers.merging.length > before)
    return { answer }
  }

  merge(): void {
    this.executor.holdsMerges = false
    while (this.executor.mergeStep());
  }

  untilWaiting(count: number): Promise<void> {
    return eventually(() => this.executor.engine.locks.stats.waiters === count)
  }

  assertNothingLeft(): void {
    const { store, engine } = this.executor
    assert.deepEqual(store.range(blocksOf('').from, blocksOf('').to, 1), [])
    assert.deepEqual([engine.layers.merging, engine.locks.holders()], [[], []])
  }
}

async function open(t: TestContext, ...setup: string[]): Promise<LayeredNode> {
  const node = new LayeredNode()
  const table = 'CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, k int); CREATE INDEX ON t (k)'
  const rows = 'INSERT INTO t SELECT n, n, n % 7 FROM generate_series(1, 60) n'
  assert.equal(await node.run(table, rows, ...setup), '')
  t.after(lowerLimits(LAYERED))
  return node
}

/** Each slice allows one step. */
function scan(state: PinnedState, range: ScanRange): string[] {
  const found: string[] = []
  const visit = ({ key, value }: Row): boolean => found.push(`${key}=${value.toString('hex')}`) > 0
  const walk = state.walk(range, visit, () => {})
  const slice = (): Slice => {
    let steps = 0
    return { shouldContinue: () => steps++ === 0 }
  }
  while (walk.step(slice()) === 'again');
  return found
}

const TABLES = `
  CREATE EXTENSION citext;
  CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, k int, tags int[]);
  CREATE INDEX ON t (k DESC); CREATE INDEX ON t USING gin (tags);
  CREATE TABLE h (u bigint, k int); CREATE UNIQUE INDEX ON h (u DESC); CREATE INDEX ON h (k);
  CREATE TABLE c (name citext PRIMARY KEY, id int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE);
  CREATE TOPIC feed;
  ALTER TOPIC feed ADD SOURCE t ON INSERT WITH (payload = 'full');
  ALTER TOPIC feed ADD SOURCE t ON UPDATE WITH (payload = 'diff');
  ALTER TOPIC feed ADD SOURCE t ON DELETE WITH (payload = 'key')`

function randomWrite(random: SeededRandom): string {
  const number = (below: number): number => random.u32() % below
  const series = `generate_series(${number(40)}, ${number(60)}) n`
  const some = `% ${2 + number(4)} = ${number(2)}`
  const writes = [
    `INSERT INTO t SELECT n, n + ${number(99)}, n % 5, ARRAY[n % 3, 7] FROM ${series} ON CONFLICT DO NOTHING`,
    `UPDATE t SET k = k + 1, tags = ARRAY[k, 7] WHERE id ${some}`,
    'UPDATE t SET u = u + 1',
    'UPDATE t SET id = id + 1',
    `DELETE FROM t WHERE id ${some}`,
    // These values look like provisional hidden keys.
    `INSERT INTO h SELECT nullif(n % 9, 0) * 0 + n + ${2 ** 53 - 2 ** 32}, n % 4 FROM ${series} ON CONFLICT DO NOTHING`,
    `UPDATE h SET k = k + 1, u = nullif(u, ${2 ** 53 - 2 ** 32 + number(40)}) WHERE k ${some}`,
    `DELETE FROM h WHERE k ${some}`,
    `INSERT INTO c SELECT 'Name' || id, id FROM t WHERE id ${some} ON CONFLICT DO NOTHING`,
  ]
  return writes[number(writes.length)] as string
}

async function messagesOf({ session }: LayeredNode): Promise<{ payload: string; seq: string }[]> {
  const answer = await session.query('CONSUME FROM feed FROM EARLIEST LIMIT 10000')
  assert.ok('rows' in answer, JSON.stringify(answer))
  const at = answer.columns?.findIndex(({ name }) => name === 'payload') ?? 0
  return answer.rows.map((row) => {
    const { _seq: seq, ...rest } = JSON.parse(`${Buffer.from(`${row[at]}`.slice(2), 'hex')}`)
    return { payload: JSON.stringify(rest), seq }
  })
}

test('L5, L8, L9, L10: a layer stores what a commit would, as snapshots show at every step', async (t) => {
  t.after(lowerLimits(LAYERED))
  let layers = 0
  for (let seed = 1; seed <= 6; seed++) {
    const random = new SeededRandom(seed)
    const [node, twin] = [new LayeredNode(), new LayeredNode()]
    for (const each of [node, twin]) assert.equal(await each.run(TABLES), '')
    const { executor } = node
    const { engine, store, group } = executor
    for (let round = 0; round < 12; round++) {
      const writes = Array.from({ length: 1 + (random.u32() % 4) }, () => randomWrite(random))
      const restore = lowerLimits(PLAIN)
      assert.equal(await twin.run('BEGIN', ...writes, 'COMMIT'), '')
      restore()
      executor.holdsMerges = true
      let isAnswered = false
      const answer = node.run('BEGIN', ...writes, 'COMMIT').finally(() => (isAnswered = true))
      await eventually(() => isAnswered || engine.layers.merging.length > 0)
      layers += engine.layers.merging.length
      const snapshots: PinnedState[] = []
      do group.snapshot(group.ownReadOptions('stale'), (state) => void snapshots.push(state as PinnedState))
      while (executor.mergeStep())
      assert.equal(await answer, '')
      for (const { id } of engine.tables.definitions.tables) {
        const all = tableRange(id)
        const keys = store.range(all.from, all.to, 10_000).map(({ key }) => key)
        const bound = (): string =>
          `${keys[random.u32() % keys.length] ?? all.from}${random.u32() % 2 ? '' : '\0'}`
        for (const state of snapshots) {
          const [from = '', to = '', third = ''] = [bound(), bound(), bound()].sort()
          const following = [{ from: third, to: all.to }]
          const ranges = [all, { from, to }].flatMap((range) =>
            [true, false].map((reverse) => ({ ...range, reverse })),
          )
          for (const range of [...ranges, { from, to, reverse: false, following }])
            assert.deepEqual(scan(state, range), scan(store.pin(), range), `seed ${seed}`)
          const wanted = Array.from({ length: 20 }, bound)
          const values: (Buffer | null)[] = []
          await new Promise((resolve) => state.lookUp(wanted, (value) => values.push(value) > 0, resolve))
          assert.deepEqual(
            values,
            wanted.map((key) => store.get(key)),
          )
        }
      }
      node.assertNothingLeft()
      const queries = [
        'SELECT * FROM t ORDER BY id',
        'SELECT * FROM h',
        'SELECT * FROM c ORDER BY name',
        'SELECT name FROM c WHERE _deleted ORDER BY name',
        'SELECT id FROM t WHERE _deleted ORDER BY id',
      ]
      for (const query of queries) assert.equal(await node.run(query), await twin.run(query), query)
    }
    const [own, expected] = [await messagesOf(node), await messagesOf(twin)]
    assert.deepEqual(own.map(({ payload }) => payload).sort(), expected.map(({ payload }) => payload).sort())
    const seqs = own.map(({ seq }) => Number(seq))
    assert.deepEqual(
      seqs,
      [...new Set(seqs)].sort((a, b) => a - b),
    )
    for (const seq of (await node.run('SELECT _seq FROM t')).split(' ').filter(Boolean))
      assert.ok(seqs.includes(Number(seq)))
    assert.equal(await node.run('CHECK DATABASE'), '')
  }
  assert.ok(layers > 40, `${layers} layers`)
})

test('L7, L8: during the merge, readers see the whole transaction, and only writers of its rows wait', async (t) => {
  const node = await open(t)
  const { answer } = await node.commit('UPDATE t SET k = 100 WHERE id <= 50')
  assert.equal(await node.run('SELECT k FROM t WHERE id = 50'), '100')
  assert.equal(await node.run('SELECT count(*) FROM t WHERE k = 100'), '50')
  const restore = lowerLimits(PLAIN)
  assert.equal(await node.run('INSERT INTO t VALUES (99, 99, 100)', 'UPDATE t SET k = 100 WHERE u = 51'), '')
  assert.equal(await node.run('BEGIN', 'DELETE FROM t WHERE id = 52', 'COMMIT'), '')
  const writes = [
    runAll(node.connect(), 'UPDATE t SET k = k + 1 WHERE id = 50'),
    runAll(node.connect(), 'BEGIN', 'UPDATE t SET k = k + 2 WHERE id = 49', 'COMMIT'),
    runAll(node.connect(), 'DELETE FROM t WHERE k = 100 AND id < 3'),
  ]
  await node.untilWaiting(3)
  node.merge()
  assert.deepEqual(await Promise.all([answer, ...writes]), ['', '', '', ''])
  restore()
  assert.equal(await node.run('SELECT id, k FROM t WHERE k > 100 ORDER BY id'), '49,102 50,101')
  node.assertNothingLeft()
})

for (const [cause, setup, lowered] of [
  ['its table is the source of a topic', 'CREATE TOPIC feed; ALTER TOPIC feed ADD SOURCE t ON INSERT', {}],
  ['it has used up its seeks', '', { sqlMergeSeeks: 1 }],
] as const) {
  test(`L7: a writer of other rows waits for the merge if ${cause}`, async (t) => {
    const node = await open(t, setup)
    const { answer } = await node.commit('UPDATE t SET k = 100 WHERE id <= 50')
    const restore = lowerLimits({ ...PLAIN, ...lowered })
    const insert = node.run('INSERT INTO t VALUES (99, 99, 100)')
    await node.untilWaiting(1)
    node.merge()
    assert.deepEqual([await answer, await insert], ['', ''])
    restore()
  })
}

test('L7: a writer passes the large rows of a layer, and waits for each of them', async (t) => {
  const node = await open(t, 'ALTER TABLE t ADD v text')
  const { answer } = await node.commit("UPDATE t SET v = repeat('x', 100000) WHERE id IN (10, 20)")
  const restore = lowerLimits(PLAIN)
  assert.equal(await node.run('UPDATE t SET k = 100 WHERE id IN (9, 15, 21)'), '')
  const update = node.run('UPDATE t SET k = length(v) WHERE id = 20 RETURNING k')
  await node.untilWaiting(1)
  node.merge()
  assert.deepEqual([await answer, await update], ['', '100000'])
  restore()
})

test('L7: a write whose search precedes a layer searches again, and does not wait', async (t) => {
  const node = await open(t, 'ALTER TABLE t ADD v int DEFAULT 0', 'UPDATE t SET v = 1 WHERE id = 60')
  const { group } = node.executor
  const { promise: held, resolve: hold } = Promise.withResolvers<() => void>()
  const execute = group.execute.bind(group)
  const sent = t.mock.method(group, 'execute', (...[command, ...rest]: Parameters<typeof execute>) =>
    command.spec === writePlanCommands.changeRows
      ? hold(() => execute(command, ...rest))
      : execute(command, ...rest),
  )
  let restore = lowerLimits(PLAIN)
  const update = node.run('UPDATE t SET k = 100 WHERE v = 1 RETURNING id')
  const send = await held
  sent.mock.restore()
  restore()
  const { answer } = await node.commit('UPDATE t SET v = 2 WHERE id <= 50')
  restore = lowerLimits(PLAIN)
  send()
  assert.equal(await update, '60')
  restore()
  node.merge()
  assert.equal(await answer, '')
})

test('L7: a parent cannot be deleted while its children are unmerged', async (t) => {
  const node = await open(t, 'CREATE TABLE c (id int PRIMARY KEY, parent int REFERENCES t)')
  const { answer } = await node.commit('INSERT INTO c SELECT n, n FROM generate_series(1, 30) n')
  const deletion = node.run('DELETE FROM t WHERE id = 30')
  await node.untilWaiting(1)
  node.merge()
  assert.deepEqual([await answer, await deletion], ['', '23503'])
})

test('L3: a layer waits for no other writer of its table, and a second layer follows the first', async (t) => {
  const node = await open(t)
  assert.equal(await node.run('BEGIN', 'UPDATE t SET k = 200 WHERE id > 50'), '')
  const { answer } = await node.commit('UPDATE t SET k = 100 WHERE id <= 50')
  const second = node.run('COMMIT')
  await node.untilWaiting(1)
  node.merge()
  assert.deepEqual([await answer, await second], ['', ''])
  assert.equal(await node.run('SELECT k, count(*) FROM t GROUP BY k ORDER BY k'), '100,50 200,10')
  node.assertNothingLeft()
})

test('L6: a layer without a changed row has a holder of its own', async (t) => {
  const node = await open(t, 'CREATE TABLE other (id int PRIMARY KEY)')
  const { engine } = node.executor
  // After a large commit, `_seq` is ahead of the clock.
  engine.tables.beginAfterRestore(realClock.wallMs() + 60_000, null)
  const first = await node.commit('INSERT INTO other VALUES (1)', 'DELETE FROM other')
  const second = await node.commit('UPDATE t SET k = 100')
  node.merge()
  assert.deepEqual([await first.answer, await second.answer], ['', ''])
  node.assertNothingLeft()
})

test('L6: a schema change waits for the merge', async (t) => {
  const node = await open(t)
  const { answer } = await node.commit('UPDATE t SET k = id + 100')
  const index = node.run('CREATE UNIQUE INDEX ON t (k)')
  await node.untilWaiting(1)
  node.merge()
  assert.deepEqual([await answer, await index], ['', ''])
  assert.equal(await node.run('INSERT INTO t VALUES (0, 0, 160)'), '23505')
})

test('L6: a commit that fails leaves nothing of its layer', async (t) => {
  const node = await open(
    t,
    'CREATE TABLE c (id int PRIMARY KEY, parent int REFERENCES t INITIALLY DEFERRED)',
  )
  assert.equal(
    await node.run('BEGIN', 'INSERT INTO c SELECT n, n FROM generate_series(1, 61) n', 'COMMIT'),
    '23503',
  )
  assert.equal(
    await node.run('BEGIN ISOLATION LEVEL SERIALIZABLE', 'SELECT count(id) FROM c', 'UPDATE t SET k = 0'),
    '',
  )
  assert.equal(await runAll(node.connect(), 'INSERT INTO c VALUES (1, NULL)'), '')
  node.executor.isRecording = true
  assert.equal(await node.run('COMMIT'), '40001')
  assert.ok(node.executor.seen.length > 3, 'the layer was staged')
  node.assertNothingLeft()
  assert.equal(await node.run('SELECT max(k) FROM t'), '6')
})

test('L6: the client is answered although the merge makes no progress', async (t) => {
  const node = await open(t)
  const { answer } = await node.commit('DELETE FROM t WHERE id > 1')
  assert.deepEqual([await answer, await node.run('SELECT id FROM t')], ['', '1'])
  assert.equal(node.executor.engine.layers.merging.length, 1)
})

test('L11: the saved state has the layers and their locks', async (t) => {
  const node = await open(t)
  const { engine } = node.executor
  const { answer } = await node.commit('UPDATE t SET k = 100')
  node.executor.mergeStep()
  const { merging } = engine.layers
  engine.load(engine.save())
  assert.deepEqual(engine.layers.merging, merging)
  node.merge()
  assert.deepEqual([await answer, await node.run('SELECT sum(k) FROM t')], ['', '6000'])
  node.assertNothingLeft()
})

test('F7: a layer checks the foreign keys that session_replication_role has deferred', async (t) => {
  const node = await open(t, 'CREATE TABLE child (id int PRIMARY KEY, t int REFERENCES t)')
  const orphan = ['BEGIN', 'SET LOCAL session_replication_role = replica', 'INSERT INTO child VALUES (1, 99)']
  assert.equal(await node.run(...orphan), '')
  assert.equal(await node.run('COMMIT'), '23503')
  assert.equal(await node.run(...orphan, 'INSERT INTO t VALUES (99)', 'COMMIT', 'TABLE child'), '1,99')
})
