/**
 * The RDB encodings of lists and sorted sets. Scores are doubles, or text in the older encodings. Members may come in
 * any order.
 */
import type { ByteWriter } from '../../../../lib/byte-writer.ts'
import { parseDouble } from '../../../../protocol/doubles.ts'
import type { ScoredMember } from '../../zset/members.ts'
import { readListpack, readZiplist } from './listpack.ts'
import { checkCount, checkNames, DumpError, type RdbReader } from './rdb-reader.ts'
import { readLength, readString, writeLength, writeString } from './rdb-string.ts'

const SCORE_SIZE = 8
/** Special values of the length byte of a textual score. */
const SCORE_WORDS: Readonly<Record<number, number>> = {
  253: Number.NaN,
  254: Number.POSITIVE_INFINITY,
  255: Number.NEGATIVE_INFINITY,
}
/** The container type that precedes each quicklist node since Redis 7. */
const SINGLE = 1
const PACKED = 2

export function writeElements(writer: ByteWriter, elements: readonly Buffer[]): void {
  writeLength(writer, elements.length)
  for (const element of elements) writeString(writer, element)
}

/** Reads a count, followed by that many elements. */
export function readElements(reader: RdbReader): Buffer[] {
  const count = readLength(reader)
  checkCount(count)
  return elementsOf(Array.from({ length: count }, () => readString(reader)))
}

/** Reads a quicklist: a count of nodes, which are either all ziplists or a mix of listpacks and plain elements. */
export function readQuicklist(reader: RdbReader, hasSingles: boolean): Buffer[] {
  const elements: Buffer[] = []
  for (let left = readLength(reader); left > 0; left--) {
    const kind = hasSingles ? readLength(reader) : PACKED
    if (kind !== SINGLE && kind !== PACKED) throw new DumpError()
    const bytes = readString(reader)
    if (kind === SINGLE) elements.push(bytes)
    else
      for (const element of hasSingles ? readListpack(bytes, reader.level) : readZiplist(bytes))
        elements.push(element)
    checkCount(elements.length)
  }
  return elementsOf(elements)
}

/** Rejects a list that is empty or too long. */
export function elementsOf(elements: Buffer[]): Buffer[] {
  checkCount(elements.length)
  if (elements.length === 0) throw new DumpError()
  return elements
}

export function writeScored(writer: ByteWriter, members: readonly ScoredMember[]): void {
  writeLength(writer, members.length)
  for (const { member, score } of members) {
    writeString(writer, member)
    const bytes = Buffer.allocUnsafe(SCORE_SIZE)
    bytes.writeDoubleLE(score)
    writer.raw(bytes)
  }
}

/** Reads a count, followed by that many members. `isText` selects the textual scores of Redis before 5.0. */
export function readScored(reader: RdbReader, isText: boolean): ScoredMember[] {
  const count = readLength(reader)
  checkCount(count)
  const members = Array.from({ length: count }, () => {
    const member = readString(reader)
    return { member, score: isText ? readScoreText(reader) : reader.raw(SCORE_SIZE).readDoubleLE() }
  })
  return scoredOf(members)
}

/** Parses the strings of a listpack or ziplist as pairs of member and score. */
export function pairsOf(texts: readonly Buffer[]): ScoredMember[] {
  if (texts.length % 2 !== 0) throw new DumpError()
  const members = Array.from({ length: texts.length / 2 }, (_, number) => {
    const [member, score] = texts.slice(2 * number, 2 * number + 2) as [Buffer, Buffer]
    return { member, score: parseDouble(score) ?? Number.NaN }
  })
  return scoredOf(members)
}

function readScoreText(reader: RdbReader): number {
  const length = reader.u8()
  return SCORE_WORDS[length] ?? parseDouble(reader.raw(length)) ?? Number.NaN
}

function scoredOf(members: ScoredMember[]): ScoredMember[] {
  checkNames(members.map(({ member }) => member))
  if (members.some(({ score }) => Number.isNaN(score))) throw new DumpError()
  return members
}
