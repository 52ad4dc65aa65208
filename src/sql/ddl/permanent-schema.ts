/** The permanent schema (F11): what exports, copies and listings for all sessions contain. */

import { assert, must } from '../../lib/assert.ts'
import type { Definitions } from '../schema/definition.ts'
import { Schema } from '../schema/schema.ts'
import { temporaryNamespacesOf } from '../schema/temporary.ts'
import { temporaryRemoval } from '../schema/temporary-changes.ts'

const cache = new WeakMap<Definitions, Definitions>()

/** The schema without the temporary objects of any session. */
export function permanentSchema(definitions: Definitions): Definitions {
  const known = cache.get(definitions)
  if (known !== undefined) return known
  const namespaces = temporaryNamespacesOf(definitions)
  if (namespaces.length === 0) return definitions
  assert(definitions instanceof Schema, 'Only a schema can be overlaid')
  const removal = temporaryRemoval(definitions, namespaces)
  const permanent = must(definitions.overlaid(removal, definitions.nextOid), 'permanent schema')
  cache.set(definitions, permanent)
  return permanent
}
