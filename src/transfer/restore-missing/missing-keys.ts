/** Restore of the keys of one database that the running cluster lacks. Existing keys are left unchanged. */

import type { Listing, ListingPage } from '../../api/listing.ts'
import type { Argument } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import { globMatches } from '../../protocol/glob.ts'
import type { KvItem } from '../../protocol/kv-reply.ts'
import { quote } from '../../remote/format-reply.ts'
import { refusalIn } from '../cluster-link.ts'
import type { Answered } from '../retry-policy.ts'
import { LargeCollections } from './large-collections.ts'
import type { KeyOutcome, KeyTask } from './tasks.ts'

const PAGE = { reverse: false, limit: 1_000, maxBytes: 4 * 1024 * 1024, keysOnly: false, to: null } as const
/** The number of keys checked by one EXISTS. */
const GROUP = 100
/** The limits for restoring a collection with a single RESTORE. */
const DUMP_BYTES = 4 * 1024 * 1024
const DUMP_MEMBERS = 10_000

interface FoundKey {
  readonly key: Buffer
  readonly item: KvItem
}

export class MissingKeys {
  readonly #task: KeyTask
  readonly #database: number
  readonly #large: LargeCollections

  constructor(task: KeyTask, database: number) {
    this.#task = task
    this.#database = database
    this.#large = new LargeCollections(task, database)
  }

  async run(): Promise<void> {
    const { node, redis } = this.#task
    await redis.select(this.#database)
    const isLeased = await node.leased(this.#database)
    // A leased key, such as a lock, is missing because its lease has ended. Nothing would delete it again.
    const hasEnded = ({ key, item }: FoundKey): boolean =>
      this.#isExpired(item) || isLeased(key, item.modRevision)
    const snapshot = await node.keys(this.#database)
    try {
      let from: Buffer | null = Buffer.alloc(0)
      while (from !== null) {
        const page: ListingPage = await pageOf(snapshot, from)
        from = page.next
        await this.#page(page, hasEnded)
        this.#task.onProgress()
      }
    } finally {
      snapshot.release()
    }
  }

  async #page({ entries }: ListingPage, hasEnded: (found: FoundKey) => boolean): Promise<void> {
    const { pattern, isInShard, pace, counts, isDryRun } = this.#task
    const matching = entries.filter(
      ({ key }) => (isInShard?.(key) ?? true) && (pattern === null || globMatches(pattern, key)),
    )
    const unexpired = matching.filter((found) => !hasEnded(found))
    counts.expired += matching.length - unexpired.length
    const groups: (readonly FoundKey[])[] = []
    // M18: a command cannot name keys of different slots.
    const size = isInShard === undefined ? GROUP : 1
    for (let at = 0; at < unexpired.length; at += size) groups.push(unexpired.slice(at, at + size))
    const absent: FoundKey[] = []
    await pace.each(groups, async (group) => {
      const found = await this.#absentOf(group)
      counts.present += group.length - found.length
      absent.push(...found)
    })
    if (isDryRun) counts.brought += absent.length
    else await pace.each(absent, (found) => this.#restore(found))
  }

  /** Bisects with EXISTS. Usually all keys exist or none does, so one command is enough. */
  async #absentOf(group: readonly FoundKey[]): Promise<readonly FoundKey[]> {
    const { value } = await this.#task.redis.ask('EXISTS', ...group.map(({ key }) => key))
    const count = value.kind === 'integer' ? Number(value.value) : 0
    if (count === 0) return group
    if (count === group.length) return []
    const half = group.length >> 1
    const parts = [group.slice(0, half), group.slice(half)]
    return (await Promise.all(parts.map((part) => this.#absentOf(part)))).flat()
  }

  async #restore({ key, item }: FoundKey): Promise<void> {
    const { counts } = this.#task
    const outcome = await this.#write(key, item)
    if (outcome === 'brought') counts.brought++
    else if (outcome === 'present') counts.present++
    else if (outcome === 'expired') counts.expired++
    else counts.fail(outcome.reason, quote(key))
  }

  #write(key: Buffer, item: KvItem): Promise<KeyOutcome> {
    const { value, contentType, expiresAt } = item
    if (value === null) return this.#writeCollection(key, item)
    if (contentType !== null) return this.#writeTyped(key, value, contentType, expiresAt)
    const expiry = expiresAt === 0 ? [] : ['PXAT', expiresAt]
    return this.#command('SET', key, value, 'NX', ...expiry)
  }

  async #writeCollection(key: Buffer, item: KvItem): Promise<KeyOutcome> {
    const members = item.collection?.members ?? 0
    const dump = members > DUMP_MEMBERS ? null : await this.#task.node.command(this.#database, 'DUMP', key)
    if (dump?.kind === 'null') return 'expired'
    if (dump?.kind !== 'bulk' || dump.bytes.length > DUMP_BYTES) return this.#large.write(key, item)
    return this.#command('RESTORE', key, item.expiresAt, dump.bytes, 'ABSTTL')
  }

  async #command(...words: readonly Argument[]): Promise<KeyOutcome> {
    return outcomeOf(await this.#task.redis.ask(...words))
  }

  /** Writes over HTTP, because Redis commands cannot set a media type. */
  async #writeTyped(key: Buffer, value: Buffer, type: string, expiresAt: number): Promise<KeyOutcome> {
    const key_base64 = key.toString('base64')
    const leftMs = expiresAt - this.#nowMs()
    if (expiresAt !== 0 && leftMs <= 0) return 'expired'
    const request = {
      compare: [{ key_base64, exists: false }],
      then: [
        {
          op: 'set',
          key_base64,
          value_base64: value.toString('base64'),
          type,
          ...(expiresAt === 0 ? {} : { ttl: `${Math.ceil(leftMs)}ms` }),
        },
      ],
      else: [],
    }
    const { status, text, isRepeated } = await this.#task.http.post(
      `/v1/txn?db=${this.#database}`,
      request,
      'harmless',
    )
    if (status !== 200) return { reason: refusalIn(text).reason }
    return JSON.parse(text).succeeded === true || isRepeated ? 'brought' : 'present'
  }

  #isExpired({ expiresAt }: KvItem): boolean {
    return expiresAt !== 0 && expiresAt <= this.#nowMs()
  }

  #nowMs(): number {
    return Date.now() + this.#task.aheadMs
  }
}

/** The outcome of SET … NX or RESTORE. A key that exists after an unanswered attempt counts as written by it. */
function outcomeOf({ value, isRepeated }: Answered<Reply>): KeyOutcome {
  const isTaken = value.kind === 'null' || (value.kind === 'error' && value.text.startsWith('BUSYKEY'))
  if (isTaken) return isRepeated ? 'brought' : 'present'
  return value.kind === 'error' ? { reason: value.text } : 'brought'
}

async function pageOf(snapshot: Listing, from: Buffer): Promise<ListingPage> {
  const page = await new Promise<ListingPage | 'gone' | 'damaged'>((resolve) =>
    snapshot.page({ ...PAGE, from }, resolve),
  )
  if (typeof page === 'string') throw new Error('the keys of the backup cannot be read')
  return page
}
