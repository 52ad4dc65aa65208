/**
 * Outdated expressions: stored expressions whose text means something else today, because a later cluster version has
 * corrected a function or an operator. They keep their old results, since rows were checked and indexed by those. The
 * binder chooses between both meanings by the cluster version, so binding the text for each version finds them all.
 */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { callsSameRoutine } from '../expression/routine-access.ts'
import { withCurrentPadding } from '../expression-binder/padding.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { BYTEWISE_DEFAULT, defaultCollation } from '../schema/collations.ts'
import type { IndexDefinition, StoredExpression, TableDefinition } from '../schema/definition.ts'
import { declaredIndex, isGateway, type StoredGatewayExpression } from '../schema/gateway-expressions.ts'
import { indexExpressions } from '../schema/index-keys.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { ROOT_AUTHOR } from '../schema/objects.ts'
import { isIdentical } from '../types/compare.ts'
import { isSameType } from '../types/compatibility.ts'
import { type BindingSurroundings, bindGateway, bindStored, writtenVersionOf } from './gateway-expression.ts'

/** Those that have kept their meaning. */
const unchanged = new WeakSet<StoredExpression>()

/** What the text of an outdated expression means today. Returns null for any other expression. */
export function correctedExpression(
  stored: StoredExpression,
  namespace: string,
  around: BindingSurroundings,
): StoredExpression | null {
  const { clusterVersion } = around.environment
  if (writtenVersionOf(stored) >= clusterVersion || unchanged.has(stored)) return null
  const text = isGateway(stored) ? stored : asText(stored, namespace, around)
  try {
    const [then, now] = text
      ? [text, { ...text, clusterVersion }].map((each) => bindGateway(each, around))
      : []
    if (then && now && !isSameBinding(then.expression, now.expression)) return now
  } catch (error) {
    // The text of a frozen expression need not be valid by itself, as when it had parameters.
    if (!(error instanceof SqlFailure) || error.form.isStatementLevel) throw error
  }
  unchanged.add(stored)
  return null
}

function asText(
  { expression, source, references, dependsOn = [] }: StoredExpression,
  namespace: string,
  { definitions, environment }: BindingSurroundings,
): StoredGatewayExpression | null {
  if (source === undefined || references === undefined) return null
  const collation = defaultCollation({
    definitions,
    environment: { ...environment, database: databaseOf(namespace) },
  })
  return {
    source,
    references,
    dependsOn,
    expression: {
      kind: 'call',
      type: expression.type,
      function: FUNCTION.gatewayExpression,
      args: leavesOf(expression),
    },
    values: [],
    gateway: { author: ROOT_AUTHOR, isMutable: false, collation: collation ?? BYTEWISE_DEFAULT },
  }
}

function leavesOf(expression: Expression): Expression[] {
  return expression.kind === 'call' ? expression.args.flatMap(leavesOf) : [expression]
}

function isSameBinding(a: Expression, b: Expression): boolean {
  if (!isSameType(a.type, b.type)) return false
  if (a.kind === 'constant' && b.kind === 'constant') return isIdentical(a.value, b.value)
  if (a.kind !== 'call' || b.kind !== 'call') return a.kind === b.kind
  return (
    a.function === b.function &&
    callsSameRoutine(a, b) &&
    a.args.length === b.args.length &&
    a.args.every((arg, at) => isSameBinding(arg, b.args[at] as Expression))
  )
}

/** The index as it was written, with the expressions that the same text gives in a statement today. */
export function boundIndex(
  table: TableDefinition,
  stored: IndexDefinition,
  around: BindingSurroundings,
): IndexDefinition {
  const index = declaredIndex(table, stored)
  if (indexExpressions(index).length === 0) return index
  const bound = (each: StoredExpression): StoredExpression =>
    correctedExpression(each, table.namespace, around) ??
    (isGateway(each) ? bindStored(each, around) : withCurrentPadding(each))
  const keys = index.keys?.map((key) =>
    key.expression ? { ...key, expression: bound(key.expression) } : key,
  )
  return {
    ...index,
    ...(keys && { keys }),
    ...(index.predicate && { predicate: bound(index.predicate) }),
  }
}
