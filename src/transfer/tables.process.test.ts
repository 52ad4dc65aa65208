/**
 * Tests of row export and import round trips in every format, with DuckDB as the Parquet oracle. All share one node.
 */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { after, before, describe, test } from 'node:test'
import { askDuckDb, skipWithoutDuckDb } from '../testing/duckdb.ts'
import type { TestCluster } from '../testing/processes/cluster.ts'
import { openSharedCluster } from '../testing/processes/shared-cluster.ts'
import { BadInput } from './bad-input.ts'
import type { ImportOptions } from './options.ts'
import { inferSchema } from './tables/schema-inference.ts'
import { TransferStats } from './task.ts'
import { errorsOf, testContext, Workbench } from './testing/workbench.ts'

const file = (size: number): string =>
  JSON.stringify({ id: '1', sub: 'f0001', name: 'a.png', size, mime: 'image/png', sha256: '0'.repeat(64) })

/** A column of each type, with its values in rows 1 to 3. Row 4 is NULL. */
const COLUMNS: Readonly<Record<string, readonly [string, string, string, string]>> = {
  flag: ['BOOLEAN', 'true', 'false', 'true'],
  small: ['SMALLINT', '-32768', '0', '7'],
  whole: ['INT', '2147483647', '-1', '1000'],
  big: ['BIGINT', '-9223372036854775808', '9007199254740993', '0'],
  single: ['FLOAT', '0.1', 'NaN', '3e38'],
  wide: ['DOUBLE', '-0', '-Infinity', '1.234'],
  price: ['DECIMAL(38, 10)', '-1234567890123456789012345678.0123456789', '0', '1.5'],
  cents: ['DECIMAL(9, 3)', '1.234', '-0.001', '0'],
  words: ['TEXT', '', '\uFEFF Zoë; "😀", it\'s\r\n\\N \0', '\\N'],
  short: ['VARCHAR(3)', 'äöü', 'N/A', ' '],
  doc: ['JSON', '{"a":  [1.10, 12345678901234567890]}', 'null', '{\n  "b": "}"\n}'],
  said: ['JSON', '"text"', '5', '[]'],
  upload: ['FILE', file(0), file(1), ` ${file(2)}`],
  raw: ['BYTES', '\\x00ff', '\\x', '\\x5b315d'],
  stamp: ['TIMESTAMP', '2024-02-29 23:59:59.999999', '0044-03-15 12:00:00 BC', '9999-12-31 00:00:00.000001'],
  moment: ['DATETIME', '2024-01-01 00:00:00+05:30', '1969-12-31 23:59:59.5Z', '1970-01-01'],
  day: ['DATE', '2024-02-29', '0001-01-01', '1970-01-01'],
  clock: ['TIME', '23:59:59.000001', '00:00', '12:30'],
  uid: ['UUID', '0190a0c4-7b1e-7000-8000-00000000beef', 'f'.repeat(32), '0'.repeat(32)],
  vector: ['EMBEDDING(2)', '[0.1, -2]', '[0, 0]', '[1e-30, 3e38]'],
}
const NAMES = Object.keys(COLUMNS)
const DEFINITION = Object.entries(COLUMNS).map(([name, [type]]) => `${name} ${type}`)

let cluster: TestCluster
let bench: Workbench

before(async () => {
  cluster = await openSharedCluster(1)
  bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
  await bench.sql(`CREATE SCHEMA t; CREATE TABLE t.every (${DEFINITION})`)
  for (const row of [1, 2, 3]) {
    const values = Object.values(COLUMNS).map((column) => column[row] ?? '')
    await bench.sql(`INSERT INTO t.every VALUES (${values.map((_, at) => `$${at + 1}`)})`, ...values)
  }
  await bench.sql('INSERT INTO t.every DEFAULT VALUES')
})
after(() => cluster.close())

const everything = (table: string): Promise<unknown> =>
  bench.sql(`SELECT ${NAMES.map((name) => `CAST(${name} AS TEXT)`)} FROM ${table}`)
const typesOf = async (table: string): Promise<string[]> =>
  (await bench.sql(`DESCRIBE ${table}`)).map(
    ([name, , , type, , isKey]) => `${name} ${type}${isKey ? ' KEY' : ''}`,
  )

describe('export, then import', () => {
  for (const format of ['csv', 'tsv', 'jsonl', 'parquet', 'parquet.gz']) {
    test(`is the identity for every type of column, as ${format}`, async () => {
      const table = `t.copy_${format.replace('.', '_')}`
      await bench.sql(`CREATE TABLE ${table} (${DEFINITION})`)
      await bench.export(`every.${format}`, { table: 't.every' })
      assert.deepEqual(
        errorsOf(await bench.import(bench.path(`every.${format}`), { table, dryRun: true })),
        [],
      )
      assert.deepEqual(errorsOf(await bench.import(bench.path(`every.${format}`), { table })), [])
      assert.deepEqual(await everything(table), await everything('t.every'))
    })
  }

  test('as SQL makes the same tables, with their rules, indexes and rows of any size', async () => {
    await bench.sql(`CREATE SCHEMA k;
      CREATE TABLE k."Order" (id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, "select" TEXT NOT NULL DEFAULT 'a;b',
        n INT UNIQUE CHECK (n IN (1, 2) OR n > 5), ok BOOLEAN CHECK (ok), at TIMESTAMP DEFAULT NOW())
        WITH (ACCESS_LEVEL = 'PUBLIC');
      CREATE INDEX by_time ON k."Order" (at, n); CREATE USER TABLE k.notes (id INT PRIMARY KEY);
      INSERT INTO k.notes VALUES (1); INSERT INTO k."Order" (n) VALUES (1)`)
    await bench.sql('INSERT INTO k."Order" ("select") VALUES ($1)', "it's;\n".repeat(200_000))
    const wanted = await everything('t.every')
    assert.match(
      (await bench.export('all.sql')).warnings.join(),
      /Only the current user's rows are exported .*: k.notes/,
    )
    assert.match(bench.read('all.sql'), /id BIGINT NOT NULL GENERATED ALWAYS AS IDENTITY/)
    await bench.sql('DROP NAMESPACE k CASCADE; DROP NAMESPACE t CASCADE')
    for (const dryRun of [true, false]) {
      assert.deepEqual(errorsOf(await bench.import(bench.path('all.sql'), { dryRun })), [])
    }
    await bench.export('again.sql')
    assert.ok(bench.read('again.sql') === bench.read('all.sql'))
    assert.deepEqual(await everything('t.every'), wanted)
    await assert.rejects(bench.sql('INSERT INTO k."Order" (n) VALUES (3)'), /CHECK constraint/)
    assert.equal((await bench.sql('SHOW INDEXES FROM k."Order"')).length, 2)
  })

  test('goes through pages, by a key of several columns and by none', async () => {
    const lines = Array.from(
      { length: 2_500 },
      (_, n) => `${Math.floor(n / 900)},k${1_000 + Math.floor(n / 7)},${n}\n`,
    )
    const content = `a,b,c\n${lines.join('')}`
    for (const [table, primaryKey] of [
      ['t.keyed', ['a', 'b', 'c']],
      ['t.keyless', []],
    ] as const) {
      await bench.import(bench.write('pages.csv', content), { table, create: true, primaryKey })
      assert.equal((await bench.export('pages.csv', { table, force: true })).written, 2_500)
      assert.ok(bench.read('pages.csv') === content, table)
    }
  })

  test('of a query has the cells of the table, and takes nothing that writes', async () => {
    const names = NAMES.filter((name) => name !== 'single' && name !== 'wide')
    await bench.sql(`CREATE TABLE t.asked (${DEFINITION})`)
    await bench.export('asked.jsonl', { query: `SELECT ${names} FROM t.every` })
    await bench.import(bench.path('asked.jsonl'), { table: 't.asked' })
    assert.deepEqual(
      await bench.sql(`SELECT ${names} FROM t.asked`),
      await bench.sql(`SELECT ${names} FROM t.every`),
    )
    await assert.rejects(bench.export('no.csv', { query: 'DELETE FROM t.every' }), /requires a single SELECT/)
  })
})

describe('an import of rows', () => {
  const table = 't.items'
  const items = (): Promise<unknown> => bench.sql(`SELECT id, name, price, CAST(day AS TEXT) FROM ${table}`)
  const load = async (name: string, content: string, options: ImportOptions = {}): Promise<string[]> =>
    errorsOf(await bench.import(bench.write(name, content), { table, ...options }))
  const recreate = (): Promise<unknown> =>
    bench.sql(`DROP TABLE IF EXISTS ${table}; CREATE TABLE ${table}
      (id INT PRIMARY KEY, name TEXT NOT NULL DEFAULT 'none', price DOUBLE CHECK (price > 0), day DATE)`)

  test('stops at the row that the cluster refuses, with all in front of it written and nothing behind', async () => {
    await recreate()
    const content = `id,price\n${Array.from({ length: 1_500 }, (_, n) => `${n},${n === 1_234 ? -1 : 1}\n`).join('')}`
    const summary = await bench.import(bench.write('items.csv', content), { table })
    assert.match(errorsOf(summary).join(), /^1236: CHECK constraint violation/)
    assert.deepEqual([summary.written, summary.stopped?.resume_at], [1_234, 1_236])
    assert.deepEqual(await bench.sql(`SELECT COUNT(*), MAX(id) FROM ${table}`), [['1234', 1_233]])
  })

  test('in a dry run tells what the types, the rules and the rows that exist refuse', async () => {
    await recreate()
    await bench.sql(`INSERT INTO ${table} (id) VALUES (1)`)
    const content = 'id;price;day\n1;;\n2;1,5;\n3.000;;\n4;;31/13/2024\n5;-1;\n;;2024-01-01\n6;2;2024-01-01\n'
    assert.deepEqual(await load('items.csv', content, { dryRun: true }), [
      "2: Primary key violation: value '1' already exists in column 'id'",
      '3: column price: "1,5" is not a valid DOUBLE',
      '4: column id: "3.000" is ambiguous: it could be 3 or 3000',
      '5: column day: "31/13/2024" is not a valid DATE',
      "6: CHECK constraint violation: a row of 'items' violates 'items_price_check'",
      '7: column id is NOT NULL but has no value',
    ])
    assert.deepEqual(await items(), [[1, 'none', null, null]])
    assert.deepEqual(await load('items.csv', 'id,nmae\n1,a\n'), ['1: t.items has no column "nmae"'])
  })

  test('reads numbers and dates as it is told', async () => {
    await recreate()
    const options = { decimal: 'comma', dateOrder: 'dmy', null: 'NA' } as const
    assert.deepEqual(await load('items.csv', 'ID;Price;Day\n1.000;1.234,5;01.02.2024\n2;NA;\n', options), [])
    assert.deepEqual(await items(), [
      [2, 'none', null, null],
      [1_000, 'none', 1_234.5, '2024-02-01'],
    ])
  })

  test('keeps rows that exist, or replaces the columns that it has, in the order of the file', async () => {
    await recreate()
    await load('items.csv', 'id,name,price\n1,old,9\n')
    const content = '{"id":1,"name":"a"}\n{"id":2,"name":"b"}\n{"id":2,"name":"c"}\n{"price":3,"id":2}\n'
    const { written, skipped } = await bench.import(bench.write('items.jsonl', content), {
      table,
      onConflict: 'skip',
    })
    assert.deepEqual([written, skipped], [1, 3])
    assert.deepEqual(await items(), [
      [1, 'old', 9, null],
      [2, 'b', null, null],
    ])
    await load('items.jsonl', content, { onConflict: 'replace' })
    assert.deepEqual(await items(), [
      [1, 'a', 9, null],
      [2, 'c', 3, null],
    ])
  })

  test('makes a table whose types change no value', async () => {
    const content = `ID,Zip_Code,n,When,ok,Amount,us,long,fine
1,00123,1,2024-01-01,true,"1,5",01/02/2024,1.5,0.30000000000000004
2,12345,2.5,2024-01-01 10:00,FALSE,2,,12345678901234567,99999999999999.999\n`
    assert.deepEqual(await load('new.csv', content, { table: 'fresh.a', create: true, dryRun: true }), [])
    await assert.rejects(typesOf('fresh.a'))
    assert.deepEqual(await load('new.csv', content, { table: 'fresh.a', create: true }), [])
    assert.equal(
      (await typesOf('fresh.a')).join(', '),
      'id BIGINT KEY, zip_code TEXT, n DOUBLE, when TIMESTAMP, ok BOOLEAN, amount TEXT, us TEXT, ' +
        'long DECIMAL(38, 1), fine DECIMAL(38, 17)',
    )
    await load('new.jsonl', '{"a":"1","b":1}\n{"a":"2","c":{"d":[]}}\n', { table: 'fresh.b', create: true })
    assert.deepEqual(await typesOf('fresh.b'), ['a TEXT', 'b BIGINT', 'c JSON'])
  })

  test('holds the rows behind those that it has guessed by to their types', async () => {
    const names = ['n', 'filler']
    const batches = [
      [{ position: 1, names, cells: ['1', Buffer.allocUnsafe(16 * 2 ** 20)] }],
      ['2', '007'].map((cell, at) => ({ position: 2 + at, names, cells: [cell, null] })),
    ]
    const file = { names, namesAt: 0, rows: Readable.from(batches) }
    const task = { ...testContext(), tally: new TransferStats() }
    const source = { task, input: { isArray: false }, file, options: {} }
    const { rows } = await inferSchema(source, { namespace: 't', name: 'guessed' })
    const errors = (await Readable.from(rows).toArray()).flat().filter((row) => row instanceof BadInput)
    assert.match(
      errors.map(({ position, message }) => `${position}: ${message}`).join(),
      /^3: column n: "007" does not fit BIGINT, the type inferred from the first rows$/,
    )
  })

  test('tells of rows that are passed over as empty', async () => {
    await recreate()
    const { warnings } = await bench.import(bench.write('gaps.csv', 'id,price\n1,2\n\n,\n'), { table })
    assert.match(warnings.join(), /Skipped empty rows.*: line 4$/)
  })

  test('of SQL takes the rows of pg_dump, and says what to do with other dumps', async () => {
    await recreate()
    const dumped = async (content: string, dryRun = false): Promise<string[]> =>
      errorsOf(await bench.import(bench.write('dump.sql', content), { dryRun }))
    const insert = `INSERT INTO ${table} VALUES (1, '\nCOPY a FROM stdin;\n');`
    const head =
      "--\n\n\\restrict k\n\nSET row_security = off;\nSELECT pg_catalog.set_config('search_path', '', false);"
    assert.deepEqual(await dumped(`${head}\n${insert}\n--\n\n\\unrestrict k\n\n`), [])
    assert.deepEqual(await items(), [[1, '\nCOPY a FROM stdin;\n', null, null]])
    assert.match(`${await dumped('-- MySQL dump 10.13\n')}`, /^1: MySQL dumps are not supported/)
    assert.deepEqual(await dumped(`BEGIN;\nDELETE FROM ${table};\n`, true), [
      '1: the transaction has no COMMIT',
    ])
  })

  test('of SQL names the line of the statement and of its fault', async () => {
    await recreate()
    const content = `USE t;\n-- items\nINSERT INTO items (id) VALUES (1); INSERT INTO items (id) VALUES (2);
CREATE TABLE made (n INT);\nINSERT INTO made VALUES (1),\n  ('x');\nINSERT INTO items (id, price) VALUES (3, -1);
SELEC 1;\nINSERT INTO items (id) VALUES (4)`
    const path = bench.write('some.sql', content)
    for (const options of [{ dryRun: true }, { maxErrors: 3 }]) {
      const errors = errorsOf(await bench.import(path, options)).join('\n')
      assert.match(errors, /^5: line 6: .*"x".*\n7: CHECK constraint.*\n8: .*SELEC.*$/)
      assert.equal((await bench.sql(`SELECT id FROM ${table}`)).join(), 'dryRun' in options ? '' : '1,2,4')
    }
  })
})

describe('Parquet', { skip: skipWithoutDuckDb() }, () => {
  test('that is written here has the same values in DuckDB, and makes the same table again', async () => {
    await bench.export('judged.parquet', { table: 't.every' })
    const names = [
      'big',
      'single',
      'price',
      'cents',
      'short',
      'raw',
      'stamp',
      'day',
      'clock',
      'uid',
      'vector',
    ]
    const [row] = askDuckDb(
      `SELECT ${names.map((name) => `${name}::TEXT AS ${name}`)} FROM '${bench.path('judged.parquet')}'`,
    )
    assert.deepEqual(row, {
      ...Object.fromEntries(names.map((name) => [name, COLUMNS[name]?.[1]])),
      raw: '\\x00\\xFF',
      vector: '[0.1, -2.0]',
    })
    await bench.import(bench.path('judged.parquet'), { table: 't.judged', create: true })
    assert.equal(`${await typesOf('t.judged')}`, `${await typesOf('t.every')}`.replace('VARCHAR(3)', 'TEXT'))
  })

  for (const codec of ['snappy', 'gzip', 'brotli', 'zstd']) {
    test(`of DuckDB is read exactly, with ${codec}`, async () => {
      const path = bench.path(`${codec}.parquet`)
      askDuckDb(`COPY (SELECT n::INT AS id, 18446744073709551615::UBIGINT AS huge, 0.1::FLOAT AS single,
        -12345678901234567890.12::DECIMAL(30, 2) AS price, TIMESTAMP_NS '2024-01-02 03:04:05.678901234' AS stamp,
        'text ' || n AS words, [1.10::DECIMAL(4, 2), NULL] AS list,
        {'day': DATE '2024-01-02', 'in': [[1], []]} AS nested,
        MAP {'k': 9007199254740993} AS pairs, NULLIF(n, 2500)::SMALLINT AS gap FROM range(2501) t(n))
        TO '${path}' (COMPRESSION ${codec}, ROW_GROUP_SIZE 2048)`)
      const summary = await bench.import(path, { table: `t.${codec}`, create: true, resumeAt: 2_000 })
      assert.deepEqual([errorsOf(summary), summary.written], [[], 502])
      const items = 'huge, single, price, CAST(stamp AS TEXT), words, list, nested, pairs, gap'
      assert.deepEqual(await bench.sql(`SELECT ${items} FROM t.${codec} WHERE id = 2500`), [
        [
          ...[
            '18446744073709551615',
            0.1,
            '-12345678901234567890.12',
            '2024-01-02 03:04:05.678901',
            'text 2500',
          ],
          ...['[1.10,null]', '{"day":"2024-01-02","in":[[1],[]]}', '{"k":9007199254740993}', null],
        ],
      ])
    })
  }

  test('P3: --create puts a table of public into default, where both dialects find it', async () => {
    for (const n of [1, 2]) {
      const summary = await bench.import(bench.write('public.csv', `n\n${n}\n`), {
        table: 'public.items',
        create: true,
      })
      assert.deepEqual(errorsOf(summary), [])
    }
    for (const table of ['public.items', 'items'])
      assert.deepEqual(await bench.sql(`SELECT n FROM ${table} ORDER BY n`), [['1'], ['2']])
  })
})
