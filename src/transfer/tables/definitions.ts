/** Reader of `system.definitions`: the SQL that recreates the objects of a running cluster. */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import type { ObjectDdl } from '../../sql/printer/ddl-objects.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { runSql } from './sql-requests.ts'

export interface DumpedObject extends ObjectDdl {
  /** The statement that restores the counter of a sequence, or null. */
  readonly setCounter: string | null
}

const COLUMNS = `CAST(oid AS TEXT), object_type, namespace_id, object_name, dialect, database_name, statements,
  depends_on, is_classic, warning, set_counter`

type Row = readonly [
  string,
  string,
  string,
  string,
  string,
  string,
  string,
  string,
  boolean,
  string | null,
  string | null,
]

export async function readDefinitions(link: ClusterLink): Promise<readonly DumpedObject[]> {
  const { results, refusal } = await runSql(
    link,
    { sql: `SELECT ${COLUMNS} FROM system.definitions ORDER BY ordinal` },
    'read',
  )
  if (refusal !== null) throw new CliError(exitCodes.failed, refusal.message, refusal.hint)
  return ((results[0]?.rows ?? []) as readonly Row[]).map(objectOf)
}

function objectOf(row: Row): DumpedObject {
  const [
    oid,
    kind,
    namespace,
    name,
    dialect,
    database,
    statements,
    dependsOn,
    isClassic,
    warning,
    setCounter,
  ] = row
  return {
    ...({ kind, dialect } as Pick<ObjectDdl, 'kind' | 'dialect'>),
    oid: Number(oid),
    namespace,
    name,
    database,
    statements: JSON.parse(statements),
    dependsOn: JSON.parse(dependsOn),
    isClassic,
    warning: warning ?? '',
    setCounter,
  }
}
