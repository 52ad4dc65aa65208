/**
 * Result queries: the RETURNING list of a write, or a SELECT inside a transaction, as part of a write plan. Replicas
 * run the query over the rows that the statement changed or found, so an error in it undoes the whole command.
 * The encoding is permanent.
 */

import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { PipelineGrouping, PipelinePlan } from '../executor/pipeline/pipeline.ts'
import { readExpression, writeExpression } from '../expression/codec.ts'
import { columnsOf } from '../expression/conditions.ts'
import type { EvalFrame, Expression } from '../expression/expression.ts'
import { evaluateHoisted, isFrozen, isVolatile, rewriteExpression } from '../expression/hoist.ts'
import type { Aggregate, AggregateFunction } from '../functions/aggregate.ts'
import { aggregateFunctions } from '../functions/aggregates.ts'
import { aggregatesNamed } from '../functions/function-table.ts'
import { resolveInPostgres } from '../functions/resolve.ts'
import type { SortKey } from '../planner/access-path.ts'
import { readType, writeType } from '../types/type-codec.ts'
import type { Value } from '../types/value.ts'
import { readOptional, readValues, writeOptional, writeValues } from './codec.ts'

export interface ResultQuery {
  readonly plan: PipelinePlan
  /** The number of columns in the result. Further items only serve DISTINCT or ORDER BY. */
  readonly width: number
  /** What the plan's `value` expressions refer to. */
  readonly values: readonly Value[]
}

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
  const { bytes, taken } = encoded.get(plan) ?? encodePlan(plan, width)
  if (taken.length === 0) return bytes
  const writer = new ByteWriter()
  writer.raw(bytes)
  writeValues(writer, evaluateHoisted(taken, frame))
  return writer.finish()
}

interface EncodedPlan {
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
  const made = { bytes: Buffer.from(encoder.writer.finish()), taken: encoder.taken }
  encoded.set(plan, made)
  return made
}

class QueryEncoder {
  readonly writer = new ByteWriter()
  /** What the gateway evaluates: inputs, and functions such as VERSION() that only it can answer. */
  readonly taken: Expression[] = []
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
    if (!isFrozen(shipped)) {
      const what = 'applying this function to columns in RETURNING or inside a transaction'
      throw new SqlFailure('NOT_SUPPORTED', [what, 'use it in a SELECT of its own'])
    }
    writeExpression(this.writer, shipped)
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

export function decodeResultQuery(bytes: Buffer): ResultQuery {
  const reader = new ByteReader(bytes)
  const expression = (): Expression => readExpression(reader)
  const width = reader.u32()
  const plan = {
    where: null,
    grouping: readOptional(reader, () => readGrouping(reader)),
    items: reader.list(expression),
    distinct: readOptional(reader, () => reader.list(() => reader.u32())),
    order: reader.list(() => readSortKey(reader)),
    isSortedLast: reader.u8() === 1,
    limit: readOptional(reader, expression),
    offset: readOptional(reader, expression),
  }
  const values = readValues(reader)
  reader.end()
  return { plan, width, values }
}

function readGrouping(reader: ByteReader): PipelineGrouping {
  return {
    keys: reader.list(() => readExpression(reader)),
    aggregates: reader.list(() => readAggregate(reader)),
    having: readOptional(reader, () => readExpression(reader)),
  }
}

/** It precedes the name of an aggregate of the `postgres` dialect, whose overload follows from its arguments. */
const POSTGRES_PREFIX = 'pg_catalog.'

function aggregateNamed(name: string, args: readonly Expression[]): AggregateFunction | undefined {
  if (!name.startsWith(POSTGRES_PREFIX)) return aggregateFunctions.find(({ names }) => names.includes(name))
  const types = args.map(({ type }) => type)
  return resolveInPostgres(aggregatesNamed(name.slice(POSTGRES_PREFIX.length), 'postgres'), types)?.callee
}

function readAggregate(reader: ByteReader): Aggregate {
  const [name, type] = [reader.text(), readType(reader)]
  const args = reader.list(() => readExpression(reader))
  return {
    aggregate: must(aggregateNamed(name, args), 'aggregate of a result query'),
    type,
    args,
    isDistinct: reader.u8() === 1,
    filter: readOptional(reader, () => readExpression(reader)),
    order: reader.list(() => readSortKey(reader)),
  }
}

function readSortKey(reader: ByteReader): SortKey {
  return {
    expression: readExpression(reader),
    isDescending: reader.u8() === 1,
    nullsFirst: reader.u8() === 1,
  }
}

/** Replicas cannot evaluate it, but it has one value for the whole statement. */
function isComputedAhead(part: Expression): boolean {
  return !isFrozen(part) && !isVolatile(part) && columnsOf(part).size === 0
}

/** Whether the expression may appear in a result query. */
export function fitsResultQuery(expression: Expression): boolean {
  const sent = (part: Expression): Expression | null =>
    isComputedAhead(part) ? { kind: 'value', type: part.type, index: 0 } : null
  return isFrozen(rewriteExpression(expression, sent))
}
