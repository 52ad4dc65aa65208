/** Constants of the type regclass in definitions: the relations that they name, and their qualified names. */

import { SqlFailure } from '../errors/failure.ts'
import { parseObjectName } from '../names/object-name.ts'
import { printName } from '../names/print-name.ts'
import type { Definitions, NamespaceMember } from '../schema/definition.ts'
import { schemaName } from '../schema/namespace-names.ts'
import { lookUpRelation, type NameResolution } from '../schema/resolver.ts'

/** Returns null unless `literal` names a table, view or sequence. */
export function relationInLiteral(resolution: NameResolution, literal: string): NamespaceMember | null {
  // A number is an OID, even if a table has it as its name.
  if (/^\d+$/.test(literal)) return null
  try {
    return lookUpRelation(resolution, parseObjectName(literal))
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

export function qualifiedRelation(
  definitions: Definitions,
  { namespace, name }: Pick<NamespaceMember, 'namespace' | 'name'>,
): string {
  return `${printName(schemaName(definitions, namespace))}.${printName(name)}`
}
