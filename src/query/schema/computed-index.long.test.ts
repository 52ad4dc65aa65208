/** Tests of indexes on gateway expressions (F16), whose fill a test can stop between computing and storing a batch. */

import assert from 'node:assert/strict'
import { afterEach, describe, test } from 'node:test'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { SeededRandom } from '../../lib/random.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { until } from '../../testing/live/live-node.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const ROWS = 30
const SCHEMA = [
  `CREATE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN -n + 0 / (n + 1); END $$`,
  `CREATE FUNCTION g(n int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN 'g' || n; END $$`,
  'CREATE TABLE t (id int PRIMARY KEY, n int, other int, body text)',
  `INSERT INTO t SELECT n, n, 0, 'cats ' || n FROM generate_series(1, ${ROWS}) n`,
]
const INDEXES = `SELECT indexrelid::regclass::text, indisvalid FROM pg_index
  WHERE indrelid = 't'::regclass AND NOT indisprimary ORDER BY 1`

const sessions: LocalSession[] = []
let restoreLimits = (): void => {}

afterEach(async () => {
  restoreLimits()
  for (const session of sessions.splice(0)) (await session.connection()).close()
})

class Client extends LocalSession {
  /** Sends the statements one by one. Returns the rows of the last, or the SQLSTATE of the first error. */
  async run(...statements: string[]): Promise<string> {
    let rows = ''
    for (const text of statements) {
      const answer = await this.query(text)
      if ('error' in answer) return `${answer.error.C}`
      rows = answer.rows.join(';')
    }
    return rows
  }

  /** Asserts that the index `i` on f(n) finds exactly the rows that have an `n`, and matches the stored values. */
  async verify(): Promise<void> {
    const search = 'SELECT id, n FROM t WHERE f(n) BETWEEN -999 AND 0 ORDER BY f(n), id LIMIT 999'
    assert.match(await this.run('SET enable_seqscan = off', `EXPLAIN ${search}`), /using index i /)
    assert.equal(
      await this.run(search),
      await this.run('SELECT id, n FROM t WHERE n >= 0 ORDER BY n DESC, id'),
    )
    if ((await this.connection()).status === 'idle') assert.equal(await this.run('CHECK DATABASE'), '')
  }
}

class FillNode extends SqlNode {
  /** The fill commands that wait. Null unless they have to. */
  held: (() => void)[] | null = null

  constructor() {
    super({ clock: realClock })
    const { executor } = this.withBackfill()
    const execute = executor.execute.bind(executor)
    executor.execute = (command, options, done) => {
      const send = (): void => execute(command, options, done)
      if (this.held !== null && command.spec === writePlanCommands.fillHidden) this.held.push(send)
      else send()
    }
  }

  connect(): Client {
    const client = new Client(this)
    sessions.push(client)
    return client
  }

  /** Stops the statement before it stores its first batch. The function that it returns gives the outcome. */
  async begin(text: string, client = this.connect()): Promise<() => Promise<string>> {
    this.held = []
    const outcome = client.run(text)
    await until(() => this.held?.length === 1)
    return () => {
      const held = this.held ?? []
      this.held = null
      for (const send of held) send()
      return outcome
    }
  }

  get hiddenColumns(): number {
    return this.table('t').columns.filter(({ isHidden, droppedIn }) => isHidden && droppedIn === 0).length
  }

  get firstRowSize(): number {
    const { from, to } = TableKeyspace.of(this.table('t'), '').range(kinds.row)
    return this.executor.store.range(from, to, 1, Number.POSITIVE_INFINITY)[0]?.value.length ?? 0
  }
}

/** A batch has seven rows. */
async function setUp(): Promise<{ node: FillNode; client: Client }> {
  const node = new FillNode()
  const client = node.connect()
  assert.equal(await client.run(...SCHEMA), '')
  restoreLimits = lowerLimits({ sqlChangedRows: 7 })
  return { node, client }
}

describe('F16: outside a transaction', { timeout: 60_000 }, () => {
  test('the table keeps its id, and each row its _seq', async () => {
    const { node, client } = await setUp()
    const { id, floorSeq } = node.table('t')
    const rows = await client.run('SELECT _seq, * FROM t')
    const words = "to_tsvector('english', body)"
    assert.equal(
      await client.run(`CREATE INDEX CONCURRENTLY w ON t USING gin (${words}) WHERE f(n) < -10`),
      '',
    )
    assert.deepEqual(client.notices, [])
    assert.equal(await client.run('CREATE INDEX i ON t (f(n), g(id))'), '')
    assert.deepEqual([node.table('t').id, node.table('t').floorSeq], [id, floorSeq])
    assert.equal(await client.run('SELECT _seq, * FROM t'), rows)
    const search = `SELECT count(*) FROM t WHERE ${words} @@ 'cat' AND f(n) < -10`
    assert.equal(await client.run(search), `${ROWS - 10}`)
    // An update that assigns no input moves the values from the trailer into the layout.
    assert.equal(await client.run('UPDATE t SET other = 1 WHERE id BETWEEN 8 AND 14', search), `${ROWS - 10}`)
    await client.verify()
  })

  test('P17: a snapshot from the time of the fill does not use the index after a change of its own', async () => {
    const { node, client } = await setUp()
    const finish = await node.begin('CREATE INDEX i ON t (f(n))')
    assert.equal(await client.run('BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT 1'), '1')
    assert.equal(await finish(), '')
    const search = 'SELECT id FROM t WHERE f(n) = -7'
    assert.equal(await client.run('CREATE INDEX ON t (other)', 'SET enable_seqscan = off', search), '7')
  })

  test('random writes and transactions during the fill never wait, and are all indexed', async () => {
    for (let seed = 1; seed <= 6; seed++) {
      restoreLimits()
      const { node, client } = await setUp()
      const random = new SeededRandom(seed)
      const write = (): string => {
        const [id, n] = [1 + random.below(ROWS + 5), random.below(99)]
        const writes = [
          `INSERT INTO t VALUES (${id}, ${n}) ON CONFLICT (id) DO UPDATE SET other = 2`,
          `UPDATE t SET n = nullif(${n}, ${n - (n % 5)}) WHERE id = ${id}`,
          `UPDATE t SET other = other + 1 WHERE id BETWEEN ${id} AND ${id + 2}`,
          `UPDATE t SET id = (SELECT min(id) - 1 FROM t) WHERE id = ${id}`,
          `DELETE FROM t WHERE id = ${id}`,
        ]
        return writes[random.below(writes.length)] as string
      }
      const builder = node.connect()
      const finish = await node.begin('CREATE INDEX CONCURRENTLY i ON t (f(n))', builder)
      assert.equal(await client.run(INDEXES), 'i,f')
      for (let batch = 0; batch < 3; batch++) {
        assert.equal(await client.run(write(), write(), write(), 'BEGIN', write(), write()), '')
        node.held?.shift()?.()
        await until(() => node.held?.length === 1)
        assert.equal((await builder.connection()).indexProgress?.done, 7 * (batch + 1))
        assert.equal(await client.run(write(), random.below(2) === 0 ? 'COMMIT' : 'ROLLBACK'), '')
      }
      assert.equal(await finish(), '')
      assert.equal(await client.run(INDEXES), 'i,t')
      await client.verify()
    }
  })

  test('a row that changes between its scan and its batch is left as it is', async () => {
    const { node, client } = await setUp()
    await client.run("UPDATE t SET body = repeat('x', 99) WHERE id = 1")
    const finish = await node.begin('CREATE INDEX CONCURRENTLY i ON t (f(n))')
    await client.run("UPDATE t SET body = '' WHERE id = 1")
    const size = node.firstRowSize
    assert.deepEqual([await finish(), node.firstRowSize], ['', size])
    await client.verify()
  })

  test('the fill begins after the transactions that have written without the values', async () => {
    const { node, client } = await setUp()
    await client.run('BEGIN', 'INSERT INTO t VALUES (0, 77)', 'UPDATE t SET n = 78 WHERE id = 1')
    const outcome = node.connect().run('CREATE INDEX CONCURRENTLY i ON t (f(n))')
    await until(() => node.executor.engine.locks.holders().some(({ waiting }) => waiting !== null))
    assert.equal(await client.run('COMMIT'), '')
    assert.equal(await outcome, '')
    await client.verify()
  })

  test('a failure leaves no index and no hidden column', async () => {
    const { node, client } = await setUp()
    await client.run('UPDATE t SET n = -1 WHERE id = 20')
    assert.equal(await client.run('CREATE INDEX CONCURRENTLY i ON t (f(n))'), '22012')
    assert.deepEqual([await client.run(INDEXES), node.hiddenColumns], ['', 0])
    assert.equal(
      await client.run('UPDATE t SET other = 1 WHERE id = 20', 'UPDATE t SET n = 3 WHERE id = 20'),
      '',
    )
    const duplicate = await client.query('CREATE UNIQUE INDEX CONCURRENTLY i ON t (f(n))')
    assert.match(JSON.stringify(duplicate), /"23505".*-3.*f\(n\)/)
    assert.deepEqual([await client.run(INDEXES), node.hiddenColumns], ['', 0])
    assert.equal(await client.run('DELETE FROM t WHERE id = 3', 'CREATE UNIQUE INDEX i ON t (f(n))'), '')
    assert.equal(await client.run('INSERT INTO t VALUES (0, 3)'), '23505')
    await client.verify()
  })

  test('it can be canceled, and a statement that waits for its name then takes it', async () => {
    const { node, client } = await setUp()
    const builder = node.connect()
    const finish = await node.begin('CREATE INDEX CONCURRENTLY i ON t (g(n))', builder)
    assert.equal(await client.run('BEGIN', 'CREATE INDEX IF NOT EXISTS i ON t (f(n))'), '55P03')
    const second = client.run('ROLLBACK', 'CREATE INDEX IF NOT EXISTS i ON t (f(n))')
    ;(await builder.connection()).cancel()
    assert.deepEqual([await finish(), await second, node.hiddenColumns], ['57014', '', 1])
    await client.verify()
  })

  for (const [change, outcome] of [
    ['ALTER TABLE t ADD more int DEFAULT 1, DROP other, ADD UNIQUE (id, n)', ''],
    ['ALTER TABLE t ALTER other TYPE text', ''],
    ['CREATE INDEX j ON t (g(n))', ''],
    ['BEGIN; CREATE INDEX j ON t (g(n)); COMMIT', ''],
    ['ALTER TABLE t RENAME n TO m; ALTER TABLE t RENAME m TO n', ''],
    ['TRUNCATE t; INSERT INTO t SELECT n, n FROM generate_series(1, 20) n', ''],
    ['DROP INDEX i', '40000'],
    ['ALTER TABLE t DROP n', '40000'],
    ['DROP FUNCTION f CASCADE', '40000'],
    ['DROP TABLE t; CREATE TABLE t (id int)', '40000'],
  ] as const)
    test(`during the fill: ${change}`, async () => {
      const { node, client } = await setUp()
      const finish = await node.begin('CREATE INDEX CONCURRENTLY i ON t (f(n))')
      const { held } = node
      node.held = null
      assert.equal(await client.run('DROP FUNCTION f'), '2BP01')
      assert.equal(await client.run(change), '')
      node.held = held
      assert.equal(await finish(), outcome)
      if (outcome === '') await client.verify()
      else assert.deepEqual([await client.run(INDEXES), node.hiddenColumns], ['', 0])
    })

  test('it starts again if the table has got a new id', async () => {
    const { node, client } = await setUp()
    restoreLimits()
    const { id } = node.table('t')
    const finish = await node.begin('CREATE INDEX CONCURRENTLY i ON t (f(n))')
    const load = 'INSERT INTO t SELECT n FROM generate_series(100, 5200) n'
    assert.equal(await client.run('BEGIN', 'TRUNCATE t', load, 'COMMIT'), '')
    assert.notEqual(node.table('t').id, id)
    assert.equal(await finish(), '')
    await client.verify()
  })

  test('a fill removes the values of dropped indexes', async () => {
    const { node, client } = await setUp()
    await client.run('CREATE INDEX i ON t (f(n))')
    const size = node.firstRowSize
    assert.equal(await client.run('DROP INDEX i', 'CREATE INDEX i ON t (f(n))'), '')
    assert.equal(node.firstRowSize, size)
  })
})

describe('F16: in a transaction', { timeout: 60_000 }, () => {
  test('committed rows and its own get their values, after other changes of the table', async () => {
    const { node, client } = await setUp()
    const { id } = node.table('t')
    const before = [
      'BEGIN',
      'UPDATE t SET n = -1 WHERE id = 2',
      'ALTER TABLE t ADD more int DEFAULT 5, DROP body',
      'UPDATE t SET n = 50 WHERE id = 2',
      'INSERT INTO t VALUES (0, 51)',
      'DELETE FROM t WHERE id = 3',
    ]
    const indexes = ['CREATE UNIQUE INDEX i ON t (f(n))', 'CREATE INDEX j ON t (g(more))']
    assert.equal(await client.run(...before, ...indexes, 'UPDATE t SET other = 1 WHERE id < 5'), '')
    await client.verify()
    assert.equal(await node.connect().run('SELECT count(body), sum(n) FROM t'), `${ROWS},465`)
    assert.equal(await client.run('COMMIT', "SELECT count(*) FROM t WHERE g(more) = 'g5'"), `${ROWS}`)
    assert.equal(node.table('t').id, id)
    await client.verify()
  })

  test('the values of a rolled back index are never read, and those before a savepoint stay', async () => {
    const { node, client } = await setUp()
    assert.equal(
      await client.run(
        'UPDATE t SET n = NULL WHERE id = 2',
        'BEGIN',
        'CREATE INDEX j ON t (f(id))',
        'ROLLBACK',
      ),
      '',
    )
    assert.equal(node.hiddenColumns, 0)
    await client.run('BEGIN', 'UPDATE t SET n = NULL WHERE id = 1', 'CREATE UNIQUE INDEX i ON t (f(n))')
    assert.equal(await client.run('SAVEPOINT s', 'DROP INDEX i', 'CREATE INDEX j ON t (g(n))'), '')
    assert.equal(await client.run('ROLLBACK TO s', 'COMMIT'), '')
    await client.verify()
  })

  test('a table that it has loaded', async () => {
    const { node, client } = await setUp()
    const load = 'INSERT INTO t SELECT n, n FROM generate_series(1, 60) n'
    await client.run('BEGIN', 'TRUNCATE t', load, 'UPDATE t SET n = 99 WHERE id = 1')
    assert.equal(await client.run('CREATE INDEX i ON t (f(n))', 'COMMIT', 'SELECT count(*) FROM t'), '60')
    assert.equal(node.hiddenColumns, 1)
    await client.verify()
  })

  test('the partitions of a table, and one that is attached later', async () => {
    const { node, client } = await setUp()
    const { id } = node.table('t')
    const outcome = await client.run(
      'CREATE TABLE whole (LIKE t) PARTITION BY RANGE (id)',
      'ALTER TABLE whole ATTACH PARTITION t FOR VALUES FROM (0) TO (100)',
      'CREATE INDEX ON whole (f(n))',
      'ALTER INDEX t_f_idx RENAME TO i',
      'CREATE TABLE rest (LIKE t)',
      'INSERT INTO rest VALUES (100, 7)',
      'ALTER TABLE whole ATTACH PARTITION rest DEFAULT',
      'SET enable_seqscan = off',
      'SELECT id FROM whole WHERE f(n) = -7 ORDER BY 1',
    )
    assert.deepEqual([outcome, node.table('t').id], ['7;100', id])
    await client.verify()
  })
})
