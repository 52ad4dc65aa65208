/**
 * CREATE, ALTER and DROP STORAGE, and STORAGE CHECK. A storage is a directory under each node's storage root, or under
 * its S3 prefix.
 */

import { internalCommands } from '../../engine/commands/command-table.ts'
import {
  encodeStorageChange,
  type StorageChange,
  tablesIn,
} from '../../engine/tables/maintenance/commands.ts'
import type { StorageDefinition } from '../../engine/tables/maintenance/definitions.ts'
import {
  LOCAL_STORAGE,
  SHARED_TEMPLATE,
  USER_TEMPLATE,
} from '../../engine/tables/maintenance/maintenance-state.ts'
import { must } from '../../lib/assert.ts'
import type { ParquetExport } from '../../parquet/parquet-export.ts'
import { directoryProblem, isInBucket, relativeTo, templateProblem } from '../../parquet/paths.ts'
import type { DirectoryProbe } from '../../parquet/storage-root.ts'
import { limits } from '../../protocol/limits.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { OptionSyntax } from '../../sql/parser/syntax.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { wait } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { confirmSchema, submit } from '../schema/change-schema.ts'
import { answerOf, columnsOf } from '../system/small-answer.ts'

const NAME = /^[A-Za-z0-9_-]{1,64}$/
const TEXT_MAX = 1_000
const TYPES_HINT =
  'use TYPE filesystem with a PATH under --storage-root, or TYPE s3 with a BUCKET under --storage-s3'
const CONFIGURATION_HINT =
  "omit it: the endpoint and credentials come from each node's AWS_* environment variables"

export const createStorage: RunnerOf<'create storage'> = function* (call, statement) {
  const { name, ifNotExists, options, at } = statement
  const { maintenance } = call.host.group.state.tables
  const created = message(`Storage '${name.text}' created successfully`)
  if (maintenance.storage(name.text) !== null) {
    if (ifNotExists) return yield* confirmSchema(call, () => maintenance.storage(name.text), created)
    throw new SqlFailure('STORAGE_EXISTS', [name.text], name.at)
  }
  if (!NAME.test(name.text))
    throw invalid(name.text, "the name may contain only letters, digits, '_' and '-'", name.at)
  if (maintenance.storages.length >= limits.storages)
    throw new SqlFailure('TOO_MANY_STORAGES', [`${limits.storages}`], at)
  const defaults = { title: name.text, description: '', folder: '', createdMs: 0, updatedMs: 0 }
  const templates = { sharedTemplate: SHARED_TEMPLATE, userTemplate: USER_TEMPLATE }
  const first = { ...defaults, ...templates, name: name.text.toLowerCase() }
  const files = filesOf(call.host)
  const described = options.reduce(withOption, first)
  const isS3 = options.findLast((option) => option.name === 'type')?.value.toLowerCase() === 's3'
  const path = options.findLast((option) => isPathOption(option.name))
  if (path === undefined) throw invalid(first.name, `${isS3 ? 'BUCKET' : 'PATH'} '…' is required`, at)
  const refuse = (text: string): never => {
    throw invalid(first.name, text, path.at)
  }
  const folder = isS3
    ? bucketDirectory(path, files.bucket.location, refuse)
    : localDirectory(path, files.root.path, refuse)
  const storage = { ...described, folder }
  const error = yield* wait<Error | null>((done) => files.destinationOf(folder).prepare(folder, done))
  if (error !== null) throw new SqlFailure('STORAGE_UNUSABLE', [name.text, error.message], at)
  yield* change(call, { storage, isRemoved: false, replacedMs: 0 })
  return created
}

export const alterStorage: RunnerOf<'alter storage'> = function* (call, { name, options }) {
  const before = call.host.group.state.tables.maintenance.storage(name.text)
  if (before === null) throw new SqlFailure('STORAGE_NOT_FOUND', [name.text], name.at)
  const moved = options.find((option) => isPathOption(option.name))
  if (moved !== undefined) throw invalid(name.text, 'the path cannot be changed', moved.at)
  const { type } = filesOf(call.host).destinationOf(before.folder)
  const retyped = options.find((option) => option.name === 'type' && option.value.toLowerCase() !== type)
  if (retyped !== undefined) throw invalid(name.text, 'the type cannot be changed', retyped.at)
  const storage = options.reduce(withOption, before)
  yield* change(call, { storage, isRemoved: false, replacedMs: before.updatedMs })
  return message(`Storage '${name.text}' altered successfully`)
}

export const dropStorage: RunnerOf<'drop storage'> = function* (call, { name, ifExists }) {
  const find = (): StorageDefinition | null => call.host.group.state.tables.maintenance.storage(name.text)
  const storage = find()
  if (storage === null) {
    if (!ifExists) throw new SqlFailure('STORAGE_NOT_FOUND', [name.text], name.at)
    return yield* confirmSchema(call, find, message(`Storage '${name.text}' does not exist`))
  }
  if (storage.name === LOCAL_STORAGE)
    throw invalid(storage.name, 'the built-in storage cannot be dropped', name.at)
  const tables = tablesIn(call.host.group.state.tables.definitions, storage.name)
  if (tables > 0) throw new SqlFailure('STORAGE_IN_USE', [storage.name, `${tables}`], name.at)
  yield* change(call, { storage, isRemoved: true, replacedMs: storage.updatedMs })
  return message(`Storage '${name.text}' dropped successfully`)
}

const CHECK_COLUMNS = columnsOf({
  storage_id: 'text?',
  status: 'text?',
  readable: 'boolean?',
  writable: 'boolean?',
  listable: 'boolean?',
  deletable: 'boolean?',
  latency_ms: 'bigint?',
  total_bytes: 'bigint?',
  used_bytes: 'bigint?',
  error: 'text?',
  tested_at: 'timestamp?',
})

/** Tests which operations the gateway node can perform in the storage's directory. */
export const checkStorage: RunnerOf<'check storage'> = function* (call, { storage: name, at }) {
  const { host } = call
  const storage = host.group.state.tables.maintenance.storage(name)
  if (storage === null) throw new SqlFailure('STORAGE_NOT_FOUND', [name], at)
  const { clock } = host
  const startedMs = clock.monotonicMs()
  const destination = filesOf(host).destinationOf(storage.folder)
  const { can, space, error } = yield* wait<DirectoryProbe>((done) => destination.probe(storage.folder, done))
  const all = [can.read, can.written, can.listed, can.removed]
  const status =
    all.every(Boolean) && error === null ? 'healthy' : all.some(Boolean) ? 'degraded' : 'unreachable'
  const latencyMs = Math.round(clock.monotonicMs() - startedMs)
  const total = space?.totalBytes ?? null
  const used = space === null ? null : space.totalBytes - space.freeBytes
  const testedAt = Math.floor(clock.wallMs()) * 1_000
  const row = [storage.name, status, ...all, latencyMs, total, used, error?.message ?? null, testedAt]
  return answerOf(call, CHECK_COLUMNS, [row])
}

function change(call: StatementCall, change: StorageChange): Pauses {
  const args = [encodeStorageChange(change)]
  return submit(call, { spec: internalCommands.changeStorage, database: 0, args })
}

function invalid(storage: string, text: string, at: number): SqlFailure {
  return new SqlFailure('INVALID_STORAGE', [storage, text], at)
}

function isPathOption(option: string): boolean {
  return option === 'path' || option === 'base_directory' || option === 'bucket'
}

/** Absolute paths must begin with `root`. */
function localDirectory({ name, value }: OptionSyntax, root: string, fail: (text: string) => never): string {
  if (name === 'bucket' || isInBucket(value)) fail("a bucket requires TYPE 's3'")
  const folder = relativeTo(root, value) ?? fail(`'${value}' is outside the storage root ${root}`)
  const problem = directoryProblem(folder)
  return problem === null ? folder : fail(`invalid path '${value}': ${problem}`)
}

/** The errors do not repeat the value, because a URL may contain a password. */
function bucketDirectory(
  { value }: OptionSyntax,
  location: string | null,
  fail: (text: string) => never,
): string {
  if (location === null) return fail('TYPE s3 requires that the nodes are started with --storage-s3')
  const url = withoutTrailingSlashes(isInBucket(value) ? value : `s3://${value}`)
  if (url === location) return url
  if (url.startsWith(`${location}/`) && directoryProblem(url.slice(location.length + 1)) === null) return url
  return fail(
    `the bucket must be '${location}' (--storage-s3), or a directory below it whose name consists of letters, digits, '_', '-' and '.'`,
  )
}

function withoutTrailingSlashes(path: string): string {
  return path.replace(/\/+$/, '')
}

/** Validates an option, and applies it unless it is part of the storage's location. */
function withOption(storage: StorageDefinition, { name, value, at }: OptionSyntax): StorageDefinition {
  const fail = (text: string): never => {
    throw invalid(storage.name, text, at)
  }
  const templateWith = (placeholder: Parameters<typeof templateProblem>[1]): string => {
    const template = withoutTrailingSlashes(value)
    const problem = templateProblem(template, placeholder)
    return problem === null ? template : fail(`${name.toUpperCase()}: ${problem}`)
  }
  if (value.length > TEXT_MAX) fail(`${name.toUpperCase()} is longer than ${TEXT_MAX} characters`)
  switch (name) {
    case 'type':
      if (['filesystem', 's3'].includes(value.toLowerCase())) return storage
      throw notSupported(`storage type '${value}'`, TYPES_HINT, at)
    case 'path':
    case 'base_directory':
    case 'bucket':
    // KalamDB ignores the region too.
    case 'region':
      return storage
    case 'name':
      return { ...storage, title: value }
    case 'description':
      return { ...storage, description: value }
    case 'shared_tables_template':
      return { ...storage, sharedTemplate: templateWith('{tableName}') }
    case 'user_tables_template':
      return { ...storage, userTemplate: templateWith('{userId}') }
    case 'credentials':
    case 'config':
      throw notSupported(`storage option ${name.toUpperCase()}`, CONFIGURATION_HINT, at)
    default:
      return fail(`unknown option ${name.toUpperCase()}`)
  }
}

/** Statements run only after bootstrap, so the export exists. */
export function filesOf(host: QueryHost): ParquetExport {
  return must(host.files(), 'Parquet export of the node')
}
