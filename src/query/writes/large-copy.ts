/** The start of a COPY FROM that is too large for one INSERT. It cannot start again, so it takes its locks first. */

import { StatementFailure } from '../../api/command-error.ts'
import { insertRunsCode } from '../../sql/binder/fired-triggers.ts'
import type { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { chooseRoute, routingStateOf } from '../routing/route.ts'
import { failed } from '../runtime/outcome.ts'
import { allowsLayers, isCopyCheap, mayBePrivate, writesPrivateTable } from '../write-sets/private-tables.ts'
import { stageAll } from '../write-sets/staging.ts'
import type { TransactionWork } from '../write-sets/work.ts'
import { beginLargeWrite, makeWrittenPrivate } from './large-write.ts'
import { escalate, type LargeMode } from './transaction-writer.ts'

/** 'append' means that the rows need no PlannedWrite (P23). The choice lasts even if the cluster version rises. */
export function* beginLargeCopy(
  run: TransactionWork,
  table: TableDefinition,
  excess: SqlFailure,
): Pauses<LargeMode | 'append'> {
  const { call } = run
  const hasLayers = allowsLayers(call) && table.kind !== 'stream'
  call.transaction.mayUseLayer ||= hasLayers
  const isPrivate = (hasLayers ? isCopyCheap : mayBePrivate)(run, table)
  const attempt = { route: 'local run', error: failed(excess).error, mayBePrivate: isPrivate } as const
  const route = chooseRoute({ kind: 'copy' }, routingStateOf(call), attempt)
  if (route === 'copy append') {
    const runsCode = insertRunsCode(table)
    yield* (hasLayers && runsCode ? makeWrittenPrivate : beginLargeWrite)(run, table)
    if (!runsCode) return 'append'
    return hasLayers ? 'batches' : 'copy'
  }
  if (route !== 'large statement' || !hasLayers) throw new StatementFailure(excess)
  if (excess.code === 'COPY_TOO_LARGE') yield* escalate(call, table, 'insert')
  if (writesPrivateTable(call, [{ relation: table, use: 'write to', at: -1 }])) yield* stageAll(run)
  return excess.code === 'COPY_TOO_LARGE' ? 'escalated' : 'batches'
}
