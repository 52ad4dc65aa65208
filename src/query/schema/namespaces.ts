/** CREATE, ALTER and DROP NAMESPACE, which `postgres` calls schemas. */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { schemaNamed } from '../../sql/ddl/comments.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { checkNamespaceName } from '../../sql/ddl/names.ts'
import { COMPATIBILITY, namespaceOptions } from '../../sql/ddl/options.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { foldName, namesClash } from '../../sql/names/name-match.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import {
  type Definitions,
  isMember,
  isTable,
  type NamespaceDefinition,
  type NamespaceMember,
} from '../../sql/schema/definition.ts'
import {
  ALIAS_OFF,
  aliasMode,
  aliasOption,
  DEFAULT_NAMESPACE,
  hasDatabase,
  isBuiltInTemplate,
  isDefaultPublic,
  namespaceName,
  PUBLIC_ALIAS,
  PUBLIC_SCHEMA,
  schemaName,
} from '../../sql/schema/namespace-names.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import { lookUpNamespace, type NameResolution } from '../../sql/schema/resolver.ts'
import type { NamespaceReplacement, SchemaChange } from '../../sql/schema/schema-change.ts'
import type { RunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import {
  changeSchema,
  confirmNewest,
  confirmSchema,
  type NamespaceProperties,
  newNamespace,
  nextVersions,
  replaced,
  replacedNamespace,
} from './change-schema.ts'

/** `access` has the owner that the statement names. */
export function* createNamespace(
  call: StatementCall,
  statement: SyntaxOf<'create namespace'> & Pick<NamespaceProperties, 'access'>,
): Pauses<StatementResult> {
  const { name, ifNotExists, access } = statement
  const find = (scope: NameResolution): NamespaceDefinition | null => lookUpNamespace(scope, name.text)
  const known = find(call)
  const created = message(
    `Namespace '${known === null || isAlias(call, name) ? name.text : known.name}' created successfully`,
  )
  if (known !== null && ifNotExists) return yield* confirmSchema(call, find, created)
  checkNewName(call, name)
  const properties = { ...namespaceOptions({}, statement.options), ...(access && { access }) }
  const isPublic = call.environment.dialect === 'classic' && foldName(name.text) === PUBLIC_SCHEMA
  const change =
    isPublic && needsAlias(call)
      ? aliasChange(call, modeOf(properties))
      : creation(call, name.text, properties)
  if (isPublic) yield* confirmNewest(call, needsAlias)
  return yield* changeSchema(call, { namespaces: [change] }, created)
}

/** P3: whether a namespace named `public` would hide objects that PostgreSQL clients find under that name now. */
function isDefaultInUse(definitions: Definitions): boolean {
  return isDefaultPublic(definitions) && contentsOf(definitions, { name: DEFAULT_NAMESPACE }).length > 0
}

function needsAlias({ definitions }: NameResolution): boolean {
  return isDefaultInUse(definitions) && aliasOption(definitions) !== ALIAS_OFF
}

function modeOf({ isPlain }: NamespaceProperties): string {
  return isPlain ? 'postgresql' : 'kalamdb'
}

/** Makes `public` an alias of `default` in `classic`. The mode '' removes the alias. */
function aliasChange({ definitions }: StatementCall, mode: string): NamespaceReplacement {
  const known = must(definitions.namespace(DEFAULT_NAMESPACE), 'default namespace')
  return replacedNamespace(known, {
    ...known,
    ...namespaceOptions(known.options, [{ name: PUBLIC_ALIAS, value: mode, at: -1 }]),
  })
}

function isAlias({ definitions, environment }: StatementCall, { text }: Name): boolean {
  return environment.dialect === 'classic' && aliasMode(definitions, text) !== undefined
}

/** Nothing records which tables were created through the alias, so it is dropped without any. */
function dropAlias(
  call: StatementCall,
  { name, isCascade }: SyntaxOf<'drop namespace'>,
): Pauses<StatementResult> {
  if (isCascade && isDefaultInUse(call.definitions)) {
    const text =
      "Namespace 'public' is an alias of 'default'. Use DROP TABLE to remove its tables, and drop it without CASCADE."
    throw new SqlFailure('INVALID_NAME', [text], name.at)
  }
  const dropped = message(`Namespace '${PUBLIC_SCHEMA}' dropped successfully`)
  return changeSchema(call, { namespaces: [aliasChange(call, '')] }, dropped)
}

export const alterNamespace: RunnerOf<'alter namespace'> = (call, { name, options }) => {
  const known = schemaNamed(call, name)
  // The compatibility mode of the alias must not change what `default` shows under its own name.
  const stored = options.map((option) =>
    option.name === COMPATIBILITY && isAlias(call, name)
      ? { ...option, name: PUBLIC_ALIAS, value: modeOf(namespaceOptions({}, [option])) }
      : option,
  )
  const change = replacedNamespace(known, { ...known, ...namespaceOptions(known.options, stored) })
  const altered = message(`Namespace '${known.name}' altered successfully`)
  return changeSchema(call, { namespaces: [change] }, altered)
}

/** Every member records its namespace, so all of them are replaced. */
export const renameNamespace: RunnerOf<'alter schema'> = function* (call, { name, to }) {
  const { definitions } = call
  const known = schemaNamed(call, name)
  checkNewName(call, to)
  // `default` stays, and keeps its OID.
  const {
    oid,
    isDropped: _,
    databaseAccess: _access,
    databaseLocale: _locale,
    clusterSettings: _settings,
    ...properties
  } = known
  const made = creation(
    call,
    to.text,
    known.name === DEFAULT_NAMESPACE || oid === undefined ? properties : known,
  )
  const namespace = made.name
  const members = contentsOf(definitions, known)
  const tables = yield* nextVersions(call, members.filter(isTable), (next) => ({ ...next, namespace }))
  const objects = members.flatMap((one) =>
    isTable(one) ? [] : { oid: one.oid, after: { ...one, namespace } },
  )
  const change = {
    namespaces: [removal(known), made],
    ...withDependents(definitions, { tables, objects }, false),
  }
  return yield* changeSchema(call, change, message(`Namespace '${known.name}' renamed to '${namespace}'`))
}

/** CASCADE also drops what is in them, and what depends on that. */
export const dropNamespace: RunnerOf<'drop namespace'> = function* (call, statement) {
  const { name, others = [], ifExists, isCascade } = statement
  if (isAlias(call, name)) return yield* dropAlias(call, statement)
  const existing = (scope: NameResolution): readonly Name[] =>
    [name, ...others].filter(({ text }) => lookUpNamespace(scope, text) !== null)
  const count = (scope: NameResolution): number => existing(scope).length
  const names = ifExists ? existing(call) : [name, ...others]
  if (names.length === 0) {
    const missing = message(`Namespace '${name.text}' does not exist`)
    return yield* confirmSchema(call, count, missing)
  }
  const namespaces = [...new Set(names.map((each) => droppable(call, each, isCascade)))]
  const dropped = message(
    `Namespace '${namespaces.map((each) => each.name).join("', '")}' dropped successfully`,
  )
  if (names.length <= others.length) yield* confirmNewest(call, count)
  return yield* changeSchema(call, namespaceDrops(call, namespaces, []), dropped)
}

/** The change that drops namespaces with all that is in them, and `others` too. */
export function namespaceDrops(
  { definitions }: StatementCall,
  dropped: readonly NamespaceDefinition[],
  others: readonly SchemaObject[],
): Partial<SchemaChange> {
  const namespaces = dropped.map(removal)
  const members = dropped.flatMap((namespace) => contentsOf(definitions, namespace))
  const tables = members.filter(isTable).map((table) => replaced(table, null))
  const objects = [...members, ...others].flatMap((each) =>
    isTable(each) ? [] : { oid: each.oid, after: null },
  )
  return { namespaces, ...withDependents(definitions, { tables, objects }, true) }
}

export function contentsOf(
  definitions: Definitions,
  { name }: Pick<NamespaceDefinition, 'name'>,
): readonly (NamespaceMember | SchemaObject)[] {
  return [
    ...definitions.membersOf(name),
    ...definitions.objects.filter((object) => object.namespace === name && !isMember(object)),
  ]
}

function droppable(call: StatementCall, name: Name, isCascade: boolean): NamespaceDefinition {
  const { definitions, environment } = call
  const known = schemaNamed(call, name)
  const shown = environment.dialect === 'postgres' ? schemaName(definitions, known.name) : known.name
  if (shown === DEFAULT_NAMESPACE && known.name === DEFAULT_NAMESPACE) {
    throw new SqlFailure(
      'INVALID_NAME',
      ["Namespace 'default' cannot be dropped. Use DROP TABLE to remove its tables."],
      name.at,
    )
  }
  const { length } = contentsOf(definitions, known)
  if (length > 0 && !isCascade) throw new SqlFailure('NAMESPACE_NOT_EMPTY', [shown, `${length}`], name.at)
  return known
}

function checkNewName(call: StatementCall, name: Name): void {
  const { definitions, environment } = call
  const { text, at } = name
  const { dialect, database } = environment
  if (dialect === 'classic') {
    const known = definitions.namespaces.find((other) => namesClash(other, { name: text }))
    if (known !== undefined) throw new SqlFailure('NAMESPACE_EXISTS', [known.name], at)
    if (isAlias(call, name)) throw new SqlFailure('NAMESPACE_EXISTS', [PUBLIC_SCHEMA], at)
    return checkNamespaceName(name)
  }
  if (text.startsWith('pg_'))
    throw new SqlFailure(
      'RESERVED_SCHEMA_NAME',
      [text, 'The prefix "pg_" is reserved for system schemas.'],
      at,
    )
  if (lookUpNamespace(call, text) !== null) throw new SqlFailure('NAMESPACE_EXISTS', [text], at)
  if (isBuiltInTemplate(definitions, database)) throw new SqlFailure('BUILT_IN_TEMPLATE', [], at)
  if (!hasDatabase(definitions, database)) throw new SqlFailure('UNKNOWN_DATABASE', [database], at)
}

/** If `public` was dropped from the default database, creating it makes `default` stand for it again. */
function creation(
  { definitions, environment }: StatementCall,
  schema: string,
  properties: NamespaceProperties,
): NamespaceReplacement {
  const { dialect, database } = environment
  const name = dialect === 'classic' ? schema : namespaceName(database, schema)
  const standIn =
    dialect === 'postgres' && name === PUBLIC_SCHEMA ? definitions.namespace(DEFAULT_NAMESPACE) : null
  if (standIn !== null) return replacedNamespace(standIn, { ...standIn, isDropped: false })
  return newNamespace(name, dialect, properties)
}

/** `classic` relies on `default`, so it is only marked. */
export function removal(known: NamespaceDefinition): NamespaceReplacement {
  const { comment: _, access: _access, ...rest } = known
  return replacedNamespace(known, known.name === DEFAULT_NAMESPACE ? { ...rest, isDropped: true } : null)
}
