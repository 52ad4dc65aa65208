/** The functions and operators of extensions (F22): which of them a call can mean, and what it then depends on. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import type { NamedFunction, SqlFunction } from '../functions/function.ts'
import { extensionFunctionsNamed, functionOf, functionsNamed } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { CIPHER_FUNCTIONS } from '../functions/postgres/pgcrypto.ts'
import { setFunctionsNamed } from '../functions/set-returning.ts'
import { EXTENSIONS, type ExtensionName, installedExtension, typesOfExtension } from '../schema/extensions.ts'
import { lookUpNamespace, pathNamespaces } from '../schema/resolver.ts'
import type { TypeScope } from './named-type.ts'

/** Whether the names of an extension are found in `schema`, or on the search path if that is empty. */
export function seesExtension(
  { definitions, environment }: TypeScope,
  name: ExtensionName,
  schema = '',
): boolean {
  const { oid } = EXTENSIONS[name]
  // A stored text keeps its meaning when extensions are created or moved.
  if (environment.dependsOn?.some((each) => each.oid === oid)) return true
  const extension = definitions && installedExtension(definitions, environment.database, name)
  if (definitions === null || extension === null) return false
  // What an operation on a type means must not depend on the search path.
  if (schema === '' && typesOfExtension(name).length > 0) return true
  if (environment.dependsOn !== undefined || environment.dialect === 'classic') return false
  const resolution = { definitions, environment }
  const searched = schema === '' ? pathNamespaces(resolution) : [lookUpNamespace(resolution, schema)]
  return searched.some((namespace) => namespace?.name === extension.namespace)
}

function visibleExtensionFunctions(scope: TypeScope, name: string, schema: string): readonly SqlFunction[] {
  const all = extensionFunctionsNamed(name)
  return all.length === 0
    ? all
    : all.filter(({ extension }) => extension && seesExtension(scope, extension, schema))
}

/** The same, with the set-returning functions. */
export function visibleExtensionOverloads(
  scope: TypeScope,
  name: string,
  schema: string,
): readonly NamedFunction[] {
  const sets = setFunctionsNamed(name, 'postgres').filter(
    ({ extension }) => extension && seesExtension(scope, extension, schema),
  )
  return [...visibleExtensionFunctions(scope, name, schema), ...sets]
}

/** The overloads that a call can mean: the built-in ones, and those of the extensions that it sees. */
export function visibleFunctions(
  scope: TypeScope,
  name: string,
  schema: string,
  dialect = scope.environment.dialect,
): readonly SqlFunction[] {
  const builtIn = functionsNamed(name, dialect)
  if (dialect === 'classic') return builtIn
  const added = visibleExtensionFunctions(scope, name, schema)
  return added.length === 0 ? builtIn : [...builtIn, ...added]
}

/** Throws SqlFailure with a hint if only an extension that the call does not see has a function of this name. */
export function refuseUnseenFunction(scope: TypeScope, name: string, shown: string, at: number): void {
  refuseCipher(scope, name, '', at)
  const extension = (extensionFunctionsNamed(name)[0] ?? setFunctionsNamed(name, 'postgres')[0])?.extension
  if (
    extension === undefined ||
    functionsNamed(name, 'postgres').length > 0 ||
    seesExtension(scope, extension)
  )
    return
  const hint = `it requires the dialect postgres, and CREATE EXTENSION ${extension} in a schema of the search path`
  throw new SqlFailure('UNKNOWN_FUNCTION', [shown, hint], at)
}

export function refuseCipher(scope: TypeScope, name: string, schema: string, at: number): void {
  if (CIPHER_FUNCTIONS.test(name) && seesExtension(scope, 'pgcrypto', schema))
    throw new SqlFailure('NOT_SUPPORTED', [`${name}() of pgcrypto`, 'encrypt in the application'], at)
}

/** The OID that a definition depends on if the expression itself calls a function of an extension; otherwise 0. */
export function extensionDependency(expression: Expression): number {
  if (expression.kind !== 'call') return 0
  const operator = expression.function === CONTAINER.quantifiedAtGateway ? expression.args[2] : undefined
  const { extension } = functionOf(
    operator?.kind === 'constant' ? (operator.value as number) : expression.function,
  )
  return extension === undefined ? 0 : EXTENSIONS[extension].oid
}
