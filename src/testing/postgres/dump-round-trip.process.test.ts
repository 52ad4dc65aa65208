/** A sample of the round trips of `npm run postgres:dumps`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { skipWithoutApplication } from '../programs/applications.ts'
import { DRIVERS } from '../programs/postgres/drivers.ts'
import { withPostgres } from '../programs/postgres/servers.ts'
import { functionsCalled, GOLDEN_POSTGRES_CALLS, goldenCalls } from '../sql/golden-calls.ts'
import { callSchema, generatedSchema, scriptSchema } from './dump-cases.ts'
import { roundTrip } from './dump-round-trip.ts'

const skip = skipWithoutApplication(
  must(
    DRIVERS.find(({ name }) => name === 'psql'),
    'psql',
  ),
)

const LENIENT = [
  "CREATE VIEW wide AS SELECT repeat('a', n), substring('abc' FROM n), lag(n, n) OVER () FROM (SELECT 2::bigint AS n)",
  "CREATE VIEW untyped AS SELECT '[1, 2]' ->> 1, mod('7', '2')",
  "CREATE VIEW text_path AS SELECT '[1]'::jsonb @? path FROM (SELECT '$[0]' AS path)",
  "CREATE TABLE paths (j jsonb, CHECK (j @? '$.k' AND jsonb_path_exists(j, '$.k'::text)))",
  'CREATE TABLE text_paths (j jsonb, p text, CHECK (j @? p), found bool GENERATED ALWAYS AS (j @? p) STORED)',
  'CREATE INDEX ON text_paths (jsonb_path_exists(j, p))',
  "INSERT INTO text_paths VALUES ('[1]', '$[0]')",
]

test('P25: a dump restores to the same meaning, into Kvorum and into PostgreSQL', { skip }, () =>
  withPostgres(async (postgres) => {
    const calls = new Map(
      goldenCalls(GOLDEN_POSTGRES_CALLS).map(({ encoded, text }) => [functionsCalled(encoded)[0], text]),
    )
    const { relations, differences } = await roundTrip(
      [
        ...scriptSchema('view-changes.sql'),
        ...LENIENT.map((statement) => ({ statement, isLenient: true })),
        ...generatedSchema(1, 50),
        ...callSchema([...calls.values()], 10),
      ],
      postgres,
    )
    assert.deepEqual(differences, [])
    assert.ok(relations > calls.size + 80, `only ${relations} tables and views were created`)
  }),
)
