/**
 * Estimates for system tables (P10). The catalogs are not sampled, because all schemas have much the same proportions.
 * The default selectivities would mislead: a condition on the schema or kind of an object keeps most rows.
 */

import type { Expression } from '../expression/expression.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { CatalogName } from '../schema/catalog-columns.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import { EMPTY_CATALOG_OIDS } from '../schema/empty-catalogs.ts'
import { type EstimatedRanges, type Estimator, selectivityOf } from './selectivity.ts'
import { Distribution } from './statistics.ts'

/** The rows of a system table that does not grow with the schema. The catalogs list about as many built-in objects. */
const SYSTEM_ROWS = 100
const ROWS_PER_TABLE: Readonly<Partial<Record<CatalogName, number>>> = {
  pg_attribute: 16,
  pg_class: 5,
  pg_depend: 16,
  check_constraints: 5,
  columns: 10,
  table_constraints: 8,
}
const DEFAULT_ROWS_PER_TABLE = 3
/** About how many rows the built-in functions and operators add. */
const BUILT_IN_ROWS: Readonly<Partial<Record<CatalogName, number>>> = {
  pg_operator: 500,
  pg_proc: 1_000,
  parameters: 1_500,
  routines: 1_000,
}

/** Columns by their number of distinct values: one for each row, one for each table, about ten, and usually one. */
const UNIQUE = /^(oid|(rel|con|typ|nsp|pro|index|constraint_|routine_|specific_)name|indexrelid|conindid)$/
const OF_TABLE = /(relid|obj(o)?id|enumtypid|object_table|(table|view|sequence)_?name)$/
const OF_COLUMN = /(name|num|subid|position|typid)$/
const CONSTANT = /(namespace|schema|schemaname|catalog|owner)$/

export function systemRowCount({ name, indexes, oid }: TableDefinition, definitions: Definitions): number {
  if (oid !== undefined && name in EMPTY_CATALOG_OIDS) return 1
  // Nearly all objects are usually in one schema.
  if (name === 'pg_namespace') return 2
  const builtIn = BUILT_IN_ROWS[name as CatalogName] ?? 0
  if (indexes.length === 0) return builtIn + SYSTEM_ROWS
  return (
    builtIn + relationCount(definitions) * (ROWS_PER_TABLE[name as CatalogName] ?? DEFAULT_ROWS_PER_TABLE)
  )
}

function relationCount({ tableCount }: Definitions): number {
  return SYSTEM_ROWS + tableCount
}

export class CatalogEstimator implements Estimator {
  readonly hasStatistics = true
  readonly #table: TableDefinition
  readonly #rows: number
  readonly #relations: number

  constructor(table: TableDefinition, definitions: Definitions) {
    this.#table = table
    this.#rows = systemRowCount(table, definitions)
    this.#relations = relationCount(definitions)
  }

  ofConditions(conjuncts: readonly Expression[]): number {
    return conjuncts.reduce((all, one) => all * this.#ofCondition(one), 1)
  }

  /** The indexes of catalogs serve only equalities. */
  ofRanges({ index, points: [keys] }: EstimatedRanges): number {
    return keys === undefined ? 1 : Math.min(1, keys.length / this.#distinct(index?.columns[0] ?? 0))
  }

  distributionOf(operand: Expression): Distribution | null {
    const column = columnIn(operand)
    if (column === undefined) return null
    const rows = this.#rows
    const uniform = { nullFraction: 0, common: [], frequencies: [], otherFraction: 1, histogram: [] }
    return new Distribution(
      { version: 1, rows, sampledRows: rows, columns: new Map(), indexes: new Map() },
      { ...uniform, type: operand.type, distinct: this.#distinct(column) },
      rows,
    )
  }

  #ofCondition(condition: Expression): number {
    if (condition.kind !== 'call') return selectivityOf(condition)
    const { function: number, args, elements = args.length - 1 } = condition
    if (number === FUNCTION.and) return this.ofConditions(args)
    if (number === FUNCTION.or) return 1 - args.reduce((none, arg) => none * (1 - this.#ofCondition(arg)), 1)
    const isEquality = number === FUNCTION.equal || number === FUNCTION.in || number === CONTAINER.inArray
    const column = isEquality ? args.slice(0, 2).map(columnIn).find(Boolean) : undefined
    return column === undefined ? selectivityOf(condition) : Math.min(1, elements / this.#distinct(column))
  }

  #distinct(column: number): number {
    const name = this.#table.columns[column - 1]?.name ?? ''
    if (UNIQUE.test(name)) return this.#rows
    if (CONSTANT.test(name)) return 1
    return OF_TABLE.test(name) ? this.#relations : OF_COLUMN.test(name) ? 10 : 3
  }
}

function columnIn(operand: Expression): number | undefined {
  if (operand.kind === 'call' && CASTS.has(operand.function)) return columnIn(operand.args[0] as Expression)
  return operand.kind === 'column' ? operand.column : undefined
}
