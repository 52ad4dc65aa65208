/** Tests of the console's logic that needs no browser: its SQL on an in-process node, its files and its key tree. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Principal, ROOT } from '../../api/execute.ts'
import { type RunText, readRelation, readRelations } from '../../console/model/catalog.ts'
import { cellText } from '../../console/model/cell-text.ts'
import { KeyTree } from '../../console/model/key-tree.ts'
import { readPrivileges } from '../../console/model/privileges.ts'
import { resultFile } from '../../console/model/result-file.ts'
import { accessNote, canDelete } from '../../console/model/row-access.ts'
import { type RowFilter, rowQueryOf, whereParam } from '../../console/model/row-query.ts'
import { countRows, deleteRows, insertRow, readAgain, readPage, updateRow } from '../../console/model/rows.ts'
import { jsonTokens } from '../../console/text/json.ts'
import { must } from '../../lib/assert.ts'
import { FIXTURE_CODE } from '../postgres/fixture-code.ts'
import { TYPE_SAMPLES } from '../postgres/type-samples.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { textRunnerOn } from './text-runner.ts'

async function open(setup: string, table = 't') {
  const node = new SqlNode().withBackfill()
  const runAs = (principal: Principal): RunText => textRunnerOn(node, principal)
  const run = runAs(ROOT)
  const sql = (text: string) => run({ sql: text, params: [] })
  await sql(setup)
  const relation = must(await readRelation(run, 'postgres', { schema: 'public', table }), table)
  const page = async (params = {}) => (await readPage(run, relation, rowQueryOf(params))).rows
  const cells = async (params = {}) => (await page(params)).map((row) => row.cells)
  const first = async () => must((await page())[0], 'row')
  return { node, run, runAs, sql, relation, page, cells, first }
}

test('the structure of a relation has its triggers, functions and types', async () => {
  const { run, relation: view } = await open(`${FIXTURE_CODE}; CREATE VIEW t AS SELECT code.ranking() AS r`)
  const table = must(await readRelation(run, 'postgres', { schema: 'code', table: 'tasks' }), 'table')
  assert.deepEqual(
    table.triggers.map(({ name, isEnabled }) => `${name} ${isEnabled}`),
    ['noted true', 'paused false'],
  )
  assert.deepEqual(
    [table, view].map(({ functions, types }) => [
      ...functions.map(({ name }) => name),
      ...types.map(({ definition }) => definition),
    ]),
    [
      ['code.note()', 'integer DEFAULT 1 CHECK (VALUE > 0) CHECK (VALUE < 9) NOT VALID'],
      ['code.ranking(code.state,numeric)', '(rank bigint, task code.tasks)'],
    ],
  )
})

test('a composite value with NULL fields is not shown as NULL', async () => {
  const { cells } = await open(`CREATE TYPE pair AS (a int, b int); CREATE TABLE t (p pair);
    INSERT INTO t VALUES ('(1,)'), ('(,)'), (NULL)`)
  assert.deepEqual((await cells()).flat(), ['(1,)', '(,)', null])
})

test('partitioned tables and materialized views are listed, with their structure and grants', async () => {
  const { run, sql, relation, cells, first } =
    await open(`CREATE TABLE t (k int, v text) PARTITION BY LIST (k);
    CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); CREATE TABLE t2 PARTITION OF t DEFAULT;
    INSERT INTO t VALUES (1, 'a'), (2, 'a'); CREATE MATERIALIZED VIEW m AS TABLE t`)
  const read = async (table: string) =>
    must(await readRelation(run, 'postgres', { schema: 'public', table }), table)
  assert.deepEqual(
    (await readRelations(run)).map(({ table }) => table),
    ['m', 't', 't1', 't2'],
  )
  assert.deepEqual(
    relation.partitioning.map(({ table, definition }) => `${table} ${definition}`),
    ['t PARTITION BY LIST (k)', 't1 FOR VALUES IN (1)', 't2 DEFAULT'],
  )
  assert.deepEqual(
    (await read('t2')).partitioning.map(({ table }) => table),
    ['t', 't2'],
  )
  assert(await updateRow(run, relation, await first(), [['v', 'b']]))
  assert.deepEqual((await cells({ sort: 'k' })).flat(), ['1', 'b', '2', 'a'])
  assert.match(accessNote(await read('m')), /REFRESH/)
  await sql('CREATE ROLE reader; GRANT SELECT ON t, m TO reader')
  assert.deepEqual(
    (await readPrivileges(run, 'reader')).map(([kind, name]) => `${kind} ${name}`),
    ['materialized view m', 'table t'],
  )
})

describe('the rows of a table', () => {
  test('values of every type are written and read exactly, also as keys', async () => {
    const keys = {
      bigint: '9223372036854775807',
      numeric: '12345678901234567890.100',
      timestamptz: '0044-03-15 23:59:59.000001+00 BC',
      bytea: '\\x00ff',
      real: '0.1',
      'char(4)': 'ab  ',
      boolean: 'true',
      text: `'; --\\${'é'.repeat(300)}`,
    }
    const others = {
      float8: '-0',
      json: '{"n":  9007199254740993}',
      'text[]': '{"",NULL,"a b"}',
      varchar: '',
      date: null,
    }
    const all = Object.entries({ ...keys, ...others })
    const { run, relation, cells, first } =
      await open(`CREATE TABLE t (${all.map(([type]) => `"${type}" ${type}`)},
      PRIMARY KEY (${Object.keys(keys).map((type) => `"${type}"`)}))`)
    await insertRow(run, relation, all)
    assert(await updateRow(run, relation, await first(), all))
    assert.deepEqual(await cells({ sort: 'json' }), [all.map(([, value]) => value)])
    assert.equal(await deleteRows(run, relation, [await first()]), 1)
  })

  test('names and filters stay text', async () => {
    const name = 'a"; DROP TABLE t; --'
    const { run, relation, cells } = await open(
      `CREATE TABLE "T ""$1" ("a""; DROP TABLE t; --" text DEFAULT 'x%''', concat int)`,
      'T "$1',
    )
    await insertRow(run, relation, [])
    await insertRow(run, relation, [[name, 'xy']])
    const filters: RowFilter[] = [
      [name, 'contains', "X%'"],
      ['concat', 'is null', ''],
    ]
    assert.deepEqual(await cells({ where: whereParam(filters), sort: name }), [["x%'", null]])
    assert.equal(await countRows(run, relation, filters), 1)
    await assert.rejects(cells({ sort: '1; --' }), /no column/)
    for (const where of ['[["concat","= 1 OR 1 =","1"]]', '[["concat","constructor",""]]', '{'])
      assert.throws(() => rowQueryOf({ where }), /malformed/)
  })

  test('without a primary key, one of two equal rows is changed, and only once', async () => {
    const { run, relation, cells, first } = await open(
      'CREATE TABLE t (a int); INSERT INTO t VALUES (1), (1)',
    )
    const seen = await first()
    assert(await updateRow(run, relation, seen, [['a', '2']]))
    assert(!(await updateRow(run, relation, seen, [['a', '3']])))
    assert.equal(await readAgain(run, relation, seen), null)
    assert.deepEqual(await cells({ sort: 'a' }), [['1'], ['2']])
  })

  test("another's change is neither overwritten nor deleted", async () => {
    const { run, sql, relation, page, cells } =
      await open(`CREATE TABLE t (a int, b int, c text, PRIMARY KEY (b, a));
      INSERT INTO t VALUES (1, 1), (1, 2), (2, 1), (2, 2)`)
    const seen = await page()
    const stale = must(seen[0], 'row')
    await sql("UPDATE t SET c = 'theirs' WHERE a = 1 AND b = 1")
    assert(!(await updateRow(run, relation, stale, [['c', 'mine']])))
    assert.equal(await deleteRows(run, relation, seen), 0)
    assert.equal(await deleteRows(run, relation, seen.slice(1, 3)), 2)
    assert.deepEqual(await cells(), [
      ['1', '1', 'theirs'],
      ['2', '2', null],
    ])
    assert.deepEqual((await readAgain(run, relation, stale))?.cells, ['1', '1', 'theirs'])
  })

  test('pages of equal values do not overlap, and large values are cut', async () => {
    const { run, relation, cells, first } = await open(`CREATE TABLE t (id int PRIMARY KEY, a int, j jsonb);
      INSERT INTO t SELECT i, 0 FROM generate_series(1, 30) i;
      UPDATE t SET j = jsonb_build_array(repeat('a', 700000), repeat('b', 700000)) WHERE id = 1`)
    const ids = (await cells({ sort: 'a', desc: '1', size: '25', page: '2' })).map(([id]) => id)
    assert.deepEqual(ids, ['5', '4', '3', '2', '1'])
    const row = await first()
    assert.deepEqual([row.cut, row.cells[2]?.length], [[2], 201])
    assert.equal((await readAgain(run, relation, row, Number.POSITIVE_INFINITY))?.cells[2]?.length, 1_400_008)
  })

  test('a dropped column is left out, and filters match the text that the grid shows', async () => {
    const { relation, cells } = await open(`CREATE TABLE t (gone int, ip inet, j jsonb, b boolean);
      ALTER TABLE t DROP COLUMN gone; INSERT INTO t VALUES ('10.0.0.1', '"a"', true), (NULL, NULL, NULL)`)
    const shown = ['10.0.0.1', '"a"', 'true']
    for (const [at, { name }] of relation.columns.entries()) {
      for (const pattern of [`${shown[at]}`, '%'])
        assert.deepEqual(await cells({ where: whereParam([[name, 'like', pattern]]) }), [shown])
    }
  })

  test('the catalog gives keys, kinds and privileges', async () => {
    const { node, run, runAs, relation } = await open(`CREATE TYPE e AS ENUM ('z', 'a');
      CREATE TABLE p (x int, y int, PRIMARY KEY (y, x)) WITH (ACCESS_LEVEL = 'public');
      CREATE TABLE t (a int, b int, c e, d int GENERATED ALWAYS AS (a) STORED, FOREIGN KEY (b, a) REFERENCES p);
      CREATE VIEW v AS SELECT a FROM t; CREATE TABLE hides (_seq int)`)
    assert.deepEqual(
      relation.references.map((link) => [link.columns, link.otherColumns]),
      [
        [
          ['b', 'a'],
          ['y', 'x'],
        ],
      ],
    )
    assert.deepEqual([relation.columns[2]?.choices, relation.columns[3]?.isGenerated], [['z', 'a'], true])
    await node.rows(`CREATE USER ann WITH PASSWORD 'a long password'; CREATE USER TABLE u (id INT PRIMARY KEY);
      CREATE STREAM TABLE s (a INT) WITH (TTL_SECONDS = 60)`)
    const hers = runAs(await node.principalOf('ann'))
    const about = async (runner: RunText, table: string) => {
      const found = await readRelation(runner, 'postgres', { schema: 'public', table })
      return found && `${found.kind} ${canDelete(found) ? 'rw' : 'ro'}`
    }
    const ofRoot = await Promise.all(['v', 'hides', 'u', 's'].map((table) => about(run, table)))
    assert.deepEqual(ofRoot, ['view ro', 'table ro', 'user table rw', 'stream table rw'])
    const ofAnn = await Promise.all(['p', 't', 'u'].map((table) => about(hers, table)))
    assert.deepEqual(ofAnn, ['table ro', null, 'user table rw'])
    assert.deepEqual(
      (await readRelations(hers)).map(({ table }) => table),
      ['p', 's', 'u'],
    )
  })
})

test('files keep values exact, and formulas are counted or escaped', () => {
  const columns = [
    { name: 'n', type: 'BigInt' },
    { name: 'n', type: 'Text' },
    { name: 'j', type: 'Json' },
  ]
  const rows = [
    ['-9223372036854775808', '=1,"', '[1.10]'],
    [null, '', null],
  ]
  const text = (format: 'csv' | 'spreadsheet' | 'json') =>
    resultFile({ columns, rows }, format).parts.join('')
  assert.equal(text('csv'), 'n,n,j\n-9223372036854775808,"=1,""",[1.10]\n,"",\n')
  assert.equal(text('spreadsheet'), `\ufeffn,n,j\n'-9223372036854775808,"'=1,""",'[1.10]\n,"",\n`)
  const [, line] = resultFile({ columns, rows: [['501', '00501', null]] }, 'spreadsheet').parts
  assert.equal(line, "501,'00501,\n")
  assert.equal(resultFile({ columns, rows }, 'csv').formulas, 1)
  assert(text('json').includes('{"n": -9223372036854775808, "n_2": "=1,\\"", "j": [1.10]}'))
  assert.deepEqual(JSON.parse(text('json'))[1], { n: null, n_2: '', j: null })
  assert.equal(cellText({ name: '', type: 'Date' }, -719_163), '0001-12-31 BC')
})

test('highlighting keeps every character, also of broken JSON', () => {
  const text = '{"a\\"": [-1.5e3, "b", null], nonsense "open\\\n'
  const tokens = jsonTokens(text)
  assert.equal(tokens.map(([token]) => token).join(''), text)
  assert.deepEqual(
    tokens.flatMap(([, kind]) => kind ?? []),
    ['name', 'number', 'string', 'literal', 'string'],
  )
})

test('the key tree skips large folders, and finds every key when they are opened', async () => {
  const numbered = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at}`)
  const keys = ['', 'a', 'a:', ...numbered('a:b/', 3_000), 'a:c', 'one:key', ...numbered('\xff:', 700)].sort()
  let pages = 0
  const tree = new KeyTree('', async (start, end, limit) => {
    pages++
    const found = keys.filter((key) => key >= start && (end === undefined || key < end))
    return found.slice(0, limit).map((key) => [key, true] as const)
  })
  await tree.more('')
  const outline = tree
    .childrenOf('')
    .map((node) => ('keys' in node ? `${node.path} ${node.isPartial}` : node.path))
  assert.deepEqual([outline, pages], [['', 'a', 'a: true', 'one:key', '\xff: true'], 3])
  const walk = async (folder: string): Promise<string[]> => {
    while (tree.hasMore(folder)) await tree.more(folder)
    const found: string[] = []
    for (const node of tree.childrenOf(folder))
      found.push(...('keys' in node ? await walk(node.path) : [node.path]))
    return found
  }
  assert.deepEqual(await walk(''), keys)
  assert(tree.isComplete)
})

test('F17: values of the types that JSON lacks are added, filtered and edited as text', async () => {
  const columns = TYPE_SAMPLES.map(([type], at) => `c${at} ${type}`)
  const { run, relation, first, cells } = await open(
    `CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION ltree; CREATE EXTENSION vector;
      CREATE TABLE t (${columns})`,
  )
  const values = TYPE_SAMPLES.map(([, text], at) => [`c${at}`, text] as const)
  await insertRow(run, relation, values)
  assert.ok(await updateRow(run, relation, await first(), values))
  const where = whereParam(values.map(([name, text]) => [name, '=', text]))
  assert.deepEqual(await cells({ where }), [values.map(([, text]) => text)])
})
