/** The cast functions of the `postgres` dialect. The time zone and the interval style may follow the operand. */

import { must } from '../../../lib/assert.ts'
import type { IntervalStyle } from '../../environment.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { checkRange, type IntegerKind } from '../../types/integer.ts'
import { checkParsedLength } from '../../types/json-tree.ts'
import { declaredOid } from '../../types/postgres/builtin-types.ts'
import { postgresCast } from '../../types/postgres/cast-value.ts'
import { hasPart, type SqlType } from '../../types/sql-type.ts'
import type { Integer } from '../../types/value.ts'
import { type CompileCall, define, isIntegerType, type SqlFunction } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { domainCheck, waitingDomainCheck } from './domains.ts'

/** A literal is not limited by the steps of its cast, and reading jsonb cannot pause. */
function conversionOf(from: SqlType, to: SqlType): typeof postgresCast {
  if (from.kind !== 'unknown' || !hasPart(to, ({ kind }) => kind === 'jsonb')) return postgresCast
  return (value, ...rest) => {
    if (typeof value === 'string') checkParsedLength(value.length)
    return postgresCast(value, ...rest)
  }
}

function cast(isExplicit: boolean): CompileCall {
  return (call, [first, zone, style]) => {
    const operand = must(first, 'operand')
    const from = must(call.args[0], 'operand').type
    if (isIntegerType(from) && isIntegerType(call.type)) {
      const kind = call.type.kind as IntegerKind
      return (row, frame) => {
        const value = operand(row, frame)
        return value === null ? null : checkRange(value as Integer, kind)
      }
    }
    const convert = conversionOf(from, call.type)
    return (row, frame) => {
      const timeZone = (zone?.(row, frame) ?? 'UTC') as string
      const intervalStyle = style?.(row, frame) as IntervalStyle | undefined
      const { isReplicated, clusterVersion, clock } = frame.context
      return convert(operand(row, frame), from, call.type, {
        timeZone,
        intervalStyle,
        isExplicit,
        isReplicated,
        clusterVersion,
        clock,
      })
    }
  }
}

/** Returns NULL if the cast fails. Errors in the operand still propagate. */
const tryCast: CompileCall = (call, [first, zone, style]) => {
  const operand = must(first, 'operand')
  const from = must(call.args[0], 'operand').type
  const convert = conversionOf(from, call.type)
  return (row, frame) => {
    const value = operand(row, frame)
    const timeZone = (zone?.(row, frame) ?? 'UTC') as string
    const intervalStyle = style?.(row, frame) as IntervalStyle | undefined
    const { isReplicated, clusterVersion, clock } = frame.context
    try {
      return convert(value, from, call.type, {
        timeZone,
        intervalStyle,
        isExplicit: true,
        isReplicated,
        clusterVersion,
        clock,
      })
    } catch (error) {
      if (error instanceof SqlFailure) return null
      throw error
    }
  }
}

const typeOf: CompileCall = (call) => {
  const oid = declaredOid(must(call.args[0], 'operand').type)
  return () => oid
}

const CAST = 'any [text] -> first'
const traits = { isSpecialForm: true, steps: { call: 5_000, character: 60 } }

export const postgresCastFunctions: readonly SqlFunction[] = [
  define(FUNCTION.explicitCast, 'cast', CAST, cast(true), traits),
  define(FUNCTION.assignmentCast, 'cast', CAST, cast(false), traits),
  // The rules of a named time zone differ between Node versions, and replicas know only one interval style.
  define(FUNCTION.zonedCast, 'cast', CAST, cast(true), { ...traits, isFrozen: false }),
  define(FUNCTION.zonedAssignmentCast, 'cast', CAST, cast(false), { ...traits, isFrozen: false }),
  define(FUNCTION.postgresTryCast, 'try_cast', CAST, tryCast, { ...traits, isFrozen: false }),
  domainCheck,
  waitingDomainCheck,
  define(1005, 'pg_typeof', 'any -> regtype', typeOf),
]
