/**
 * Direct runs of generated queries: they are planned with false row counts and random statistics, and run in time
 * slices that end at random steps, on row sources that wait at random (P8).
 */

import { ENGINE_LEVEL } from '../../../engine/level.ts'
import { assert, must } from '../../../lib/assert.ts'
import { storedSource } from '../../../query/reads/table-sources.ts'
import { TemporaryFiles } from '../../../query/runtime/temporary-files.ts'
import type { Rewrite } from '../../../sql/binder/rewrites.ts'
import { type Dialect, requestEnvironment } from '../../../sql/environment.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { NodeCounts } from '../../../sql/executor/operators/operator-run.ts'
import type { RowSource } from '../../../sql/executor/operators/row-source.ts'
import { explainSelect } from '../../../sql/planner/explain.ts'
import type { PlanNode } from '../../../sql/planner/plan.ts'
import type { TableStatistics } from '../../../sql/planner/statistics.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import type { PinnedState } from '../../../storage/lsm/types.ts'
import { CountedSlice } from '../../counted-slice.ts'
import { startSelect } from '../../queries/direct-select.ts'
import { SpillDisk } from '../../queries/spill-disk.ts'
import type { SqlNode } from '../../queries/sql-node.ts'
import { SeededChoices } from '../../random-choice.ts'
import { type OracleResult, resultOfOurs } from '../oracle.ts'
import { randomStatistics } from './random-statistics.ts'
import type { RandomTable } from './random-tables.ts'

/** Slices grow with each pause, so this allows about 100 million steps. */
const MAX_PAUSES = 20_000
/** The table sizes that scans are told. With the true size of a small table, few index scans would run to their end. */
const SCANNED_ROWS = [0, 300, 600, 1_000_000, 1_000_000]

type RunCounts = ReadonlyMap<PlanNode, NodeCounts>

/** What only an execution shows. */
export const RUN_EVENTS: Readonly<
  Record<string, (node: PlanNode, own: NodeCounts, all: RunCounts) => boolean>
> = {
  'rows from an index': (node, { rows, switchedTo }) =>
    node.kind === 'scan' && node.access.index !== null && rows > 0 && switchedTo === undefined,
  'rows from a union of indexes': (node, { rows, switchedTo }) =>
    node.kind === 'scan' && node.access.union.length > 0 && rows > 0 && switchedTo === undefined,
  'switch to another index': (_node, { switchedTo }) => switchedTo !== undefined && switchedTo !== null,
  'switch to the table': (_node, { switchedTo }) => switchedTo === null,
  restart: (node, _own, all) => node.kind === 'restart' && all.has(node.inputs[1]),
  'spilled sort': hasSpilled('sort'),
  'spilled grouping': hasSpilled('aggregate'),
  'spilled DISTINCT': hasSpilled('distinct'),
  'spilled set operation': hasSpilled('set'),
  'spilled join': hasSpilled('join'),
}

function hasSpilled(kind: PlanNode['kind']): (node: PlanNode, own: NodeCounts) => boolean {
  return (node, { spilledBytes }) => node.kind === kind && spilledBytes !== undefined
}

export interface DirectRun {
  readonly result: OracleResult
  /** The output of EXPLAIN, or '' if planning has failed. */
  readonly plan: string
  /** Names in RUN_EVENTS. */
  readonly events: readonly string[]
  /** The most rows that one node has produced. */
  readonly mostRows: number
}

export class DirectRuns {
  readonly #node: SqlNode
  readonly #state: PinnedState
  readonly #plannedRows = new Map<number, number>()
  readonly #statistics = new Map<number, readonly (TableStatistics | null)[]>()

  /** The node must have the tables in its schema `o`. */
  constructor(node: SqlNode, tables: readonly RandomTable[], seed: number) {
    const { engine, store } = node.executor
    this.#node = node
    this.#state = store.pin()
    for (const { name, rows, plannedRows } of tables) {
      const table = must(engine.tables.definitions.table('o', name), name)
      const sizes = { rows: rows.length, plannedRows }
      this.#plannedRows.set(table.id, plannedRows)
      this.#statistics.set(
        table.id,
        randomStatistics(table, sizes, this.#state, new SeededChoices(seed + plannedRows)),
      )
    }
  }

  /** `seed` determines the statistics and the pauses. */
  run(text: string, dialect: Dialect, seed: number, allows: (rewrite: Rewrite) => boolean): DirectRun {
    const { tables } = this.#node.executor.engine
    const choices = new SeededChoices(seed)
    const [steps, scannedRows, sample] = [
      choices.pick([2, 10, 50, 300]),
      choices.pick(SCANNED_ROWS),
      choices.below(2 ** 16),
    ]
    let [pauses, isWaiting, plan] = [0, false, '']
    const sourceOf = (table: TableDefinition): RowSource => ({
      rowCount: tables.rowsOf(table.id),
      read: (...request) => {
        const reader = storedSource(table, 'root', scannedRows, { state: this.#state, ready: () => {} }).read(
          ...request,
        )
        return {
          step: (slice) => {
            assert(!isWaiting, 'A table was read while another one was waiting')
            isWaiting = choices.below(8 + pauses) === 0
            return isWaiting ? 'waiting' : reader.step(slice)
          },
        }
      },
    })
    const rowsOf = (table: number): number => this.#plannedRows.get(table) ?? 0
    const statisticsOf = (table: number): TableStatistics | null => {
      const samples = this.#statistics.get(table)
      return samples?.[sample % samples.length] ?? null
    }
    const context = { definitions: tables.definitions, namespace: 'o', rowsOf, statisticsOf, allows }
    const counts = new Map<PlanNode, NodeCounts>()
    const pending: (() => void)[] = []
    const disk = new SpillDisk((complete) => {
      if (choices.below(2 + pauses) > 0) return complete()
      isWaiting = true
      pending.push(complete)
    })
    try {
      const environment = requestEnvironment({ dialect }, 'o', ENGINE_LEVEL)
      const started = startSelect(
        text,
        context,
        sourceOf,
        environment,
        counts,
        new TemporaryFiles(disk.options),
      )
      plan = explainSelect(started.plan, started.values).join('\n')
      // Slices grow, so that long queries do not spend their time on pauses.
      for (; pauses < MAX_PAUSES; pauses++) {
        const outcome = started.work.step(new CountedSlice(1 + choices.below(steps + (pauses >> 1))))
        if (outcome instanceof Error) throw outcome
        assert(isWaiting === (outcome === 'waiting'), 'The query must wait exactly when a table or file does')
        if (outcome === 'done')
          return {
            result: resultOfOurs(started.plan.columns, started.rows),
            plan,
            events: eventsOf(counts),
            mostRows: Math.max(0, ...[...counts.values()].map(({ rows }) => rows)),
          }
        while (pending.length > 0) pending.shift()?.()
        isWaiting = false
      }
      throw new Error('The query does not end')
    } catch (error) {
      const [state, message] =
        error instanceof SqlFailure ? [error.form.state, error.message] : ['', `${(error as Error).stack}`]
      return { result: { kind: 'error', state, message }, plan, events: [], mostRows: 0 }
    }
  }
}

function eventsOf(counts: RunCounts): readonly string[] {
  const nodes = [...counts]
  return Object.entries(RUN_EVENTS)
    .filter(([, holds]) => nodes.some(([node, own]) => holds(node, own, counts)))
    .map(([name]) => name)
}
