/**
 * Audit log entries for statements. They are built from the syntax tree, never from the text, so they contain no
 * passwords.
 */

import { encodeNote } from '../../engine/accounts/audit.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { printName } from '../../sql/names/print-name.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { lookUp, lookUpIndex, type NameResolution, searchedName } from '../../sql/schema/resolver.ts'
import { lookUpTopic } from '../../sql/schema/topics.ts'

const DETAILS_LENGTH = 1_000
const HIDDEN = '[REDACTED]'

type Kind = StatementSyntax['kind']
type TargetsOf<K extends Kind> = (
  statement: Extract<StatementSyntax, { readonly kind: K }>,
) => readonly (Name | QualifiedName)[]

/** The statements that are audited, and the objects that each one affects. */
const TARGETS: { readonly [K in Kind]?: TargetsOf<K> } = {
  'create namespace': ({ name }) => [name],
  'alter namespace': ({ name }) => [name],
  'drop namespace': ({ name, others = [] }) => [name, ...others],
  'create table': ({ table }) => [table],
  'alter table': ({ table }) => [table],
  'drop table': ({ tables }) => tables,
  truncate: ({ tables }) => tables,
  'create index': ({ table }) => [table],
  'drop index': ({ indexes }) => indexes,
  'alter index': ({ name }) => [name],
  'create sequence': ({ name }) => [name],
  'alter sequence': ({ name }) => [name],
  'drop sequence': ({ names }) => names,
  'create type': ({ name }) => [name],
  'alter type': ({ name }) => [name],
  'drop type': ({ names }) => names,
  'create extension': ({ name }) => [name],
  'drop extension': ({ name }) => [name],
  'alter schema': ({ name, to }) => [name, to],
  'create database': ({ name }) => [name],
  'drop database': ({ name }) => [name],
  'create view': ({ view }) => [view],
  'alter view': ({ view }) => [view],
  'drop view': ({ views }) => views,
  'create topic': ({ name }) => [name],
  'alter topic': ({ name }) => [name],
  'clear topic': ({ name }) => [name],
  'drop topic': ({ name }) => [name],
  comment: ({ target }) => [target.name],
  'create storage': ({ name }) => [name],
  'alter storage': ({ name }) => [name],
  'drop storage': ({ name }) => [name],
  'backup database': ({ path, at }) => [{ text: path, at }],
  'create user': ({ name }) => [name],
  'alter user': ({ name }) => [name],
  'drop user': ({ name }) => [name],
}

/** Returns null if the statement is not audited. */
export function auditNoteOf(
  statement: StatementSyntax,
  about: NameResolution & { readonly actor: string; readonly address: string },
): Buffer | null {
  const targets = TARGETS[statement.kind] as TargetsOf<Kind> | undefined
  if (targets === undefined) return null
  const { actor, address } = about
  const names = targets(statement).map((target) => targetName(statement, target, about))
  return encodeNote({
    action: statement.kind.toUpperCase().replace(' ', '_'),
    actor,
    subject: statement.kind.endsWith(' user') ? (names[0] ?? '') : '',
    target: names.join(', ').slice(0, DETAILS_LENGTH),
    details: detailsOf(statement).slice(0, DETAILS_LENGTH),
    address,
  })
}

/** In `postgres`, the name has its database, and quotes wherever it could be taken for another. */
function targetName(
  statement: StatementSyntax,
  target: Name | QualifiedName,
  resolution: NameResolution,
): string {
  const { dialect, database } = resolution.environment
  if (dialect === 'classic')
    return 'name' in target ? `${searchedName(resolution, target)}.${target.name}` : target.text
  const isSchema = / (namespace|schema)$/.test(statement.kind)
  if (!('name' in target)) return isSchema ? [database, target.text].map(printName).join('.') : target.text
  const isNew = statement.kind.startsWith('create') && statement.kind !== 'create index'
  const find = statement.kind.endsWith(' topic') ? lookUpTopic : lookUp
  const found = isNew ? null : (find(resolution, target) ?? lookUpIndex(resolution, target)?.table)
  const schema = found
    ? schemaName(resolution.definitions, found.namespace)
    : searchedName(resolution, target)
  return [database, schema, target.name].map(printName).join('.')
}

function detailsOf(statement: StatementSyntax): string {
  if (statement.kind === 'alter topic') {
    const { change } = statement
    return 'op' in change ? `${change.kind} ${change.table.name} on ${change.op}` : change.kind
  }
  if (statement.kind === 'drop user') return statement.isPurged ? 'purge' : ''
  if (statement.kind !== 'create user' && statement.kind !== 'alter user') return ''
  return statement.changes
    .map(({ kind, value }) => `${kind}${value === '' ? '' : ` ${kind === 'password' ? HIDDEN : value}`}`)
    .join(', ')
}
