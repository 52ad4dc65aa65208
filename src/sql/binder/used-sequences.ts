/** The sequences that a part of a bound statement draws from, sets or reads, also in the queries inside it. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { sequenceOid } from '../expression-binder/bind-sequence-call.ts'
import { isLiteral } from '../expression-binder/hoist.ts'
import { assume, type StatementInputs } from '../expression-binder/inputs.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import { sequenceNamed, serialSequenceName } from '../schema/sequence-names.ts'
import { type BoundQuery, leavesOf, mapExpressions, queriesOf, type Subquery } from './bound-query.ts'
import type { StatementBinding } from './statement.ts'

/** OIDs. 0 stands for lastval(), and null for a sequence that is found at run time. */
export type UsedSequences = ReadonlySet<number | null>

const NAMING: readonly number[] = [SEQUENCE.next, SEQUENCE.current, SEQUENCE.set, SEQUENCE.last]

export function sequencesUsedBy(
  parts: readonly (Expression | BoundQuery)[],
  { subqueries, context }: StatementBinding,
): UsedSequences {
  const used = new Set<number | null>()
  const reached = new Set(parts)
  const reach = (expression: Expression): Expression => {
    if (expression.kind === 'call') reached.add(expression)
    return expression
  }
  // The loop visits what it adds.
  for (const part of reached) {
    if ('from' in part) {
      mapExpressions(part, reach)
      for (const query of leavesOf(part.from).flatMap(queriesOf)) reached.add(query)
    } else if (part.kind === 'call') {
      if (NAMING.includes(part.function))
        used.add(part.function === SEQUENCE.last ? 0 : oidOf(part.args[0] as Expression, context.inputs))
      if (part.subquery !== undefined) reached.add((subqueries[part.subquery] as Subquery).query)
      part.args.forEach(reach)
    }
  }
  return used
}

/** Applications often name a parent's sequence with pg_get_serial_sequence(), which must not look like any other. */
function oidOf(sequence: Expression, inputs: StatementInputs): number | null {
  const { definitions, environment } = inputs
  const [name] = sequence.kind === 'call' && sequence.function === SEQUENCE.named ? sequence.args : []
  if (name?.kind !== 'call' || name.function !== SEQUENCE.ofColumn || definitions === null)
    return sequenceOid(sequence)
  const [table, column] = name.args.map((arg) => {
    const operand = arg.kind === 'call' && isLiteral(arg) ? arg.args[0] : arg
    return operand?.kind === 'value' && operand.index < inputs.literals ? assume(inputs, operand.index) : null
  })
  if (typeof table !== 'string' || typeof column !== 'string') return null
  try {
    const found = serialSequenceName({ definitions, environment }, table, column)
    return found === null ? null : sequenceNamed({ definitions, environment }, found).oid
  } catch (error) {
    // The call will report it.
    if (error instanceof SqlFailure) return null
    throw error
  }
}
