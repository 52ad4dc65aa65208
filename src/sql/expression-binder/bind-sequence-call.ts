/**
 * Binding of nextval() and the other functions of a sequence. A literal name is resolved now, so that a default keeps
 * its sequence when that is renamed, and replicas never see a name.
 */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { sequenceNamed } from '../schema/sequence-names.ts'
import { type SqlType, TEXT } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { callNumber, refuseCall } from './call.ts'
import { coerce } from './coerce.ts'
import { assume } from './inputs.ts'
import type { Binder, CallSyntax } from './scope.ts'

const REGCLASS: SqlType = { kind: 'oid', variant: 'regclass' }
const BIGINT: SqlType = { kind: 'bigint' }

/** The number of each function, and the least and most arguments that it takes. */
const FUNCTIONS: ReadonlyMap<string, readonly [number: number, least: number, most: number]> = new Map([
  ['nextval', [SEQUENCE.next, 1, 1]],
  ['setval', [SEQUENCE.set, 2, 3]],
  ['currval', [SEQUENCE.current, 1, 1]],
  ['lastval', [SEQUENCE.last, 0, 0]],
  ['pg_sequence_last_value', [SEQUENCE.lastValue, 1, 1]],
  ['pg_sequence_counter', [SEQUENCE.counter, 1, 1]],
])

export function sequenceConstant(oid: number): Expression {
  return { kind: 'constant', type: REGCLASS, value: oid }
}

/** The sequences in the expression's calls of nextval(), as sequenceOid() gives them. */
export function sequencesIn(expression: Expression, values: readonly Value[]): (number | null)[] {
  if (expression.kind !== 'call') return []
  const inner = expression.args.flatMap((arg) => sequencesIn(arg, values))
  return expression.function === SEQUENCE.next
    ? [sequenceOid(expression.args[0] as Expression, values), ...inner]
    : inner
}

/** Null unless the sequence is a constant or one of `values`. */
export function sequenceOid(sequence: Expression, values: readonly Value[] = []): number | null {
  if (sequence.kind === 'value') return (values[sequence.index] ?? null) as number | null
  return sequence.kind === 'constant' ? (sequence.value as number) : null
}

/** Returns null for other functions. */
export function bindSequenceCall(binder: Binder, { name, args, at }: CallSyntax): Expression | null {
  const { inputs } = binder.scope
  const found = FUNCTIONS.get(name)
  if (found === undefined || inputs.environment.dialect !== 'postgres') return null
  const [number, least, most] = found
  if (args.length < least || args.length > most)
    return refuseCall(
      name,
      args.map((arg) => binder.bind(arg)),
      at,
      inputs,
    )
  inputs.uses.sequences = true
  const [first, ...others] = args
  const sequence = first === undefined ? sequenceConstant(0) : bindSequence(binder, first)
  if (number === SEQUENCE.next) {
    inputs.uses.drawsFrom ??= new Set()
    inputs.uses.drawsFrom.add(sequenceOid(sequence))
  }
  const call = (called: number, ...operands: Expression[]): Expression => ({
    kind: 'call',
    type: BIGINT,
    function: called,
    args: operands,
    at,
  })
  // A write plan brings the session's value along, in case it draws none itself.
  if (number === SEQUENCE.last) return call(number, call(SEQUENCE.ofSession, sequence))
  if (number === SEQUENCE.current) return call(number, sequence, call(SEQUENCE.ofSession, sequence))
  if (others.length === 0) return call(number, sequence)
  return callNumber(number, [sequence, ...others.map((arg) => binder.bind(arg))], at, inputs)
}

function bindSequence(binder: Binder, syntax: ExpressionSyntax): Expression {
  const { inputs } = binder.scope
  const { definitions, environment } = inputs
  // The OID of a sequence in FROM.
  if (syntax.kind === 'symbol') return sequenceConstant(Number(syntax.text))
  let operand: ExpressionSyntax = syntax
  while (operand.kind === 'cast' && ['regclass', 'text'].includes(operand.type.name))
    operand = operand.operand
  const name = operand.kind === 'literal' ? assume(inputs, operand.index) : null
  if (typeof name === 'string' && definitions !== null) {
    try {
      return sequenceConstant(sequenceNamed({ definitions, environment }, name).oid)
    } catch (error) {
      throw error instanceof SqlFailure ? error.withPosition(operand.at) : error
    }
  }
  const bound = binder.bind(syntax)
  const { at } = syntax
  if (bound.type.kind !== 'text' && bound.type.kind !== 'unknown')
    return coerce(bound, { kind: 'oid' }, 'implicit', at, inputs)
  return {
    kind: 'call',
    type: REGCLASS,
    function: SEQUENCE.named,
    args: [coerce(bound, TEXT, 'implicit', at, inputs)],
    at,
  }
}
