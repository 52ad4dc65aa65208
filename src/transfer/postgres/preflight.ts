/** The preflight checks of an import from PostgreSQL (D8). Each problem comes with the statement that fixes it. */
import { BadInput } from '../bad-input.ts'
import { pgDumpVersion } from './pg-dump.ts'
import type { SourceConnection } from './source-connection.ts'
import { IS_DUMPED, type SourceTable, sourceTables } from './source-tables.ts'

const OLDEST_FOLLOWED = 14
/** One slot and one sender for the import, and one of each for the snapshot of a comparison. */
const NEEDED_SLOTS = 2
const RESTART = 'and restart the server'
/** The cut-over calls these when the application has already stopped. Their arguments differ between versions. */
const DENIED_FUNCTIONS = `SELECT oid::regprocedure::text FROM pg_proc
  WHERE pronamespace = 'pg_catalog'::regnamespace AND NOT has_function_privilege(oid, 'EXECUTE')
    AND (proname = 'pg_current_wal_lsn' OR proname = 'pg_logical_emit_message' AND proargtypes[2] = 'text'::regtype)`

export async function majorVersionOf(source: SourceConnection): Promise<number> {
  return Math.floor(Number(await source.value('SHOW server_version_num')) / 10_000)
}

/** What keeps pg_dump from reading the source. */
export async function copyProblems(source: SourceConnection): Promise<BadInput[]> {
  const [version, own] = await Promise.all([majorVersionOf(source), pgDumpVersion()])
  const problems: BadInput[] = []
  if (own === null || own < version) {
    const what =
      own === null ? 'pg_dump is not installed' : `pg_dump ${own} cannot read PostgreSQL ${version}`
    problems.push(new BadInput(what, `install pg_dump ${version} or newer, and put it first in PATH`))
  }
  const [[user, unreadable, filtered] = []] = await source.rows(`SELECT quote_ident(current_user),
      min(c.oid::regclass::text) FILTER (
        WHERE NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'))),
      min(c.oid::regclass::text) FILTER (WHERE row_security_active(c.oid))
    FROM pg_class c, pg_namespace n WHERE ${IS_DUMPED} AND c.relkind IN ('r', 'p', 'S')`)
  if (unreadable != null)
    problems.push(new BadInput(`${user} may not read ${unreadable}`, `GRANT pg_read_all_data TO ${user};`))
  if (filtered != null)
    problems.push(
      new BadInput(`policies hide rows of ${filtered} from ${user}`, `ALTER ROLE ${user} BYPASSRLS;`),
    )
  return problems
}

/** What keeps the source from streaming its changes. `slot` may be left from an interrupted copy. */
export async function followProblems(source: SourceConnection, slot: string): Promise<BadInput[]> {
  const version = await majorVersionOf(source)
  if (version < OLDEST_FOLLOWED) {
    const what = `--follow requires PostgreSQL ${OLDEST_FOLLOWED} or newer, and the source has version ${version}`
    return [new BadInput(what, 'stop all writes to the source and import without --follow')]
  }
  const user = await source.value('SELECT quote_ident(current_user)')
  const tables = await sourceTables(source)
  return [
    ...(await serverProblems(source, slot, user)),
    ...(await source.rows(DENIED_FUNCTIONS)).map(
      ([name]) =>
        new BadInput(
          `${user} may not call ${name}, which the cut-over needs`,
          `GRANT EXECUTE ON FUNCTION ${name} TO ${user};`,
        ),
    ),
    ...tables.flatMap((table) => tableProblems(table, version, user)),
  ]
}

async function serverProblems(source: SourceConnection, slot: string, user: string): Promise<BadInput[]> {
  const [[isStandby, level, mayReplicate, mayPublish, database, ...counts] = []] = await source.rows(
    `SELECT pg_is_in_recovery(), current_setting('wal_level'),
      EXISTS (SELECT FROM pg_roles WHERE rolname = current_user AND (rolsuper OR rolreplication)
        OR rolname = 'rds_replication' AND pg_has_role(oid, 'USAGE')),
      has_database_privilege(current_database(), 'CREATE'), quote_ident(current_database()),
      current_setting('max_replication_slots'), (SELECT count(*) FROM pg_replication_slots WHERE slot_name <> $1),
      current_setting('max_wal_senders'), (SELECT count(*) FROM pg_stat_replication)`,
    slot,
  )
  const standbys = await source.value('SHOW synchronous_standby_names')
  const shortage = (setting: string, max: number, used: number): BadInput | false =>
    max - used < NEEDED_SLOTS &&
    new BadInput(
      `${setting} is ${max}, of which ${used} are in use, and the import needs ${NEEDED_SLOTS}`,
      `ALTER SYSTEM SET ${setting} = ${used + NEEDED_SLOTS}; ${RESTART}`,
    )
  return [
    isStandby === 't' && new BadInput('the source is a standby', 'use the URL of its primary'),
    level !== 'logical' &&
      new BadInput(`wal_level is ${level}`, `ALTER SYSTEM SET wal_level = logical; ${RESTART}`),
    standbys.includes('*') &&
      new BadInput(
        'synchronous_standby_names matches any name, so the source would take the import for a synchronous standby',
        "list the standbys by name: ALTER SYSTEM SET synchronous_standby_names = '…'; SELECT pg_reload_conf();",
      ),
    shortage('max_replication_slots', Number(counts[0]), Number(counts[1])),
    shortage('max_wal_senders', Number(counts[2]), Number(counts[3])),
    mayReplicate === 'f' && new BadInput(`${user} may not replicate`, `ALTER ROLE ${user} REPLICATION;`),
    mayPublish === 'f' &&
      new BadInput(
        `${user} may not create a publication`,
        `GRANT CREATE ON DATABASE ${database} TO ${user};`,
      ),
  ].filter((problem) => problem !== false)
}

export function tableProblems(table: SourceTable, version: number, user: string): BadInput[] {
  const { name, isLogged, isOwned, isFull, key, hasPrimaryKey, columns } = table
  // PostgreSQL 18 requires that all columns of the identity are published, and cannot publish virtual ones.
  const allowsFull = version < 18 || !columns.some(({ generated }) => generated === 'v')
  const keyed = hasPrimaryKey ? 'REPLICA IDENTITY DEFAULT' : 'ADD PRIMARY KEY (…), REPLICA IDENTITY DEFAULT'
  return [
    !isLogged &&
      new BadInput(
        `${name} is unlogged, so its changes cannot be followed`,
        `ALTER TABLE ${name} SET LOGGED;`,
      ),
    !isOwned &&
      new BadInput(
        `${user} may not publish ${name}`,
        `ALTER TABLE ${name} OWNER TO ${user}; or connect as a member of its owner`,
      ),
    (isFull ? !allowsFull : key === null) &&
      new BadInput(
        `${name} has no usable replica identity, so the source would reject its updates and deletes`,
        `ALTER TABLE ${name} ${allowsFull ? 'REPLICA IDENTITY FULL' : keyed};`,
      ),
  ].filter((problem) => problem !== false)
}
