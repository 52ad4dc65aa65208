/** What ZUNION and its like take: sorted sets, and sets, whose members have the score 1. */
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply } from '../../../protocol/reply.ts'
import { WRONG_TYPE } from '../../commands/arguments.ts'
import type { CommandContext } from '../../context.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import { LEGACY_LIMITS } from '../../state/legacy-limits.ts'
import { PRICE, type Work } from '../../state/work.ts'
import { membersOf, type Scored } from './members.ts'

const SCORE_IN_SETS = 1
/** Below the cost meter's version. Each mention of a key counts, and a short command may have a million of the same. */
const TOO_OFTEN = errorCodeReply(
  'TOO_LARGE',
  `keys that are named again have more than ${LEGACY_LIMITS.visitedEntries} entries or ${limits.requestBytes} bytes`,
)

export interface Source {
  readonly length: number
  /** Of all members. */
  readonly bytes: number
  /** C2: makes sure of what they lead to, before any is looked at. */
  need(members: readonly Buffer[]): void
  /** Null when it is not there. */
  scoreOf(member: Buffer): number | null
  /** About `count` members from `cursor` on, 0 = the first; the cursor that goes on, 0 = none. */
  page(cursor: number, count: number): { readonly next: number; readonly members: Scored[] }
}

/** Null where there is none; a key that is named twice gives the same one. Or the error reply for another type. */
export function openSources(
  context: CommandContext,
  keys: readonly Buffer[],
): readonly (Source | null)[] | Buffer {
  const known = new Map<string, Source | null>()
  const sources: (Source | null)[] = []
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
export function allOf(work: Work, source: Source): Scored[] {
  work.assureRoomFor(source.length)
  return source.page(0, source.length).members
}

function openSource(context: CommandContext, key: Buffer): Source | null | Buffer {
  const record = context.read(key)
  if (record === null) return null
  if (record.type === RecordType.set) return ofSet(context, key, record)
  const set = openSortedSet(context, key)
  if (set === null || Buffer.isBuffer(set)) return WRONG_TYPE
  return ofSortedSet(set)
}

function ofSet(context: CommandContext, key: Buffer, record: KeyRecord): Source {
  const { head, names } = new Collection(context, key, RecordType.set, record)
  return {
    length: head.members,
    bytes: head.bytes,
    need: (members) => names.need(members),
    scoreOf: (member) => (names.has(member) ? SCORE_IN_SETS : null),
    page: (cursor, count) => {
      context.work.charge(count * PRICE.object)
      const members: Scored[] = []
      const next = names.page(cursor, count, (entries, nameAt, nameEnd) => {
        members.push({ member: entries.subarray(nameAt, nameEnd), score: SCORE_IN_SETS })
      })
      return { next, members }
    },
  }
}

function ofSortedSet(set: SortedSet): Source {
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
