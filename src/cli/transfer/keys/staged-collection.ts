/**
 * A staged collection, too large for one command. It is built under a temporary key, which expires if it is abandoned,
 * and is renamed when complete, so the real key never holds partial data.
 */
import { randomBytes } from 'node:crypto'
import type { SendResult } from '../loader.ts'
import type { ConflictRule } from '../options.ts'
import { type CommandArgs, type KeyCommands, SCRIPT_WORDS_MAX } from './key-commands.ts'
import { bytesOf, type PartRecord } from './key-record.ts'

/** The TTL of the temporary key, which bounds the time to write one part. */
const LEASE_MS = 60 * 60 * 1000
/** The temporary key starts like the real one, because key privileges match by prefix. */
const KEY_BYTES_KEPT = 1_000

export class StagedCollection {
  /** The input position of its first part. */
  readonly place: number
  readonly #commands: KeyCommands
  readonly #database: number
  readonly #key: Buffer
  readonly #name: Buffer
  /** 0 once it has been discarded. */
  #nextPart = 1

  constructor(commands: KeyCommands, { place, database, key }: PartRecord) {
    this.place = place
    this.#commands = commands
    this.#database = database
    this.#key = bytesOf(key)
    const mark = Buffer.from(`:kvorum-unfinished:${randomBytes(8).toString('hex')}`)
    this.#name = Buffer.concat([this.#key.subarray(0, KEY_BYTES_KEPT), mark])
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

function additionsOf(name: Buffer, { type, entries, facts }: PartRecord): CommandArgs[] {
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
      if (facts === null) return additions
      const { lastId, added, highestDeletedId } = facts
      return [
        ...additions,
        ['XSETID', name, lastId, 'ENTRIESADDED', `${added}`, 'MAXDELETEDID', highestDeletedId],
      ]
    }
  }
}
