/**
 * Corrected routines: immutable routines whose results cluster version 19 may have changed, so that an index or a
 * generated column has other values than a new call returns. A body is bound only as it runs, so its text decides.
 */

import { POSTGRES } from '../environment.ts'
import { caseFormsOf } from '../functions/postgres/case-forms.ts'
import { mayDifferInRe2 } from '../functions/regex-captures.ts'
import { USES_CLASSES } from '../functions/regex-classes.ts'
import { defaultCollation } from '../schema/collations.ts'
import type { Definitions } from '../schema/definition.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import type { RoutineDefinition } from '../schema/objects.ts'

const MAPS_CASE = /\b(?:upper|lower|initcap|ilike)\b/i
const SHOWS_MATCH = /\b(?:regexp_\w+|substring)\b/i
const STRING = /(?<!\w)(e?)'((?:[^']|'')*)'/gi
const CALLED_NAME = /(?<![\p{L}\d_$])[\p{L}\d_$]+(?="?\s*\()/gu

const known = new WeakMap<Definitions, Map<number, boolean>>()

/** It also looks into the routines of the same database that have the name of something that the body calls. */
export function mayBeCorrected(routine: RoutineDefinition, definitions: Definitions): boolean {
  if (routine.volatility !== 'immutable') return false
  return known
    .getOrInsertComputed(definitions, () => new Map())
    .getOrInsertComputed(routine.oid, () => reachesCorrection(routine, definitions))
}

function reachesCorrection(routine: RoutineDefinition, definitions: Definitions): boolean {
  const database = databaseOf(routine.namespace)
  const collation = defaultCollation({ definitions, environment: { ...POSTGRES, database } })
  const hasCaseForms = caseFormsOf(collation, true) !== undefined
  const byName = Map.groupBy(
    definitions.objects
      .filter((each) => each.kind === 'routine')
      .filter(({ namespace }) => databaseOf(namespace) === database),
    ({ name }) => name.toLowerCase(),
  )
  const reached = new Set([routine])
  // The loop also visits the routines that it adds.
  for (const { body } of reached) {
    const namesCollation = /\bcollate\b/i.test(body)
    if ((hasCaseForms || namesCollation) && MAPS_CASE.test(body)) return true
    if ((collation !== undefined || namesCollation) && USES_CLASSES.test(body)) return true
    if (SHOWS_MATCH.test(body) && stringsIn(body).some(mayDifferInRe2)) return true
    for (const name of new Set(body.toLowerCase().match(CALLED_NAME)))
      for (const callee of byName.get(name) ?? []) reached.add(callee)
  }
  return false
}

function stringsIn(body: string): string[] {
  return Array.from(body.matchAll(STRING), ([, escapes, text = '']) =>
    escapes ? text.replaceAll('\\\\', '\\') : text,
  )
}
