/** The ownerships, grants and memberships of accounts and roles, read from PostgreSQL's catalogs. */

import type { CellValue, RunText } from './catalog.ts'

/** To pg_has_role(), an administrator is a member of every role. */
const PRIVILEGES = `WITH me AS (SELECT oid, rolsuper FROM pg_catalog.pg_roles WHERE rolname = $1),
  objects (rank, kind, name, owner, acl) AS (
    SELECT 2, 'database', datname::text, datdba, datacl FROM pg_catalog.pg_database
    UNION ALL SELECT 3, 'schema', nspname::text, nspowner, nspacl FROM pg_catalog.pg_namespace
    UNION ALL SELECT 4,
      CASE relkind WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized view' WHEN 'S' THEN 'sequence' ELSE 'table' END,
      oid::regclass::text, relowner, relacl FROM pg_catalog.pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'S')
    UNION ALL SELECT 5, 'routine', oid::regprocedure::text, proowner, proacl FROM pg_catalog.pg_proc
    UNION ALL SELECT 6, 'type', oid::regtype::text, typowner, typacl FROM pg_catalog.pg_type
      WHERE typtype IN ('e', 'd') OR typacl IS NOT NULL),
  held (rank, kind, name, role, privilege) AS (
    SELECT 1, 'role', pg_get_userbyid(roleid)::text, member, CASE WHEN admin_option THEN 'ADMIN' ELSE 'MEMBER' END
      FROM pg_catalog.pg_auth_members
    UNION SELECT rank, kind, name, owner, 'OWNER' FROM objects
    UNION SELECT rank, kind, name, grantee, privilege_type FROM objects, aclexplode(acl) WHERE grantee <> owner)
  SELECT kind, name, string_agg(privilege, ', ' ORDER BY privilege),
    CASE WHEN role <> me.oid THEN pg_get_userbyid(role)::text END
  FROM held, me WHERE role = me.oid OR NOT rolsuper AND pg_has_role(me.oid, role, 'USAGE')
  GROUP BY rank, kind, name, role, me.oid ORDER BY rank, 2, 4`

const ROLES = `SELECT rolname::text, concat_ws(', ', CASE WHEN rolcreatedb THEN 'CREATEDB' END,
      CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
      CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END), members
  FROM pg_catalog.pg_roles r LEFT JOIN (
    SELECT roleid, string_agg(pg_get_userbyid(member)::text, ', ' ORDER BY pg_get_userbyid(member)::text) AS members
    FROM pg_catalog.pg_auth_members GROUP BY roleid) m ON m.roleid = r.oid
  WHERE NOT rolcanlogin AND rolname !~ '^pg_' ORDER BY 1`

/** Each row has the name of a role without login, its attributes and its members. */
export function readRolesWithoutLogin(run: RunText): Promise<readonly (readonly CellValue[])[]> {
  return run({ sql: ROLES, params: [] })
}

/** Each row has the kind and the name of an object, the privileges, and the role that they are inherited from. */
export function readPrivileges(run: RunText, account: string): Promise<readonly (readonly CellValue[])[]> {
  return run({ sql: PRIVILEGES, params: [account] })
}
