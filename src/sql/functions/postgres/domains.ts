/** The function that checks a value against its domains (F10). It reads their constraints on the gateway node. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { Evaluate, Expression, StatementContext } from '../../expression/expression.ts'
import { gatewayOf } from '../../expression/gateway-state.ts'
import { domainChain } from '../../schema/user-types.ts'
import { elementOf, hasDomain, type SqlType, withoutDomain } from '../../types/sql-type.ts'
import { isList, type Value } from '../../types/value.ts'
import { type CompileCall, define } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'

type Compiler = (expression: Expression) => Evaluate

const compiled = new WeakMap<Expression, Evaluate>()

const LOOKUP_STEPS = 300

/** The compiler is a parameter, because it depends on the function table. Throws SqlFailure. */
export function checkDomainsWith(
  compiler: Compiler,
  value: Value,
  type: SqlType,
  context: StatementContext,
): void {
  if (isList(value) && hasDomain(withoutDomain(type)))
    for (const [at, item] of value.entries()) {
      const part = type.kind === 'record' ? must(type.fields[at], 'field').type : elementOf(type)
      checkDomainsWith(compiler, item, part, context)
    }
  if (type.domain === undefined) return
  const { oid, name } = type.domain
  const chain = domainChain(gatewayOf(context, name).definitions, oid)
  context.spend?.(LOOKUP_STEPS * chain.length)
  if (value === null && chain.some(({ isNullable }) => !isNullable))
    throw new SqlFailure('DOMAIN_NOT_NULL', [name])
  for (const check of chain.flatMap(({ checks }) => checks)) {
    const { expression, values } = check.condition
    const test = compiled.get(expression) ?? compiler(expression)
    compiled.set(expression, test)
    if (test({ at: () => value }, { values, context }) === false)
      throw new SqlFailure('DOMAIN_CHECK', [name, check.name])
  }
}

const checked: CompileCall = (call, [first], compiler) => {
  const operand = must(first, 'operand')
  return (row, frame) => {
    const value = operand(row, frame)
    checkDomainsWith(must(compiler, 'compiler'), value, call.type, frame.context)
    return value
  }
}

export const domainCheck = define(FUNCTION.domainCheck, 'cast', 'any -> first', checked, {
  isSpecialForm: true,
  isFrozen: false,
})
