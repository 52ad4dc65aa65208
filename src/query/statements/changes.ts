/** What a statement may change, and whether a step or a request that failed has changed anything (R16). */

import type { StatementResult } from '../../api/sql.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { callsFunction } from '../../sql/parser/walk.ts'
import { effectiveSyntax, hasUncountedWrites, queryEffectsOf, writeOf } from '../effect.ts'
import { specOf } from './table.ts'

/** Whether the statement changes something without a write plan: the schema, users, storages or jobs. */
export function isDdl({ statement }: ParsedStatement): boolean {
  const { changes } = specOf(statement)
  return changes === 'schema' || changes === 'metadata'
}

export function isSchemaChange({ statement }: ParsedStatement): boolean {
  return specOf(statement).changes === 'schema'
}

export function mayRunCatalogStatement({ statement }: ParsedStatement): boolean {
  const { changes, changesCatalog } = specOf(statement)
  return changes === 'schema' || changes === 'nested' || changesCatalog
}

/** Whether a transaction would have to be able to undo the statement itself. */
export function isChange(parsed: ParsedStatement): boolean {
  const { changes } = specOf(effectiveSyntax(parsed))
  return changes === 'nothing' ? queryEffectsOf(parsed) !== null : changes !== 'nested'
}

/** `step` is one statement, or a whole transaction starting at BEGIN. */
export function mayChange(step: readonly ParsedStatement[]): boolean {
  if (step.at(-1)?.statement.kind === 'rollback') return false
  return step.some((parsed) => isChange(parsed) || specOf(parsed.statement).changes === 'nested')
}

export function hasChanged(step: readonly ParsedStatement[], results: readonly StatementResult[]): boolean {
  if (!mayChange(step)) return false
  if (results.some((result) => result.kind !== 'rows' && result.count > 0)) return true
  return step.some(isDdl) || step.some(hasUncountedWrites) || step.some(movesConsumerGroup)
}

export function movesConsumerGroup({ statement }: ParsedStatement): boolean {
  return specOf(statement).changes === 'offsets' && 'group' in statement && statement.group !== null
}

/** Whether its text changes a sequence outside the command that would notice a retry. A write's nextval() does not. */
export function changesSequences(parsed: ParsedStatement): boolean {
  if (!/setval|nextval/i.test(parsed.text)) return false
  return callsFunction(parsed.statement, writeOf(parsed) === null ? ['setval', 'nextval'] : ['setval'])
}

/** Whether its text may change a setting beyond the end of its transaction. */
export function leavesSettings({ statement }: ParsedStatement): boolean {
  if (statement.kind === 'set parameter') return statement.changes.some(({ isLocal }) => !isLocal)
  if (statement.kind === 'set offset') return !statement.isLocal
  return ['reset parameter', 'reset all'].includes(statement.kind) || callsFunction(statement, ['set_config'])
}

/** Whether it has an effect before anything would notice a retry, so that its key must be looked up first. */
export function actsWithoutKey(parsed: ParsedStatement): boolean {
  const { statement } = parsed
  return statement.kind === 'ack' || specOf(statement).changes === 'untracked' || changesSequences(parsed)
}
