/**
 * Restore of collections too large for one RESTORE. Each is built under a temporary key, which expires if it is
 * abandoned, and is renamed when complete, provided that the real key is still absent.
 */
import { randomBytes } from 'node:crypto'
import type { Argument } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import type { FullGroup } from '../../engine/values/stream/full-group.ts'
import type { KvItem } from '../../protocol/kv-reply.ts'
import { keySlot } from '../../protocol/shards.ts'
import { dumpOfGroups } from '../keys/dump-values.ts'
import { pagedGroups } from '../keys/group-pages.ts'
import type { RunCommand } from '../keys/key-commands.ts'
import { PartSplitter } from '../keys/key-record.ts'
import {
  BEGINNING,
  type CollectionCopier,
  type CollectionCursor,
  type CollectionEntry,
  copiers,
  DUPLICATE_STREAM_ID,
  fieldsIn,
  itemsOf,
  streamMetadataCommand,
} from './collection-copiers.ts'
import type { KeyOutcome, KeyTask } from './tasks.ts'

const PART_ENTRIES = 1_000
const PART_BYTES = 1024 * 1024
/** The TTL of the temporary key, which bounds the time to write one part. */
const LEASE_MS = 60 * 60 * 1000
const NAME_BYTES = 16

export class LargeCollections {
  readonly #task: KeyTask
  readonly #database: number
  /** Serializes the writes, because a transaction needs exclusive use of its connection. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(task: KeyTask, database: number) {
    this.#task = task
    this.#database = database
  }

  write(key: Buffer, item: KvItem): Promise<KeyOutcome> {
    const next = this.#last.then(() => this.#write(key, item))
    this.#last = next.catch(() => {})
    return next
  }

  async #write(key: Buffer, { collection, expiresAt }: KvItem): Promise<KeyOutcome> {
    const link = this.#task.redisForLarge
    await link.select(this.#database)
    const type = collection?.type ?? ''
    const form = copiers[type]
    if (form === undefined) return { reason: `keys of type ${type} cannot be restored` }
    const tag = this.#task.isInShard === undefined ? '' : hashTagOf(keySlot(key))
    const name = Buffer.from(`kvorum:unfinished:${randomBytes(NAME_BYTES).toString('hex')}${tag}`)
    let written = 0
    for (let position: CollectionCursor | null = BEGINNING; position !== null;) {
      const page = await this.#read(form, key, position)
      if (page.kind === 'error') return { reason: page.text }
      const entries = form.entriesIn(page)
      for (const part of parts(entries)) {
        const times = type === 'hash' ? await this.#fieldExpiryCommands(name, key, part) : []
        const failure = await this.#writePart(
          name,
          [...form.write(name, part, written), ...times],
          written > 0,
        )
        if (failure !== null) return failure
        written += part.length
      }
      position = form.next(page, position, entries)
    }
    if (type === 'stream') {
      const failure = await this.#completeStream(name, key, written > 0)
      if (failure !== null) return failure
    } else if (written === 0) return 'expired'
    return this.#finish(name, key, expiresAt)
  }

  /** Writes the consumer groups and the metadata. A stream without entries can be large because of its groups. */
  async #completeStream(name: Buffer, key: Buffer, hasEntries: boolean): Promise<KeyOutcome | null> {
    const { node, aheadMs } = this.#task
    const ask: RunCommand = ([command, ...args]) =>
      command === 'XINFO'
        ? node.command(this.#database, `XINFO|${args[0]}`, ...args.slice(1))
        : node.command(this.#database, `${command}`, ...args)
    const info = await ask(['XINFO', 'STREAM', key])
    if (info.kind === 'error') return hasEntries ? { reason: info.text } : 'expired'
    let hasBegun = hasEntries
    const count = fieldsIn(info).get('groups')
    const hasGroups = count?.kind === 'integer' && count.value > 0
    for await (const part of hasGroups ? groupParts(ask, key, () => Date.now() + aheadMs) : []) {
      const failure = await this.#writePart(name, [['XRESTOREGROUPS', name, dumpOfGroups(part)]], hasBegun)
      if (failure !== null) return failure
      hasBegun = true
    }
    return failureIn((await this.#task.redisForLarge.ask(...streamMetadataCommand(name, info))).value)
  }

  /** Reads a page, retrying with fewer entries if the reply would exceed the size limit. */
  async #read(form: CollectionCopier, key: Buffer, position: CollectionCursor): Promise<Reply> {
    for (let limit = PART_ENTRIES; ; limit = Math.floor(limit / 8)) {
      const [name, ...args] = form.read(key, position, limit).map((word) => Buffer.from(word as string))
      const page = await this.#task.node.command(this.#database, String(name), ...args)
      if (page.kind !== 'error' || limit < 8) return page
    }
  }

  async #writePart(
    name: Buffer,
    writing: readonly (readonly Argument[])[],
    hasBegun: boolean,
  ): Promise<KeyOutcome | null> {
    const commands = [['EXISTS', name], ...writing, ['PEXPIRE', name, LEASE_MS]]
    const { value, isRepeated } = await this.#task.redisForLarge.transaction(commands)
    const [before] = itemsOf(value)
    // This process paused for longer than the lease, so the earlier parts have expired.
    if (hasBegun && before?.kind === 'integer' && before.value === 0) return LEASE_EXPIRED
    const failure = failureIn(value)
    return isRepeated && failure !== null && DUPLICATE_STREAM_ID.test(failure.reason) ? null : failure
  }

  /** The HPEXPIREAT commands for the fields that have a TTL. */
  async #fieldExpiryCommands(
    name: Buffer,
    key: Buffer,
    part: readonly CollectionEntry[],
  ): Promise<readonly (readonly Argument[])[]> {
    const fields = part.map(([field]) => field as Buffer)
    const counted = ['FIELDS', String(fields.length), ...fields]
    const reply = await this.#task.node.command(this.#database, 'HPEXPIRETIME', key, ...counted)
    const times = new Map<number, Buffer[]>()
    itemsOf(reply).forEach((time, i) => {
      const ms = time.kind === 'integer' ? Number(time.value) : -1
      if (ms > 0) times.set(ms, [...(times.get(ms) ?? []), fields[i] as Buffer])
    })
    return Array.from(times, ([ms, ending]) => ['HPEXPIREAT', name, ms, 'FIELDS', ending.length, ...ending])
  }

  async #finish(name: Buffer, key: Buffer, expiresAt: number): Promise<KeyOutcome> {
    const link = this.#task.redisForLarge
    const { value, isRepeated } = await link.transaction([
      expiresAt === 0 ? ['PERSIST', name] : ['PEXPIREAT', name, expiresAt],
      ['RENAMENX', name, key],
    ])
    const renamed = itemsOf(value)[1]
    if (renamed?.kind === 'integer' && renamed.value === 1) return 'brought'
    if (renamed?.kind === 'integer') {
      await link.ask('UNLINK', name)
      return 'present'
    }
    const failure = failureIn(value)
    if (failure?.reason !== NO_SUCH_KEY)
      return failure ?? { reason: 'the temporary key could not be renamed' }
    // An earlier attempt, whose reply was lost, has renamed it.
    return isRepeated ? 'brought' : LEASE_EXPIRED
  }
}

const LEASE_EXPIRED = {
  reason: 'the temporary key expired while it was being written; run the command again',
} as const
const NO_SUCH_KEY = 'ERR no such key'

/** M18: a key can only be renamed within its slot. Every slot has a number below 110,000. */
function hashTagOf(slot: number): string {
  let number = 0
  while (keySlot(Buffer.from(`${number}`)) !== slot) number++
  return `{${number}}`
}

/** Splits the entries, in order, into parts small enough for one command. */
function* parts(entries: readonly CollectionEntry[]): Generator<readonly CollectionEntry[]> {
  let part: CollectionEntry[] = []
  let bytes = 0
  for (const entry of entries) {
    part.push(entry)
    for (const { length } of entry) bytes += length
    if (bytes < PART_BYTES) continue
    yield part
    part = []
    bytes = 0
  }
  if (part.length > 0) yield part
}

/** The consumer groups of a stream, in parts small enough for one command. */
async function* groupParts(
  ask: RunCommand,
  key: Buffer,
  nowMs: () => number,
): AsyncGenerator<readonly FullGroup[]> {
  const splitter = new PartSplitter({ position: 0, database: 0, key, expiresAt: 0 }, 'stream')
  for await (const group of pagedGroups(ask, key, nowMs)) {
    for (const { groups } of splitter.addGroup(group)) yield groups
  }
  for (const { groups } of splitter.end(null)) if (groups.length > 0) yield groups
}

function failureIn(reply: Reply): { readonly reason: string } | null {
  const failed = [reply, ...itemsOf(reply)].find(({ kind }) => kind === 'error')
  return failed?.kind === 'error' ? { reason: failed.text } : null
}
