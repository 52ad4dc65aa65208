/** Grammar of user statements. It accepts both KalamDB's and PostgreSQL's syntax. */

import { TEXT } from './lexer.ts'
import type { Name } from './query-syntax.ts'
import type { StatementSyntax, UserChange } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

const ROLE_OPTION = /^(no)?(superuser|createdb|createrole|inherit|login|replication|bypassrls)$/
const ROLE_CLAUSES = ['connection', 'valid', 'in', 'admin', 'user', 'sysid', 'reset']
const FOREIGN = 'use WITH PASSWORD'

/** Called after CREATE. */
export function parseCreateUser(reader: TokenReader, at: number): StatementSyntax {
  reader.expect('user')
  const ifNotExists = reader.takeAll('if not exists')
  const name = parseUserName(reader)
  reader.take('with')
  return { kind: 'create user', name, ifNotExists, changes: parseChanges(reader), at }
}

/** Called after ALTER. */
export function parseAlterUser(reader: TokenReader, at: number): StatementSyntax {
  reader.expect('user')
  const name = parseUserName(reader)
  reader.take('with')
  if (reader.isEnd()) reader.fail('SET PASSWORD, SET ROLE, SET EMAIL, SET LOCKOUT or RESTORE is expected')
  return { kind: 'alter user', name, changes: parseChanges(reader), at }
}

/** Called after UPDATE system.users, which is how KalamDB restores a dropped user. Returns null for other updates. */
export function parseRestoredUser(reader: TokenReader, at: number): StatementSyntax | null {
  if (!reader.takeAll('set deleted_at = null where')) return null
  reader.expectOne(['user_id', 'username'])
  reader.expect('=')
  return {
    kind: 'alter user',
    name: parseUserName(reader),
    changes: [{ kind: 'restore', value: '', at }],
    at,
  }
}

/** Called after DROP. */
export function parseDropUser(reader: TokenReader, at: number): StatementSyntax {
  reader.expect('user')
  const ifExists = reader.takeAll('if exists')
  const name = parseUserName(reader)
  return { kind: 'drop user', name, ifExists, isPurged: reader.take('purge'), at }
}

/** A user name may be in single quotes, in double quotes or unquoted. */
function parseUserName(reader: TokenReader): Name {
  const { at } = reader
  return reader.kind === TEXT ? { text: reader.quoted(), at } : reader.anyName('a user name')
}

function parseChanges(reader: TokenReader): UserChange[] {
  const changes: UserChange[] = []
  while (!reader.isEnd()) {
    const { at } = reader
    reader.take('set')
    reader.take('encrypted')
    if (
      reader.dialect === 'postgres' &&
      (ROLE_OPTION.test(reader.word) ||
        ROLE_CLAUSES.includes(reader.word) ||
        ['=', 'to', '.'].includes(reader.peek()))
    )
      reader.unsupported(
        `the user option ${reader.word.toUpperCase()}`,
        'a user has a PASSWORD, a ROLE and an EMAIL',
      )
    const option = reader.expectOne([
      'password',
      'role',
      'email',
      'lockout',
      'restore',
      'oauth',
      'oidc',
      'internal',
    ])
    switch (option) {
      case 'password':
        changes.push({ kind: 'password', value: reader.quoted('a password in single quotes'), at })
        break
      case 'role':
        changes.push({ kind: 'role', value: parseUserName(reader).text.toLowerCase(), at })
        break
      case 'email':
        changes.push({ kind: 'email', value: reader.quoted('an email address in single quotes'), at })
        break
      case 'lockout':
        changes.push({ kind: 'lockout', value: reader.expectOne(['on', 'off']), at })
        break
      case 'restore':
        changes.push({ kind: 'restore', value: '', at })
        break
      case 'oauth':
      case 'oidc':
        changes.push({ kind: 'provider', value: reader.quoted('an issuer and a subject as JSON'), at })
        break
      default:
        return reader.unsupported(`WITH ${option.toUpperCase()}`, FOREIGN, at)
    }
  }
  return changes
}
