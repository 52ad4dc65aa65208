/** SQL errors about accounts and their privileges. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const accountErrors = {
  ADMIN_ONLY: {
    number: 524,
    state: '42501',
    text: 'Admin privileges (DBA or System role) required for {0}',
  },
  NOT_PERMITTED: { number: 525, state: '42501', text: 'Insufficient privileges to {0}' },
  /** The error is the same whether or not the table exists. */
  TABLE_HIDDEN: { number: 526, state: '42501', text: 'Requested table is not available' },
  USER_EXISTS: { number: 700, state: '42710', text: "User '{0}' already exists" },
  USER_NOT_FOUND: { number: 701, state: '42704', text: "User '{0}' not found" },
  USER_NOT_DROPPED: { number: 702, state: '55000', text: "User '{0}' is not dropped" },
  INVALID_USER: { number: 703, state: '22023', text: "User '{0}': {1}" },
  UNKNOWN_ROLE: {
    number: 704,
    state: '22023',
    text: "Unknown role '{0}'",
    hint: 'roles are user, service, dba and system',
  },
  ROLE_TOO_HIGH: { number: 705, state: '42501', text: '{0} cannot {1} System role' },
  CANNOT_ACT_AS: {
    number: 706,
    state: '42501',
    text: "Role {0} is not authorized to use AS USER '{1}'",
    hint: 'a service account may act as a user or another service account; an admin may act as any lower role',
  },
  SHARED_AS_USER: {
    number: 707,
    state: '42501',
    text: "EXECUTE AS USER is not allowed on SHARED tables (table '{0}')",
    hint: 'all users see the same rows in a SHARED table',
  },
  PRIVILEGES_CHANGED: {
    number: 1065,
    state: '42501',
    text: 'the privileges of the account changed while the query was running',
  },
  PERMISSION_DENIED: {
    number: 3800,
    state: '42501',
    text: 'permission denied for {0}',
    hint: 'its owner or an administrator can run GRANT {1}',
  },
  OWNER_ONLY: {
    number: 3801,
    state: '42501',
    text: 'must be owner of {0}',
    hint: 'an administrator can run ALTER {1} OWNER TO {2}',
  },
  SET_ROLE_DENIED: {
    number: 3802,
    state: '42501',
    text: 'permission denied to set role "{0}"',
    hint: 'an administrator can run GRANT "{0}" TO "{1}"',
  },
  NO_ROLE_TO_SET: {
    number: 3803,
    state: '22023',
    text: 'role "{0}" does not exist',
    hint: 'an account of CREATE USER becomes a role when it is first named as an owner or in a GRANT',
  },
  NO_COMMON_ROLE: {
    number: 3804,
    state: '42501',
    text: 'stored code cannot change the schema for a caller that is unrelated to its author',
    hint: 'declare the routine SECURITY DEFINER, or make one of the two roles a member of the other',
  },
  NO_ROLE_OBJECT: {
    number: 3805,
    state: '42501',
    text: 'an account that has only the privileges of PUBLIC cannot own objects',
    hint: 'an administrator can run GRANT CONNECT ON DATABASE … TO this account',
  },
  ROLE_IN_ROUTINE: {
    number: 3806,
    state: '42501',
    text: 'cannot set parameter "role" within a stored routine',
    hint: 'declare the routine SECURITY DEFINER',
  },
  CREATEDB_ONLY: {
    number: 3807,
    state: '42501',
    text: 'permission denied to create database',
    hint: 'an administrator can run ALTER ROLE {0} CREATEDB',
  },
  ROLE_NOT_IN_CATALOG: {
    number: 3950,
    state: '42704',
    text: 'role "{0}" does not exist',
    hint: 'an account of CREATE USER becomes a role when it is first named as an owner or in a GRANT',
  },
  AUTHOR_NOT_FOUND: {
    number: 3951,
    state: '42501',
    text: 'this code was written by the role "{0}", which does not exist',
    hint: 'create that role first, or restore as a role that is not an administrator',
  },
  LOGIN_REFUSED: { number: 1102, state: '28000', text: '{0}' },
  LOGIN_FAILED: {
    number: 1103,
    state: '28P01',
    text: 'password authentication failed for user "{0}"',
    hint: 'After several wrong passwords, an account is locked for some minutes.',
  },
  LOGIN_UNAVAILABLE: { number: 1104, state: '57P03', text: 'the node is not accepting connections: {0}' },
  SIGNAL_DENIED: {
    number: 1117,
    state: '42501',
    text: 'must be an administrator, or the user whose connection is being signaled',
  },
  OWN_ROWS_ONLY: {
    number: 1710,
    state: '42501',
    text: 'query would be affected by row-level security: the {0} table "{1}" shows each account only its own rows',
    hint: 'run pg_dump with --enable-row-security to dump those rows, or with --exclude-table-data to dump none',
  },
} as const satisfies SqlErrorSpecs
