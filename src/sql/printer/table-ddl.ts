/** DDL generation for tables: the statements that recreate a definition with its indexes and comments. */

import { withoutDomainCopies } from '../ddl/domain-columns.ts'
import { withoutBound } from '../ddl/partition-bounds.ts'
import { SqlFailure } from '../errors/failure.ts'
import { printName } from '../names/print-name.ts'
import type { LikeSyntax } from '../parser/syntax.ts'
import {
  type ColumnDefinition,
  columnType,
  type IndexDefinition,
  liveColumns,
  primaryKeyName,
  type StoredExpression,
  type TableDefinition,
} from '../schema/definition.ts'
import { declaredIndex } from '../schema/gateway-expressions.ts'
import { declaredMethodOf } from '../schema/index-keys.ts'
import { tableNoun } from '../schema/materialized-views.ts'
import { isIdentitySequence } from '../schema/object-users.ts'
import type { SequenceDefinition } from '../schema/objects.ts'
import { columnTypeText, optionsText } from './describe.ts'
import { printText } from './expression.ts'
import type { DdlPrinter } from './expression-ddl.ts'
import { TIMINGS } from './foreign-key-text.ts'
import { nullsClause, operatorClassClause, storageClause } from './index-clauses.ts'
import { tuningStatements } from './tuning-ddl.ts'

export function commentOn(target: string, comment: string | undefined): string[] {
  return comment === undefined ? [] : [`COMMENT ON ${target} IS ${printText(comment)}`]
}

export function sequenceOptionsText({
  start,
  increment,
  min,
  max,
  cache,
  isCyclic,
}: SequenceDefinition): string {
  const cycle = isCyclic ? ' CYCLE' : ''
  return `START WITH ${start} INCREMENT BY ${increment} MINVALUE ${min} MAXVALUE ${max} CACHE ${cache}${cycle}`
}

/** Without the hidden indexes of foreign keys. */
export function liveIndexes(table: TableDefinition): readonly IndexDefinition[] {
  return table.indexes
    .filter(({ state, isHidden }) => (state === 'ready' || state === 'filling') && isHidden !== true)
    .map((index) => declaredIndex(table, index))
}

export function expressionsOf(table: TableDefinition): readonly StoredExpression[] {
  return [
    ...liveColumns(table).flatMap((column) => [column.default, column.generated]),
    ...table.checks.map(({ state, condition }) => (state === 'failed' ? null : condition)),
    ...liveIndexes(table).flatMap(({ predicate, keys = [] }) => [
      predicate,
      ...keys.map((key) => key.expression),
    ]),
  ].filter((expression) => expression != null)
}

export class TableDdl {
  readonly #printer: DdlPrinter
  readonly #table: TableDefinition
  readonly #name: string
  readonly #sequences: readonly SequenceDefinition[]

  /** `sequences` are those that the table's columns own. */
  constructor(printer: DdlPrinter, table: TableDefinition, sequences: readonly SequenceDefinition[]) {
    this.#printer = printer
    this.#table = withoutBound(withoutDomainCopies(table))
    this.#name = printer.qualified(table)
    this.#sequences = sequences
  }

  /** CREATE TABLE with all constraints comes first. The other indexes follow, as their names may be taken by now. */
  statements(): string[] {
    return [
      this.#create(),
      ...this.indexes(),
      ...tuningStatements(this.#printer, this.#table),
      ...this.#owners(),
      ...this.#metrics(),
      ...this.comments(),
    ]
  }

  /** CREATE INDEX for each index that is no constraint. */
  indexes(): string[] {
    return liveIndexes(this.#table).flatMap((index) => (this.#isConstraint(index) ? [] : this.#index(index)))
  }

  /** The columns and checks that LIKE copies. Throws SqlFailure for what a CREATE TABLE cannot declare. */
  likeElements({ included, table: { at } }: LikeSyntax): string[] {
    const table = this.#table
    const has = (option: string): boolean => included.includes(option)
    if (has('comments') && this.comments().length > commentOn('', table.comment).length)
      throw new SqlFailure('NOT_SUPPORTED', ['LIKE with comments', 'add EXCLUDING COMMENTS'], at)
    const columns = liveColumns(table).map((original) => {
      const { generated, identity, ...column } = original
      const sequence = this.#sequences.find(({ oid }) => isIdentitySequence(oid, original))
      const text = this.#columnDefinition({
        ...column,
        default: has('defaults') && identity === undefined ? column.default : null,
        ...(has('generated') && generated !== undefined && { generated }),
      })
      if (!has('identity') || identity === undefined || sequence === undefined) return text
      return `${text} GENERATED ${identity.toUpperCase()} AS IDENTITY (${sequenceOptionsText(sequence)})`
    })
    return [
      ...columns,
      ...table.checks
        .filter(({ state }) => has('constraints') && state !== 'failed')
        .map(({ name, condition }) => `CONSTRAINT ${printName(name)} CHECK (${this.#expression(condition)})`),
    ]
  }

  /** The primary key and the unique constraints, without their names. */
  unnamedKeys(): string[] {
    const table = this.#table
    const primary = table.primaryKey.map((id) => this.#column(id)).join(', ')
    return [
      ...(primary === '' ? [] : [`PRIMARY KEY (${primary})${this.#include(table.primaryKeyIncluded)}`]),
      ...liveIndexes(table).flatMap((index) => (this.#isConstraint(index) ? this.#unique(index) : [])),
    ]
  }

  comments(): string[] {
    const table = this.#table
    const index = (name: string): string => `INDEX ${this.#printer.qualified({ ...table, name })}`
    const constraint = (name: string): string => `CONSTRAINT ${printName(name)} ON ${this.#name}`
    return [
      commentOn(`${tableNoun(table).toUpperCase()} ${this.#name}`, table.comment),
      ...liveColumns(table).map(({ id, comment }) =>
        commentOn(`COLUMN ${this.#name}.${this.#column(id)}`, comment),
      ),
      commentOn(constraint(primaryKeyName(table)), table.primaryKeyComment),
      commentOn(index(primaryKeyName(table)), table.primaryKeyIndexComment),
      ...table.checks.map(({ name, comment }) => commentOn(constraint(name), comment)),
      ...liveIndexes(table).map(({ name, comment }) => commentOn(index(name), comment)),
      ...liveIndexes(table).map(({ name, constraintComment }) =>
        commentOn(constraint(name), constraintComment),
      ),
    ].flat()
  }

  /** Only `classic` has the statement. */
  #metrics(): string[] {
    return liveColumns(this.#table).flatMap(({ id, type, metric }) =>
      metric === undefined || type.kind !== 'embedding' || this.#printer.dialect === 'postgres'
        ? []
        : `ALTER TABLE ${this.#name} CREATE INDEX ${this.#column(id)} USING ${metric.toUpperCase()}`,
    )
  }

  #create(): string {
    const table = this.#table
    const named = (name: string | undefined): string =>
      name === undefined ? '' : `CONSTRAINT ${printName(name)} `
    const list = (ids: readonly number[]): string => ids.map((id) => this.#column(id)).join(', ')
    const { primaryKey } = table
    // In `postgres`, a primary key without a name would replace a unique constraint on the same columns.
    const isRepeated =
      this.#printer.dialect === 'postgres' &&
      liveIndexes(table).some(({ columns }) => `${columns}` === `${primaryKey}`)
    const keyName = isRepeated ? primaryKeyName(table) : table.primaryKeyName
    const parts = [
      ...liveColumns(table).map((column) => this.#columnDefinition(column)),
      ...(primaryKey.length === 0
        ? []
        : [`${named(keyName)}PRIMARY KEY (${list(primaryKey)})${this.#include(table.primaryKeyIncluded)}`]),
      ...liveIndexes(table)
        .filter((index) => this.#isConstraint(index))
        .map((index) => named(index.name) + this.#unique(index)),
      ...table.checks
        .filter(({ state }) => state !== 'failed')
        .map(({ name, condition }) => `${named(name)}CHECK (${this.#expression(condition)})`),
    ]
    const options = Object.entries(JSON.parse(optionsText(table)) as Record<string, string | number>)
    const settings = options.map(([option, value]) => `${option} = ${printText(String(value))}`)
    const key = table.partitioning
      ? ` PARTITION BY ${this.#printer.partitionKey(table, table.partitioning)}`
      : ''
    return `CREATE TABLE ${this.#name} (\n  ${parts.join(',\n  ')}\n)${key} WITH (${settings.join(', ')})`
  }

  #columnDefinition(column: ColumnDefinition): string {
    const { name, maxLength, isNullable, generated, identity } = column
    const typeName =
      maxLength === 0 ? this.#printer.typeWithCollation(columnType(column)) : columnTypeText(column)
    const head = `${printName(name)} ${typeName}${isNullable ? '' : ' NOT NULL'}`
    if (generated !== undefined)
      return `${head} GENERATED ALWAYS AS (${this.#expression(generated)}) ${column.isVirtual ? 'VIRTUAL' : 'STORED'}`
    const sequence = this.#sequences.find(({ oid }) => isIdentitySequence(oid, column))
    if (identity !== undefined && sequence !== undefined) {
      const options = `SEQUENCE NAME ${this.#printer.qualified(sequence)} ${sequenceOptionsText(sequence)}`
      return `${head} GENERATED ${identity.toUpperCase()} AS IDENTITY (${options})`
    }
    // An identity column of `postgres` would count from 1, so one of `classic` keeps its default there.
    if (column.isAlwaysGenerated && this.#printer.dialect === 'classic')
      return `${head} GENERATED ALWAYS AS IDENTITY`
    return column.default === null ? head : `${head} DEFAULT (${this.#expression(column.default)})`
  }

  /** `classic` does not tell a plain unique index from a constraint. */
  #isConstraint({ isUnique, isConstraint, timing, keys, predicate }: IndexDefinition): boolean {
    if (this.#printer.dialect === 'postgres' || timing !== undefined) return isConstraint === true
    return isUnique && keys === undefined && predicate === undefined
  }

  #unique(index: IndexDefinition): string {
    const { columns, included, timing, predicate } = index
    if (index.isExclusion) {
      const keys = this.#keys(index).map((key, at) => `${key} WITH ${index.exclusionOperators?.[at] ?? '='}`)
      const where = predicate === undefined ? '' : ` WHERE (${this.#expression(predicate)})`
      const options = this.#include(included) + storageClause(index) + where + TIMINGS[timing ?? 'immediate']
      return `EXCLUDE USING ${declaredMethodOf(index)} (${keys.join(', ')})${options}`
    }
    const names = columns.map((id) => this.#column(id)).join(', ')
    return `UNIQUE${nullsClause(index)} (${names})${this.#include(included)}${TIMINGS[timing ?? 'immediate']}`
  }

  #keys(index: IndexDefinition): string[] {
    const { columns, keys } = index
    return columns.map((id, at) => {
      const { expression, collation, isDescending = false, isNullsFirst = false } = keys?.[at] ?? {}
      const key = expression === undefined ? this.#column(id) : `(${this.#expression(expression)})`
      const nulls = isNullsFirst === isDescending ? '' : isNullsFirst ? ' NULLS FIRST' : ' NULLS LAST'
      const operatorClass = operatorClassClause(index, at, (extension) =>
        this.#printer.extensionQualifier(extension),
      )
      return `${key}${this.#printer.collateClause(collation)}${operatorClass}${isDescending ? ' DESC' : ''}${nulls}`
    })
  }

  #index(index: IndexDefinition): string {
    const { name, isUnique, predicate, included } = index
    const items = this.#keys(index)
    const where = predicate === undefined ? '' : ` WHERE ${this.#expression(predicate)}`
    const head = `CREATE ${isUnique ? 'UNIQUE ' : ''}INDEX ${printName(name)} ON ${this.#name}`
    const method = declaredMethodOf(index)
    const using = method === 'btree' ? '' : ` USING ${method}`
    const options = this.#include(included) + nullsClause(index) + storageClause(index)
    return `${head}${using} (${items.join(', ')})${options}${where}`
  }

  #include(ids: readonly number[] = []): string {
    return ids.length === 0 ? '' : ` INCLUDE (${ids.map((id) => this.#column(id)).join(', ')})`
  }

  #owners(): string[] {
    return this.#sequences.flatMap((sequence) => {
      const column = this.#table.columns.find(({ id }) => id === sequence.owner?.column)
      if (column === undefined) return []
      const name = this.#printer.qualified(sequence)
      if (isIdentitySequence(sequence.oid, column)) return commentOn(`SEQUENCE ${name}`, sequence.comment)
      return [`ALTER SEQUENCE ${name} OWNED BY ${this.#name}.${printName(column.name)}`]
    })
  }

  #expression(stored: StoredExpression): string {
    return this.#printer.expression(stored, this.#table)
  }

  #column(id: number): string {
    return printName(this.#table.columns.find((column) => column.id === id)?.name ?? '')
  }
}
