/** Policy conditions (F1, F28): checks those of a statement, and computes their stored form. */

import { must } from '../../lib/assert.ts'
import { defineView } from '../binder/define-view.ts'
import { qualifiedRelation } from '../binder/relation-literals.ts'
import { SqlFailure } from '../errors/failure.ts'
import { parseViewQuery } from '../parser/parse.ts'
import type { PolicyClauses } from '../parser/syntax.ts'
import { markedAuthor } from '../printer/author-marks.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { ROOT_AUTHOR } from '../schema/objects.ts'
import type { PolicyCondition, PolicyDefinition } from '../schema/policies.ts'
import type { TableDdlContext } from './constraints.ts'

/** The tokens of SELECT true FROM schema.table WHERE (. */
const PREFIX_TOKENS = 8

/** Replaces the conditions that are written. Throws SqlFailure. */
export function withConditions(
  policy: PolicyDefinition,
  { using, check }: PolicyClauses,
  table: TableDefinition,
  ddl: TableDdlContext,
): PolicyDefinition {
  const { command } = policy
  if (check !== null && (command === 'select' || command === 'delete'))
    throw new SqlFailure('POLICY_CLAUSE', ['WITH CHECK cannot be applied to SELECT or DELETE'])
  if (using !== null && command === 'insert')
    throw new SqlFailure('POLICY_CLAUSE', ['only WITH CHECK expression allowed for INSERT'])
  return {
    ...policy,
    ...(using && { using: defineCondition(using, table, ddl) }),
    ...(check && { check: defineCondition(check, table, ddl) }),
  }
}

function defineCondition(
  { text: condition, at }: NonNullable<PolicyClauses['using']>,
  table: TableDefinition,
  ddl: TableDdlContext,
): PolicyCondition {
  const { definitions, inputs, context } = ddl
  const written = `SELECT true FROM ${qualifiedRelation(definitions, table)} WHERE (${condition})`
  const { text, sources, references, functionRows, dependsOn, searchPath, timeZone, hasSideEffects } =
    defineView(
      {
        view: { namespace: '', name: table.name, at },
        columns: [],
        query: parseViewQuery(written, 'postgres').query,
        text: written,
        textAt: at - PREFIX_TOKENS,
        at,
      },
      { definitions, namespace: table.namespace, environment: inputs.environment },
      null,
      context,
    )
  const author = markedAuthor(condition, must(ddl.author, 'author of a statement')(), definitions)
  // F26: built-in functions act with the privileges of the reader, whereas a routine is limited by its author.
  if (hasSideEffects && author !== ROOT_AUTHOR)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['a built-in function with side effects in a policy', 'call it in a stored function'],
      at,
    )
  return {
    text,
    sources,
    references,
    functionRows,
    dependsOn,
    searchPath,
    ...(timeZone && { timeZone }),
    author,
  }
}
