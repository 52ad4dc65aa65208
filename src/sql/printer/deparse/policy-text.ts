/** The condition of a policy, as PostgreSQL prints it: with today's names (F1). */

import type { Meter } from '../../../protocol/cost-meter.ts'
import { qualifiedRelation } from '../../binder/relation-literals.ts'
import { isTextCurrent, isUnchanged, viewText } from '../../binder/view-inputs.ts'
import { parseStoredView } from '../../binder/view-stars.ts'
import { viewEnvironment } from '../../binder/views.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { inputsOf } from '../../expression-binder/inputs.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import { conditionView, type PolicyCondition } from '../../schema/policies.ts'
import type { NameResolution } from '../../schema/resolver.ts'
import { BoundText, outdatedCall } from './bound-text.ts'
import { render } from './layout.ts'
import { StatementPrinter, type ViewStyle } from './view-text.ts'

export function printPolicyCondition(
  condition: PolicyCondition,
  table: TableDefinition,
  { definitions, environment }: Omit<NameResolution, 'namespace'>,
  meter: Meter | undefined,
  style: ViewStyle,
): string {
  const view = conditionView(condition, table.namespace)
  try {
    const { query, literals } = parseStoredView(view, definitions, meter)
    const inputs = inputsOf(literals, [], meter, viewEnvironment(view, environment), definitions)
    const text = render(
      new StatementPrinter(query, new BoundText(view.text, inputs), definitions, view, style).condition(),
    )
    if (text !== null) return text
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.code === 'CPU_LIMIT') throw error
  }
  const isCurrent =
    isTextCurrent(definitions, view) && view.sources.every((one) => isUnchanged(definitions, one))
  const head = `SELECT true FROM ${qualifiedRelation(definitions, table)} WHERE `
  return isCurrent ? viewText(definitions, view).slice(head.length) : outdatedCall(view.text)
}
