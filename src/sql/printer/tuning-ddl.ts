/** DDL generation for the tuning of a table (P26), which follows its creation and that of its indexes. */

import { printName } from '../names/print-name.ts'
import { liveColumns, primaryKeyName, type TableDefinition } from '../schema/definition.ts'
import type { DdlPrinter } from './expression-ddl.ts'

/** `classic` has none of these statements. */
export function tuningStatements(printer: DdlPrinter, table: TableDefinition): string[] {
  if (printer.dialect === 'classic') return []
  const { parameters, isUnlogged, replicaIdentity, primaryKey } = table.tuning ?? {}
  const indexes = [
    { ...primaryKey, name: primaryKeyName(table), isConstraint: true },
    ...table.indexes.filter(({ state }) => state === 'ready' || state === 'filling'),
  ]
  const actions = [
    isUnlogged && 'SET UNLOGGED',
    parameters && `SET (${parameters.join(', ')})`,
    replicaIdentity && replicaIdentity !== 'index' && `REPLICA IDENTITY ${replicaIdentity.toUpperCase()}`,
    ...indexes.flatMap(({ name, isClustered, isReplicaIdentity }) => [
      isClustered && `CLUSTER ON ${printName(name)}`,
      isReplicaIdentity && `REPLICA IDENTITY USING INDEX ${printName(name)}`,
    ]),
    ...liveColumns(table).flatMap(({ name, tuning: { parameters, statistics, storage, compression } = {} }) =>
      [
        parameters && `(${parameters.join(', ')})`,
        statistics !== undefined && `STATISTICS ${statistics}`,
        storage && `STORAGE ${storage.toUpperCase()}`,
        compression && `COMPRESSION ${compression}`,
      ].map((setting) => setting && `ALTER COLUMN ${printName(name)} SET ${setting}`),
    ),
  ]
  return [
    ...actions.flatMap((action) => (action ? `ALTER TABLE ${printer.qualified(table)} ${action}` : [])),
    ...indexes.flatMap(({ name, isConstraint, storageParameters }) =>
      isConstraint && storageParameters
        ? `ALTER INDEX ${printer.qualified({ ...table, name })} SET (${storageParameters.join(', ')})`
        : [],
    ),
  ]
}
