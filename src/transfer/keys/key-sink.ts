/** The key sink: writes small keys in batches of thousands, using the cheapest command that preserves everything. */

import { randomBytes } from 'node:crypto'
import { encodeDump } from '../../engine/values/any/rdb/dump-format.ts'
import { limits } from '../../protocol/limits.ts'
import { type GroupIdentity, keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { quoteValue } from '../bad-input.ts'
import type { ImportSink, SendResult } from '../loader.ts'
import type { ConflictRule } from '../options.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import type { KeyspaceTask } from '../task.ts'
import { dumpCollectionOf, dumpOfGroups } from './dump-values.ts'
import {
  type CommandArgs,
  jsonMember,
  KEY_EXISTS,
  KeyCommands,
  SCRIPT_WORDS_MAX,
  sendResultOf,
} from './key-commands.ts'
import {
  approximateSize,
  bytesOf,
  isLast,
  isWhole,
  type PartRecord,
  type StringRecord,
  type TextOrBytes,
  type TransferKey,
} from './key-record.ts'

/** Requests are bounded, because a node does nothing else while it applies one. */
const REQUEST_KEYS = 2_000
const REQUEST_BYTES = 512 * 1024
/** The TTL of the temporary key, which bounds the time to write one part. */
const LEASE_MS = 60 * 60 * 1000
/** The temporary key starts like the real one, because key privileges match by prefix. */
const KEY_BYTES_KEPT = 1_000

/** `taken` counts the processed records whose key already existed. */
export type KeySendResult = SendResult & { readonly taken: number }

export class KeySink implements ImportSink<TransferKey> {
  readonly recordsMax = REQUEST_KEYS
  readonly #task: KeyspaceTask
  readonly #commands: KeyCommands
  readonly #rule: ConflictRule
  #staged: StagedCollection | null = null

  constructor(task: KeyspaceTask, rule: ConflictRule) {
    this.#task = task
    this.#commands = new KeyCommands(task.link)
    this.#rule = rule
  }

  get unfinishedAt(): number | null {
    return this.#staged?.position ?? null
  }

  /** Media types need a request that allows neither collections nor duplicate keys. */
  fitting(records: readonly TransferKey[]): number {
    const { database } = records[0] as TransferKey
    let bytes = 0
    const end = records.findIndex((record) => {
      bytes += approximateSize(record)
      return record.database !== database || !isWhole(record) || bytes > REQUEST_BYTES
    })
    const some = end < 0 ? records : records.slice(0, Math.max(1, end))
    const typedAt = some.findIndex(isTyped)
    if (typedAt < 0) return some.length
    const seen = new Set<string>()
    const other = some.findIndex(
      ({ type, key }, at) => type !== 'string' || seen.add(bytesOf(key).toString('latin1')).size <= at,
    )
    return other < 0 ? some.length : Math.max(other, typedAt)
  }

  async send(records: readonly TransferKey[]): Promise<SendResult> {
    const { tally, isDryRun } = this.#task
    const first = records[0] as TransferKey
    // An earlier part of this collection was rejected, and that has been reported.
    if (!isDryRun && first.type !== 'string' && first.part > 1 && this.#staged?.expects(first) !== true) {
      return { done: 1, refusal: null }
    }
    const sent = await this.#write(records)
    tally.skipped += sent.taken
    tally.written += records.slice(0, sent.done).filter(isLast).length - sent.taken
    if (sent.refusal === null) return sent
    const key = `key ${quoteValue((records[sent.done] as TransferKey).key)}`
    const { message } = sent.refusal
    const refusal = message.startsWith(KEY_EXISTS)
      ? { message: `${key} already exists`, remedy: 'use --on-conflict skip or --on-conflict replace' }
      : { message: `${key}: ${message}` }
    return { ...sent, refusal }
  }

  /** Deletes the temporary key of an unfinished collection. */
  async close(): Promise<void> {
    await this.#staged?.discard()
    this.#staged = null
  }

  async #write(records: readonly TransferKey[]): Promise<KeySendResult> {
    const first = records[0] as TransferKey
    if (this.#task.isDryRun) return this.#predict(records, await this.#existing(records))
    if (first.type === 'string' || first.part === 1) await this.close()
    if (!isOneCommand(first)) return this.#writePart(first as PartRecord)
    if (records.some(isTyped)) return this.#writeTyped(records as readonly StringRecord[])
    if (
      this.#rule === 'replace' &&
      records.every(({ type, expiresAt }) => type === 'string' && expiresAt === 0)
    ) {
      const words: TextOrBytes[] = ['MSET']
      for (const { key, value } of records as readonly StringRecord[]) words.push(key, value)
      return { ...(await this.#commands.write(first.database, words, records.length)), taken: 0 }
    }
    const commands = records.map((record) => this.#commandOf(record))
    return this.#commands.runBatch(first.database, commands, keysOf(records), this.#rule)
  }

  #commandOf(record: TransferKey): CommandArgs {
    const { key, expiresAt } = record
    const isReplacing = this.#rule === 'replace'
    if (record.type !== 'string') {
      return [
        'RESTORE',
        key,
        `${expiresAt}`,
        encodeDump(dumpCollectionOf(record)),
        'ABSTTL',
        ...(isReplacing ? ['REPLACE'] : []),
      ]
    }
    const expiry = expiresAt === 0 ? [] : ['PXAT', `${expiresAt}`]
    return ['SET', key, record.value, ...expiry, ...(isReplacing ? [] : ['NX'])]
  }

  async #writePart(record: PartRecord): Promise<KeySendResult> {
    this.#staged ??= new StagedCollection(this.#commands, record, this.#task.link.shard)
    const staged = this.#staged
    const sent = await staged.add(record, this.#rule)
    if (sent.refusal !== null || sent.taken > 0) await staged.discard()
    if (record.isLast) this.#staged = null
    return sent
  }

  /** For each record, whether an existing key conflicts with it. */
  async #existing(records: readonly TransferKey[]): Promise<readonly boolean[]> {
    if (this.#rule === 'replace') return []
    const found = await this.#commands.existing((records[0] as TransferKey).database, keysOf(records))
    return records.map((record, at) => isLast(record) && found[at] === true)
  }

  /** Predicts the result of writing the records, given the conflicts in `existing`. */
  #predict({ length }: readonly TransferKey[], existing: readonly boolean[]): KeySendResult {
    const done = this.#rule === 'error' ? existing.indexOf(true) : -1
    if (done >= 0) return { done, taken: 0, refusal: { message: KEY_EXISTS }, of: 'next' }
    return { done: length, taken: existing.filter(Boolean).length, refusal: null }
  }

  /** Only the native API sets media types. It takes relative TTLs, so expiry times are corrected afterwards. */
  async #writeTyped(records: readonly StringRecord[]): Promise<KeySendResult> {
    const { database } = records[0] as StringRecord
    for (;;) {
      const existing = await this.#existing(records)
      const outcome = this.#predict(records, existing)
      const fresh = records.slice(0, outcome.done).filter((_, at) => existing[at] !== true)
      if (fresh.length === 0) return outcome
      const absent = this.#rule === 'replace' ? [] : fresh
      const compare = absent.map(({ key }) => ({ ...jsonMember('key', key), exists: false }))
      const body = { compare, then: fresh.map(setOperation) }
      const answer = await this.#task.link.post(`/v1/txn?db=${database}`, body, 'once')
      const sent = sendResultOf(answer, records.length)
      if (sent.refusal !== null) return { ...sent, taken: 0 }
      // Another client has created one of the keys in the meantime.
      if (!answer.isLost && JSON.parse(answer.text).succeeded !== true) continue
      const ending = fresh.filter(({ expiresAt }) => expiresAt !== 0)
      const ends = ending.map(({ key, expiresAt }) => ['PEXPIREAT', key, `${expiresAt}`])
      if (ends.length === 0) return outcome
      await this.#commands.runBatch(database, ends, keysOf(ending), 'replace').catch((error: Error) => {
        throw new UnknownOutcome(error.message)
      })
      return outcome
    }
  }
}

/** A dump is a single argument, which has its own size limit. */
function isOneCommand(record: TransferKey): boolean {
  return record.type === 'string' || (isWhole(record) && approximateSize(record) < limits.valueBytes / 2)
}

function isTyped(record: TransferKey): boolean {
  return record.type === 'string' && record.mediaType !== null
}

function keysOf(records: readonly TransferKey[]): CommandArgs {
  return records.map(({ key }) => key)
}

/** Long enough for the correction to arrive, even if this machine's clock is wrong. */
const TTL_MS_MIN = 60_000

function setOperation({ key, value, mediaType, expiresAt }: StringRecord): object {
  const leftMs = Math.min(Math.max(expiresAt - Date.now(), TTL_MS_MIN), limits.ttlMs)
  return {
    op: 'set',
    ...jsonMember('key', key),
    ...jsonMember('value', value),
    ...(mediaType !== null && { type: mediaType }),
    ...(expiresAt !== 0 && { ttl: `${leftMs}ms` }),
  }
}

/**
 * A staged collection, too large for one command. It is built under a temporary key, which expires if it is abandoned,
 * and is renamed when complete, so the real key never holds partial data.
 */
class StagedCollection {
  /** The input position of its first part. */
  readonly position: number
  readonly #commands: KeyCommands
  readonly #database: number
  readonly #key: Buffer
  readonly #name: Buffer
  /** 0 once it has been discarded. */
  #nextPart = 1

  constructor(
    commands: KeyCommands,
    { position, database, key }: PartRecord,
    shard: GroupIdentity | undefined,
  ) {
    this.position = position
    this.#commands = commands
    this.#database = database
    this.#key = bytesOf(key)
    this.#name = temporaryName(this.#key, shard)
  }

  expects({ part, database, key }: PartRecord): boolean {
    return part === this.#nextPart && database === this.#database && this.#key.equals(bytesOf(key))
  }

  async add(record: PartRecord, rule: ConflictRule): Promise<SendResult & { readonly taken: number }> {
    const name = this.#name
    const { type, key, expiresAt, part, isLast } = record
    const commands = [
      // This fails if the lease has expired, in which case the earlier parts are lost.
      ...(part === 1 ? [] : [['RENAME', name, name]]),
      // A placeholder field keeps the hash alive even if all fields so far have expired.
      ...(type === 'hash' ? [['HSET', name, name, '']] : []),
      ...additionsOf(name, record),
      ['PEXPIRE', name, `${LEASE_MS}`],
    ]
    if (isLast) {
      if (type === 'hash') commands.push(['HDEL', name, name])
      commands.push(expiresAt === 0 ? ['PERSIST', name] : ['PEXPIREAT', name, `${expiresAt}`])
      commands.push([rule === 'replace' ? 'RENAME' : 'RENAMENX', name, key])
    }
    if (commands.some(({ length }) => length > SCRIPT_WORDS_MAX)) {
      const message = `an entry has more than ${SCRIPT_WORDS_MAX} fields and values`
      return { done: 0, taken: 0, refusal: { message }, of: 'next' }
    }
    const { done, taken, refusal } = await this.#commands.runBatch(this.#database, commands, [name], rule)
    this.#nextPart++
    const hasExpired = isLast && done === commands.length - 1 && refusal?.message === 'ERR no such key'
    return refusal === null || hasExpired
      ? { done: 1, taken, refusal: null }
      : { done: 0, taken, refusal, of: 'next' }
  }

  /** If this fails, the key still expires with its lease. */
  async discard(): Promise<void> {
    this.#nextPart = 0
    await this.#commands.write(this.#database, ['UNLINK', this.#name], 0).catch(() => {})
  }
}

/** The name belongs to the same shard as the key. If it has a hash tag, that is the key's. */
function temporaryName(key: Buffer, shard: GroupIdentity | undefined): Buffer {
  for (;;) {
    const mark = Buffer.from(`:kvorum-unfinished:${randomBytes(8).toString('hex')}`)
    const name = Buffer.concat([key.subarray(0, KEY_BYTES_KEPT), mark])
    if (shard === undefined || shardOfSlot(keySlot(name), shard.count) === shard.group) return name
  }
}

function additionsOf(name: Buffer, { type, entries, facts, groups }: PartRecord): CommandArgs[] {
  switch (type) {
    case 'set':
      return [['SADD', name, ...entries.flat()]]
    case 'list':
      return [['RPUSH', name, ...entries.flat()]]
    case 'zset':
      return [['ZADD', name, ...entries.flatMap((entry) => entry.toReversed())]]
    case 'hash':
      return [
        ['HSET', name, ...entries.flatMap((entry) => entry.slice(0, 2))],
        ...entries.flatMap(([field = '', , end]) =>
          end === undefined ? [] : [['HPEXPIREAT', name, end, 'FIELDS', '1', field]],
        ),
      ]
    case 'stream': {
      const additions = entries.map((entry) => ['XADD', name, ...entry])
      if (groups.length > 0) additions.push(['XRESTOREGROUPS', name, dumpOfGroups(groups)])
      if (facts === null) return additions
      const { lastId, added, highestDeletedId } = facts
      return [
        ...additions,
        ['XSETID', name, lastId, 'ENTRIESADDED', `${added}`, 'MAXDELETEDID', highestDeletedId],
      ]
    }
  }
}
