/** The inputs of ZUNION and similar commands: sorted sets, or plain sets, whose members have the score 1. */
import { WRONG_TYPE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import { PRICE, type Work } from '../../state/work.ts'
import { membersOf, type ScoredMember } from './members.ts'

const SCORE_IN_SETS = 1
/**
 * Applies before the cost meter's cluster version. Every mention of a key counts, because a short command can name one
 * key a million times.
 */
const TOO_OFTEN = errorCodeReply(
  'TOO_LARGE',
  `keys that are named again have more than ${LEGACY_LIMITS.visitedEntries} entries or ${limits.requestBytes} bytes`,
)

export interface CombineSource {
  readonly length: number
  /** The total length of all members. */
  readonly bytes: number
  /** Ensures that the rows of these members are loaded before any of them is read (C2). */
  need(members: readonly Buffer[]): void
  /** Returns null for a missing member. */
  scoreOf(member: Buffer): number | null
  /** Reads about `count` members from `cursor` (0 = the start). `next` is the next cursor, or 0 at the end. */
  page(cursor: number, count: number): { readonly next: number; readonly members: ScoredMember[] }
}

/** Opens each key: null if it is missing, the same object if it repeats. A wrong type gives an error reply. */
export function openSources(
  context: CommandContext,
  keys: readonly Buffer[],
): readonly (CombineSource | null)[] | Buffer {
  const known = new Map<string, CombineSource | null>()
  const sources: (CombineSource | null)[] = []
  let repeated = 0
  let repeatedBytes = 0
  for (const key of keys) {
    const name = context.work.keyOf(key)
    const before = known.get(name)
    const source = before === undefined ? openSource(context, key) : before
    if (Buffer.isBuffer(source)) return source
    repeated += before?.length ?? 0
    repeatedBytes += before?.bytes ?? 0
    const isTooOften = repeated > LEGACY_LIMITS.visitedEntries || repeatedBytes > limits.requestBytes
    if (isTooOften && !context.isMetered) return TOO_OFTEN
    known.set(name, source)
    sources.push(source)
  }
  return sources
}

/** All members. */
export function allOf(work: Work, source: CombineSource): ScoredMember[] {
  work.assureRoomFor(source.length)
  return source.page(0, source.length).members
}

function openSource(context: CommandContext, key: Buffer): CombineSource | null | Buffer {
  const record = context.read(key)
  if (record === null) return null
  if (record.type === RecordType.set) return ofSet(context, key, record)
  const set = openSortedSet(context, key)
  if (set === null || Buffer.isBuffer(set)) return WRONG_TYPE
  return ofSortedSet(set)
}

function ofSet(context: CommandContext, key: Buffer, record: KeyRecord): CombineSource {
  const { head, names } = new Collection(context, key, RecordType.set, record)
  return {
    length: head.members,
    bytes: head.bytes,
    need: (members) => names.need(members),
    scoreOf: (member) => (names.has(member) ? SCORE_IN_SETS : null),
    page: (cursor, count) => {
      context.work.charge(count * PRICE.object)
      const members: ScoredMember[] = []
      const next = names.page(cursor, count, (entries, nameAt, nameEnd) => {
        members.push({ member: entries.subarray(nameAt, nameEnd), score: SCORE_IN_SETS })
      })
      return { next, members }
    },
  }
}

function ofSortedSet(set: SortedSet): CombineSource {
  return {
    length: set.length,
    bytes: set.collection.head.bytes,
    need: (members) => set.need(members),
    scoreOf: (member) => set.scoreOf(member),
    page: (start, count) => {
      const members = membersOf(set, { start, count: Math.min(count, set.length - start) })
      const next = start + members.length
      return { next: next < set.length ? next : 0, members }
    },
  }
}
