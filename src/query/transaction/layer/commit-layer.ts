/**
 * The gateway's side of a commit through a layer (L4, L6): it chooses the tables, stages them, and after the commit
 * waits for the merge. engine/layers/layers.ts describes the phases.
 */

import type { WriteProgress } from '../../../api/backends.ts'
import { layerId } from '../../../engine/layers/layer-format.ts'
import { layerLock } from '../../../engine/locks/lock-request.ts'
import type { TableWrites } from '../../../engine/write-plans/write-set.ts'
import { limits } from '../../../protocol/limits.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../../sql/schema/file-columns.ts'
import { isBeingChanged } from '../../../sql/schema/pending-change.ts'
import type { LayeredTable, StagedLayer } from '../../../sql/write-format/commit-request.ts'
import type { StatementCall } from '../../call.ts'
import type { QueryHost } from '../../host.ts'
import { wait } from '../../runtime/driver.ts'
import { Restart } from '../../runtime/outcome.ts'
import { holderOf } from '../../session/session-holder.ts'
import { lock } from '../../waits.ts'
import { checkDeferred } from '../deferred-checks.ts'
import { catchUp, needsCatchUp } from '../index-catch-up.ts'
import { commitCostOf, excessOf } from '../state/commit-limits.ts'
import type { Transaction } from '../state/transaction.ts'
import { waitForChangeOf } from '../table-wait.ts'
import type { TransactionWork } from '../work.ts'
import { LayerStager } from './layer-stager.ts'
import { TableStaging } from './stage-table.ts'

/** The client's wait for the merge is checked this often, and ends if the merge has made no progress for so long. */
const [POLL_MS, PAUSED_MS] = [5, 1_000]

const layerCounts = new WeakMap<QueryHost, number>()

/** L4: the tables whose rows do not travel in the commit. They are the most expensive ones, until the rest is cheap. */
export function layeredTables(transaction: Transaction): readonly TableDefinition[] {
  const { state, mayUseLayer, host } = transaction
  const { writeSet } = state
  const fits = (rest: readonly TableWrites[]): boolean => excessOf(rest) === null
  const isCheap = (rest: readonly TableWrites[]): boolean => commitCostOf(rest) <= limits.sqlLayerCost
  let rest = writeSet.publicWrites
  if (!mayUseLayer || (isCheap(rest) && fits(rest))) return []
  const hasRows = ({ changedRows, discardedRows }: TableWrites): boolean => changedRows + discardedRows > 0
  // A stall is better than a wait for a schema job, or than a failure.
  const isLastResort = (table: TableDefinition): boolean =>
    isBeingChanged(table) || fileColumnsOf(table).length > 0 || host.group.state.growthRefused
  const costOf = ({ id }: TableDefinition): number => commitCostOf([writeSet.writesOf(id)])
  const { definitions } = transaction.privateState()
  const candidates = [...writeSet.tableIds]
    .flatMap((id) => (writeSet.isPrivate(id) ? [] : (definitions.tableById(id) ?? [])))
    .filter(({ id, kind }) => kind !== 'stream' && hasRows(writeSet.writesOf(id)))
    .sort((a, b) => Number(isLastResort(a)) - Number(isLastResort(b)) || costOf(b) - costOf(a))
  const chosen: TableDefinition[] = []
  for (const table of candidates) {
    if (fits(rest) && (isCheap(rest) || isLastResort(table))) break
    chosen.push(table)
    rest = rest.filter((writes) => writes !== writeSet.writesOf(table.id))
  }
  return chosen
}

/** Stages the rows of `tables`, and takes them out of the write set. No failure has an effect. */
export function* stageLayer(run: TransactionWork, tables: readonly TableDefinition[]): Pauses<StagedLayer> {
  const { host, call } = run
  const { transaction } = call
  const current = (id: number): TableDefinition | null => transaction.privateState().definitions.tableById(id)
  // The entries of an index are final once its job has ended, and the table's lock keeps another from starting.
  for (const table of tables.filter(isBeingChanged)) yield* waitForChangeOf(host, call, table)
  try {
    if (needsCatchUp(call)) yield* catchUp(call)
  } catch (thrown) {
    if (!(thrown instanceof Restart && thrown.reason === 'transaction')) throw thrown
  }
  yield* checkDeferred(run, (key) => transaction.mayHaveDeferred(key))
  const number = (layerCounts.get(host.hosts.meta) ?? 0) + 1
  layerCounts.set(host.hosts.meta, number)
  const stager = new LayerStager(run, layerId(host.group.nodeSession, number))
  yield* lock(holderOf(host, call.session), call, [layerLock(stager.id, 'exclusive')])
  const staged: LayeredTable[] = []
  for (const table of tables) {
    staged.push(yield* new TableStaging(stager, current(table.id) ?? table).run())
  }
  yield* stager.flush()
  const { state } = transaction
  const writeSet = tables.reduce((rest, { id }) => rest.withWrites(id, null), state.writeSet)
  transaction.restore({ ...state, writeSet })
  const { id, blocks, seqCount, logBytes } = stager
  return { id, blocks, seqCount, logBytes, tables: staged }
}

/** L6: paces a client that commits one layer after another. It cannot fail, because the transaction is committed. */
export function* awaitMerge(
  { host, progress }: Transaction,
  { control, options, session }: StatementCall,
  { id, blocks }: StagedLayer,
): Pauses {
  const { clock, group } = host
  const shown: WriteProgress = { ...progress, phase: 'merging', stagedBlocks: blocks }
  let untilMs = clock.monotonicMs() + PAUSED_MS
  session.writeProgress = shown
  for (let merging = group.state.layers.merging; ; merging = group.state.layers.merging) {
    const layer = merging.find((each) => each.id === id)
    const isLate = clock.monotonicMs() >= Math.min(untilMs, options.deadlineMs)
    if (layer === undefined || isLate || control.cancellation !== null || options.session.closed) break
    shown.mergedBlocks = layer.mergedBlocks
    yield* wait((done) => clock.setTimer(POLL_MS, done))
    if (merging !== group.state.layers.merging) untilMs = clock.monotonicMs() + PAUSED_MS
  }
  session.writeProgress = undefined
}
