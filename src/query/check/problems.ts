/** The problems that the database check reports, each with its description and remedy. */

import { printName } from '../../sql/names/print-name.ts'
import {
  type ColumnDefinition,
  foreignKeysOf,
  type IndexDefinition,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { hiddenColumnsOf } from '../../sql/schema/gateway-expressions.ts'
import { isCompanion } from '../../sql/schema/index-keys.ts'
import { servesKey } from '../../sql/schema/key-indexes.ts'

export interface DatabaseProblem {
  /** Tools match on these names. */
  readonly kind:
    | 'missing_index_entry'
    | 'extra_index_entry'
    | 'duplicate_key'
    | 'foreign_key'
    | 'check'
    | 'not_null'
    | 'row_count'
    | 'view'
    | 'outdated_expression'
    | 'outdated_value'
    | 'wrong_group'
  readonly problem: string
  readonly remedy: string
}

export function missingEntries(table: TableDefinition, index: IndexDefinition): DatabaseProblem {
  return {
    kind: 'missing_index_entry',
    problem: `Rows are missing from ${indexText(table, index)}`,
    remedy: `Rebuild the index: ${rebuildText(table, index)}.`,
  }
}

export function extraEntries(table: TableDefinition, index: IndexDefinition, count: number): DatabaseProblem {
  return {
    ...missingEntries(table, index),
    kind: 'extra_index_entry',
    problem: `Entries of ${indexText(table, index)} match no row: ${count}`,
  }
}

export function duplicateKeys(table: TableDefinition, index: IndexDefinition): DatabaseProblem {
  const dropped = `${index.isConstraint === true ? 'constraint' : 'index'} ${printName(index.name)}`
  return {
    kind: 'duplicate_key',
    problem: `Rows repeat the unique key of another row in ${indexText(table, index)}`,
    remedy: `Drop the ${dropped}, change or delete the duplicates, and create it again.`,
  }
}

export function orphans(key: string, parent: TableDefinition): DatabaseProblem {
  return {
    kind: 'foreign_key',
    problem: `Rows violate the foreign key ${printName(key)}`,
    remedy: `Insert the missing rows into ${objectName(parent)}, or change or delete the rows that reference them.`,
  }
}

export function danglingKey(key: string): DatabaseProblem {
  return {
    kind: 'foreign_key',
    problem: `The foreign key ${printName(key)} references a table or unique key that no longer exists`,
    remedy: 'Drop the constraint.',
  }
}

export function failedCheck(check: string): DatabaseProblem {
  return {
    kind: 'check',
    problem: `Rows violate the check constraint ${printName(check)}`,
    remedy: 'Change or delete these rows, or drop the constraint.',
  }
}

export function nulls(column: string): DatabaseProblem {
  return {
    kind: 'not_null',
    problem: `Rows have NULL in the NOT NULL column ${printName(column)}`,
    remedy: 'Set a value in these rows, or drop NOT NULL from the column.',
  }
}

export function wrongCount(counted: number, stored: number): DatabaseProblem {
  return {
    kind: 'row_count',
    problem: `The row count that COUNT(*) uses is ${stored}, but should be ${counted}`,
    remedy: 'Copy the rows into a new table, and replace this table with it.',
  }
}

export function misplacedRows(): DatabaseProblem {
  return {
    kind: 'wrong_group',
    problem: 'Rows are stored in a Raft group that they do not belong to',
    remedy: 'No statement can reach these rows. Report this as a bug, and restore a backup if you need them.',
  }
}

export function brokenView(reason: string): DatabaseProblem {
  return {
    kind: 'view',
    problem: `The view no longer works: ${reason}`,
    remedy: 'Drop the view, or give it a valid query with CREATE OR REPLACE VIEW.',
  }
}

/** `what` names a definition that an earlier release has stored. */
export function outdatedExpression(what: string, remedy: string): DatabaseProblem {
  return {
    kind: 'outdated_expression',
    problem: `An earlier release has created ${what}, which keeps results that this release has corrected`,
    remedy,
  }
}

export function outdatedIndex(table: TableDefinition, index: IndexDefinition): DatabaseProblem {
  return outdatedExpression(indexText(table, index), missingEntries(table, index).remedy)
}

export function outdatedValues(table: TableDefinition, { id, name }: ColumnDefinition): DatabaseProblem {
  const index = table.indexes.find((each) => hiddenColumnsOf(table, each).some((column) => column.id === id))
  return {
    kind: 'outdated_value',
    problem: `Rows have an outdated value in ${index ? indexText(table, index) : `the generated column ${printName(name)}`}`,
    remedy: index
      ? `Rebuild the index: run REINDEX INDEX ${printName(index.name)}.`
      : `Compute the column again: update the table with SET ${printName(name)} = DEFAULT.`,
  }
}

export function objectName({ namespace, name }: Pick<TableDefinition, 'namespace' | 'name'>): string {
  return `${namespace}.${name}`
}

function indexText(table: TableDefinition, index: IndexDefinition): string {
  if (isCompanion(index)) return `the companion of ${sourceText(table, index)}`
  return index.isHidden === true
    ? `the index of the foreign key ${keysServedBy(table, index)}`
    : `the index ${printName(index.name)}`
}

/** P12: a foreign key would keep the damaged entries of a dropped index as its hidden one. */
function rebuildText(table: TableDefinition, index: IndexDefinition): string {
  if (isCompanion(index)) return `drop ${sourceText(table, index)}, and create it again`
  const keys = keysServedBy(table, index)
  if (index.isHidden === true) return `drop the constraint ${keys}, and add it again in another statement`
  const own = `the ${index.isConstraint === true ? 'constraint' : 'index'} ${printName(index.name)}`
  return keys === ''
    ? `drop ${own}, and create it again`
    : `drop the foreign key ${keys} and then ${own}, and create both again`
}

function sourceText(table: TableDefinition, { companionOf }: IndexDefinition): string {
  const source = table.indexes.find(({ id }) => id === companionOf)
  return source === undefined ? 'the primary key' : indexText(table, source)
}

function keysServedBy(table: TableDefinition, index: IndexDefinition): string {
  return foreignKeysOf(table)
    .filter((key) => servesKey(index, key))
    .map(({ name }) => printName(name))
    .join(' and ')
}
