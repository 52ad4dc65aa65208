/** SQL errors about user accounts: numbers 700 to 799. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const accountErrors = {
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
  ROLE_TOO_HIGH: { number: 705, state: '42501', text: '{0} cannot {1} System role' },
} as const satisfies SqlErrorSpecs
