/** A sequence in FROM: a query of one row, made of the functions that read its counter. */

import { assert } from '../../lib/assert.ts'
import { plainCall } from '../parser/calls.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax, QuerySyntax } from '../parser/query-syntax.ts'
import type { SequenceDefinition } from '../schema/objects.ts'

export function sequenceQuery({ oid }: SequenceDefinition, at: number): QuerySyntax {
  const statement = parse('SELECT a AS last_value, a AS log_cnt, a AS is_called', 'postgres')[0]?.statement
  assert(statement?.kind === 'select' && statement.query.body.kind === 'select', 'The template is a SELECT')
  const { body } = statement.query
  const read = (name: string): ExpressionSyntax =>
    plainCall(name, [{ kind: 'symbol', text: `${oid}`, at }], at)
  const bigint = { name: 'bigint', parameters: [], isArray: false, at }
  const expressions: ExpressionSyntax[] = [
    read('pg_sequence_counter'),
    { kind: 'cast', operand: { kind: 'symbol', text: '0', at }, type: bigint, isTry: false, at },
    { kind: 'is', operand: read('pg_sequence_last_value'), what: 'null', isNegated: true, at },
  ]
  const items = body.items.map((item, i) => ({ ...item, expression: expressions[i] as ExpressionSyntax }))
  return { ...statement.query, body: { ...body, items } }
}
