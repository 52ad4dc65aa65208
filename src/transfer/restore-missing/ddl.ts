/** SQL text for `restore --missing`. That of schema objects comes from sql/printer/object-ddl.ts. */
import type { StorageDefinition } from '../../engine/tables/maintenance/definitions.ts'
import { printName } from '../../sql/names/print-name.ts'
import { printText } from '../../sql/printer/expression.ts'
import type { RestoreTableName } from './current-tables.ts'

export function storageText(storage: StorageDefinition): string {
  const options = {
    PATH: storage.folder,
    NAME: storage.title,
    DESCRIPTION: storage.description,
    SHARED_TABLES_TEMPLATE: storage.sharedTemplate,
    USER_TABLES_TEMPLATE: storage.userTemplate,
  }
  const all = Object.entries(options).map(([name, value]) => `${name} ${printText(value)}`)
  return `CREATE STORAGE IF NOT EXISTS ${printText(storage.name)} TYPE 'filesystem' ${all.join(' ')}`
}

export function tableName({ namespace, name }: RestoreTableName): string {
  return `${printName(namespace)}.${printName(name)}`
}
