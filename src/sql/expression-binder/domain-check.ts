/** Domain checks (F10): testing a value against the constraints that its domains have in the statement's schema. */

import { checkDomains } from '../functions/postgres/domains.ts'
import type { SetFunction } from '../functions/set-function.ts'
import type { Definitions } from '../schema/definition.ts'
import { routinesUsedBy } from '../schema/gateway-expressions.ts'
import type { RoutineDefinition } from '../schema/objects.ts'
import { domainChain } from '../schema/user-types.ts'
import { hasDomain, type SqlType } from '../types/sql-type.ts'

/** PL/pgSQL asks for the routines at each assignment to a domain. */
const cache = new WeakMap<Definitions, WeakMap<SqlType, readonly RoutineDefinition[]>>()

/** The routines that the check of a value can call. */
export function domainRoutines(type: SqlType, definitions: Definitions): readonly RoutineDefinition[] {
  const byType = cache.get(definitions) ?? new WeakMap<SqlType, readonly RoutineDefinition[]>()
  const known = byType.get(type)
  if (known !== undefined) return known
  const parts =
    type.kind === 'record'
      ? type.fields.map((field) => field.type)
      : type.kind === 'array'
        ? [type.element]
        : []
  const found = [
    ...domainChain(definitions, type.domain?.oid)
      .flatMap(({ checks }) => checks)
      .flatMap(({ condition }) => routinesUsedBy(condition, definitions)),
    ...parts.flatMap((part) => domainRoutines(part, definitions)),
  ]
  cache.set(definitions, byType.set(type, found))
  return found
}

/** For a function that makes its rows from JSON, and so must check the domains of its columns. */
export function withDomainChecks(callee: SetFunction): SetFunction {
  return {
    ...callee,
    *rows(args, call, spend, context, keep) {
      const type: SqlType = { kind: 'record', fields: call.columns }
      const isChecked = hasDomain(type)
      for (const row of callee.rows(args, call, spend, context, keep)) {
        if (isChecked) {
          context.beginRow?.()
          checkDomains(row, type, context)
        }
        yield row
      }
    },
  }
}
