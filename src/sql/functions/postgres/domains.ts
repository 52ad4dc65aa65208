/** The function that checks a value against its domains (F10). It reads their constraints on the gateway node. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { gatewayOf } from '../../expression/gateway-state.ts'
import { domainChain } from '../../schema/user-types.ts'
import { elementOf, hasDomain, type SqlType, withoutDomain } from '../../types/sql-type.ts'
import { isList, type Tuple, type Value } from '../../types/value.ts'
import { type CompileCall, define } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'

const LOOKUP_STEPS = 300

/** Checks the value, and its elements and fields. Without `calls`, no routine can run. Throws SqlFailure. */
export function checkDomains(
  value: Value,
  type: SqlType,
  context: StatementContext,
  calls?: Tuple['calls'],
): void {
  if (isList(value) && hasDomain(withoutDomain(type)))
    for (const [at, item] of value.entries()) {
      const part = type.kind === 'record' ? must(type.fields[at], 'field').type : elementOf(type)
      checkDomains(item, part, context, calls)
    }
  if (type.domain === undefined) return
  const { oid, name } = type.domain
  const chain = domainChain(gatewayOf(context, name).definitions, oid)
  context.spend?.(LOOKUP_STEPS * chain.length)
  if (value === null && chain.some(({ isNullable }) => !isNullable))
    throw new SqlFailure('DOMAIN_NOT_NULL', [name])
  for (const check of chain.flatMap(({ checks }) => checks)) {
    const test = must(context.compileStored?.(check.condition), 'check of a domain')
    if (test({ at: () => value, ...(calls && { calls }) }, { values: [], context }) === false)
      throw new SqlFailure('DOMAIN_CHECK', [name, check.name])
  }
}

const checked: CompileCall = (call, [first]) => {
  const operand = must(first, 'operand')
  return (row, frame) => {
    const value = operand(row, frame)
    checkDomains(value, call.type, frame.context, row.calls)
    return value
  }
}

export const domainCheck = define(FUNCTION.domainCheck, 'cast', 'any -> first', checked, {
  isSpecialForm: true,
  isFrozen: false,
})

export const waitingDomainCheck = define(FUNCTION.waitingDomainCheck, 'cast', 'any -> first', checked, {
  isSpecialForm: true,
  isFrozen: false,
  stability: 'subquery',
  waits: true,
})
