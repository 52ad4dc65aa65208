/** Type name resolution, in either dialect. */

import { must } from '../../lib/assert.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions, NamespaceMember } from '../schema/definition.ts'
import { extensionOfTypeName, isLaterExtensionType, typeOfExtension } from '../schema/extensions.ts'
import { type ExtensionDefinition, isTypeObject } from '../schema/objects.ts'
import { lookUp } from '../schema/resolver.ts'
import { definedType, isTypeOwner, type TypeOwner } from '../schema/user-types.ts'
import { classicType } from '../types/classic-type.ts'
import { arrayOfArrays } from '../types/postgres/array-text.ts'
import { builtinOf } from '../types/postgres/builtin-types.ts'
import { builtinNamed, mayBeHidden, missingType, withParameters } from '../types/postgres/type-names.ts'
import { elementOf, isComposite, type SqlType, withCollation } from '../types/sql-type.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { writtenCollation } from './collation.ts'

export interface TypeScope {
  readonly environment: SqlEnvironment
  readonly definitions: Definitions | null
  readonly uses?: { userTypes?: true }
}

/** Without a scope, the dialect is classic. Throws SqlFailure when there is no such type. */
export function namedType(syntax: TypeSyntax, scope?: TypeScope): SqlType {
  const type = typeOfName(syntax, scope)
  const written = syntax.collation && scope && writtenCollation(syntax.collation, type, scope)
  return written ? withCollation(type, written.collation) : type
}

function typeOfName(syntax: TypeSyntax, scope?: TypeScope): SqlType {
  if (syntax.resolved !== undefined) {
    // It may be the type of a catalog's column, which no statement has named.
    if (scope !== undefined) checkTypeVersion(syntax.resolved, scope.environment, syntax.at)
    return syntax.resolved
  }
  if (scope?.environment.dialect !== 'postgres') return classicType(syntax)
  const type = visibleBuiltin(syntax, scope) ?? userType(syntax, scope) ?? ownType(syntax)
  checkTypeVersion(type, scope.environment, syntax.at)
  if (syntax.isArray && type.kind === 'array' && type.domain !== undefined) throw arrayOfArrays(syntax.at)
  if (!syntax.isArray || (type.kind === 'array' && type.variant === undefined)) return type
  if (type.kind === 'enum' || (builtinOf(type)?.arrayOid && type.kind !== 'array' && type.kind !== 'file'))
    return { kind: 'array', element: type }
  throw new SqlFailure('NOT_SUPPORTED', [`the type ${syntax.name}[]`, ''], syntax.at)
}

/**
 * F47: like builtinNamed(), but a user's type hides a built-in one that cluster version 17 lacked, because the name may
 * have meant it there. A stored text keeps the type that it was created with.
 */
export function visibleBuiltin(syntax: TypeSyntax, scope: TypeScope): SqlType | null {
  const type = builtinNamed(syntax)
  if (type === null || syntax.namespace !== undefined || !mayBeHidden(type)) return type
  const { dependsOn } = scope.environment
  const member = lookUpType(syntax, scope)?.member
  const isMeant = syntax.oid !== undefined || (dependsOn?.some(({ oid }) => oid === member?.oid) ?? true)
  return member !== undefined && isMeant ? null : type
}

/** No earlier column has the row type of a table, so in a column definition that hides nothing. */
export function columnType(syntax: TypeSyntax, scope: TypeScope): SqlType {
  const type = namedType(syntax, scope)
  return isComposite(elementOf(type)) && isRelationType(syntax, scope) && builtinNamed(syntax) !== null
    ? namedType({ ...syntax, namespace: 'pg_catalog' }, scope)
    : type
}

/** Whether the name is that of the row type of a table or view. */
export function isRelationType(syntax: TypeSyntax, scope: TypeScope): boolean {
  const member = lookUpType(syntax, scope)?.member
  return member !== undefined && !definesType(member)
}

/** Any type can end up in a definition or a write plan, so every node must know it. Throws SqlFailure. */
export function checkTypeVersion(type: SqlType, { clusterVersion }: SqlEnvironment, at = -1): void {
  const { name = '', level = 0 } = builtinOf(elementOf(type)) ?? {}
  if (clusterVersion < level)
    throw new SqlFailure('NOT_SUPPORTED', [`the type ${name}`, 'finish the upgrade of the cluster'], at)
}

export interface NamedTypeOwner {
  readonly member: TypeOwner | ExtensionDefinition
  /** The name is that of its array type, such as _mood. */
  readonly isArray: boolean
}

/** What defines the type of this name, unless that is a built-in one. A row type hides only halfvec. */
export function lookUpType(
  syntax: Pick<TypeSyntax, 'namespace' | 'name' | 'oid' | 'at'> & Partial<TypeSyntax>,
  { definitions, environment }: TypeScope,
): NamedTypeOwner | null {
  const { namespace = '', name: written, at } = syntax
  if (definitions === null) return null
  if (syntax.oid !== undefined) {
    const member = definitions.tableByOid(syntax.oid) ?? definitions.objectByOid(syntax.oid)
    return member && { member: member as NamedTypeOwner['member'], isArray: false }
  }
  const hasRowTypes = namespace !== '' || !OWN_TYPES.includes(written)
  for (const name of written.startsWith('_') ? [written, written.slice(1)] : [written]) {
    const find = (accepts: (member: NamespaceMember) => boolean, owner = name): NamespaceMember | null =>
      lookUp({ definitions, environment }, { namespace, name: owner, at }, accepts)
    const extension = extensionOfTypeName(name)
    const installed = extension === undefined ? null : find(({ kind }) => kind === 'extension', extension)
    const own = (): NamespaceMember | null => find(definesType) ?? (hasRowTypes ? find(isTypeOwner) : null)
    const member =
      installed === null
        ? own()
        : ((isLaterExtensionType(name) ? hidingType(own(), syntax, environment) : find(definesType)) ??
          installed)
    if (member !== null) return { member: member as NamedTypeOwner['member'], isArray: name !== written }
  }
  return null
}

/** F22: a user's type hides halfvec, except in a stored text that does not use it, and in a name with a modifier. */
function hidingType(
  own: NamespaceMember | null,
  { parameters = [] }: Partial<TypeSyntax>,
  { dependsOn }: SqlEnvironment,
): NamespaceMember | null {
  return parameters.length === 0 && (dependsOn?.some(({ oid }) => oid === own?.oid) ?? true) ? own : null
}

function definesType(member: NamespaceMember): boolean {
  return member.kind === 'extension' ? typeOfExtension(member) !== null : isTypeObject(member)
}

function userType(syntax: TypeSyntax, scope: TypeScope): SqlType | null {
  const found = lookUpType(syntax, scope)
  if (found === null || scope.definitions === null) return null
  const { member, isArray } = found
  if (scope.uses !== undefined) scope.uses.userTypes = true
  if (syntax.parameters.length > 0 && member.kind !== 'extension' && member.kind !== 'enum')
    throw new SqlFailure('MODIFIER_NOT_ALLOWED', [syntax.name], syntax.at)
  const element =
    member.kind === 'extension'
      ? withParameters(must(typeOfExtension(member, syntax.name), 'type of an extension'), syntax)
      : definedType(member, scope.definitions)
  if (isArray && element.kind === 'array') throw arrayOfArrays(syntax.at)
  return isArray ? { kind: 'array', element } : element
}

/** The classic types that PostgreSQL has nothing like. */
const OWN_TYPES = ['embedding', 'file']

function ownType(syntax: TypeSyntax): SqlType {
  if (OWN_TYPES.includes(syntax.name)) return classicType({ ...syntax, isArray: false })
  throw missingType(syntax)
}
