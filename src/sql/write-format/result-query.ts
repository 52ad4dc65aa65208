/**
 * Result queries: the RETURNING list of a write, or a SELECT inside a transaction, as part of a write plan. Replicas
 * run the query over the rows that the statement changed or found, so an error in it undoes the whole command.
 * The encoding is permanent.
 */

import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import type { PipelineGrouping, PipelinePlan } from '../executor/pipeline/pipeline.ts'
import { readExpression } from '../expression/codec.ts'
import type { Expression, SortKey } from '../expression/expression.ts'
import type { Aggregate, AggregateFunction } from '../functions/aggregate.ts'
import { aggregateFunctions } from '../functions/aggregates.ts'
import { aggregatesNamed } from '../functions/function-table.ts'
import { resolveInPostgres } from '../functions/postgres/resolve.ts'
import { readType } from '../types/type-codec.ts'
import type { Value } from '../types/value.ts'
import { readOptional, readValues } from './codec.ts'

export interface ResultQuery {
  readonly plan: PipelinePlan
  /** The number of columns in the result. Further items only serve DISTINCT or ORDER BY. */
  readonly width: number
  /** What the plan's `value` expressions refer to. */
  readonly values: readonly Value[]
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
export const POSTGRES_PREFIX = 'pg_catalog.'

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
