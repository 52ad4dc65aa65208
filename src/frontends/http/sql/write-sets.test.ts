/** Tests of HTTP requests that need a write set, through /v1/api/sql on one in-process node. */
import assert from 'node:assert/strict'
import { after, before, beforeEach, test } from 'node:test'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../../testing/frontends/real-clock.ts'
import type { EnvelopeError } from './envelope.ts'

interface Answer {
  readonly status: number
  readonly isReplay: boolean
  readonly results: readonly {
    readonly rows?: unknown[][]
    readonly row_count: number
    readonly message?: string
  }[]
  readonly error: EnvelopeError | null
}

const JOINED = 'UPDATE t SET n = t.n + u.step FROM u WHERE u.id = t.id'

let fixture: FrontendFixture

before(async () => {
  fixture = await openFixture({}, new FakeExecutor({ clock: realClock }))
})
after(() => fixture.close())
beforeEach(() =>
  fixture.sql(`DROP TABLE IF EXISTS t; DROP TABLE IF EXISTS u;
    CREATE TABLE t (id INT PRIMARY KEY, n INT CHECK (n >= 0)); INSERT INTO t VALUES (1, 10), (2, 20);
    CREATE TABLE u (id INT PRIMARY KEY, step INT); INSERT INTO u VALUES (1, 1)`),
)

async function post(sql: string, key = '', dialect = 'classic'): Promise<Answer> {
  const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/sql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(key && { 'idempotency-key': key }) },
    body: JSON.stringify({ sql, dialect }),
  })
  const isReplay = response.headers.get('idempotency-replayed') === 'true'
  return { ...((await response.json()) as Answer), status: response.status, isReplay }
}

async function rowsOf(sql: string): Promise<string> {
  const { results, error } = await post(sql)
  assert.equal(error, null)
  return results.flatMap(({ rows = [] }) => rows).join(' ')
}

for (const dialect of ['classic', 'postgres']) {
  test(`P11: a transaction in ${dialect} may join, read its own changes and change the schema`, async () => {
    const sql = `BEGIN; ${JOINED}; INSERT INTO t SELECT id + 2, n FROM t;
      CREATE TABLE v_${dialect} (id INT PRIMARY KEY);
      INSERT INTO v_${dialect} SELECT id FROM t; SELECT t.id, n FROM t JOIN v_${dialect} v ON v.id = t.id ORDER BY 1;`
    const failed = await post(`${sql} UPDATE t SET n = -1; COMMIT`, '', dialect)
    assert.deepEqual([failed.error?.sqlstate, failed.error?.effect], ['23514', 'none'])
    assert.match(failed.error?.message ?? '', /^Statement 7 failed/)
    for (const end of ['ROLLBACK', 'COMMIT']) {
      assert.equal(await rowsOf('SELECT id, n FROM t'), '1,10 2,20')
      const { results, error } = await post(`${sql} ${end}`, '', dialect)
      assert.equal(error, null)
      assert.equal(results.find(({ rows }) => rows)?.rows?.join(' '), '1,11 2,20 3,11 4,20')
    }
    assert.equal(await rowsOf(`SELECT count(*) FROM v_${dialect}`), '4')
  })
}

test('R13: copies of a request take effect once, and all get the first answer', async () => {
  const requests = [
    JOINED,
    `${JOINED} RETURNING n`,
    `BEGIN; ${JOINED}; SELECT n FROM t JOIN u USING (id); COMMIT`,
  ]
  for (const [at, sql] of requests.entries()) {
    const copies = await Promise.all([1, 2, 3].map(() => post(sql, `copy-${at}`)))
    copies.push(await post(sql, `copy-${at}`))
    assert.equal(copies.filter(({ isReplay }) => !isReplay).length, 1)
    for (const { results, error } of copies) assert.deepEqual([results, error], [copies[0]?.results, null])
    assert.equal(await rowsOf('SELECT n FROM t WHERE id = 1'), `${11 + at}`)
  }
})

test('R13: a statement that has changed nothing is not run again by a repeat', async () => {
  await post('DELETE FROM u')
  const first = await post(JOINED, 'nothing')
  await post('INSERT INTO u VALUES (1, 1)')
  assert.deepEqual((await post(JOINED, 'nothing')).results, first.results)
  assert.equal(await rowsOf('SELECT id, n FROM t'), '1,10 2,20')
})

test('P11: conflicts on a hot row are retried, and only the last attempt is reported', async () => {
  const answers = await Promise.all(Array.from({ length: 20 }, () => post(`${JOINED} RETURNING n`)))
  assert.deepEqual(
    answers.map(({ results, error }) => error ?? Number(results[0]?.rows?.join(' '))).sort(),
    Array.from({ length: 20 }, (_, at) => 11 + at),
  )
})

test('P17: requests are serializable, even if they write different rows', async () => {
  const insert = (id: number): string => `INSERT INTO u SELECT ${id}, 0 WHERE (SELECT count(*) FROM u) < 3`
  const answers = await Promise.all([2, 3, 4, 5, 6, 7].map((id) => post(insert(id))))
  assert.deepEqual(
    answers.flatMap(({ error }) => error ?? []),
    [],
  )
  assert.equal(await rowsOf('SELECT count(*) FROM u'), '3')
})

test('P11: writers of what a request only reads cannot starve it, and no lock outlives it', async () => {
  let isDone = false
  const write = async (): Promise<void> => {
    while (!isDone) await fixture.sql('UPDATE u SET step = step + 1')
  }
  const writers = [write(), write(), write()]
  const { error } = await post(
    'UPDATE t SET n = (SELECT step FROM u) WHERE pg_sleep(0.01) IS NOT NULL',
    '',
    'postgres',
  )
  isDone = true
  await Promise.all(writers)
  assert.equal(error, null)
  assert.deepEqual((await post('SELECT * FROM pg_locks', '', 'postgres')).results[0]?.rows, [])
})

test('EXECUTE AS USER changes the rows of that user, and is audited', async () => {
  await fixture.sql(`CREATE USER ann WITH PASSWORD 'a long Password 1' ROLE user;
    CREATE USER TABLE own (id INT PRIMARY KEY, n INT); EXECUTE AS USER 'ann' (INSERT INTO own VALUES (1, 0))`)
  const audited = async (): Promise<number> => Number(await rowsOf('SELECT count(*) FROM system.audit_log'))
  const earlier = await audited()
  await fixture.sql("EXECUTE AS USER 'ann' (UPDATE own SET n = (SELECT max(id) + 4 FROM own))")
  assert.equal(await audited(), earlier + 1)
  assert.equal(await rowsOf("EXECUTE AS USER 'ann' (SELECT id, n FROM own)"), '1,5')
  assert.equal(await rowsOf('SELECT id, n FROM own'), '')
})

test('P12: INSERT … SELECT sees the cascades of its transaction', async () => {
  await fixture.sql(`CREATE TABLE child (id INT PRIMARY KEY REFERENCES u ON DELETE CASCADE);
    INSERT INTO child VALUES (1);
    BEGIN; DELETE FROM u; INSERT INTO t SELECT id + 5, 0 FROM child; COMMIT`)
  const { error } = await post('INSERT INTO child VALUES (1)')
  assert.deepEqual([error?.code, error?.sqlstate, error?.effect], ['SQL_EXECUTION_ERROR', '23503', 'none'])
  assert.equal(await rowsOf('SELECT id, n FROM t'), '1,10 2,20')
})
