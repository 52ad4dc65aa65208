/**
 * Domain columns (F10). A table has hidden copies of the constraints and defaults of its columns' domains, so they
 * are enforced like its own, on every path of a write.
 */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { negated } from '../expression-binder/bind-comparison.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import {
  type ColumnDefinition,
  type Definitions,
  liveColumns,
  type TableDefinition,
} from '../schema/definition.ts'
import { isGateway } from '../schema/gateway-expressions.ts'
import { encodeObject } from '../schema/object-codec.ts'
import type { DomainCheck } from '../schema/objects.ts'
import { domainChain, typeIdentity } from '../schema/user-types.ts'
import { BOOLEAN } from '../types/sql-type.ts'

/** Whether the rows need to be validated against a new copy. If only the domain is new to them, it may be NOT VALID. */
export type ExistingRows = 'none' | 'of new columns' | 'of old columns'

/** Brings all copies up to date with the domains in `definitions`. Throws SqlFailure. */
export function withDomainCopies(
  table: TableDefinition,
  definitions: Definitions,
  rows: ExistingRows,
): TableDefinition {
  if (liveColumns(table).every(({ domain }) => domain === undefined)) return table
  checkCopiedBytes([table], definitions, 'sqlDefinitionBytes')
  const old = new Map(table.checks.map((check) => [`${check.copyOf?.column} ${check.copyOf?.oid}`, check]))
  const checks = table.checks.filter(({ copyOf }) => copyOf === undefined)
  for (const column of liveColumns(table)) {
    for (const [at, { oid, name, condition, isValid }] of constraintsFor(column, definitions).entries()) {
      const known = old.get(`${column.id} ${oid}`)
      const unvalidated = rows === 'none' ? 'ready' : 'checking'
      const state = known?.state ?? (rows === 'of old columns' ? 'not valid' : unvalidated)
      const expression = rewriteExpression(condition.expression, (part) =>
        part.kind === 'column' ? { ...part, column: column.id } : null,
      )
      const text = isGateway(condition) && {
        ...condition,
        references: condition.references.map((each) => (each.column ? { ...each, column: column.id } : each)),
      }
      checks.push({
        ...known,
        name: known?.name ?? `${name || 'NOT NULL'} (${column.id}.${table.version}.${at})`,
        dialect: 'postgres',
        condition: { ...text, expression, values: condition.values, dependsOn: condition.dependsOn ?? [] },
        state: state === 'not valid' && isValid ? unvalidated : state,
        problem: '',
        copyOf: { column: column.id, oid, name },
      })
    }
  }
  return { ...table, columns: table.columns.map((column) => withDomainDefault(column, definitions)), checks }
}

function constraintsFor(
  { id, type, domain }: ColumnDefinition,
  definitions: Definitions,
): readonly DomainCheck[] {
  const chain = domainChain(definitions, domain?.oid)
  const checks = chain.flatMap((each) => each.checks)
  if (chain.every((each) => each.isNullable)) return checks
  const expression = negated(isNullTest({ kind: 'column', type, column: id }))
  return [{ oid: 0, name: '', condition: { expression, values: [] }, isValid: true }, ...checks]
}

function isNullTest(operand: Expression): Expression {
  return { kind: 'call', type: BOOLEAN, function: FUNCTION.isNull, args: [operand] }
}

/** A short statement can ask for many copies of a large domain, so their size is limited before they are made. */
export function checkCopiedBytes(
  tables: readonly TableDefinition[],
  definitions: Definitions,
  limit: 'sqlDefinitionBytes' | 'sqlSchemaBytes',
): void {
  let bytes = 0
  for (const { domain } of tables.flatMap(liveColumns))
    for (const each of domainChain(definitions, domain?.oid)) bytes += encodeObject(each).length
  if (bytes > limits[limit])
    throw new SqlFailure('SCHEMA_LIMIT', ['bytes in the domains of columns', `${limits[limit]}`, limit])
}

/** Gives the column the current name of its domain, and that domain's default unless it has its own. */
export function withDomainDefault(
  column: ColumnDefinition,
  definitions: Definitions | null,
): ColumnDefinition {
  const domain = column.domain && column.droppedIn === 0 ? definitions?.objectByOid(column.domain.oid) : null
  if (domain?.kind !== 'domain') return column
  const own = { ...withOwnDefault(column), domain: typeIdentity(domain) }
  if (own.default !== null || own.generated !== undefined || domain.default === undefined) return own
  return { ...own, default: domain.default, hasDomainDefault: true }
}

function withOwnDefault(column: ColumnDefinition): ColumnDefinition {
  const { hasDomainDefault, ...rest } = column
  return hasDomainDefault === true ? { ...rest, default: null } : column
}

/** The table as it was declared. With `id`, only that column loses its copies. */
export function withoutDomainCopies(table: TableDefinition, id?: number): TableDefinition {
  const isMeant = (column: number): boolean => id === undefined || column === id
  return {
    ...table,
    columns: table.columns.map((column) => (isMeant(column.id) ? withOwnDefault(column) : column)),
    checks: table.checks.filter(({ copyOf }) => copyOf === undefined || !isMeant(copyOf.column)),
  }
}

/** The error for an existing row. `constraint` is '' for NOT NULL. */
export function domainViolation(table: TableDefinition, column: string, constraint: string): SqlFailure {
  return new SqlFailure(constraint === '' ? 'COLUMN_HAS_NULLS' : 'COLUMN_FAILS_DOMAIN', [column, table.name])
}
