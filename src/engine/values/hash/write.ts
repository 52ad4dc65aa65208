/** HSET, HMSET, HSETNX and HDEL, and the helpers with which other commands store and delete fields. */
import { refuseLongNames, wrongArity } from '../../../protocol/arguments.ts'
import { integerReply, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { convertAfterSet, convertBeforeSet } from './encoding.ts'
import { findField, makeHash, openHash, openOrNewHash, removeField, setField } from './fields.ts'

/**
 * Sets the fields in `words`, which alternates names and values, and saves the hash. Returns the number of new fields.
 * The fields have no TTL unless `expiresAt` is given.
 */
export function storeFields(
  context: CommandContext,
  hash: Collection,
  words: readonly Buffer[],
  expiresAt = 0,
): number {
  convertBeforeSet(context, hash.head, words)
  let added = 0
  for (let i = 0; i < words.length; i += 2) {
    if (setField(context, hash, words[i] as Buffer, words[i + 1] as Buffer, expiresAt)) added++
  }
  convertAfterSet(context, hash.head)
  hash.save()
  return added
}

/** HSET key field value [field value ...]: replies with the number of new fields. */
function hset(context: CommandContext, args: readonly Buffer[]): Buffer {
  const added = setAll(context, args)
  return typeof added === 'number' ? integerReply(added) : added
}

/** HMSET: like HSET, but replies OK. */
function hmset(context: CommandContext, args: readonly Buffer[]): Buffer {
  const added = setAll(context, args)
  return typeof added === 'number' ? OK_REPLY : added
}

/** HSETNX key field value: replies 0 if the field exists. */
function hsetnx(context: CommandContext, [key, ...words]: readonly Buffer[]): Buffer {
  const [name] = words as [Buffer]
  const refused = refuseLongNames([name])
  if (refused !== null) return refused
  const hash = openOrNewHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  if (findField(context, hash, name) !== null) return integerReply(0)
  storeFields(context, hash, words)
  context.notify('h', 'hset', hash.key)
  return integerReply(1)
}

/** HDEL key field...: replies with the number of fields removed. */
function hdel(context: CommandContext, [key, ...names]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  if (hash === null) return integerReply(0)
  hash.names.need(names)
  return integerReply(deleteFields(context, hash, names))
}

/** Removes those of the fields that exist, and saves the hash. Returns their number. */
export function deleteFields(context: CommandContext, hash: Collection, names: readonly Buffer[]): number {
  let removed = 0
  for (const name of names) {
    if (findField(context, hash, name) === null) continue
    removeField(context, hash, name)
    removed++
  }
  if (removed > 0) hash.saveAfterRemoval('hdel')
  return removed
}

function setAll(context: CommandContext, args: readonly Buffer[]): number | Buffer {
  if (args.length % 2 === 0) return wrongArity(context.spec)
  const [key, ...words] = args as [Buffer, ...Buffer[]]
  const names = words.filter((_, i) => i % 2 === 0)
  const refused = refuseLongNames(names)
  if (refused !== null) return refused
  const hash = openHash(context, key)
  if (Buffer.isBuffer(hash)) return hash
  hash?.names.need(names)
  const added = hash === null ? storeNew(context, key, names, words) : storeFields(context, hash, words)
  context.notify('h', 'hset', key)
  return added
}

/** Equivalent to storeFields() on a new hash, but writes all fields in one batch. */
function storeNew(
  context: CommandContext,
  key: Buffer,
  names: readonly Buffer[],
  words: readonly Buffer[],
): number {
  const fields = names.map((name, i) => ({ name, value: words[2 * i + 1] as Buffer, expiresAt: 0 }))
  const hash = makeHash(context, key, fields, null)
  hash.save()
  return hash.head.members
}

const row = { group: 'hash', does: 'grow', isFast: true, level: COLLECTIONS_LEVEL } as const
const PAIRS = 'key:key ( field:string value:string )...'

export const writeCommands = [
  command(400, 'hset', {
    ...row,
    syntax: PAIRS,
    since: '2.0.0',
    uses: 'RW update',
    summary: 'Sets fields of a hash.',
    execute: hset,
  }),
  command(403, 'hmset', {
    ...row,
    syntax: PAIRS,
    since: '2.0.0',
    uses: 'RW update',
    summary: 'Sets fields of a hash. An older form of HSET.',
    execute: hmset,
  }),
  command(405, 'hdel', {
    ...row,
    syntax: 'key:key field:string...',
    does: 'write',
    since: '2.0.0',
    uses: 'RW delete',
    summary: 'Deletes fields of a hash.',
    execute: hdel,
  }),
  command(411, 'hsetnx', {
    ...row,
    syntax: 'key:key field:string value:string',
    since: '2.0.0',
    uses: 'RW insert',
    summary: 'Sets a hash field only if it does not exist.',
    execute: hsetnx,
  }),
]
