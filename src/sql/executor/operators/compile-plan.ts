/** Compiles a plan tree into operators, once for all executions, and runs it. Columns that nothing uses are dropped. */

import type { Slice } from '../../../lib/slice.ts'
import { columnAt, columnNumber } from '../../binder/column-numbers.ts'
import type { WriteOperation } from '../../binder/write-operation.ts'
import { hasLongCall, maySuspend, noteLongConstants } from '../../expression-binder/hoist.ts'
import type { StatementInputs } from '../../expression-binder/inputs.ts'
import { bytesOfBound, withPlanningLimit } from '../../expression-binder/plan-size.ts'
import type { WriteNode } from '../../planner/plan.ts'
import { expressionsOf, inputsOf, type PlanNode, type QueryPlan } from '../../planner/plan.ts'
import type { Value } from '../../types/value.ts'
import { ComputedRow, type Operator } from '../pipeline/operator.ts'
import { compileAppend } from './append.ts'
import { compileAggregate, compileSort } from './blocking.ts'
import { compileCommonTable, compileRecursive, compileWith, compileWorkTable } from './common-tables.ts'
import { compileExpand } from './expand.ts'
import { compileJoin } from './join.ts'
import type { JsonColumn } from './json-columns.ts'
import { compileLateral } from './lateral.ts'
import type { CompileNode, Needed } from './layout.ts'
import { compileLock } from './lock-rows.ts'
import { compileMerge } from './merge-rows.ts'
import {
  type CompiledNode,
  type Execution,
  eachRow,
  OperatorRun,
  type PauseReason,
  type Steps,
} from './operator-run.ts'
import { compileRestart } from './restart.ts'
import { compileCount, compileScan } from './scan.ts'
import { compileDistinct, compileExactly, compileSet } from './sets.ts'
import { compileFilter, compileLimit, compileProject, compileValues } from './streaming.ts'
import { compileSubquery } from './subqueries.ts'
import { compileWindow } from './window.ts'
import { compileWrite } from './write-rows.ts'

/** The cost and the memory of carrying one column through one node. */
const COLUMN_COST = 400
const COLUMN_BYTES = 64

export type ExecutionOptions = Omit<Execution, 'subqueries' | 'state' | 'slice'>

export class CompiledPlan {
  readonly plan: QueryPlan
  /** The estimated memory of the plan. */
  readonly bytes: number
  hasLongCalls = false
  readonly #root: CompiledNode
  readonly #subqueries: Execution['subqueries']

  /** `heldBefore` is what the meter held before planning began. Throws SqlFailure. */
  constructor(plan: QueryPlan, inputs: StatementInputs, heldBefore = 0) {
    const meter = withPlanningLimit(inputs, () => plan.isSimple)
    const rowByRow = new Set<PlanNode>()
    const compile: CompileNode = (node, needed, json) => {
      meter.charge(COLUMN_COST * needed.size)
      this.hasLongCalls ||= expressionsOf(node).some(hasLongCall)
      const compiled = compileNode(node, needed, compile, json)
      meter.hold(COLUMN_BYTES * compiled.columns.length)
      if (!plan.hasEffects || !hasEffects(node, rowByRow)) return compiled
      rowByRow.add(node)
      return { ...compiled, isRowByRow: true }
    }
    const columns = plan.columns.map(({ type }, i) => columnAt(type, columnNumber(plan.relation, i)))
    this.plan = plan
    for (const constant of plan.taken) noteLongConstants(constant, plan.uses)
    this.#root = compileExactly(plan.root, columns, compile)
    this.#subqueries = new Map(
      [...plan.subqueries].map(([index, subquery]) => [index, compileSubquery(subquery, compile)]),
    )
    this.bytes = meter.heldBytes - heldBefore + bytesOfBound(inputs)
  }

  /** Starts an execution that passes its rows to `output`. step() may throw, and close() abandons it. */
  start(
    options: ExecutionOptions,
    output: Operator<ComputedRow>,
  ): { step(slice: Slice): PauseReason | 'done'; close(): void } {
    const { frame, memory, batchMemory, scanMemory, spill, sources, writer, counts, ready } = options
    const subqueries = this.#subqueries
    const execution: Execution = {
      frame,
      memory,
      batchMemory,
      scanMemory,
      spill,
      sources,
      writer,
      counts,
      ready,
      subqueries,
      state: new Map(),
      slice: NO_TIME,
    }
    const values: Value[] = []
    const computed = new ComputedRow(values)
    const rows: CompiledNode['run'] = (operator) =>
      eachRow(operator, operator.open(this.#root), null, (row) => {
        for (let i = 0; i < row.columns.length; i++) values[i] = row.at(i)
        const goesOn = output.add(computed)
        // Long values are counted only until their batch ends, and the query may pause after that.
        if (row.index + 1 === row.count) values.fill(null)
        return goesOn
      })
    const run: CompiledNode['run'] =
      writer === undefined ? rows : (operator) => oneAfterAnother(rows(operator), writer.finish(execution))
    let result: OperatorRun | null = null
    return {
      step: (slice) => {
        execution.slice = slice
        frame.context.beginSlice?.(slice)
        result ??= new OperatorRun(execution, { node: null, columns: [], run }, 0)
        return (result.next().value as PauseReason | undefined) ?? 'done'
      },
      close: () => result?.return(),
    }
  }
}

function* oneAfterAnother(first: Steps, second: Steps): Steps {
  yield* first
  yield* second
}

const NO_TIME: Slice = { shouldContinue: () => false }

/** Whether asking a node for one more row may call something that waits. `known` has such nodes among its inputs. */
function hasEffects(node: PlanNode, known: ReadonlySet<PlanNode>): boolean {
  if (node.kind === 'expand' && node.calls.some(({ callee }) => callee.run !== undefined)) return true
  return (
    expressionsOf(node).some(maySuspend) ||
    (node.kind !== 'sort' && inputsOf(node).some((input) => known.has(input)))
  )
}

function compileNode(
  node: PlanNode,
  needed: Needed,
  compile: CompileNode,
  json: readonly JsonColumn[] = [],
): CompiledNode {
  switch (node.kind) {
    case 'scan':
      return compileScan(node, needed, json)
    case 'append':
      return compileAppend(node, needed, compile, json)
    case 'count':
      return compileCount(node)
    case 'values':
      return compileValues(node)
    case 'filter':
      return compileFilter(node, needed, compile)
    case 'project':
      return compileProject(node, needed, compile)
    case 'limit':
      return compileLimit(node, needed, compile)
    case 'restart':
      return compileRestart(node, needed, compile)
    case 'lock':
      return compileLock(node, needed, compile)
    case 'write':
      return node.write.verb === 'merge'
        ? compileMerge(node, node.write, needed, compile)
        : compileWrite(node as WriteNode<WriteOperation>, needed, compile)
    case 'join':
      return compileJoin(node, needed, compile)
    case 'lateral':
      return compileLateral(node, needed, compile)
    case 'aggregate':
      return compileAggregate(node, compile)
    case 'window':
      return compileWindow(node, needed, compile)
    case 'expand':
      return compileExpand(node, needed, compile)
    case 'sort':
      return compileSort(node, needed, compile)
    case 'distinct':
      return compileDistinct(node, needed, compile)
    case 'set':
      return compileSet(node, needed, compile)
    case 'with':
      return compileWith(node, needed, compile)
    case 'common table':
      return compileCommonTable(node)
    case 'recursive':
      return compileRecursive(node, compile)
    case 'work table':
      return compileWorkTable(node)
  }
}
