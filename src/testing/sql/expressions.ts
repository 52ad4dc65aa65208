/** Test helpers that evaluate SQL expressions without a database. */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { CLASSIC, type SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { readExpression, writeExpression } from '../../sql/expression/codec.ts'
import { compile, evaluateOnce } from '../../sql/expression/compile.ts'
import type { EvalFrame, Expression, StatementContext } from '../../sql/expression/expression.ts'
import { bind } from '../../sql/expression-binder/bind.ts'
import { resolveUnknown } from '../../sql/expression-binder/coerce.ts'
import { inputsOf, type ParameterInput, type StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { emptyScope, type NameScope } from '../../sql/expression-binder/scope.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { ExpressionSyntax } from '../../sql/parser/query-syntax.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { printValue } from '../../sql/types/print.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { writeValue } from '../../sql/types/value-codec.ts'

/** 2026-03-08 11:15:00.5 */
export const NOW_MICROS = 1_772_968_500_500_000

export function fixedStatementContext(): StatementContext {
  let ids = 0
  return {
    nowMicros: NOW_MICROS,
    user: 'root',
    version: '1.2.3',
    snowflakeId: () => ++ids,
    uniqueBytes: () => Buffer.alloc(10, ++ids),
    sequences: { next: (oid) => oid + ++ids, drawn: new Map([[16_384, 7]]) },
  }
}

export interface BoundTestExpression {
  readonly expression: Expression
  readonly inputs: StatementInputs
}

/** Parses and binds `text`. `scopeOf` resolves its names. */
export function boundExpression(
  text: string,
  parameters: readonly ParameterInput[] = [],
  scopeOf: (inputs: StatementInputs) => NameScope = emptyScope,
  environment: SqlEnvironment = CLASSIC,
  definitions: Definitions | null = null,
): BoundTestExpression {
  const parsed = must(parse(`SELECT ${text}`, environment.dialect)[0], 'statement')
  const inputs = inputsOf(parsed.literals, parameters, undefined, environment, definitions)
  return { expression: resolveUnknown(bind(expressionOf(parsed.statement), scopeOf(inputs))), inputs }
}

function expressionOf(statement: { readonly kind: string }): ExpressionSyntax {
  const { query } = statement as {
    readonly query?: {
      readonly body: { readonly items?: readonly { readonly expression: ExpressionSyntax }[] }
    }
  }
  return must(query?.body.items?.[0], 'select item').expression
}

export function frameOf(inputs: StatementInputs): EvalFrame {
  return { values: inputs.values, context: fixedStatementContext() }
}

/** Evaluates an expression without columns and prints it as PostgreSQL would, or as NULL. */
export function shown(text: string, parameters: readonly ParameterInput[] = []): string {
  const { expression, inputs } = boundExpression(text, parameters)
  const value = evaluateOnce(expression, frameOf(inputs))
  return value === null ? 'NULL' : printValue(value, expression.type)
}

/** Each line holds an expression, ' => ' and its expected result. All mismatches are reported together. */
export function checkExpressions(lines: string): void {
  const pairs = lines
    .trim()
    .split('\n')
    .map((line) => line.split(' => ').map((part) => part.trim()))
  const found = pairs.map(([text = '']) => [text, shownOrError(text)])
  const isWrong = (_pair: unknown, at: number): boolean => found[at]?.[1] !== (pairs[at]?.[1] ?? '')
  assert.deepEqual(found.filter(isWrong), pairs.filter(isWrong))
}

/** The value or error of an expression, in a form that can be compared byte for byte. */
export function outcomeOf(expression: Expression, row: Tuple, frame: EvalFrame): string {
  try {
    const writer = new ByteWriter()
    writeValue(writer, compile(expression)(row, frame))
    return writer.finish().toString('hex')
  } catch (error) {
    if (error instanceof SqlFailure) return error.code
    throw error
  }
}

export function encodeExpression(expression: Expression): Buffer {
  const writer = new ByteWriter()
  writeExpression(writer, expression)
  return writer.finish()
}

export function decodeExpression(bytes: Buffer): Expression {
  const reader = new ByteReader(bytes)
  const expression = readExpression(reader)
  reader.end()
  return expression
}

export function shownOrError(text: string): string {
  try {
    return shown(text)
  } catch (error) {
    if (error instanceof SqlFailure) return `error: ${error.message}`
    throw error
  }
}
