/** SQL errors of the statements about roles, owners and grants. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const roleErrors = {
  ROLE_NOT_FOUND: {
    number: 3820,
    state: '42704',
    text: 'role "{0}" does not exist',
    hint: 'an administrator can run CREATE ROLE "{0}"',
  },
  ROLE_EXISTS: { number: 3821, state: '42710', text: 'role "{0}" already exists' },
  RESERVED_ROLE: { number: 3822, state: '42939', text: 'role name "{0}" is reserved' },
  REDUNDANT_ROLE_OPTION: { number: 3823, state: '42601', text: 'conflicting or redundant options' },
  UNKNOWN_PRIVILEGE: { number: 3824, state: '42601', text: 'unrecognized privilege type "{0}"' },
  INVALID_GRANT: { number: 3825, state: '0LP01', text: '{0}' },
  DEPENDENT_PRIVILEGES: {
    number: 3826,
    state: '2BP01',
    text: 'dependent privileges exist',
    hint: 'Use CASCADE to revoke them too.',
  },
  ROLE_IN_USE: {
    number: 3827,
    state: '2BP01',
    text: 'role "{0}" cannot be dropped because some objects depend on it',
    hint: 'run REASSIGN OWNED BY "{0}" TO … and DROP OWNED BY "{0}" in the database {2}',
    fields: { detail: '{1}' },
  },
  CURRENT_ROLE_IN_USE: { number: 3828, state: '55006', text: 'current user cannot be dropped' },
  MEMBER_ONLY: {
    number: 3829,
    state: '42501',
    text: 'must be member of role "{0}"',
    hint: 'an administrator can run GRANT "{0}" TO "{1}"',
  },
  ADMIN_OPTION_ONLY: {
    number: 3830,
    state: '42501',
    text: 'must have admin option on role "{0}"',
    hint: 'an administrator can run GRANT "{0}" TO "{1}" WITH ADMIN OPTION',
  },
  SETTING_WITHHELD: {
    number: 3831,
    state: '42501',
    text: 'a function of a role or service cannot set parameter "{0}" for an administrator',
    hint: 'use SET or SET ROLE in the session, or make an administrator the owner of the function',
  },
  PATH_WITHHELD: {
    number: 3832,
    state: '42501',
    text: '{0} depends on a search path that was chosen with fewer privileges',
    hint: 'qualify the name, give a SECURITY DEFINER function a SET search_path clause, or use SET search_path in the session',
  },
  VIEW_OF_ROLE: {
    number: 3839,
    state: '42501',
    text: 'view "{0}" belongs to another role, and would call a function with your privileges or data',
    hint: 'read the view as its author, or move the calls into a stored function',
  },
} as const satisfies SqlErrorSpecs
