/** Golden tests of function calls, encoded as in the log's write plans, with the results recorded at the time. */

import { readFileSync } from 'node:fs'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { CLASSIC } from '../../sql/environment.ts'
import { NO_ROW } from '../../sql/expression/compile.ts'
import type { EvalFrame, Expression } from '../../sql/expression/expression.ts'
import { postgresFunctions } from '../../sql/functions/function-table.ts'
import { partitionHashFunctions } from '../../sql/functions/postgres/partition-hash.ts'
import { sequenceSet } from '../../sql/functions/postgres/sequences.ts'
import { TAKES_ID } from '../../sql/functions/postgres/transaction-ids.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import { readValue, writeValue } from '../../sql/types/value-codec.ts'
import {
  boundExpression,
  decodeExpression,
  encodeExpression,
  fixedStatementContext,
  outcomeOf,
} from './expressions.ts'

/** Each line has the expression as SQL (for readers), its encoding, the encoding of its values, and its result. */
export const GOLDEN_CALLS = 'src/testing/sql/golden-calls.txt'
/** The same for the `postgres` dialect. `npm run tool -- postgres-golden` adds lines on which PostgreSQL agrees. */
export const GOLDEN_POSTGRES_CALLS = 'src/testing/sql/golden-postgres-calls.txt'

/**
 * The functions of sequences and transaction ids use replicated state, so the tests of write plans cover them instead.
 * No text can call those of hash partitions, whose results are fixed by the rows that PostgreSQL puts in each.
 */
const COVERED_ELSEWHERE = [...sequenceSet.functions, ...TAKES_ID, ...partitionHashFunctions]

export const goldenPostgresFunctions = postgresFunctions.filter((callee) =>
  COVERED_ELSEWHERE.every(({ number }) => number !== callee.number),
)

export interface GoldenCall {
  readonly text: string
  /** The encoded expression in hexadecimal, or '' in a line that still has to be completed. */
  readonly encoded: string
  readonly values: string
  readonly outcome: string
}

export function goldenCalls(path = GOLDEN_CALLS): readonly GoldenCall[] {
  return readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [text = '', encoded = '', values = '', outcome = ''] = line.split('\t')
      return { text, encoded, values, outcome }
    })
}

/** Builds the line for a SQL expression. One with vectors needs a schema that has the extension. */
export function goldenLine(
  text: string,
  environment = CLASSIC,
  definitions: Definitions | null = null,
): string {
  const { expression, inputs } = boundExpression(text, [], undefined, environment, definitions)
  const values = new ByteWriter()
  values.u32(inputs.values.length)
  for (const value of inputs.values) writeValue(values, value)
  const frame = { values: inputs.values, context: fixedStatementContext() }
  const encoded = encodeExpression(expression).toString('hex')
  return [text, encoded, values.finish().toString('hex'), outcomeOf(expression, NO_ROW, frame)].join('\t')
}

export function runGoldenCall({ encoded, values }: GoldenCall): string {
  const reader = new ByteReader(Buffer.from(values, 'hex'))
  const given: Value[] = []
  for (let left = reader.u32(); left > 0; left--) given.push(readValue(reader))
  const frame: EvalFrame = { values: given, context: fixedStatementContext() }
  return outcomeOf(decodeExpression(Buffer.from(encoded, 'hex')), NO_ROW, frame)
}

/** The numbers of the functions in an encoded expression, the outermost first. */
export function functionsCalled(encoded: string): number[] {
  const look = (expression: Expression): number[] =>
    expression.kind === 'call' ? [expression.function, ...expression.args.flatMap(look)] : []
  return look(decodeExpression(Buffer.from(encoded, 'hex')))
}
