/** Table definitions, read from PostgreSQL's catalogs, which show each account only what it may read. */

/** The default database, under the name that connection strings and psql use. */
export const MAIN_DATABASE = 'postgres'
export const VERSION_COLUMN = '_seq'

/** A value in PostgreSQL's text form, or null for NULL. */
export type CellValue = string | null

export interface BoundSql {
  readonly sql: string
  readonly params: readonly CellValue[]
}

/** Runs a statement of the `postgres` dialect, all of whose result columns are text. */
export type RunText = (statement: BoundSql) => Promise<readonly (readonly CellValue[])[]>

export interface RelationName {
  readonly schema: string
  readonly table: string
}

export interface ListedRelation extends RelationName {
  readonly isView: boolean
}

export interface RelationColumn {
  readonly name: string
  readonly type: string
  readonly isNullable: boolean
  /** The default, or how the value is generated. */
  readonly initial: string | null
  /** Only the database sets the value. */
  readonly isGenerated: boolean
  readonly comment: string | null
  /** All values of a boolean or an enum. */
  readonly choices: readonly string[] | null
  readonly mayRead: boolean
  readonly mayInsert: boolean
  readonly mayUpdate: boolean
}

/** A foreign key as seen from one of its tables. `columns` are that table's. */
export interface RelationLink extends RelationName {
  readonly name: string
  readonly columns: readonly string[]
  readonly otherColumns: readonly string[]
  readonly onDelete: string
}

export interface NamedDefinition {
  readonly name: string
  readonly definition: string
}

export interface Relation extends RelationName {
  readonly kind: 'table' | 'user table' | 'stream table' | 'partitioned table' | 'view' | 'materialized view'
  readonly comment: string | null
  readonly query: string | null
  /** The account has SELECT on the whole relation, which grants on all of its columns do not amount to. */
  readonly mayReadAll: boolean
  readonly mayDelete: boolean
  /** Policies apply to this account. */
  readonly isUnderPolicies: boolean
  readonly columns: readonly RelationColumn[]
  /** The primary key, which may be empty. */
  readonly key: readonly string[]
  readonly indexes: readonly NamedDefinition[]
  readonly constraints: readonly NamedDefinition[]
  readonly triggers: readonly (NamedDefinition & { readonly isEnabled: boolean })[]
  /** Whether row-level security is on. `forced` also applies the policies to the table's owner. */
  readonly rowSecurity: 'off' | 'on' | 'forced'
  readonly policies: readonly NamedDefinition[]
  /** The functions that its triggers or its query call. */
  readonly functions: readonly NamedDefinition[]
  /** The domains and composite types of its columns. */
  readonly types: readonly NamedDefinition[]
  /** The key of a partitioned table, and then the bounds of its partitions. A partition has only its own bound. */
  readonly partitioning: readonly (RelationName & { readonly definition: string })[]
  readonly references: readonly RelationLink[]
  readonly referrers: readonly RelationLink[]
}

export type GuardedEvent = keyof typeof TRIGGER_EVENTS

/** What can keep a statement from changing a row without an error. */
export interface RowGuards {
  readonly isUnderPolicies: boolean
  readonly triggers: readonly string[]
}

/** The bits of `pg_trigger.tgtype`. */
const TRIGGER_EVENTS = { INSERT: 4, DELETE: 8, UPDATE: 16 } as const
const BEFORE_EACH_ROW = 3

const HOME_DATABASE = `SELECT datname::text FROM pg_catalog.pg_database WHERE has_database_privilege(oid, 'CONNECT')
  ORDER BY datname <> $1, 1 LIMIT 1`
const RELATIONS = `SELECT n.nspname::text, c.relname::text, c.relkind::text
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'p', 'v', 'm') AND n.nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1, 2`
const RELATION = `SELECT c.oid::text, c.relkind::text, obj_description(c.oid, 'pg_class'),
    CASE WHEN c.relkind IN ('v', 'm') THEN pg_get_viewdef(c.oid, true) END, pg_table_size(c.oid)::text,
    has_table_privilege(c.oid, 'SELECT')::text, has_table_privilege(c.oid, 'DELETE')::text,
    row_security_active(c.oid)::text, (SELECT rolsuper::text FROM pg_catalog.pg_roles WHERE rolname = current_user),
    c.relispartition::text, (pg_relation_is_updatable(c.oid, false) & 4 <> 0)::text,
    CASE WHEN NOT c.relrowsecurity THEN 'off' WHEN c.relforcerowsecurity THEN 'forced' ELSE 'on' END
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  WHERE n.nspname = $1 AND c.relname = $2 AND c.relkind IN ('r', 'p', 'v', 'm')`
const COLUMNS = `SELECT a.attname::text, format_type(a.atttypid, a.atttypmod), a.attnotnull::text,
    pg_get_expr(d.adbin, d.adrelid), a.attidentity::text, a.attgenerated::text, col_description(a.attrelid, a.attnum),
    (SELECT json_agg(e.enumlabel ORDER BY e.enumsortorder)::text FROM pg_catalog.pg_enum e
      WHERE e.enumtypid = a.atttypid),
    ${['SELECT', 'INSERT', 'UPDATE'].map((name) => `has_column_privilege(a.attrelid, a.attnum, '${name}')::text`)}
  FROM pg_catalog.pg_attribute a LEFT JOIN pg_catalog.pg_attrdef d ON d.adrelid = $1 AND d.adnum = a.attnum
  WHERE a.attrelid = $1 AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum`
const INDEXES = `SELECT indexname::text, indexdef FROM pg_catalog.pg_indexes
  WHERE schemaname = $1 AND tablename = $2 ORDER BY 1`
const CONSTRAINTS = `SELECT conname::text, pg_get_constraintdef(oid, true), contype::text,
    ${columnNames('conrelid', 'conkey')}
  FROM pg_catalog.pg_constraint k WHERE conrelid = $1 ORDER BY strpos('pufc', contype::text), 1`
const TRIGGERS = `SELECT tgname::text, pg_get_triggerdef(oid, true), (tgenabled IN ('O', 'A'))::text
  FROM pg_catalog.pg_trigger WHERE tgrelid = $1 AND NOT tgisinternal ORDER BY 1`
/** The triggers of partitions fire for a statement on their parent too. */
const ROW_GUARDS = `WITH RECURSIVE tree (oid) AS (
    SELECT format('%I.%I', $1::text, $2::text)::regclass::oid
    UNION ALL SELECT inhrelid FROM pg_catalog.pg_inherits JOIN tree ON inhparent = tree.oid)
  SELECT row_security_active(format('%I.%I', $1::text, $2::text))::text,
    (SELECT json_agg(DISTINCT tgname::text)::text FROM pg_catalog.pg_trigger
      WHERE tgrelid IN (SELECT oid FROM tree) AND tgenabled IN ('O', 'A') AND tgtype::int & $3::int = $3::int)`
const POLICIES = `SELECT policyname::text, concat_ws(' ', 'AS', permissive, 'FOR', cmd,
    'TO', array_to_string(roles, ', '),
    'USING (' || qual || ')', 'WITH CHECK (' || with_check || ')')
  FROM pg_catalog.pg_policies WHERE schemaname = $1 AND tablename = $2 ORDER BY 1`
/** The rule of a view has the OID of the view. */
const FUNCTIONS = `SELECT oid::regprocedure::text, pg_get_functiondef(oid) FROM pg_catalog.pg_proc WHERE oid IN (
    SELECT tgfoid FROM pg_catalog.pg_trigger WHERE tgrelid = $1
    UNION SELECT refobjid FROM pg_catalog.pg_depend WHERE objid = $1) ORDER BY 1`
const TYPES = `SELECT format_type(t.oid, NULL), CASE t.typtype
      WHEN 'd' THEN concat_ws(' ', format_type(t.typbasetype, t.typtypmod), 'DEFAULT ' || t.typdefault,
        CASE WHEN t.typnotnull THEN 'NOT NULL' END,
        (SELECT string_agg(pg_get_constraintdef(k.oid, true), ' ' ORDER BY k.conname) FROM pg_catalog.pg_constraint k
          WHERE k.contypid = t.oid))
      ELSE (SELECT concat('(', string_agg(format('%I %s', f.attname, format_type(f.atttypid, f.atttypmod)), ', '
          ORDER BY f.attnum), ')')
        FROM pg_catalog.pg_attribute f WHERE f.attrelid = t.typrelid AND f.attnum > 0 AND NOT f.attisdropped) END
  FROM pg_catalog.pg_type t WHERE t.typtype IN ('c', 'd')
    AND t.oid IN (SELECT atttypid FROM pg_catalog.pg_attribute WHERE attrelid = $1) ORDER BY 1`
const PARTITIONING = `SELECT n.nspname::text, c.relname::text,
    coalesce('PARTITION BY ' || pg_get_partkeydef(c.oid), pg_get_expr(c.relpartbound, c.oid))
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  WHERE c.oid IN (SELECT $1::oid
    UNION SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = $1
    UNION SELECT inhparent FROM pg_catalog.pg_inherits WHERE inhrelid = $1) ORDER BY c.relispartition, 1, 2`
const REFERENCES = linksQuery(['conrelid', 'conkey'], ['confrelid', 'confkey'])
const REFERRERS = linksQuery(['confrelid', 'confkey'], ['conrelid', 'conkey'])
/** The schema `public` of the main database is the namespace `default`, unless one is named `public`. */
const TABLE_TYPE = `SELECT table_type FROM system.tables WHERE table_name = $2 AND namespace_id IN ($1, $3)
  ORDER BY namespace_id = $1 DESC`

const KINDS: Readonly<Record<string, Relation['kind']>> = {
  p: 'partitioned table',
  v: 'view',
  m: 'materialized view',
}
const IDENTITIES: Readonly<Record<string, string>> = {
  a: 'generated always as identity',
  d: 'generated by default as identity',
}
const DELETE_ACTIONS: Readonly<Record<string, string>> = {
  a: 'NO ACTION',
  r: 'RESTRICT',
  c: 'CASCADE',
  n: 'SET NULL',
  d: 'SET DEFAULT',
}

/** A subquery for the names of a constraint's columns, as a JSON array. */
function columnNames(table: string, numbers: string): string {
  return `(SELECT json_agg(a.attname ORDER BY array_position(k.${numbers}, a.attnum))::text
    FROM pg_catalog.pg_attribute a WHERE a.attrelid = k.${table} AND a.attnum = ANY (k.${numbers}))`
}

function linksQuery(own: [table: string, numbers: string], other: [table: string, numbers: string]): string {
  return `SELECT k.conname::text, n.nspname::text, c.relname::text, ${columnNames(...own)}, ${columnNames(...other)},
      k.confdeltype::text
    FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_class c ON c.oid = k.${other[0]}
      JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    WHERE k.${own[0]} = $1 AND k.contype = 'f' ORDER BY 2, 3, 1`
}

/** Metrics, system tables and some links call the default database `kvorum`. */
export function shownDatabase(name: string): string {
  return name === 'kvorum' ? MAIN_DATABASE : name
}

export async function readDatabases(run: RunText): Promise<string[]> {
  const rows = await run({ sql: 'SELECT datname::text FROM pg_catalog.pg_database ORDER BY 1', params: [] })
  return rows.map(([name]) => String(name))
}

/** The database to start in: the main one, unless the account may connect only to others. */
export async function readHomeDatabase(run: RunText): Promise<string> {
  const [row] = await run({ sql: HOME_DATABASE, params: [MAIN_DATABASE] })
  return row?.[0] ?? MAIN_DATABASE
}

export async function readRowGuards(
  run: RunText,
  { schema, table }: RelationName,
  event: GuardedEvent,
): Promise<RowGuards> {
  const params = [schema, table, `${BEFORE_EACH_ROW | TRIGGER_EVENTS[event]}`]
  const [[isUnderPolicies, triggers] = []] = await run({ sql: ROW_GUARDS, params })
  return { isUnderPolicies: isUnderPolicies === 'true', triggers: JSON.parse(triggers ?? '[]') }
}

export async function readRelations(run: RunText): Promise<ListedRelation[]> {
  const rows = await run({ sql: RELATIONS, params: [] })
  return rows.map(([schema, table, kind]) => ({
    schema: `${schema}`,
    table: `${table}`,
    isView: kind === 'v' || kind === 'm',
  }))
}

/** Returns null if there is no such table or view, or the account has no privilege on it. */
export async function readRelation(
  run: RunText,
  database: string,
  { schema, table }: RelationName,
): Promise<Relation | null> {
  const [found] = await run({ sql: RELATION, params: [schema, table] })
  if (found === undefined) return null
  const [oid = null, relkind, comment = null, query = null, size, ...flags] = found
  const [mayReadAll, mayDelete, isUnderPolicies, isAdministrator, isPartition, isUpdatable, rowSecurity] =
    flags
  const about = (sql: string) => run({ sql, params: [oid] })
  const namespace = database === MAIN_DATABASE ? schema : `${database}.${schema}`
  const names = [namespace, table, namespace === 'public' ? 'default' : namespace]
  const [
    columns,
    indexes,
    constraints,
    references,
    referrers,
    triggers,
    policies,
    functions,
    types,
    partitioning,
    kinds,
  ] = await Promise.all([
    about(COLUMNS),
    run({ sql: INDEXES, params: [schema, table] }),
    about(CONSTRAINTS),
    about(REFERENCES),
    about(REFERRERS),
    about(TRIGGERS),
    run({ sql: POLICIES, params: [schema, table] }),
    about(FUNCTIONS),
    about(TYPES),
    relkind === 'p' || isPartition === 'true' ? about(PARTITIONING) : [],
    isAdministrator === 'true' ? run({ sql: TABLE_TYPE, params: names }) : [],
  ])
  // Other accounts are not told the size of a table that holds the rows of several users, or that has policies.
  const perUser = isUpdatable === 'true' ? 'user' : 'stream'
  const type = kinds[0]?.[0] ?? (size === null && isUnderPolicies !== 'true' ? perUser : 'shared')
  const named = ([name, definition]: readonly CellValue[]) => ({
    name: `${name}`,
    definition: `${definition}`,
  })
  return {
    ...{ schema, table, comment, query },
    kind: KINDS[`${relkind}`] ?? (type === 'user' || type === 'stream' ? `${type} table` : 'table'),
    mayReadAll: mayReadAll === 'true',
    mayDelete: mayDelete === 'true',
    isUnderPolicies: isUnderPolicies === 'true',
    columns: columns.map(columnOf),
    key: JSON.parse(constraints.find(([, , kind]) => kind === 'p')?.[3] ?? '[]'),
    indexes: indexes.map(named),
    constraints: constraints.map(named),
    triggers: triggers.map((row) => ({ ...named(row), isEnabled: row[2] === 'true' })),
    rowSecurity: rowSecurity as Relation['rowSecurity'],
    policies: policies.map(named),
    functions: functions.map(named),
    types: types.map(named),
    partitioning: partitioning.map(([schema, table, definition]) => ({
      schema: `${schema}`,
      table: `${table}`,
      definition: `${definition}`,
    })),
    references: references.map(linkOf),
    referrers: referrers.map(linkOf),
  }
}

function columnOf(row: readonly CellValue[]): RelationColumn {
  const [name, type, isNotNull, expression = null, identity, generated, comment = null, labels, ...flags] =
    row
  const [mayRead = false, mayInsert = false, mayUpdate = false] = flags.map((flag) => flag === 'true')
  return {
    name: `${name}`,
    type: `${type}`,
    isNullable: isNotNull !== 'true',
    initial: IDENTITIES[`${identity}`] ?? (generated ? `generated as ${expression}` : expression),
    isGenerated: identity === 'a' || Boolean(generated),
    comment,
    choices: type === 'boolean' ? ['true', 'false'] : JSON.parse(labels ?? 'null'),
    ...{ mayRead, mayInsert, mayUpdate },
  }
}

function linkOf([name, schema, table, columns, otherColumns, action]: readonly CellValue[]): RelationLink {
  return {
    ...{ name: `${name}`, schema: `${schema}`, table: `${table}` },
    columns: JSON.parse(columns ?? '[]'),
    otherColumns: JSON.parse(otherColumns ?? '[]'),
    onDelete: DELETE_ACTIONS[`${action}`] ?? '',
  }
}

/** Where `postgres` finds a namespace of `classic`. */
export function locateNamespace(
  namespace: string,
  databases: readonly string[],
  hasPublic: boolean,
): { readonly database: string; readonly schema: string } {
  const database = databases.find((name) => name !== MAIN_DATABASE && namespace.startsWith(`${name}.`))
  if (database !== undefined) return { database, schema: namespace.slice(database.length + 1) }
  return { database: MAIN_DATABASE, schema: namespace === 'default' && !hasPublic ? 'public' : namespace }
}

export function isNumberType(type: string): boolean {
  return /^(smallint|int|integer|bigint|float|double( precision)?|real|decimal|numeric(\(.*\))?)$/.test(type)
}

export function isTextType(type: string): boolean {
  return /^(text|citext|name|bpchar|character( varying)?(\(\d+\))?)$/.test(type)
}

export function isJsonType(type: string): boolean {
  return type === 'json' || type === 'jsonb'
}

/** PostgreSQL's short name of a type. */
export function shortType(type: string): string {
  return type
    .replace(/^(time(?:stamp)?)(\(\d\))? with time zone/, '$1tz$2')
    .replace(' without time zone', '')
    .replace(/^character varying/, 'varchar')
    .replace(/^character\b/, 'char')
}
