/** Conversion between collection entries and the engine's representation for DUMP and RESTORE. */
import type { FullValue } from '../../engine/values/any/full-value.ts'
import { encodeDump } from '../../engine/values/any/rdb/dump-format.ts'
import { packFields, unpackFields } from '../../engine/values/stream/entries.ts'
import type { FullGroup } from '../../engine/values/stream/full-group.ts'
import { FIRST_ID, idText, parseId } from '../../engine/values/stream/ids.ts'
import { doubleText, parseDouble } from '../../protocol/doubles.ts'
import type { CollectionEntry } from '../restore-missing/collection-copiers.ts'
import type { PartRecord, StreamMetadata, TransferCollectionType } from './key-record.ts'

export type DumpCollection = Exclude<FullValue, { type: 'string' }>
type Pair = readonly [Buffer, Buffer, Buffer?]

export function typeOf({ type }: DumpCollection): TransferCollectionType {
  return type === 'sortedSet' ? 'zset' : type
}

export function entriesOf(whole: DumpCollection): CollectionEntry[] {
  switch (whole.type) {
    case 'hash':
      return whole.fields.map(({ name, value, expiresAt }) => fieldEntry(name, value, expiresAt))
    case 'set':
      return whole.members.map((member) => [member])
    case 'list':
      return whole.elements.map((element) => [element])
    case 'sortedSet':
      return whole.members.map(({ member, score }) => scoredEntry(member, score))
    case 'stream':
      return whole.entries.map(({ id, packed }) => [Buffer.from(idText(id)), ...unpackFields(packed)])
  }
}

export function fieldEntry(name: Buffer, value: Buffer, expiresAt: number): CollectionEntry {
  return expiresAt === 0 ? [name, value] : [name, value, Buffer.from(String(expiresAt))]
}

export function scoredEntry(member: Buffer, score: number): CollectionEntry {
  return [member, Buffer.from(doubleText(score))]
}

export function streamMetadataOf(whole: DumpCollection): StreamMetadata | null {
  if (whole.type !== 'stream') return null
  return {
    lastId: idText(whole.lastId),
    highestDeletedId: idText(whole.highestDeletedId),
    added: whole.added,
  }
}

/** If a member occurs twice, the last one wins. */
export function dumpCollectionOf({ type, entries, facts, groups }: PartRecord): DumpCollection {
  const first = (entry: CollectionEntry): Buffer => entry[0] as Buffer
  if (type === 'list') return { type, elements: entries.map(first) }
  if (type === 'stream') {
    const all = entries.map(([id, ...words]) => ({ id: idOf(id), packed: packFields(words) }))
    const lastId = facts === null ? (all.at(-1)?.id ?? FIRST_ID) : idOf(facts.lastId)
    const highestDeletedId = idOf(facts?.highestDeletedId)
    return { type, entries: all, lastId, highestDeletedId, added: facts?.added ?? all.length, groups }
  }
  const distinct = [...new Map(entries.map((entry) => [first(entry).toString('latin1'), entry])).values()]
  if (type === 'set') return { type, members: distinct.map(first) }
  const pairs = distinct as unknown as readonly Pair[]
  if (type === 'zset') {
    return {
      type: 'sortedSet',
      members: pairs.map(([member, text]) => ({ member, score: parseDouble(text) ?? 0 })),
    }
  }
  return { type, fields: pairs.map(([name, value, end]) => ({ name, value, expiresAt: Number(end ?? 0) })) }
}

/** The dump of a stream that has only these groups, for XRESTOREGROUPS. */
export function dumpOfGroups(groups: readonly FullGroup[]): Buffer {
  return encodeDump({
    type: 'stream',
    entries: [],
    lastId: FIRST_ID,
    highestDeletedId: FIRST_ID,
    added: 0,
    groups,
  })
}

export function idOf(text: Buffer | string = '0-0'): Buffer {
  return parseId(Buffer.from(text)) ?? FIRST_ID
}
