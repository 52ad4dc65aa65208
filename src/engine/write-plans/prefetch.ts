/**
 * Prefetch for write plans (Q9): the rows that a plan will read, as far as they are known without running it. They are
 * fetched together with those of the other commands in its entry.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { keyTypesOf } from '../../sql/rows/layout.ts'
import { stripTablePrefix, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { decodeHeader, decodeInputs, decodeTemplate } from '../../sql/write-format/codec.ts'
import type { ColumnAssignment, WriteInputs, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import { accountKey, accountOf } from '../accounts/account.ts'
import type { CommandContext } from '../context.ts'
import { OwnerRecords } from '../tables/maintenance/owner-records.ts'
import { linksOf, type TableLinks } from './key-link.ts'
import { FIRST_ROWS, sampleOf } from './sample.ts'

export function writePlanKeys(
  { tables }: Pick<CommandContext, 'tables'>,
  args: readonly Buffer[],
): ByteString[] {
  const { owner } = decodeHeader(args[0] as Buffer)
  const keys: ByteString[] = owner === '' ? [] : [accountKey(accountOf(owner).name)]
  for (let at = 1; at < args.length; at += 2) {
    const template = decodeTemplate(args[at] as Buffer)
    const inputs = decodeInputs(args[at + 1] as Buffer)
    // O16: no heartbeat can leave during a prefetch, so a large plan loads its rows as it runs.
    if (inputs.keys.length + inputs.rows.length > limits.sqlChangedRows) continue
    const target = template.kind === 'insert' ? template.source : template.target
    const searched = target === null ? null : tables.definitions.tableById(target.table)
    if (searched !== null) {
      // Rows that the gateway node found by a search are known not to be too large in total.
      const known = inputs.found === null ? sampleOf(inputs.keys) : inputs.keys
      const keyspace = TableKeyspace.visibleTo(owner, searched)
      keys.push(...known.map((key) => keyspace.row(key)), ...countsOf(searched, keyspace))
    }
    if (template.kind !== 'insert') continue
    const table = tables.definitions.tableById(template.table)
    if (table?.version === template.version) {
      const keyspace = TableKeyspace.visibleTo(owner, table)
      keys.push(...insertedKeys(table, keyspace, template, inputs), ...countsOf(table, keyspace))
      if (table.foreignKeys !== undefined)
        keys.push(...parentKeys(linksOf(tables.definitions, table), owner, template, inputs))
    }
  }
  return keys
}

/** The counter row that every change of an owner's rows updates. */
function countsOf({ id, kind }: TableDefinition, { prefix }: TableKeyspace): ByteString[] {
  return kind === 'user' ? [new OwnerRecords(id).counts(stripTablePrefix(prefix))] : []
}

/** The keys of rows whose primary keys are literal values. Other rows get their keys when they are inserted. */
function insertedKeys(
  table: TableDefinition,
  keyspace: TableKeyspace,
  { forms }: Extract<WriteTemplate, { readonly kind: 'insert' }>,
  { rows }: WriteInputs,
): ByteString[] {
  const types = keyTypesOf(table)
  const keys = rows.flatMap(({ form, values }) => {
    const assignments = forms[form] as readonly ColumnAssignment[]
    const parts: Value[] = []
    for (const id of table.primaryKey) {
      const value = assignments.find(({ column }) => column === id)?.value
      if (value?.kind !== 'value') return []
      parts.push(values[value.index] as Value)
    }
    const key = parts.length === 0 || parts.includes(null) ? null : keyOf(types, parts)
    return key === null ? [] : [key]
  })
  // Conflicting rows may exist and be large, so fetch only a sample.
  return [...sampleOf(keys).map((key) => keyspace.row(key)), ...keys.map((key) => keyspace.deleted(key))]
}

/** P12: what the first rows reference with literal values. */
function parentKeys(
  { outgoing }: TableLinks,
  owner: string,
  { forms }: Extract<WriteTemplate, { readonly kind: 'insert' }>,
  { rows }: WriteInputs,
): ByteString[] {
  const keys = rows.slice(0, FIRST_ROWS).flatMap(({ form, values }) => {
    const at = (id: number): Value => {
      const value = forms[form]?.find(({ column }) => column === id)?.value
      return value?.kind === 'value' ? (values[value.index] as Value) : null
    }
    return outgoing.flatMap((link) => (link.isPending ? null : link.referenceOf({ at }, owner)) ?? [])
  })
  return [...sampleOf(keys)]
}

/** Null if the key is invalid. The write plan will then fail on it. */
function keyOf(types: readonly SqlType[], values: readonly Value[]): ByteString | null {
  try {
    return encodeKey(types, values)
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}
