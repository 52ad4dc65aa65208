/** CREATE, ALTER and DROP STORAGE. A storage is a directory under the storage root of each node. */

import { internalCommands } from '../../../engine/commands/command-table.ts'
import { encodeStorageChange, type StorageChange, tablesIn } from '../../../engine/tables/parquet/commands.ts'
import type { StorageDefinition } from '../../../engine/tables/parquet/definitions.ts'
import { LOCAL_STORAGE, SHARED_TEMPLATE, USER_TEMPLATE } from '../../../engine/tables/parquet/export-state.ts'
import { must } from '../../../lib/assert.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { OptionSyntax, StatementSyntax } from '../../../sql/parser/syntax.ts'
import { failed, type QueryHost, type StatementCall, type StatementOutcome } from '../../host.ts'
import { confirmSchema, messageResult, type SchemaRunner, submit } from '../../schema/runner.ts'
import type { ParquetExport } from '../parquet-export.ts'
import { directoryProblem, relativeTo, templateProblem } from '../paths.ts'

type Done = (outcome: StatementOutcome) => void
type StorageSyntax = Extract<StatementSyntax, { readonly kind: 'create storage' | 'alter storage' }>

const NAME = /^[A-Za-z0-9_-]{1,64}$/
const TEXT_MAX = 1_000
const FILESYSTEM_ONLY =
  'a storage is a directory on each node: use TYPE filesystem with a PATH under --storage-root'

export function createStorage(
  host: QueryHost,
  call: StatementCall,
  statement: StorageSyntax,
  done: Done,
): void {
  const { name, ifNotExists, options, at } = statement
  const { parquet } = host.group.state.tables
  const created = messageResult(`Storage '${name.text}' created successfully`)
  if (parquet.storage(name.text) !== null) {
    if (ifNotExists) return confirmSchema(host, call, () => parquet.storage(name.text), created, done)
    throw new SqlFailure('STORAGE_EXISTS', [name.text], name.at)
  }
  if (!NAME.test(name.text)) {
    throw new SqlFailure(
      'INVALID_STORAGE',
      [name.text, "the name may contain only letters, digits, '_' and '-'"],
      name.at,
    )
  }
  if (parquet.storages.length >= limits.storages)
    throw new SqlFailure('TOO_MANY_STORAGES', [`${limits.storages}`], at)
  const defaults = { title: name.text, description: '', folder: '', createdMs: 0, updatedMs: 0 }
  const templates = { sharedTemplate: SHARED_TEMPLATE, userTemplate: USER_TEMPLATE }
  const first = { ...defaults, ...templates, name: name.text.toLowerCase() }
  const { root } = filesOf(host)
  const storage = options.reduce((made, option) => withOption(made, option, root.path), first)
  if (!options.some((option) => isPathOption(option.name))) {
    throw new SqlFailure('INVALID_STORAGE', [name.text, "PATH '…' is required"], at)
  }
  // The storage is accepted only if its directory can be created.
  root.folder(storage.folder, (error) => {
    if (error === null) return change(host, call, { storage, isRemoved: false, replacedMs: 0 }, created, done)
    const failure = new SqlFailure('STORAGE_UNUSABLE', [name.text, error.message], at)
    done(failed(failure))
  })
}

export function alterStorage(
  host: QueryHost,
  call: StatementCall,
  { name, options }: StorageSyntax,
  done: Done,
): void {
  const before = host.group.state.tables.parquet.storage(name.text)
  if (before === null) throw new SqlFailure('STORAGE_NOT_FOUND', [name.text], name.at)
  const moved = options.find((option) => isPathOption(option.name))
  if (moved !== undefined) {
    throw new SqlFailure('INVALID_STORAGE', [name.text, 'the path cannot be changed'], moved.at)
  }
  const storage = options.reduce((made, option) => withOption(made, option, ''), before)
  const altered = messageResult(`Storage '${name.text}' altered successfully`)
  change(host, call, { storage, isRemoved: false, replacedMs: before.updatedMs }, altered, done)
}

export const dropStorage: SchemaRunner<'drop storage'> = (host, call, { name, ifExists }, done) => {
  const storage = host.group.state.tables.parquet.storage(name.text)
  if (storage === null) {
    const missing = messageResult(`Storage '${name.text}' does not exist`)
    if (ifExists)
      return confirmSchema(
        host,
        call,
        () => host.group.state.tables.parquet.storage(name.text),
        missing,
        done,
      )
    throw new SqlFailure('STORAGE_NOT_FOUND', [name.text], name.at)
  }
  if (storage.name === LOCAL_STORAGE) {
    throw new SqlFailure('INVALID_STORAGE', [storage.name, 'the built-in storage cannot be dropped'], name.at)
  }
  const tables = tablesIn(host.group.state.tables.catalogue, storage.name)
  if (tables > 0) throw new SqlFailure('STORAGE_IN_USE', [storage.name, `${tables}`], name.at)
  const dropped = messageResult(`Storage '${name.text}' dropped successfully`)
  change(host, call, { storage, isRemoved: true, replacedMs: storage.updatedMs }, dropped, done)
}

function change(
  host: QueryHost,
  call: StatementCall,
  change: StorageChange,
  outcome: StatementOutcome,
  done: Done,
): void {
  const command = { spec: internalCommands.changeStorage, database: 0, args: [encodeStorageChange(change)] }
  submit(host, call, command, outcome, done)
}

function isPathOption(option: string): boolean {
  return option === 'path' || option === 'base_directory'
}

/** Absolute paths must begin with `root`. */
function withOption(
  storage: StorageDefinition,
  { name, value, at }: OptionSyntax,
  root: string,
): StorageDefinition {
  const fail = (text: string): never => {
    throw new SqlFailure('INVALID_STORAGE', [storage.name, text], at)
  }
  if (value.length > TEXT_MAX) fail(`${name.toUpperCase()} is longer than ${TEXT_MAX} characters`)
  switch (name) {
    case 'type':
      if (value.toLowerCase() === 'filesystem') return storage
      throw new SqlFailure('NOT_SUPPORTED', [`storage type '${value}'`, FILESYSTEM_ONLY], at)
    case 'path':
    case 'base_directory': {
      const folder = relativeTo(root, value) ?? fail(`'${value}' is outside the storage root ${root}`)
      const problem = directoryProblem(folder)
      return problem === null ? { ...storage, folder } : fail(`invalid path '${value}': ${problem}`)
    }
    case 'name':
      return { ...storage, title: value }
    case 'description':
      return { ...storage, description: value }
    case 'shared_tables_template': {
      const problem = templateProblem(value, '{tableName}')
      return problem === null
        ? { ...storage, sharedTemplate: value }
        : fail(`SHARED_TABLES_TEMPLATE: ${problem}`)
    }
    case 'user_tables_template': {
      const problem = templateProblem(value, '{userId}')
      return problem === null ? { ...storage, userTemplate: value } : fail(`USER_TABLES_TEMPLATE: ${problem}`)
    }
    case 'bucket':
    case 'region':
    case 'credentials':
    case 'config':
      throw new SqlFailure('NOT_SUPPORTED', [`storage option ${name.toUpperCase()}`, FILESYSTEM_ONLY], at)
    default:
      return fail(`unknown option ${name.toUpperCase()}`)
  }
}

/** Statements run only after bootstrap, so the export exists. */
export function filesOf(host: QueryHost): ParquetExport {
  return must(host.files(), 'Parquet export of the node')
}
