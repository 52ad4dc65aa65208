/** A sample of the round trips of `npm run tool -- postgres-dumps`. */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { extendedTest as test } from '../extended.ts'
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
  'CREATE VIEW scaled AS SELECT id::text FROM (VALUES (1)) a (id) JOIN (VALUES (1.0)) b (id) USING (id)',
  "CREATE VIEW wide AS SELECT repeat('a', n), substring('abc' FROM n), lag(n, n) OVER () FROM (SELECT 2::bigint AS n)",
  "CREATE VIEW untyped AS SELECT '[1, 2]' ->> 1, mod('7', '2')",
  "CREATE VIEW text_path AS SELECT '[1]'::jsonb @? path FROM (SELECT '$[0]' AS path)",
  "CREATE TABLE paths (j jsonb, CHECK (j @? '$.k' AND jsonb_path_exists(j, '$.k'::text)))",
  'CREATE TABLE text_paths (j jsonb, p text, CHECK (j @? p), found bool GENERATED ALWAYS AS (j @? p) STORED)',
  'CREATE INDEX ON text_paths (jsonb_path_exists(j, p))',
  "INSERT INTO text_paths VALUES ('[1]', '$[0]')",
]

/** PostgreSQL's own dumps of these views change their meaning. */
const HARD_TO_PRINT = [
  'CREATE EXTENSION citext',
  'CREATE TABLE senders (id integer, mail citext)',
  'CREATE TABLE readers (id bigint, mail citext)',
  "INSERT INTO senders VALUES (1, 'Ann'), (2, 'bob'), (3, 'Cy')",
  "INSERT INTO readers VALUES (1, 'ANN'), (2, 'Bob'), (4, 'di')",
  'CREATE VIEW joined AS SELECT mail, s.id FROM senders s JOIN readers USING (mail)',
  'CREATE VIEW merged AS SELECT j.* FROM (senders NATURAL FULL JOIN readers) j (a) LEFT JOIN readers USING (mail)',
  "CREATE VIEW compared AS SELECT (mail, id) < ('ANN', 1) a, (mail, id) IS DISTINCT FROM ('BOB', 2) b FROM senders",
  'CREATE VIEW whole AS SELECT to_jsonb(j) FROM (senders NATURAL FULL JOIN readers) j',
  'CREATE VIEW listed AS SELECT id FROM senders WHERE (mail, id) IN (SELECT mail, id FROM readers)',
  "CREATE VIEW untyped_item AS SELECT 'all' a, 'all'::text b FROM senders GROUP BY ROLLUP ('all'::text)",
  "CREATE VIEW second_item AS SELECT 'all'::text a, 'all' b FROM senders GROUP BY ROLLUP (b)",
]

const COLLATED = [
  "CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)",
  'CREATE DOMAIN swedish AS text COLLATE "sv-x-icu"',
  `CREATE TABLE words (a text COLLATE caseless UNIQUE, b swedish, c text CHECK (c COLLATE "en-x-icu" < 'm'))`,
  'CREATE INDEX ON words (c COLLATE caseless, lower(c) COLLATE "C")',
  "INSERT INTO words VALUES ('Ann', 'Åsa', 'É'), ('bob', 'Zoe', 'a')",
  `CREATE VIEW collated AS SELECT a = 'ANN' AS same, b > 'z' AS late, c COLLATE "en-x-icu" < 'f' AS early FROM words`,
]

/** The calls of the extensions' functions come from the golden calls. */
const PAIRS_AND_PATHS = [
  'CREATE EXTENSION hstore',
  'CREATE EXTENSION ltree',
  `CREATE TABLE tree (path ltree PRIMARY KEY CHECK (path ~ 'top.*'), links ltree[], tags hstore DEFAULT 'a=>NULL',
    color text GENERATED ALWAYS AS (tags['color']) STORED)`,
  'CREATE INDEX ON tree USING gist (path)',
  "CREATE INDEX ON tree USING gist (links) WHERE tags ? 'color'",
  'CREATE INDEX ON tree USING gin (tags)',
  "INSERT INTO tree VALUES ('top.a', '{top,top.b}', 'color=>red')",
  "CREATE VIEW tagged AS SELECT key, %% tags a, hstore(tree) h, links ?@ 'b' l FROM tree, each(tags) WHERE path <@ 'top'",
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
        ...[...HARD_TO_PRINT, ...COLLATED, ...PAIRS_AND_PATHS].map((statement) => ({ statement })),
        ...generatedSchema(1, 50),
        ...callSchema([...calls.values()], 10),
      ],
      postgres,
    )
    assert.deepEqual(differences, [])
    assert.ok(relations > calls.size + 80, `only ${relations} tables and views were created`)
  }),
)
