/** Constants of the type regclass in views. They are looked up when the view is read, in the reader's search path. */

import { SqlFailure } from '../errors/failure.ts'
import { parseObjectName } from '../names/object-name.ts'
import { printName } from '../names/print-name.ts'
import { schemaName } from '../schema/namespace-names.ts'
import { lookUpRelation, type NameResolution } from '../schema/resolver.ts'

/** Adds the schema to the name of a table, view or sequence. Returns undefined if `literal` names none. */
export function qualifiedRelation(resolution: NameResolution, literal: string): string | undefined {
  // A number is an OID, even if a table has it as its name.
  if (/^\d+$/.test(literal)) return undefined
  try {
    const found = lookUpRelation(resolution, parseObjectName(literal))
    if (found === null) return undefined
    return `${printName(schemaName(resolution.definitions, found.namespace))}.${printName(found.name)}`
  } catch (error) {
    if (error instanceof SqlFailure) return undefined
    throw error
  }
}
