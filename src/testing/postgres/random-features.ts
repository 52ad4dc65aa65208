/**
 * Optional features of the generated statements. Each seed turns on a few of them (swarm testing), so that every pair
 * often meets on one table.
 */

import type { SeededChoices } from '../random-choice.ts'
import { DIGITS, type RandomStatements, TABLE_NAMES } from './random-statements.ts'

type Generate = (random: SeededChoices, statements: RandomStatements) => string

interface Feature {
  readonly setUp?: readonly string[]
  readonly schemaChange?: Generate
  readonly write?: Generate
  readonly read?: Generate
}

export const POLICY_ROLE = 'tenant'
export const PARTITION_NAMES = ['r', 'r1', 'r2']

const PASS = "IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW"
const TRIGGER_BODIES = {
  audit: `INSERT INTO log VALUES (concat_ws(' ', TG_NAME, TG_TABLE_NAME, TG_OP, OLD::text, NEW::text)); ${PASS}`,
  stamp: "NEW.b := '7'; RETURN NEW",
  shift: 'NEW.id := ((NEW.id::text::int + 1) % 10)::text; RETURN NEW',
  skip: 'RETURN NULL',
  prune: 'DELETE FROM g WHERE id::text = NEW.id::text; RETURN NULL',
  tally: "EXECUTE format('INSERT INTO log SELECT sum(1) FROM %s', TG_RELID::regclass); RETURN NULL",
}

const features = {
  triggers: {
    setUp: [
      'CREATE TABLE log (entry text)',
      ...Object.entries(TRIGGER_BODIES).map(
        ([name, body]) =>
          `CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN ${body}; END$$`,
      ),
    ],
    schemaChange: changeTrigger,
  },
  gin: { setUp: ['CREATE EXTENSION btree_gin'], schemaChange: createGinIndex },
  policies: {
    setUp: [
      `CREATE ROLE ${POLICY_ROLE}`,
      `GRANT ALL ON DATABASE kvorum TO ${POLICY_ROLE}`,
      `GRANT ALL ON ALL TABLES IN SCHEMA public TO ${POLICY_ROLE}`,
      `GRANT ALL ON SEQUENCE s TO ${POLICY_ROLE}`,
      `ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO ${POLICY_ROLE}`,
    ],
    schemaChange: changePolicy,
  },
  partitions: {
    setUp: [
      'CREATE TABLE r (id int PRIMARY KEY, a int, b int) PARTITION BY RANGE (id)',
      'CREATE TABLE r1 PARTITION OF r FOR VALUES FROM (0) TO (5)',
      // Its columns are in another order than those of the parent.
      'CREATE TABLE r2 (b int, id int NOT NULL, a int)',
      'ALTER TABLE r ATTACH PARTITION r2 DEFAULT',
      'INSERT INTO r SELECT n, n / 2, 1 FROM generate_series(0, 8, 2) n',
    ],
    schemaChange: changePartitions,
  },
  spilling: { read: blockingQuery },
  /** Outside transaction blocks, a write of a few rows copies its table (P23). */
  large: {},
  temporary: { schemaChange: createTemporary },
  materialized: { schemaChange: changeMaterializedView, read: () => 'SELECT * FROM m' },
  merge: { write: merge },
  deferrable: {
    schemaChange(random, statements) {
      const t = statements.table()
      const timing = `DEFERRABLE INITIALLY ${random.pick(['DEFERRED', 'IMMEDIATE'])}`
      return `ALTER TABLE ${t.name} ADD CONSTRAINT k${random.below(6)} UNIQUE (${statements.names(t)}) ${timing}`
    },
  },
} satisfies Record<string, Feature>

export type SessionFeature = keyof typeof features
export const FEATURES: Readonly<Record<SessionFeature, Feature>> = features

function changeTrigger(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const name = `t${random.below(3)}`
  const update = random.pick(['UPDATE', 'UPDATE', `UPDATE OF ${statements.names(t)}`])
  const timing = random.pick(['BEFORE', 'AFTER'])
  const when = `ROW WHEN (${statements.condition(t, 'NEW')})`
  const create = (events: string, each: string, routine: string) => (): string =>
    `CREATE OR REPLACE TRIGGER ${name} ${events} ON ${t.name} FOR EACH ${each} EXECUTE FUNCTION ${routine}()`
  return random.weighted(
    [5, create(`${timing} INSERT OR DELETE OR ${update}`, 'ROW', 'audit')],
    [1, create(`${timing} INSERT OR ${update}`, when, 'audit')],
    [2, create(`${timing} INSERT OR DELETE OR TRUNCATE OR ${update}`, 'STATEMENT', 'audit')],
    [2, create(`BEFORE ${random.pick([update, `INSERT OR ${update}`])}`, 'ROW', 'stamp')],
    [2, create('BEFORE INSERT', when, random.pick(['skip', 'shift']))],
    [2, create('AFTER INSERT', 'ROW', random.pick(['prune', 'tally']))],
    [
      2,
      () =>
        `ALTER TABLE ${t.name} ${random.pick(['ENABLE', 'DISABLE'])} TRIGGER ${random.pick([name, 'USER'])}`,
    ],
    [1, () => `DROP TRIGGER ${name} ON ${t.name}`],
  )
}

function createGinIndex(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const keys = random
    .some(t.columns, 2)
    .map(({ name }) => random.pick([name, `(ARRAY[${name}])`, `to_tsvector('simple', ${name}::text)`]))
  const partial = random.chance(15) ? ` WHERE ${statements.column(t).name} IS NOT NULL` : ''
  return `CREATE INDEX i${random.below(8)} ON ${t.name} USING gin (${keys})${partial}`
}

function changePolicy(random: SeededChoices, statements: RandomStatements): string {
  const [t, o] = [statements.table(), statements.table()]
  const policy = `POLICY y${random.below(3)} ON ${t.name}`
  const rule = (): string =>
    random.chance(15)
      ? `(${statements.column(t).name}::text IN (SELECT o.${statements.column(o).name}::text FROM ${o.name} o))`
      : `((${statements.condition(t, t.name)}) IS NOT TRUE)`
  const create = `ALTER TABLE ${t.name} ENABLE ROW LEVEL SECURITY; CREATE ${policy}`
  const kind = random.pick(['PERMISSIVE', 'RESTRICTIVE'])
  return random.weighted(
    [6, () => `${create} USING ${rule()}${random.pick(['', ` WITH CHECK ${rule()}`])}`],
    [
      2,
      () => `CREATE ${policy} AS ${kind} FOR ${random.pick(['SELECT', 'UPDATE', 'DELETE'])} USING ${rule()}`,
    ],
    [1, () => `ALTER ${policy} USING ${rule()}`],
    [1, () => `DROP ${policy}`],
    [1, () => `ALTER TABLE ${t.name} DISABLE ROW LEVEL SECURITY`],
  )
}

function changePartitions(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const name = random.pick(['r1', 'r2', 'r1', 'r2', 'c', 'h'])
  const ranges = ["('0') TO ('5')", "('5') TO (MAXVALUE)", "('7') TO ('8')", "('9') TO (MAXVALUE)"]
  const bound = random.pick(['DEFAULT', ...ranges.map((range) => `FOR VALUES FROM ${range}`)])
  const like = `(LIKE ${t.name}${random.pick(['', ' INCLUDING ALL'])})`
  return random.weighted(
    [3, () => `CREATE TABLE ${name} PARTITION OF r ${bound}`],
    [6, () => `ALTER TABLE r ATTACH PARTITION ${name} ${bound}`],
    [2, () => `ALTER TABLE r DETACH PARTITION ${name}`],
    [1, () => `CREATE TABLE ${name} ${like}`],
    [
      1,
      () =>
        `CREATE TABLE h ${like} PARTITION BY LIST (${statements.column(t).name}); ` +
        `CREATE TABLE h1 PARTITION OF h FOR VALUES IN (NULL, ${DIGITS.slice(6)}); ` +
        `ALTER TABLE h ATTACH PARTITION ${t.name} DEFAULT`,
    ],
  )
}

/** A query whose operators keep their input, and so can spill. */
function blockingQuery(random: SeededChoices, statements: RandomStatements): string {
  const [t, o] = [statements.table(), statements.table()]
  const [own, other] = [`t.${statements.column(t).name}`, `o.${statements.column(o).name}`]
  const from = `FROM ${t.name} t, ${o.name} o`
  return random.pick([
    `SELECT DISTINCT t.*, ${other} ${from}`,
    `SELECT ${own}, count(DISTINCT ${other}) ${from} GROUP BY 1`,
    `SELECT ${own}, ${other}, rank() OVER (PARTITION BY ${own} ORDER BY ${other}) ${from} ORDER BY 1, 2`,
    `SELECT t::text, o.* FROM ${t.name} t FULL JOIN ${o.name} o ON ${own}::text = ${other}::text`,
    `SELECT ${own} ${from} ORDER BY 1 FOR UPDATE`,
    `SELECT ${own}::text ${from} EXCEPT ALL SELECT ${other}::text FROM ${o.name} o`,
  ])
}

function createTemporary(random: SeededChoices, statements: RandomStatements): string {
  const { name } = statements.table()
  const table = random.pick(TABLE_NAMES)
  const onCommit = `ON COMMIT ${random.pick(['PRESERVE ROWS', 'PRESERVE ROWS', 'DELETE ROWS', 'DROP'])}`
  return random.weighted(
    [4, () => `CREATE TEMP TABLE ${table} (LIKE ${name} INCLUDING ALL) ${onCommit}`],
    [4, () => `CREATE TEMP TABLE ${table} ${onCommit} AS SELECT * FROM ${name}`],
    [1, () => 'DISCARD TEMP'],
  )
}

function changeMaterializedView(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const excluded = statements.condition(t, 't')
  const query = `SELECT DISTINCT ${statements.names(t)} FROM ${t.name} t WHERE (${excluded}) IS NOT TRUE`
  const data = random.chance(10) ? ' WITH NO DATA' : ''
  return random.weighted(
    [4, () => `CREATE MATERIALIZED VIEW m (id) AS ${query}${data}`],
    [5, () => `REFRESH MATERIALIZED VIEW ${random.pick(['CONCURRENTLY m', `m${data}`, 'm'])}`],
    [1, () => `CREATE UNIQUE INDEX i${random.below(4)} ON m (id)`],
    [1, () => `CREATE INDEX i${random.below(4)} ON m USING gin ((ARRAY[id]))`],
    [1, () => 'DROP MATERIALIZED VIEW m'],
  )
}

function merge(random: SeededChoices, statements: RandomStatements): string {
  const [t, o] = [statements.table(), statements.table()]
  const on = `t.${statements.column(t).name}::text = o.${statements.column(o).name}::text`
  const set = random
    .some(t.columns, 2)
    .map((column) => `${column.name} = ${statements.value(column, o, 'o')}`)
  const clauses = [
    `MATCHED AND ${statements.condition(t, 't')} THEN ${random.pick(['DELETE', 'DELETE', 'DO NOTHING'])}`,
    `MATCHED AND ${statements.condition(o, 'o')} THEN UPDATE SET ${set}`,
    `NOT MATCHED THEN INSERT VALUES (${t.columns.map((column) => statements.value(column, o, 'o'))})`,
  ]
  return `MERGE INTO ${t.name} t USING ${o.name} o ON ${on} WHEN ${random.some(clauses, 3).join(' WHEN ')}`
}
