/** Layouts: which columns a compiled node must produce, and where an expression finds them in a batch. */

import { must } from '../../../lib/assert.ts'
import { renumbered } from '../../binder/column-numbers.ts'
import { compileOutput } from '../../expression/compile.ts'
import { columnsOf, type Evaluate, type Expression } from '../../expression/expression.ts'
import type { PlanNode } from '../../planner/plan.ts'
import { type JsonColumn, JsonColumns } from './json-columns.ts'
import type { CompiledNode } from './operator-run.ts'

/** The columns that the nodes above use. A node produces at least those of them that it has. */
export type Needed = ReadonlySet<number>

/** Only the nodes that scan a table take `json`, which defines the JSON columns among `needed`. */
export type CompileNode = (node: PlanNode, needed: Needed, json?: readonly JsonColumn[]) => CompiledNode

interface CompiledInput {
  readonly input: CompiledNode
  /** Must be applied to each of the expressions before it is compiled for the rows of `input`. */
  readonly rewrite: (expression: Expression) => Expression
}

/** Compiles the input of a node that evaluates `expressions`. A scan takes over the JSON reads in them. */
export function compileInput(
  node: PlanNode,
  expressions: readonly Expression[],
  needed: Needed,
  compile: CompileNode,
): CompiledInput {
  const json = node.kind === 'scan' || node.kind === 'append' ? new JsonColumns(true) : null
  const rewrite = json?.replace ?? ((expression: Expression) => expression)
  const used = withColumnsOf(expressions.map(rewrite), needed)
  return { input: compile(node, used, json?.all), rewrite }
}

export function withColumnsOf(
  expressions: readonly (Expression | null)[],
  needed: Needed = new Set(),
): Needed {
  const all = new Set(needed)
  for (const expression of expressions) if (expression !== null) columnsOf(expression, all)
  return all
}

export class Layout {
  readonly #columns: readonly number[]
  readonly #positions: ReadonlyMap<number, number>

  constructor(columns: readonly number[]) {
    this.#columns = columns
    this.#positions = new Map(columns.map((column, position) => [column, position]))
  }

  readonly positionOf = (column: number): number => must(this.#positions.get(column), 'column of an input')

  readonly compile = (expression: Expression): Evaluate =>
    compileOutput(renumbered(expression, this.positionOf))

  /** The needed columns of this layout, and their positions. */
  keep(needed: Needed): { readonly columns: readonly number[]; readonly positions: readonly number[] } {
    const columns = this.#columns.filter((column) => needed.has(column))
    return { columns, positions: columns.map(this.positionOf) }
  }
}
