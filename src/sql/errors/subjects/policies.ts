/** SQL errors about row-level security. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const policyErrors = {
  POLICY_EXISTS: { number: 3900, state: '42710', text: 'policy "{0}" for table "{1}" already exists' },
  UNKNOWN_POLICY: { number: 3901, state: '42704', text: 'policy "{0}" for table "{1}" does not exist' },
  POLICY_CLAUSE: { number: 3902, state: '42601', text: '{0}' },
  USED_BY_POLICY: {
    number: 3903,
    state: '0A000',
    text: 'cannot alter type of a column used in a policy definition',
    fields: { detail: 'policy {0} on table {1} depends on column "{2}"' },
  },
  RECURSIVE_POLICY: {
    number: 3904,
    state: '42P17',
    text: 'infinite recursion detected in policy for relation "{0}"',
    hint: 'read the table in a SECURITY DEFINER function of its owner',
  },
  POLICY_VIOLATION: {
    number: 3905,
    state: '42501',
    text: 'new row violates row-level security policy{1} for table "{0}"',
  },
  ROW_SECURITY_OFF: {
    number: 3906,
    state: '42501',
    text: 'query would be affected by row-level security policy for table "{0}"',
    hint: 'run it as a role with BYPASSRLS, or SET row_security = on to use only the rows that the policies allow',
  },
  REFUSED_UNDER_POLICIES: {
    number: 3907,
    state: '0A000',
    text: '{0} not supported with row-level security',
    hint: '{2}',
    fields: { detail: 'The policies of table "{1}" apply to this role.' },
  },
  AUTHOR_UNDER_POLICIES: {
    number: 3908,
    state: '42501',
    text: 'stored code cannot use table "{0}" for another role, because its author is subject to row-level security',
    hint: 'make the owner of the table its owner, or declare the routine SECURITY DEFINER',
  },
} as const satisfies SqlErrorSpecs
