/** The key sink: writes small keys in batches of thousands, using the cheapest command that preserves everything. */
import { encodeDump } from '../../../engine/values/any/rdb/dump-form.ts'
import { limits } from '../../../protocol/limits.ts'
import { shown } from '../bad-input.ts'
import { UnknownOutcome } from '../cluster-link.ts'
import type { Sent, Sink } from '../loader.ts'
import type { ConflictRule } from '../options.ts'
import type { Task } from '../task.ts'
import { GrowingCollection } from './growing-collection.ts'
import { jsonMember, KEY_EXISTS, KeyCommands, sentBy, type Words } from './key-commands.ts'
import {
  bytesOf,
  isLast,
  isWhole,
  type KeyRecord,
  type PartRecord,
  type StringRecord,
  type Word,
  weightOf,
} from './key-record.ts'
import { wholeOf } from './wholes.ts'

/** Requests are bounded, because a node does nothing else while it applies one. */
const REQUEST_KEYS = 2_000
const REQUEST_BYTES = 512 * 1024

/** `taken` counts the processed records whose key already existed. */
export type KeysSent = Sent & { readonly taken: number }

export class KeySink implements Sink<KeyRecord> {
  readonly recordsMax = REQUEST_KEYS
  readonly #task: Task
  readonly #commands: KeyCommands
  readonly #rule: ConflictRule
  #growing: GrowingCollection | null = null

  constructor(task: Task, rule: ConflictRule) {
    this.#task = task
    this.#commands = new KeyCommands(task.link)
    this.#rule = rule
  }

  get unfinishedAt(): number | null {
    return this.#growing?.place ?? null
  }

  /** Media types need a request that allows neither collections nor duplicate keys. */
  fitting(records: readonly KeyRecord[]): number {
    const { database } = records[0] as KeyRecord
    let bytes = 0
    const end = records.findIndex((record) => {
      bytes += weightOf(record)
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

  async send(records: readonly KeyRecord[]): Promise<Sent> {
    const { tally, isDryRun } = this.#task
    const first = records[0] as KeyRecord
    // An earlier part of this collection was rejected, and that has been reported.
    if (!isDryRun && first.type !== 'string' && first.part > 1 && this.#growing?.expects(first) !== true) {
      return { done: 1, refusal: null }
    }
    const sent = await this.#write(records)
    tally.skipped += sent.taken
    tally.written += records.slice(0, sent.done).filter(isLast).length - sent.taken
    if (sent.refusal === null) return sent
    const key = `key ${shown((records[sent.done] as KeyRecord).key)}`
    const { message } = sent.refusal
    const refusal = message.startsWith(KEY_EXISTS)
      ? { message: `${key} is there already`, remedy: '--on-conflict skip, or replace' }
      : { message: `${key}: ${message}` }
    return { ...sent, refusal }
  }

  /** Deletes the temporary key of an unfinished collection. */
  async close(): Promise<void> {
    await this.#growing?.discard()
    this.#growing = null
  }

  async #write(records: readonly KeyRecord[]): Promise<KeysSent> {
    const first = records[0] as KeyRecord
    if (this.#task.isDryRun) return this.#foreseen(records, await this.#existing(records))
    if (first.type === 'string' || first.part === 1) await this.close()
    if (!isOneCommand(first)) return this.#writePart(first as PartRecord)
    if (records.some(isTyped)) return this.#writeTyped(records as readonly StringRecord[])
    if (
      this.#rule === 'replace' &&
      records.every(({ type, expiresAt }) => type === 'string' && expiresAt === 0)
    ) {
      const words: Word[] = ['MSET']
      for (const { key, value } of records as readonly StringRecord[]) words.push(key, value)
      return { ...(await this.#commands.write(first.database, words, records.length)), taken: 0 }
    }
    const commands = records.map((record) => this.#commandOf(record))
    return this.#commands.inTurn(first.database, commands, keysOf(records), this.#rule)
  }

  #commandOf(record: KeyRecord): Words {
    const { key, expiresAt } = record
    const isReplacing = this.#rule === 'replace'
    if (record.type !== 'string') {
      return [
        'RESTORE',
        key,
        `${expiresAt}`,
        encodeDump(wholeOf(record)),
        'ABSTTL',
        ...(isReplacing ? ['REPLACE'] : []),
      ]
    }
    const lifetime = expiresAt === 0 ? [] : ['PXAT', `${expiresAt}`]
    return ['SET', key, record.value, ...lifetime, ...(isReplacing ? [] : ['NX'])]
  }

  async #writePart(record: PartRecord): Promise<KeysSent> {
    this.#growing ??= new GrowingCollection(this.#commands, record)
    const growing = this.#growing
    const sent = await growing.add(record, this.#rule)
    if (sent.refusal !== null || sent.taken > 0) await growing.discard()
    if (record.isLast) this.#growing = null
    return sent
  }

  /** For each record, whether an existing key conflicts with it. */
  async #existing(records: readonly KeyRecord[]): Promise<readonly boolean[]> {
    if (this.#rule === 'replace') return []
    const found = await this.#commands.existing((records[0] as KeyRecord).database, keysOf(records))
    return records.map((record, at) => isLast(record) && found[at] === true)
  }

  /** Predicts the result of writing the records, given the conflicts in `existing`. */
  #foreseen({ length }: readonly KeyRecord[], existing: readonly boolean[]): KeysSent {
    const done = this.#rule === 'error' ? existing.indexOf(true) : -1
    if (done >= 0) return { done, taken: 0, refusal: { message: KEY_EXISTS }, of: 'next' }
    return { done: length, taken: existing.filter(Boolean).length, refusal: null }
  }

  /** Only the native API sets media types. It takes relative TTLs, so expiry times are corrected afterwards. */
  async #writeTyped(records: readonly StringRecord[]): Promise<KeysSent> {
    const { database } = records[0] as StringRecord
    for (;;) {
      const existing = await this.#existing(records)
      const outcome = this.#foreseen(records, existing)
      const fresh = records.slice(0, outcome.done).filter((_, at) => existing[at] !== true)
      if (fresh.length === 0) return outcome
      const absent = this.#rule === 'replace' ? [] : fresh
      const compare = absent.map(({ key }) => ({ ...jsonMember('key', key), exists: false }))
      const body = { compare, then: fresh.map(setOperation) }
      const answer = await this.#task.link.post(`/v1/txn?db=${database}`, body, 'once')
      const sent = sentBy(answer, records.length)
      if (sent.refusal !== null) return { ...sent, taken: 0 }
      // Another client has created one of the keys in the meantime.
      if (!answer.isLost && JSON.parse(answer.text).succeeded !== true) continue
      const ending = fresh.filter(({ expiresAt }) => expiresAt !== 0)
      const ends = ending.map(({ key, expiresAt }) => ['PEXPIREAT', key, `${expiresAt}`])
      if (ends.length === 0) return outcome
      await this.#commands.inTurn(database, ends, keysOf(ending), 'replace').catch((error: Error) => {
        throw new UnknownOutcome(error.message)
      })
      return outcome
    }
  }
}

/** A dump is a single argument, which has its own size limit. */
function isOneCommand(record: KeyRecord): boolean {
  return record.type === 'string' || (isWhole(record) && weightOf(record) < limits.valueBytes / 2)
}

function isTyped(record: KeyRecord): boolean {
  return record.type === 'string' && record.mediaType !== null
}

function keysOf(records: readonly KeyRecord[]): Words {
  return records.map(({ key }) => key)
}

/** Long enough for the correction to arrive, even if this machine's clock is wrong. */
const LIFETIME_MS_MIN = 60_000

function setOperation({ key, value, mediaType, expiresAt }: StringRecord): object {
  const leftMs = Math.min(Math.max(expiresAt - Date.now(), LIFETIME_MS_MIN), limits.ttlMs)
  return {
    op: 'set',
    ...jsonMember('key', key),
    ...jsonMember('value', value),
    ...(mediaType !== null && { type: mediaType }),
    ...(expiresAt !== 0 && { ttl: `${leftMs}ms` }),
  }
}
