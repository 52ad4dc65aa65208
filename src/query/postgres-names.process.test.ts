/** P26: each name in the lists of a real PostgreSQL server works or is refused. None is reported as unknown. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../testing/extended.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'
import { answerLines } from '../testing/postgres/scripts.ts'
import type { WireAnswer, WireClient } from '../testing/postgres/wire-client.ts'

/** A NULL of a type, or of one that fits if it is polymorphic. */
const SAMPLE = `CREATE FUNCTION sample(type oid) RETURNS text RETURN 'NULL::' || CASE
  WHEN type::regtype::text ~ '^any.*multirange' THEN 'int4multirange'
  WHEN type::regtype::text ~ '^any.*range' THEN 'int4range'
  WHEN type::regtype::text ~ '^any(compatible)?array' THEN 'int[]'
  WHEN type = 'anyenum'::regtype THEN 'mood'
  WHEN type::regtype::text ~ '^"?any' THEN 'int'
  ELSE format_type(type, -1) END`

interface NameList {
  /** A query that returns a statement for each name. */
  readonly statements: string
  readonly atLeast: number
  /** What must equal PostgreSQL's if the statement works. */
  readonly same?: 'column names' | 'rows'
}

const LISTS: Readonly<Record<string, NameList>> = {
  'relations and their columns': {
    statements: `SELECT format('SELECT * FROM %s LIMIT 1', oid::regclass) FROM pg_class WHERE relkind IN ('r', 'v')`,
    atLeast: 200,
    same: 'column names',
  },
  settings: {
    statements: `SELECT unnest(ARRAY[format('SHOW %s', name), format('SET LOCAL %s = %L', name, setting)]) FROM pg_settings`,
    atLeast: 700,
  },
  types: {
    statements: `SELECT format('SELECT NULL::%s.%I', typnamespace::regnamespace, typname) FROM pg_type WHERE oid < 16384`,
    atLeast: 600,
  },
  'OIDs of types': {
    statements: `SELECT format('SELECT %L::regtype::oid, %s::regtype::text', oid::regtype, oid) FROM pg_type
      WHERE oid < 10000 AND typrelid = 0 AND typname !~ '^_pg_'`,
    atLeast: 170,
    same: 'rows',
  },
  functions: {
    statements: `SELECT format('SELECT %s.%I(%s)%s WHERE false', pronamespace::regnamespace, proname,
        CASE WHEN prokind = 'a' AND n = 0 THEN '*' ELSE array_to_string(args[:direct], ', ') END,
        CASE WHEN prokind = 'w' THEN ' OVER ()'
          WHEN aggkind <> 'n' THEN ' WITHIN GROUP (ORDER BY ' || args[n] || ')' END)
      FROM pg_proc LEFT JOIN pg_aggregate ON aggfnoid = oid,
        generate_series(pronargs - pronargdefaults, pronargs::int) AS n,
        LATERAL (SELECT CASE WHEN aggkind <> 'n' THEN aggnumdirectargs ELSE n END AS direct,
          ARRAY(SELECT CASE WHEN at = 1 AND proname ~ 'populate_record' THEN 'NULL::pg_am'
              WHEN proname = 'pg_collation_for' THEN 'NULL::text'
              ELSE sample(CASE WHEN at = pronargs AND provariadic <> 0 THEN provariadic ELSE type END) END
            FROM unnest(proargtypes) WITH ORDINALITY AS a (type, at)) AS args) AS call
      WHERE oid < 16384 AND (proname !~ 'build_object' OR n % 2 = 0)`,
    atLeast: 3_000,
  },
  operators: {
    statements: `SELECT format('SELECT %s %s %s', CASE WHEN oprleft <> 0 THEN sample(oprleft) END,
      oprname, sample(oprright)) FROM pg_operator`,
    atLeast: 750,
  },
  casts: {
    statements: `SELECT format('SELECT %s::%s', sample(castsource), casttarget::regtype) FROM pg_cast`,
    atLeast: 200,
  },
  'zone abbreviations': {
    statements: `SELECT format('SELECT timestamptz %L', '2024-05-06 12:00 ' || abbrev) FROM pg_timezone_abbrevs`,
    atLeast: 190,
    same: 'rows',
  },
}

function summaryOf(answer: WireAnswer, same: NameList['same']): string {
  if ('error' in answer || same === 'rows') return answerLines('', answer).join()
  // pg_stat_activity has a column of our own.
  return `${answer.columns?.map(({ name }) => name).filter((name) => name !== 'node')}`
}

async function differences(postgres: WireClient, ours: LocalSession, list: NameList): Promise<string[]> {
  const listed = await postgres.query(list.statements)
  assert.ok('rows' in listed && listed.rows.length >= list.atLeast, JSON.stringify(listed).slice(0, 200))
  const found: string[] = []
  for (const text of listed.rows.map(String)) {
    const answer = await ours.query(text)
    if ('error' in answer ? answer.error.C === '0A000' : list.same === undefined) continue
    const [actual, expected] = [answer, await postgres.query(text)].map((each) => summaryOf(each, list.same))
    if (actual !== expected) found.push(`${text}: ${actual} instead of ${expected}`)
  }
  return found
}

test('P26: no name of PostgreSQL looks like a typing error', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  await server.withDatabase(async (postgres) => {
    const ours = new LocalSession()
    for (const session of [postgres, ours]) await session.query("CREATE TYPE mood AS ENUM ('calm')")
    await postgres.query(SAMPLE)
    for (const [title, list] of Object.entries(LISTS))
      await t.test(title, async () => {
        const found = await differences(postgres, ours, list)
        server.assertNoDifference(found.join('\n'))
      })
  })
})
