/**
 * Audit log entries for statements. They are built from the syntax tree, never from the text, so they contain no
 * passwords.
 */

import { actorOf } from '../../api/actor.ts'
import { encodeNote } from '../../engine/accounts/audit.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { printName } from '../../sql/names/print-name.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { lookUp, lookUpIndex, type NameResolution, searchedName } from '../../sql/schema/resolver.ts'
import { lookUpRoutines } from '../../sql/schema/routines.ts'
import { lookUpTopic } from '../../sql/schema/topics.ts'
import type { SessionExecutor, StatementKind, SyntaxOf } from '../call.ts'
import type { EffectiveStatement } from '../execute-as.ts'

const DETAILS_LENGTH = 1_000
const HIDDEN = '[REDACTED]'

export interface AuditSpec<K extends StatementKind> {
  /** The objects that the statement affects. */
  readonly targets: (statement: SyntaxOf<K>) => readonly (Name | QualifiedName)[]
  /** What they are. By default, a qualified name is looked up in its schema, and any other is logged as it is. */
  readonly of?: 'new object' | 'schema' | 'routine' | 'topic' | 'user'
  readonly details?: (statement: SyntaxOf<K>) => string
}

export const BY_NAME = { targets: ({ name }: { readonly name: Name | QualifiedName }) => [name] }

/** The note that a statement's command carries; null if it is not audited. */
export function statementNote(
  { parsed: { statement }, actor: effective, note }: EffectiveStatement,
  audit: AuditSpec<StatementKind> | null,
  executor: SessionExecutor,
  address: string,
): Buffer | null {
  if (note !== null) return encodeNote(note)
  if (audit === null) return null
  const { targets, of, details } = audit
  const { resolution } = executor
  // F26: the audited account is that of the session, also after SET ROLE and in a SECURITY DEFINER routine.
  const { user: actor } = actorOf(executor.options.principal) ?? effective
  const names = targets(statement).map((target) => targetName(of, target, resolution))
  return encodeNote({
    action: statement.kind.toUpperCase().replaceAll(' ', '_'),
    actor,
    subject: of === 'user' ? (names[0] ?? '') : '',
    target: names.join(', ').slice(0, DETAILS_LENGTH),
    details: details?.(statement).slice(0, DETAILS_LENGTH) ?? '',
    address,
  })
}

/** In `postgres`, the name has its database, and quotes wherever it could be taken for another. */
function targetName(
  of: AuditSpec<StatementKind>['of'],
  target: Name | QualifiedName,
  resolution: NameResolution,
): string {
  const { dialect, database } = resolution.environment
  if (dialect === 'classic')
    return 'name' in target ? `${searchedName(resolution, target)}.${target.name}` : target.text
  if (!('name' in target))
    return of === 'schema' ? [database, target.text].map(printName).join('.') : target.text
  const find = of === 'topic' ? lookUpTopic : lookUp
  const found =
    of === 'new object'
      ? null
      : of === 'routine'
        ? lookUpRoutines(resolution, target)[0]
        : (find(resolution, target) ?? lookUpIndex(resolution, target)?.table)
  const schema = found
    ? schemaName(resolution.definitions, found.namespace)
    : searchedName(resolution, target)
  return [database, schema, target.name].map(printName).join('.')
}

export function userChanges({ changes }: SyntaxOf<'create user' | 'alter user'>): string {
  return changes
    .map(({ kind, value }) => `${kind}${value === '' ? '' : ` ${kind === 'password' ? HIDDEN : value}`}`)
    .join(', ')
}
