/** Type name resolution, in either dialect. */

import { enumTypeOf } from '../ddl/enums.ts'
import { JSON_PATH_LEVEL, type SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions } from '../schema/definition.ts'
import { isTypeObject } from '../schema/objects.ts'
import { lookUp } from '../schema/resolver.ts'
import { classicType } from '../types/classic-type.ts'
import { builtinOf } from '../types/postgres/builtin-types.ts'
import { builtinNamed, missingType, vectorType } from '../types/postgres/type-names.ts'
import { isJsonPath, type SqlType } from '../types/sql-type.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'

export interface TypeScope {
  readonly environment: SqlEnvironment
  readonly definitions: Definitions | null
}

/** Without a scope, the dialect is classic. Throws SqlFailure when there is no such type. */
export function namedType(syntax: TypeSyntax, scope?: TypeScope): SqlType {
  if (syntax.resolved !== undefined) return syntax.resolved
  if (scope?.environment.dialect !== 'postgres') return classicType(syntax)
  const type = builtinNamed(syntax) ?? userType(syntax, scope) ?? ownType(syntax)
  if (isJsonPath(type) && scope.environment.clusterVersion < JSON_PATH_LEVEL)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['the type jsonpath', 'finish the upgrade of the cluster'],
      syntax.at,
    )
  if (!syntax.isArray || (type.kind === 'array' && type.variant === undefined)) return type
  if (type.kind === 'enum' || (builtinOf(type)?.arrayOid && type.kind !== 'array' && type.kind !== 'file'))
    return { kind: 'array', element: type }
  throw new SqlFailure('NOT_SUPPORTED', [`the type ${syntax.name}[]`, ''], syntax.at)
}

/** The enum or the extension's type of that name, or null. */
function userType(syntax: TypeSyntax, { definitions, environment }: TypeScope): SqlType | null {
  const { namespace = '', name, at } = syntax
  const found = definitions && lookUp({ definitions, environment }, { namespace, name, at }, isTypeObject)
  if (found?.kind === 'extension') return vectorType(syntax)
  return found?.kind === 'enum' ? enumTypeOf(found) : null
}

/** The classic types that PostgreSQL has nothing like. */
function ownType(syntax: TypeSyntax): SqlType {
  if (syntax.name !== 'embedding' && syntax.name !== 'file') throw missingType(syntax)
  return classicType({ ...syntax, isArray: false })
}
