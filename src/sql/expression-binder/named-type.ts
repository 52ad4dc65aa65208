/** Type name resolution, in either dialect. */

import { enumTypeOf } from '../ddl/enums.ts'
import { JSON_PATH_LEVEL, REGPROCEDURE_LEVEL, type SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions } from '../schema/definition.ts'
import { isTypeObject } from '../schema/objects.ts'
import { lookUp, lookUpRelation } from '../schema/resolver.ts'
import { classicType } from '../types/classic-type.ts'
import { builtinOf } from '../types/postgres/builtin-types.ts'
import { builtinNamed, missingType, vectorType } from '../types/postgres/type-names.ts'
import { elementOf, type SqlType } from '../types/sql-type.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'

const TYPE_LEVELS: Readonly<Record<string, number>> = {
  jsonpath: JSON_PATH_LEVEL,
  regprocedure: REGPROCEDURE_LEVEL,
}

export interface TypeScope {
  readonly environment: SqlEnvironment
  readonly definitions: Definitions | null
}

/** Without a scope, the dialect is classic. Throws SqlFailure when there is no such type. */
export function namedType(syntax: TypeSyntax, scope?: TypeScope): SqlType {
  if (syntax.resolved !== undefined) return syntax.resolved
  if (scope?.environment.dialect !== 'postgres') return classicType(syntax)
  const type = builtinNamed(syntax) ?? userType(syntax, scope) ?? ownType(syntax, scope)
  checkTypeVersion(type, scope.environment, syntax.at)
  if (!syntax.isArray || (type.kind === 'array' && type.variant === undefined)) return type
  if (type.kind === 'enum' || (builtinOf(type)?.arrayOid && type.kind !== 'array' && type.kind !== 'file'))
    return { kind: 'array', element: type }
  throw new SqlFailure('NOT_SUPPORTED', [`the type ${syntax.name}[]`, ''], syntax.at)
}

/** Any type can end up in a definition or a write plan, so every node must know it. Throws SqlFailure. */
export function checkTypeVersion(type: SqlType, { clusterVersion }: SqlEnvironment, at = -1): void {
  const name = builtinOf(elementOf(type))?.name ?? ''
  if (clusterVersion >= (TYPE_LEVELS[name] ?? 0)) return
  throw new SqlFailure('NOT_SUPPORTED', [`the type ${name}`, 'finish the upgrade of the cluster'], at)
}

/** The enum or the extension's type of that name, or null. */
function userType(syntax: TypeSyntax, { definitions, environment }: TypeScope): SqlType | null {
  const { namespace = '', name, at } = syntax
  const found = definitions && lookUp({ definitions, environment }, { namespace, name, at }, isTypeObject)
  if (found?.kind === 'extension') return vectorType(syntax)
  return found?.kind === 'enum' ? enumTypeOf(found) : null
}

/** The classic types that PostgreSQL has nothing like. */
function ownType(syntax: TypeSyntax, { definitions, environment }: TypeScope): SqlType {
  const { namespace = '', name, at } = syntax
  if (name === 'embedding' || name === 'file') return classicType({ ...syntax, isArray: false })
  const failure = missingType(syntax)
  const relation = definitions && lookUpRelation({ definitions, environment }, { namespace, name, at })
  throw relation && failure.code === 'TYPE_NOT_FOUND'
    ? new SqlFailure('ROW_TYPE', failure.values, at)
    : failure
}
