/** Tests of the grammar of queries: parentheses, sources in FROM, and GROUP BY. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parse } from './parse.ts'
import type { QueryBody, QuerySyntax, SelectSyntax, SourceSyntax } from './query-syntax.ts'

function queryOf(text: string): QuerySyntax {
  const statement = parse(text)[0]?.statement
  assert.ok(statement?.kind === 'select')
  return statement.query
}

function selectOf(text: string): SelectSyntax {
  const { body } = queryOf(text)
  assert.ok(body.kind === 'select')
  return body
}

/** Prints the outline of a query: its clauses and sources, without expressions. */
function outline(query: QuerySyntax): string {
  const tables = query.with.map(({ name, isMaterialized }) => `with ${name.text}:${isMaterialized} `)
  const ending = [query.order.length > 0 && ' order', query.limit && ' limit', query.withTies && ' ties']
  return [...tables, bodyOutline(query.body), ...ending.filter(Boolean)].join('')
}

function bodyOutline(body: QueryBody): string {
  if (body.kind === 'set') return `[${bodyOutline(body.left)} ${body.operator} ${bodyOutline(body.right)}]`
  return body.kind === 'select' && body.from !== null ? sourceOutline(body.from) : body.kind
}

function sourceOutline(source: SourceSyntax): string {
  const alias = source.alias === '' ? '' : ` as ${[source.alias, ...source.columns.map(({ text }) => text)]}`
  switch (source.kind) {
    case 'table':
      return source.table.name + alias
    case 'query':
      return `${source.isLateral ? 'lateral' : ''}(${outline(source.query)})${alias}`
    case 'function': {
      const defined = source.calls.flatMap(({ definitions }) => definitions)
      const columns = defined.map(({ name, type }) => `${name.text} ${type.name}`)
      return `${source.name}(${columns})${source.hasOrdinality ? '#' : ''}${alias}`
    }
    case 'vector search':
      return source.kind
    case 'join':
      return `{${sourceOutline(source.left)} ${source.join} ${sourceOutline(source.right)}}${alias}`
  }
}

describe('the grammar of queries', () => {
  test('clauses belong to the query that PostgreSQL gives them to', () => {
    const cases = {
      '(TABLE a ORDER BY 1 LIMIT 1) UNION (TABLE b LIMIT 2) ORDER BY 1':
        '[(a order limit) union (b limit)] order',
      'WITH w AS MATERIALIZED (SELECT 1) (TABLE a) UNION TABLE w': 'with w:true [a union w]',
      '(WITH w AS NOT MATERIALIZED (SELECT 1) TABLE w) EXCEPT TABLE w': '[(with w:false w) except w]',
      'WITH w AS (SELECT 1) (TABLE w LIMIT 1) ORDER BY 1': 'with w:null w order limit',
      '(TABLE a ORDER BY 1) FETCH FIRST 2 ROWS WITH TIES': 'a order limit ties',
      'SELECT * FROM ((TABLE a) UNION (TABLE b) LIMIT 1) x': '([a union b] limit) as x',
      'SELECT * FROM (((TABLE a)) x JOIN (TABLE b) y ON true) AS z (c, d)':
        '{(a) as x inner (b) as y} as z,c,d',
      'SELECT * FROM (((TABLE a) INTERSECT TABLE b) x CROSS JOIN c)': '{([a intersect b]) as x cross c}',
      'SELECT * FROM a, LATERAL ((TABLE b)) x': '{a cross lateral(b) as x}',
      'SELECT * FROM LATERAL pg_catalog.f(1) WITH ORDINALITY x (a, n)': 'f()# as x,a,n',
      'SELECT * FROM f(1) AS x (a INT, b TEXT)': 'f(a int,b text) as x',
    }
    for (const [text, expected] of Object.entries(cases)) assert.equal(outline(queryOf(text)), expected, text)
    const item = selectOf('SELECT (((TABLE a) LIMIT 1) UNION TABLE b)').items[0]?.expression
    assert.ok(item?.kind === 'subquery')
    assert.equal(outline(item.query), '[(a limit) union b]')
    for (const text of [
      '(TABLE a ORDER BY 1) ORDER BY 1',
      'TABLE a LIMIT 1 ORDER BY 1',
      'SELECT * FROM (a) x',
    ])
      assert.throws(() => parse(text), { code: 'SYNTAX' }, text)
  })

  test('grouping sets refer to the flat list of grouping expressions', () => {
    assert.equal(selectOf('SELECT 1 FROM t GROUP BY DISTINCT a, (b, c)').groupingSets, null)
    const { group, groupingSets } = selectOf(
      'SELECT 1 FROM t GROUP BY a, ROLLUP (b, (c, d)), GROUPING SETS ((), CUBE (e))',
    )
    assert.equal(group.length, 5)
    assert.deepEqual(groupingSets?.elements, [
      { kind: 'keys', keys: [0] },
      { kind: 'rollup', items: [[1], [2, 3]] },
      {
        kind: 'sets',
        elements: [
          { kind: 'keys', keys: [] },
          { kind: 'cube', items: [[4]] },
        ],
      },
    ])
  })

  test('positions in a list of keys are not cached as inputs', () => {
    for (const position of [1, 2]) {
      const [first] = selectOf(`SELECT a, b FROM t GROUP BY ROLLUP (${position}, a + 5)`).group
      assert.equal(first?.kind === 'ordinal' && first.number, position)
    }
  })
})
