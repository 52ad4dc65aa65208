/** Generated columns of the `postgres` dialect: SERIAL, IDENTITY and GENERATED ALWAYS AS (…). */

import { notSupported, SqlFailure } from '../errors/failure.ts'
import { columnsOf } from '../expression/expression.ts'
import type { SequenceOptions } from '../parser/object-syntax.ts'
import type { ColumnSyntax, TableChange } from '../parser/syntax.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import type { SequenceDefinition } from '../schema/objects.ts'
import { TABLE_OIDS } from '../schema/oids.ts'
import { columnOfRelation, withColumn, withoutField } from './columns.ts'
import type { TableDdlContext } from './constraints.ts'
import { defaultName, isRelationName } from './default-names.ts'
import { withChange } from './schema-draft.ts'
import { alteredSequence, newSequence, type TypedSequenceOptions } from './sequences.ts'
import { sequenceDefault, storedComputation } from './stored-expression.ts'

type Of<Kind> = TableChange & { readonly kind: Kind }

/** Completes a new column, once all columns that it may refer to exist. */
export function withGeneration(
  table: TableDefinition,
  syntax: ColumnSyntax,
  ddl: TableDdlContext,
): TableDefinition {
  const { name, computed, identity, isGenerated, isAlwaysGenerated, at } = syntax
  if (ddl.inputs.environment.dialect === 'classic' || (computed === null && !isGenerated)) return table
  const column = columnOfRelation(table, name, 'postgres')
  if (syntax.default !== null || (isGenerated && syntax.isNullable === true)) {
    const text = `conflicting declarations for the generated column "${name.text}" of table "${table.name}"`
    throw new SqlFailure('CONFLICTING_CLAUSES', [text], at)
  }
  if (ddl.hasRows) ddl.effects.rewrite('ADD COLUMN with SERIAL or GENERATED', at)
  if (computed === null) {
    const kind = identity === null ? null : isAlwaysGenerated ? 'always' : 'by default'
    return withSequence(table, column, kind, identity ?? {}, ddl)
  }
  const generated = storedComputation(computed, table, ddl, 'generation expression', column.type)
  return checkedComputations(
    withColumn(table, column.id, { generated, ...(syntax.isVirtual && { isVirtual: true }) }),
    at,
  )
}

/** The context in which expressions can name the sequences that their statement has created so far. */
export function withNewSequences(ddl: TableDdlContext): TableDdlContext {
  const { definitions, effects, inputs } = ddl
  const objects = effects.objects.flatMap(({ oid, after }) =>
    after?.kind === 'sequence' && definitions.objectByOid(oid) === null
      ? { oid, after: withoutField(after, 'owner') }
      : [],
  )
  const changed = objects.length === 0 ? null : withChange(definitions, { objects })
  return changed === null ? ddl : { ...ddl, inputs: { ...inputs, definitions: changed } }
}

/** Generated columns are computed in one pass, so none may use another. */
function checkedComputations(table: TableDefinition, at: number): TableDefinition {
  const used = new Set<number>()
  for (const { generated } of liveColumns(table))
    if (generated !== undefined) columnsOf(generated.expression, used)
  const other = table.columns.find(({ id, generated }) => generated !== undefined && used.has(id))
  if (other === undefined) return table
  const text = `cannot use generated column "${other.name}" in column generation expression`
  throw new SqlFailure('INVALID_DEFINITION', [text], at)
}

/** Gives the column a sequence of its own width as its default. `identity` is null for SERIAL. */
function withSequence(
  table: TableDefinition,
  column: ColumnDefinition,
  identity: ColumnDefinition['identity'] | null,
  options: SequenceOptions,
  { definitions, effects }: TableDdlContext,
): TableDefinition {
  const { namespace, oid = effects.takeOids(TABLE_OIDS.count) } = table
  const isTaken = (name: string): boolean =>
    isRelationName(definitions, namespace, name, table) ||
    effects.objects.some(({ after }) => after?.name === name)
  const name = options.name?.name ?? defaultName(table.name, [column.name], 'seq', 'postgres', isTaken)
  if (options.name !== undefined && isTaken(name)) throw new SqlFailure('NAME_TAKEN', [name], options.name.at)
  const sequence = newSequence({ oid: effects.takeOids(1), namespace, name }, optionsFor(column, options))
  effects.replace(sequence.oid, { ...sequence, owner: { oid, column: column.id } })
  return withColumn({ ...table, oid }, column.id, {
    isNullable: false,
    default: sequenceDefault(sequence, column.type),
    ...(identity && { identity, isAlwaysGenerated: identity === 'always' }),
  })
}

function optionsFor({ type, domain }: ColumnDefinition, options: SequenceOptions): TypedSequenceOptions {
  if (domain !== undefined)
    throw new SqlFailure('INVALID_ARGUMENT', ['identity column type must be smallint, integer, or bigint'])
  if (options.type === undefined && options.owner === undefined) return { ...options, type }
  throw new SqlFailure('CONFLICTING_CLAUSES', ['conflicting or redundant options'])
}

/** The sequence of an identity column; null for other columns. */
function identitySequence(
  column: ColumnDefinition,
  { effects }: Pick<TableDdlContext, 'effects'>,
): SequenceDefinition | null {
  return column.identity === undefined ? null : effects.sequence(column.default?.dependsOn?.[0]?.oid ?? 0)
}

/** Changes the options of an identity column's sequence, and makes its type that of the column. */
export function alterIdentitySequence(
  column: ColumnDefinition,
  options: SequenceOptions,
  ddl: TableDdlContext,
): void {
  const sequence = identitySequence(column, ddl)
  if (sequence === null) return
  ddl.effects.replace(
    sequence.oid,
    alteredSequence(sequence, optionsFor(column, options), ddl.counterOf(sequence)),
  )
}

export function changeIdentity(
  table: TableDefinition,
  change: Of<'add identity' | 'alter identity'>,
  ddl: TableDdlContext,
): TableDefinition {
  const column = columnOfRelation(table, change.column, 'postgres')
  const refuse = (state: string): never => {
    throw new SqlFailure('COLUMN_STATE', [column.name, table.name, state], change.at)
  }
  const isAlways = change.isAlways ?? column.isAlwaysGenerated
  const identity = isAlways ? 'always' : 'by default'
  if (change.kind === 'alter identity') {
    if (column.identity === undefined) refuse('is not an identity column')
    alterIdentitySequence(column, change.options, ddl)
    return withColumn(table, column.id, { identity, isAlwaysGenerated: isAlways })
  }
  if (column.isNullable) refuse('must be declared NOT NULL before identity can be added')
  if (column.identity !== undefined) refuse('is already an identity column')
  if (column.default !== null || column.generated !== undefined) refuse('already has a default value')
  return withSequence(table, column, identity, change.options, ddl)
}

export function dropGeneration(
  table: TableDefinition,
  change: Of<'drop identity' | 'drop expression'>,
  ddl: TableDdlContext,
): TableDefinition {
  const column = columnOfRelation(table, change.column, 'postgres')
  const field = change.kind === 'drop identity' ? 'identity' : 'generated'
  if (column[field] === undefined) {
    if (change.ifExists) return table
    const state = field === 'identity' ? 'is not an identity column' : 'is not a stored generated column'
    throw new SqlFailure('COLUMN_STATE', [column.name, table.name, state], change.at)
  }
  if (column.isVirtual) throw notSupported('DROP EXPRESSION for a virtual generated column', '', change.at)
  const sequence = identitySequence(column, ddl)
  if (sequence !== null) ddl.effects.replace(sequence.oid, null)
  const plain = { ...withoutField(column, field), default: null, isAlwaysGenerated: false }
  return { ...table, columns: table.columns.map((each) => (each === column ? plain : each)) }
}
