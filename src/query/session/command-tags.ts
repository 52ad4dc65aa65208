/** Command tags: how PostgreSQL names a statement when it has completed, and in errors. */

import type { StatementResult } from '../../api/sql.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'

/** The other tags are the kind of the statement in upper case. */
const TAGS: ReadonlyMap<string, string> = new Map([
  ['create namespace', 'CREATE SCHEMA'],
  ['alter namespace', 'ALTER SCHEMA'],
  ['drop namespace', 'DROP SCHEMA'],
  ['create user', 'CREATE ROLE'],
  ['alter user', 'ALTER ROLE'],
  ['drop user', 'DROP ROLE'],
  ['use namespace', 'SET'],
  ['truncate', 'TRUNCATE TABLE'],
  ['compact', 'STORAGE COMPACT'],
])

export function commandOf({ statement, text }: ParsedStatement): string {
  if (statement.kind === 'session') return statement.tag
  if (statement.kind === 'create table' && statement.contents !== undefined) return 'CREATE TABLE AS'
  if (statement.kind === 'owner') return `ALTER ${statement.target.kind.toUpperCase()}`
  if (statement.kind === 'begin' && /^start/i.test(text)) return 'START TRANSACTION'
  const { kind } = statement.kind === 'execute as' ? statement.statement : statement
  return TAGS.get(kind) ?? kind.toUpperCase()
}

export function tagOf(parsed: ParsedStatement, result: StatementResult): string {
  const { statement } = parsed
  const { count } = result
  // A notice says that the table already existed.
  if (statement.kind === 'create table' && statement.contents?.hasData && !('notice' in result))
    return `SELECT ${count}`
  switch ((statement.kind === 'execute as' ? statement.statement : statement).kind) {
    case 'select':
      return `SELECT ${count}`
    case 'insert':
      return `INSERT 0 ${count}`
    case 'update':
      return `UPDATE ${count}`
    case 'delete':
      return `DELETE ${count}`
    default:
      return commandOf(parsed)
  }
}
