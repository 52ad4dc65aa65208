/**
 * Optional features of the generated statements. Each seed turns on a few of them (swarm testing), so that every pair
 * often meets on one table.
 */

import type { SeededChoices } from '../random-choice.ts'
import { RandomArrays, RandomJson } from './random-forms.ts'
import { DIGITS, type RandomStatements, TABLE_NAMES } from './random-statements.ts'

type Generate = (random: SeededChoices, statements: RandomStatements) => string

interface Feature {
  /** The oldest major version of PostgreSQL that can serve as the reference. */
  readonly version?: number
  /** It is left out if the seed has triggers. */
  readonly avoidsTriggers?: boolean
  readonly setUp?: readonly string[]
  readonly schemaChange?: Generate
  readonly write?: Generate
  readonly read?: Generate
}

export const POLICY_ROLE = 'tenant'
const VIEW_NAMES = ['w', 'w1']
/** The relations of features on which all statements work. */
export const FEATURE_RELATIONS = ['r', 'r1', 'r2', 'q', 'q1', 'q2', ...VIEW_NAMES]

const PASS = "IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW"
const TRIGGER_BODIES = {
  audit: `INSERT INTO log VALUES (concat_ws(' ', TG_NAME, TG_TABLE_NAME, TG_OP, OLD::text, NEW::text)); ${PASS}`,
  stamp: "NEW.b := '7'; RETURN NEW",
  shift: 'NEW.id := ((NEW.id::text::int + 1) % 10)::text; RETURN NEW',
  skip: 'RETURN NULL',
  prune: 'DELETE FROM g WHERE id::text = NEW.id::text; RETURN NULL',
  tally: "EXECUTE format('INSERT INTO log SELECT sum(1) FROM %s', TG_RELID::regclass); RETURN NULL",
  transition: `
    IF TG_OP <> 'INSERT' THEN INSERT INTO log SELECT concat_ws(' ', TG_NAME, TG_OP, 'old', o::text) FROM olds o; END IF;
    IF TG_OP <> 'DELETE' THEN INSERT INTO log SELECT concat_ws(' ', TG_NAME, TG_OP, 'new', n::text) FROM news n; END IF;
    INSERT INTO log VALUES (concat_ws(' ', TG_NAME, TG_TABLE_NAME, TG_OP)); RETURN NULL`,
}
const CREATE_LOG = 'CREATE TABLE log (entry text)'
/** The objects that the features with triggers share. */
const TRIGGER_SCHEMA = [
  CREATE_LOG,
  ...Object.entries(TRIGGER_BODIES).map(
    ([name, body]) => `CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN ${body}; END$$`,
  ),
]

const features = {
  triggers: {
    setUp: TRIGGER_SCHEMA,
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
  transitions: { setUp: TRIGGER_SCHEMA, schemaChange: createTransitionTrigger },
  views: {
    setUp: ['CREATE VIEW w AS SELECT b, id, a FROM g WHERE id < 7'],
    schemaChange: changeView,
    write: (random, statements) => statements.write(random.pick([...statements.views, statements.table()])),
  },
  viewTriggers: {
    setUp: [...TRIGGER_SCHEMA, 'CREATE VIEW w1 AS SELECT id, a, b FROM c WHERE id > 0'],
    schemaChange: changeViewTrigger,
    write: (random, statements) => statements.write(random.pick([...statements.views, statements.table()])),
  },
  hashes: {
    setUp: [
      'CREATE TABLE q (id int, a bigint, b text) PARTITION BY HASH (b, id)',
      'CREATE TABLE q1 PARTITION OF q FOR VALUES WITH (MODULUS 2, REMAINDER 0)',
      'CREATE TABLE q2 (b text, id int, a bigint)',
      'ALTER TABLE q ATTACH PARTITION q2 FOR VALUES WITH (MODULUS 2, REMAINDER 1)',
      'INSERT INTO q SELECT n, n / 2, n % 3 FROM generate_series(0, 6) n',
    ],
    schemaChange: changeHashPartitions,
  },
  exclusion: { setUp: ['CREATE EXTENSION btree_gist'], schemaChange: addExclusion },
  systemColumns: { write: writeBySystemColumn },
  aggregates: {
    setUp: [
      "CREATE FUNCTION joined(text, anyelement) RETURNS text LANGUAGE sql AS $$SELECT concat($1, '.', $2)$$",
      "CREATE FUNCTION added(int, int) RETURNS int STRICT LANGUAGE plpgsql AS 'BEGIN RETURN $1 + $2; END'",
      "CREATE AGGREGATE chain (anyelement) (SFUNC = joined, STYPE = text, INITCOND = '')",
      'CREATE AGGREGATE total (int) (SFUNC = added, STYPE = int)',
      'CREATE AGGREGATE gather (anycompatible) (SFUNC = array_append, STYPE = anycompatiblearray)',
    ],
    schemaChange: replaceAggregate,
    read: aggregateQuery,
  },
  arrays: {
    setUp: [
      'CREATE TABLE grid (id int PRIMARY KEY, cells int[])',
      'CREATE INDEX ON grid (cells)',
      'CREATE INDEX ON grid USING gin (cells)',
      "INSERT INTO grid VALUES (0, NULL), (1, '{}'), (2, '{1,2}'), (3, '{{1,2},{3,NULL}}'), (4, '{{1},{2}}')",
    ],
    write: writeArray,
    read: (random) =>
      `SELECT * FROM grid WHERE cells ${random.pick(['=', '<', '>=', '@>', '<@', '&&'])} ` +
      `${new RandomArrays(random, 'int').array(0)} ORDER BY cells, id`,
  },
  json: { version: 18, read: jsonQuery },
  rowVersions: {
    version: 18,
    write: (random, statements) =>
      statements.write(
        random.pick([...statements.views, statements.table(), statements.table()]),
        rowVersions(random),
      ),
  },
  mergeBySource: { version: 18, write: (random, statements) => merge(random, statements, true) },
  /** Triggers see the value of a virtual column here, and NULL in PostgreSQL. */
  virtual: { version: 18, avoidsTriggers: true, schemaChange: addVirtualColumn },
} satisfies Record<string, Feature>

export type SessionFeature = keyof typeof features
export const FEATURES: Readonly<Record<SessionFeature, Feature>> = features

/** The features of one seed. */
export function chooseFeatures(random: SeededChoices, version: number): SessionFeature[] {
  const chosen = (Object.keys(FEATURES) as SessionFeature[]).filter(
    (name) => random.chance(40) && (FEATURES[name].version ?? 0) <= version,
  )
  return chosen.filter((name) => !FEATURES[name].avoidsTriggers || !hasTriggers(chosen))
}

export function hasTriggers(names: readonly SessionFeature[]): boolean {
  return names.some((name) => FEATURES[name].setUp?.includes(CREATE_LOG))
}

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

function merge(random: SeededChoices, statements: RandomStatements, hasNewClauses = false): string {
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
  if (hasNewClauses)
    clauses.push(
      `NOT MATCHED BY SOURCE AND ${statements.condition(t, 't')} THEN ${random.pick(['DELETE', 'DO NOTHING'])}`,
      `NOT MATCHED BY SOURCE AND ${statements.condition(t, 't')} THEN UPDATE ${statements.assignments(t)}`,
    )
  const returning = hasNewClauses
    ? random.pick(['', ' RETURNING *', `${rowVersions(random)}, merge_action()`])
    : ''
  return `MERGE INTO ${t.name} t USING ${o.name} o ON ${on} WHEN ${random.some(clauses, 4).join(' WHEN ')}${returning}`
}

function rowVersions(random: SeededChoices): string {
  return random.pick([
    ' RETURNING old.*, new.*',
    ' RETURNING old::text, new::text, t.*',
    ' RETURNING WITH (OLD AS was, NEW AS now) was IS NULL, (SELECT now.id), was.id IS DISTINCT FROM now.id',
  ])
}

function createTransitionTrigger(random: SeededChoices, statements: RandomStatements): string {
  const [event, tables] = random.pick([
    ['INSERT', 'NEW TABLE news'],
    ['UPDATE', 'OLD TABLE olds NEW TABLE news'],
    ['DELETE', 'OLD TABLE olds'],
  ])
  return (
    `CREATE OR REPLACE TRIGGER u${random.below(4)} AFTER ${event} ON ${statements.table().name} ` +
    `REFERENCING ${tables} FOR EACH ${random.pick(['STATEMENT', 'STATEMENT', 'ROW'])} EXECUTE FUNCTION transition()`
  )
}

function changeView(random: SeededChoices, statements: RandomStatements): string {
  const name = random.pick(VIEW_NAMES)
  const t = random.pick([...statements.views.filter((view) => view.name !== name), statements.table()])
  const computed = random.chance(20) ? `, (${statements.column(t).name} IS NULL)::int AS z` : ''
  const columns = random.pick(['*', statements.names(t)]) + computed
  const filter = random.pick([
    '',
    ` WHERE (${statements.condition(t, 't')}) IS NOT TRUE`,
    ' WHERE id IS NOT NULL',
  ])
  const level = random.pick(['LOCAL', 'CASCADED'])
  const query = `SELECT ${columns} FROM ${t.name} t${filter}${random.pick(['', ` WITH ${level} CHECK OPTION`])}`
  return random.weighted(
    [5, () => `DROP VIEW IF EXISTS ${name} CASCADE; CREATE VIEW ${name} AS ${query}`],
    [1, () => `ALTER VIEW ${name} ALTER ${statements.column(t).name} SET DEFAULT ${random.pick(DIGITS)}`],
    [1, () => `ALTER VIEW ${name} ${random.pick([`SET (check_option = ${level})`, 'RESET (check_option)'])}`],
  )
}

function changeViewTrigger(random: SeededChoices): string {
  const [view, name] = [random.pick([...VIEW_NAMES, 'w1']), `t${random.below(3)}`]
  const events = random.some(['INSERT', 'UPDATE', 'DELETE'], 3).join(' OR ')
  const create = (timing: string, on: string, each: string, routine: string) => (): string =>
    `CREATE OR REPLACE TRIGGER ${name} ${timing} ${on} ON ${view} FOR EACH ${each} EXECUTE FUNCTION ${routine}()`
  return random.weighted(
    [4, create('INSTEAD OF', events, 'ROW', 'audit')],
    [2, create('INSTEAD OF', 'INSERT OR UPDATE', 'ROW', random.pick(['stamp', 'shift', 'skip']))],
    [2, create(random.pick(['BEFORE', 'AFTER']), events, 'STATEMENT', 'audit')],
    [1, () => `DROP TRIGGER ${name} ON ${view}`],
  )
}

function changeHashPartitions(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const name = random.pick(['q1', 'q2'])
  const modulus = random.pick([1, 2, 2, 3, 4])
  const bound = `FOR VALUES WITH (MODULUS ${modulus}, REMAINDER ${random.below(modulus)})`
  const create = (remainder: number): string =>
    `CREATE TABLE q${remainder + 1} PARTITION OF q FOR VALUES WITH (MODULUS 2, REMAINDER ${remainder})`
  const key = t.columns.filter(({ type }) => type !== 'digit').map((column) => column.name)
  return random.weighted(
    [1, () => `CREATE TABLE ${name} PARTITION OF q ${bound}`],
    [4, () => `ALTER TABLE q ATTACH PARTITION ${name} ${bound}`],
    [1, () => `ALTER TABLE q DETACH PARTITION ${name}`],
    [
      2,
      () =>
        `DROP TABLE IF EXISTS q, q1, q2; CREATE TABLE q (LIKE ${t.name}) PARTITION BY HASH (${random.some(key, 2)}); ` +
        `${create(0)}; ${create(1)}; INSERT INTO q SELECT * FROM ${t.name}`,
    ],
  )
}

function addExclusion(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const keys = random.some(t.columns, 2).map(({ name }) => `${name} WITH =`)
  const partial = random.chance(30) ? ` WHERE (${statements.column(t).name} IS NOT NULL)` : ''
  const timing = random.pick(['', '', ' DEFERRABLE', ' DEFERRABLE INITIALLY DEFERRED'])
  const method = random.pick(['btree', 'gist'])
  return `ALTER TABLE ${t.name} ADD CONSTRAINT k${random.below(6)} EXCLUDE USING ${method} (${keys})${partial}${timing}`
}

/** PostgreSQL repeats a `ctid` in each partition, and has no `xmax` in the RETURNING of a parent. */
function writeBySystemColumn(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  if (t.isParent) return statements.write(t)
  const set = statements.assignments(t)
  const write = random.pick([`UPDATE ${t.name} t ${set}`, `DELETE FROM ${t.name} t`])
  const chosen = `SELECT o.ctid FROM ${t.name} o WHERE ${statements.condition(t, 'o')}`
  // Rows that this order does not distinguish are equal, so it does not matter which of them are chosen.
  const limited = `${chosen} ORDER BY o::text LIMIT 2${random.pick(['', ' FOR UPDATE'])}`
  const action = random.pick(['NOTHING', `UPDATE ${set}`, `UPDATE ${set}`])
  const statement = random.pick([
    `${write} WHERE ctid IN (${random.pick([chosen, limited])})`,
    `${write} WHERE ctid = ANY (ARRAY(${limited}))`,
    `${write} WHERE ctid NOT IN (SELECT min(ctid) FROM ${t.name} o GROUP BY o::text)`,
    `DELETE FROM ${t.name} t USING ${t.name} o WHERE t.ctid < o.ctid AND t::text = o::text`,
    `INSERT INTO ${t.name} AS t VALUES ${statements.row(t)}, ${statements.row(t)} ` +
      `ON CONFLICT (${t.columns[0]?.name}) DO ${action}`,
  ])
  return `${statement} RETURNING t.*${statement.startsWith('INSERT') ? ', xmax = 0' : ''}`
}

function replaceAggregate(random: SeededChoices): string {
  const options = random.pick(['', ", INITCOND = '5'"]) + random.pick(['', ', FINALFUNC = abs'])
  return `CREATE OR REPLACE AGGREGATE total (int) (SFUNC = added, STYPE = int${options})`
}

function aggregateQuery(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const [value, key] = [statements.column(t).name, statements.column(t).name]
  const filter = random.chance(30) ? ` FILTER (WHERE ${statements.condition(t, 't')})` : ''
  const distinct = random.pick(['', 'DISTINCT '])
  const ordered = `${random.pick(['chain', 'gather'])}(${distinct}${value} ORDER BY ${value} DESC)${filter}`
  const calls = `${ordered}, total(${distinct}${value}::text::int)${filter}`
  const frame = random.pick(['', ' GROUPS 1 PRECEDING', ' GROUPS BETWEEN 1 FOLLOWING AND 2 FOLLOWING'])
  return random.pick([
    `SELECT ${calls} FROM ${t.name} t WHERE ${statements.condition(t, 't')}`,
    `SELECT ${key}, ${calls} FROM ${t.name} t GROUP BY ${random.pick([key, `ROLLUP (${key})`])}`,
    `SELECT chain(${value})${filter} OVER w, total(${key}::text::int) OVER w FROM ${t.name} t ` +
      `WINDOW w AS (ORDER BY ${value}${frame})`,
  ])
}

function writeArray(random: SeededChoices): string {
  const arrays = new RandomArrays(random, 'int')
  const target = (isSlice: boolean): string => `cells${arrays.subscripts(isSlice)}`
  const assignment = random.pick([
    `cells = ${arrays.array(0)}`,
    `cells = cells || ${arrays.array(0)}`,
    `${target(false)} = ${arrays.element()}`,
    `${target(false)} = ${arrays.element()}, ${target(false)} = ${target(false)}`,
    `${target(true)} = ${arrays.array(0)}`,
  ])
  return `UPDATE grid SET ${assignment} WHERE id = ${random.below(5)} RETURNING *`
}

function jsonQuery(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const { name } = statements.column(t)
  const document = `JSON_OBJECT('a': ${name}, 'b': JSON_ARRAY(${statements.names(t)}) ABSENT ON NULL)`
  return random.pick([
    `SELECT t.*, j.* FROM ${t.name} t LEFT JOIN ${new RandomJson(random).table(document)} j ON true`,
    `SELECT JSON_ARRAYAGG(${document} ORDER BY t::text) FROM ${t.name} t GROUP BY ${name} ORDER BY ${name}`,
    `SELECT * FROM ${t.name} t WHERE JSON_EXISTS(to_jsonb(t), '$.* ? (@ == $x)' PASSING ${name} AS x)`,
  ])
}

/** The expression cannot fail, because a virtual column is computed at another time here. */
function addVirtualColumn(random: SeededChoices, statements: RandomStatements): string {
  const t = statements.table()
  const { name } = statements.column(t)
  const expression = random.pick([`(${name} IS NULL)::int`, `CASE WHEN ${name} > '2' THEN 3 END`])
  const options = random.pick(['', ' VIRTUAL', ' VIRTUAL NOT NULL'])
  return `ALTER TABLE ${t.name} ADD ${random.pick(['x', 'y'])} int GENERATED ALWAYS AS (${expression})${options}`
}
