/** The encoder of result queries. It replaces what replicas cannot evaluate by values that the gateway computes. */

import { must } from '../../lib/assert.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { PipelinePlan } from '../executor/pipeline/pipeline.ts'
import { writeExpression } from '../expression/codec.ts'
import { columnsOf, type EvalFrame, type Expression, type SortKey } from '../expression/expression.ts'
import {
  evaluateHoisted,
  isFrozen,
  isLiteral,
  isVolatile,
  rewriteExpression,
} from '../expression-binder/hoist.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { aggregateFunctions } from '../functions/aggregates.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { isTemporal } from '../types/postgres/time-values.ts'
import { writeType } from '../types/type-codec.ts'
import { writeOptional, writeValues } from '../write-format/codec.ts'
import { POSTGRES_PREFIX } from '../write-format/result-query.ts'

/** The plan of a RETURNING list. */
export function projection(items: readonly Expression[]): PipelinePlan {
  return {
    where: null,
    grouping: null,
    items,
    distinct: null,
    order: [],
    isSortedLast: false,
    limit: null,
    offset: null,
  }
}

/**
 * Encodes a query with those values of `frame` that it uses. The WHERE clause is left out, because the statement has
 * applied it. Throws SqlFailure.
 */
export function encodeResultQuery(plan: PipelinePlan, width: number, frame: EvalFrame): Buffer {
  const { bytes, taken, isComplete } = encoded.get(plan) ?? encodePlan(plan, width)
  if (!isComplete) {
    const what = 'applying this function to columns in RETURNING or inside a transaction'
    throw new SqlFailure('NOT_SUPPORTED', [what, 'use it in a SELECT of its own'])
  }
  if (taken.length === 0) return bytes
  const writer = new ByteWriter()
  writer.raw(bytes)
  writeValues(writer, evaluateHoisted(taken, frame))
  return writer.finish()
}

/** Whether replicas can evaluate all expressions of the query. */
export function isResultQuery(plan: PipelinePlan, width: number): boolean {
  return (encoded.get(plan) ?? encodePlan(plan, width)).isComplete
}

interface EncodedPlan {
  readonly isComplete: boolean
  /** The whole query if it takes no values; otherwise they must be appended. */
  readonly bytes: Buffer
  readonly taken: readonly Expression[]
}

/** A cached plan is encoded once. */
const encoded = new WeakMap<PipelinePlan, EncodedPlan>()

function encodePlan(plan: PipelinePlan, width: number): EncodedPlan {
  const encoder = new QueryEncoder()
  encoder.writer.u32(width)
  encoder.plan(plan)
  if (encoder.taken.length === 0) writeValues(encoder.writer, [])
  const made = {
    bytes: Buffer.from(encoder.writer.finish()),
    taken: encoder.taken,
    isComplete: encoder.isComplete,
  }
  encoded.set(plan, made)
  return made
}

class QueryEncoder {
  readonly writer = new ByteWriter()
  /** What the gateway evaluates: inputs, and functions such as VERSION() that only it can answer. */
  readonly taken: Expression[] = []
  /** False once an expression has been left out, because replicas cannot evaluate it. */
  isComplete = true
  readonly #inputs = new Map<number, Expression>()

  plan({ grouping, items, distinct, order, isSortedLast, limit, offset }: PipelinePlan): void {
    const { writer } = this
    writeOptional(writer, grouping, ({ keys, aggregates, having }) => {
      writer.list(keys, this.#expression)
      writer.list(aggregates, this.#aggregate)
      writeOptional(writer, having, this.#expression)
    })
    writer.list(items, this.#expression)
    writeOptional(writer, distinct, (indexes) => writer.list(indexes, (index) => writer.u32(index)))
    writer.list(order, this.#sortKey)
    writer.u8(Number(isSortedLast))
    writeOptional(writer, limit, this.#expression)
    writeOptional(writer, offset, this.#expression)
  }

  readonly #aggregate = ({ aggregate, type, args, isDistinct, filter, order }: Aggregate): void => {
    const { writer } = this
    if (aggregate.isFrozen === false) this.isComplete = false
    const prefix = aggregateFunctions.includes(aggregate) ? '' : POSTGRES_PREFIX
    writer.text(prefix + must(aggregate.names[0], 'name of an aggregate'))
    writeType(writer, type)
    writer.list(args, this.#expression)
    writer.u8(Number(isDistinct))
    writeOptional(writer, filter, this.#expression)
    writer.list(order, this.#sortKey)
  }

  readonly #sortKey = ({ expression, isDescending, nullsFirst }: SortKey): void => {
    this.#expression(expression)
    this.writer.u8(Number(isDescending))
    this.writer.u8(Number(nullsFirst))
  }

  readonly #expression = (expression: Expression): void => {
    const shipped = rewriteExpression(expression, this.#take)
    if (isFrozen(shipped)) writeExpression(this.writer, shipped)
    else this.isComplete = false
  }

  readonly #take = (part: Expression): Expression | null => {
    const { type } = part
    const add = (): Expression => ({ kind: 'value', type, index: this.taken.push(part) - 1 })
    if (part.kind === 'call') return isComputedAhead(part) ? add() : null
    if (part.kind !== 'value') return null
    // A parameter is sent once, however often the query names it.
    const input = this.#inputs.get(part.index) ?? add()
    this.#inputs.set(part.index, input)
    return { ...input, type }
  }
}

/** Replicas cannot evaluate it, but it has one value for the whole statement. */
function isComputedAhead(part: Expression): boolean {
  // The gateway reads more forms of literals than replicas do, such as 'now'.
  if (
    part.kind === 'call' &&
    part.function !== FUNCTION.cast &&
    isLiteral(part) &&
    (isTemporal(part.type) || postgresTypeText(part.type).startsWith('"char"'))
  )
    return true
  return !isFrozen(part) && !isVolatile(part) && columnsOf(part).size === 0
}

/** Whether the expression may appear in a result query. */
export function fitsResultQuery(expression: Expression): boolean {
  const sent = (part: Expression): Expression | null =>
    isComputedAhead(part) ? { kind: 'value', type: part.type, index: 0 } : null
  return isFrozen(rewriteExpression(expression, sent))
}
