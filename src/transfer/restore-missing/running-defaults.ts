/** The default privileges of the running cluster, which would add to the grants of restored objects. */

import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { DefaultGrantee } from '../../sql/printer/object-access-ddl.ts'
import type { AccessKind } from '../../sql/schema/access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { SqlLink } from './sql-link.ts'

const KINDS: Readonly<Record<string, AccessKind>> = {
  r: 'table',
  S: 'sequence',
  f: 'routine',
  T: 'type',
  n: 'schema',
}
const GRANTEES = `SELECT DISTINCT defaclobjtype::text,
    CASE WHEN grantee > 0 THEN quote_ident(pg_get_userbyid(grantee)) ELSE 'PUBLIC' END
  FROM pg_default_acl LEFT JOIN LATERAL aclexplode(defaclacl) ON true
  WHERE pg_get_userbyid(defaclrole) = current_user`

/** Those of the current user in the backup's databases. A dropped database has none. */
export async function runningDefaults(sql: SqlLink, { objects }: Definitions): Promise<DefaultGrantee[]> {
  const found: DefaultGrantee[] = []
  for (const database of [
    DEFAULT_DATABASE,
    ...objects.flatMap(({ kind, name }) => (kind === 'database' ? name : [])),
  ]) {
    const outcome = await sql.run(GRANTEES, [], '', { dialect: 'postgres', database })
    for (const [letter, role] of outcome.kind === 'done' ? (outcome.results[0]?.rows ?? []) : [])
      found.push({ database, kind: KINDS[`${letter}`] as AccessKind, role: `${role}` })
  }
  return found
}
