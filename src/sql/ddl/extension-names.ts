/** Name conflicts between routines and the functions of extensions (F22). */

import { SqlFailure } from '../errors/failure.ts'
import { declaredType, type FunctionSignature } from '../functions/function.ts'
import { extensionFunctionsNamed } from '../functions/function-table.ts'
import type { Definitions } from '../schema/definition.ts'
import { installedExtension } from '../schema/extensions.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoutineDefinition } from '../schema/objects.ts'
import { inputKey } from '../schema/routines.ts'
import { builtinOf } from '../types/postgres/builtin-types.ts'
import { routineLabel } from './routine-names.ts'

/** Throws SqlFailure if the extension cannot be put into the namespace. */
export function checkExtensionNamesFree(
  definitions: Definitions,
  namespace: string,
  extension: string,
): void {
  for (const object of definitions.objects)
    if (object.kind === 'routine' && object.namespace === namespace)
      for (const callee of extensionFunctionsNamed(object.name))
        if (callee.extension === extension) checkOverload(definitions, object, callee.signatures)
}

/** Throws SqlFailure if the routine conflicts with an extension in its namespace. */
export function checkNotOfExtension(definitions: Definitions, routine: RoutineDefinition): void {
  const { namespace, name } = routine
  for (const { extension, signatures } of extensionFunctionsNamed(name))
    if (installedExtension(definitions, databaseOf(namespace), extension)?.namespace === namespace)
      checkOverload(definitions, routine, signatures)
}

function checkOverload(
  definitions: Definitions,
  routine: RoutineDefinition,
  signatures: readonly FunctionSignature[],
): void {
  for (const { parameters, required } of signatures) {
    const oids = parameters.map((parameter) => builtinOf(declaredType(parameter))?.oid)
    for (let count = required; count <= oids.length; count++)
      if (oids.slice(0, count).join(' ') === inputKey(routine))
        throw new SqlFailure('FUNCTION_EXISTS', [routine.name])
  }
  // F26: it could capture even the qualified calls of an administrator.
  if (routine.author !== ROOT_AUTHOR)
    throw new SqlFailure('OVERLOAD_OF_EXTENSION', [routineLabel(definitions, routine)])
}
