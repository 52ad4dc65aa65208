/** The rows of the statement table for roles, owners and grants (F24). Their runners authorize them. */

import type { Name } from '../../../sql/parser/query-syntax.ts'
import type { GrantAction, RoleName, RoleOptions } from '../../../sql/parser/role-syntax.ts'
import type { SyntaxOf } from '../../call.ts'
import { alterDefaultPrivileges, grantOrRevoke } from '../../roles/grants.ts'
import { grantOrRevokeRole } from '../../roles/memberships.ts'
import { changeOwner, dropOwned, reassignOwned } from '../../roles/owners.ts'
import { alterRole, createLogin, createRole, dropRole } from '../../roles/role-ddl.ts'
import { setDefault } from '../../roles/settings.ts'
import { BY_NAME } from '../audit-notes.ts'
import type { StatementRows } from '../spec.ts'

const ROLE = { role: ['dba', 'role operations'], changes: 'schema' } as const
const BY_GRANTS = { ...ROLE, role: ['dba', 'granting privileges'], byGrants: 'anywhere' } as const
const OWNED = { ...ROLE, byGrants: 'in database' } as const

function listed(names: readonly RoleName[]): string {
  return names.map(({ text }) => text).join(', ')
}

function optionsText({ options }: { readonly options: RoleOptions }): string {
  const shown = (key: string, value: unknown): string =>
    key === 'password' && value !== null ? '[REDACTED]' : Array.isArray(value) ? listed(value) : `${value}`
  return Object.entries(options)
    .map(([key, value]) => `${key} ${shown(key, value)}`)
    .join(', ')
}

function actionText({ isRevoke, privileges, grantees, isOption }: GrantAction): string {
  const text = `${privileges?.join(', ') ?? 'all'} ${isRevoke ? 'from' : 'to'} ${listed(grantees)}`
  return isOption ? `${text} (grant option)` : text
}

const ROLE_AUDIT = { ...BY_NAME, of: 'user', details: optionsText } as const
const GRANT = {
  ...BY_GRANTS,
  audit: {
    targets: ({ target }: SyntaxOf<'grant' | 'revoke'>) =>
      target.kind === 'routine' ? target.names.map(({ name }) => name) : target.names,
    details: ({ action, target }: SyntaxOf<'grant' | 'revoke'>) =>
      `${target.kind === 'all' ? `every ${target.of} in the schema` : target.kind}: ${actionText(action)}`,
  },
  run: grantOrRevoke,
}
const GRANT_ROLE = {
  ...BY_GRANTS,
  audit: {
    targets: ({ roles }: SyntaxOf<'grant role' | 'revoke role'>): readonly Name[] => roles,
    details: ({ members, isOption }: SyntaxOf<'grant role' | 'revoke role'>) =>
      `${listed(members)}${isOption ? ' (admin option)' : ''}`,
  },
  run: grantOrRevokeRole,
}

export const ROLE_ROWS = {
  'create role': { ...ROLE, audit: ROLE_AUDIT, run: createRole },
  'create login': {
    role: ROLE.role,
    changes: 'metadata',
    transaction: 'unsupported',
    changesCatalog: true,
    tag: 'CREATE ROLE',
    audit: ROLE_AUDIT,
    run: createLogin,
  },
  'alter role': { ...ROLE, audit: ROLE_AUDIT, run: alterRole },
  'drop role': { ...ROLE, audit: { targets: ({ names }) => names, of: 'user' }, run: dropRole },
  'set default': {
    ...ROLE,
    role: 'none',
    tag: ({ role, isRoleAll }) => (role === null && !isRoleAll ? 'ALTER DATABASE' : 'ALTER ROLE'),
    audit: {
      targets: ({ role, database }) => [role, database].filter((name) => name !== null),
      // The value of a setting can be a secret.
      details: ({ setting }) => `${setting.values === null ? 'reset' : 'set'} ${setting.name ?? 'all'}`,
    },
    run: setDefault,
  },
  grant: GRANT,
  revoke: GRANT,
  'grant role': GRANT_ROLE,
  'revoke role': GRANT_ROLE,
  'default privileges': {
    ...OWNED,
    tag: 'ALTER DEFAULT PRIVILEGES',
    audit: {
      targets: ({ schemas }) => schemas,
      of: 'schema',
      details: ({ roles, of, action }) =>
        `each new ${of}${roles.length > 0 ? ` of ${listed(roles)}` : ''}: ${actionText(action)}`,
    },
    run: alterDefaultPrivileges,
  },
  owner: {
    ...BY_GRANTS,
    role: ['service', 'change owners'],
    tag: ({ target }) => `ALTER ${(target.kind === 'routine' ? target.word : target.kind).toUpperCase()}`,
    audit: {
      targets: ({ target }) => [target.name],
      details: ({ target, to }) => `${target.kind} to ${to.text}`,
    },
    run: changeOwner,
  },
  'reassign owned': {
    ...OWNED,
    audit: { targets: ({ roles }) => roles, details: ({ to }) => `to ${to.text}` },
    run: reassignOwned,
  },
  'drop owned': { ...OWNED, audit: { targets: ({ roles }) => roles }, run: dropOwned },
} satisfies Partial<StatementRows>
