/**
 * GIN tokens (F19): what an inverted index stores for a value. Replicas delete entries by extracting the tokens of the
 * old row again, so the tokens of an extractor must never change.
 *
 *   entry: index prefix | position of the key u8 | token, as a bytea in key-codec.ts | primary key
 */

import { bigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { utf8Of } from '../../lib/bytes.ts'
import { FNV_BASIS, fnv1a } from '../../lib/fnv.ts'
import { type RecordBatch, writtenBytes } from '../../lib/record-batch.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { trigramsOf } from '../functions/trigrams.ts'
import type { TokenExtractor } from '../schema/definition-parts.ts'
import { endOfString } from '../types/json.ts'
import { unquote } from '../types/json-tree.ts'
import { type Jsonb, scalarKey } from '../types/jsonb.ts'
import type { Hstore, HstorePair } from '../types/kinds/hstore.ts'
import type { LtreeValue } from '../types/kinds/ltree.ts'
import { elementOf, type SqlType } from '../types/sql-type.ts'
import type { TsVector } from '../types/text-search/tsvector.ts'
import { extentOf, type Value } from '../types/value.ts'
import { encodeUncheckedKey } from './key-codec.ts'
import { rangeTokens } from './range-tokens.ts'

/** A longer token is cut, which is safe because every scan rechecks its rows. */
const TOKEN_BYTES = 128
const TOKEN_END = '\0\x01'
export const MAX_ENCODED_TOKEN_BYTES = 1 + 2 * TOKEN_BYTES + TOKEN_END.length

/** Charges to the cost meter. `token` includes its share of the sort. */
const COST = { value: 500, byte: 20, token: 700, jsonbKeyByte: 300, trigramByte: 150 } as const
/** The memory of a token in a set, apart from its bytes, and what extraction may take for each byte of a value. */
const [TOKEN_MEMORY, BYTE_MEMORY, TRIGRAM_MEMORY] = [64, 10, 20]

type Extract = (value: Value, add: (token: ByteString) => void, type: SqlType, meter: Meter) => void

const EXTRACTORS: Readonly<Record<Exclude<TokenExtractor, 'trigram'>, Extract>> = {
  scalar: (value, add, type) => add(encodeUncheckedKey([type], [value])),
  array: (value, add, type, meter) => {
    const types = [elementOf(type)]
    if (types[0]?.kind === 'jsonb') meter.charge(COST.jsonbKeyByte * extentOf(value))
    for (const item of value as readonly Value[]) if (item !== null) add(encodeUncheckedKey(types, [item]))
  },
  jsonb: (value, add) => extractJsonb(value as Jsonb, add, true),
  'jsonb path': (value, add) => extractJsonb(value as Jsonb, add, false),
  range: (value, add) => {
    for (const token of rangeTokens(value)) add(token)
  },
  tsvector: (value, add) => {
    const vector = value as TsVector
    const bytes = vector.bytes.toString('latin1')
    for (let at = 0; at < vector.count; at++) add(bytes.slice(vector.start(at), vector.end(at)))
  },
  hstore: (value, add) => {
    for (const pair of (value as Hstore).pairs()) {
      add(`\x01${pair[0]}`)
      add(pairToken(pair))
    }
  },
  ltree: (value, add) => {
    for (const path of [value as LtreeValue | (LtreeValue | null)[]].flat())
      if (path !== null) add(pathToken(path.text))
  },
}

/** The distinct tokens of a value, in key order. `type` is that of the index's key. NULL has none. */
export function tokensOf(extractor: TokenExtractor, value: Value, type: SqlType, meter: Meter): ByteString[] {
  if (value === null) return []
  const held = meter.heldBytes
  const extent = extentOf(value)
  meter.charge(COST.value + COST.byte * extent)
  meter.hold(BYTE_MEMORY * extent)
  if (extractor === 'trigram') {
    meter.charge(COST.trigramByte * extent)
    meter.hold(TRIGRAM_MEMORY * extent)
    // They are distinct and in order already.
    const trigrams = trigramsOf(String(value))
    meter.charge(COST.token * trigrams.length)
    meter.hold(TOKEN_MEMORY * trigrams.length)
    meter.release(meter.heldBytes - held)
    return trigrams.map(trigramToken)
  }
  const tokens = new Set<ByteString>()
  const add = (whole: ByteString): void => {
    const token = whole.slice(0, TOKEN_BYTES)
    meter.charge(COST.token)
    meter.progress?.(1)
    if (tokens.size < tokens.add(token).size) meter.hold(TOKEN_MEMORY + token.length)
  }
  EXTRACTORS[extractor](value, add, type, meter)
  meter.release(meter.heldBytes - held)
  return [...tokens].sort()
}

/** What lies between the index prefix and the primary key in the entries of a token. */
export function encodeToken(position: number, token: ByteString): ByteString {
  return writtenBytes(writeToken, position, token)
}

/** Appends the bytes of encodeToken(). */
export function writeToken(out: RecordBatch, position: number, token: ByteString): void {
  writeTokenPrefix(out, position, token)
  out.byteString(TOKEN_END)
}

/** What follows the index prefix in the entries of all tokens that start with `prefix`. */
export function encodeTokenPrefix(position: number, prefix: ByteString): ByteString {
  return writtenBytes(writeTokenPrefix, position, prefix)
}

function writeTokenPrefix(out: RecordBatch, position: number, prefix: ByteString): void {
  const cut = prefix.slice(0, TOKEN_BYTES)
  out.u8(position)
  out.byteString(cut.includes('\0') ? cut.split('\0').join('\0\xff') : cut)
}

/** `start` is the length of the entry's index prefix. */
export function primaryKeyOfEntry(entry: ByteString, start: number): ByteString {
  return entry.slice(entry.indexOf(TOKEN_END, start + 1) + TOKEN_END.length)
}

/** `start` is the same. */
export function tokenOfEntry(entry: ByteString, start: number): ByteString {
  return entry.slice(start + 1, entry.indexOf(TOKEN_END, start + 1)).replaceAll('\0\xff', '\0')
}

export function trigramToken(trigram: number): ByteString {
  return String.fromCharCode(trigram >> 16, (trigram >> 8) & 0xff, trigram & 0xff)
}

export function pairToken([key, value]: HstorePair): ByteString {
  return `\0${bigEndian32(fnv1a(value === null ? key : `${key}\0${value}`, FNV_BASIS))}`
}

/** The one token of a path. It is a prefix of the tokens of the path's descendants, and of no others. */
export function pathToken(text: string): ByteString {
  return text === '' ? '' : `${utf8Of(text.slice(0, TOKEN_BYTES + 1))}.`.slice(0, TOKEN_BYTES)
}

/** The token that the extractors `jsonb` and `hstore` give every document for which `document ? key` holds. */
export function existenceToken(key: string): ByteString {
  return `\x01${utf8Of(key)}`.slice(0, TOKEN_BYTES)
}

/**
 * Each scalar gives a hash of the object keys that lead to it and of its value. Arrays add nothing to that path, so a
 * document has all the hashes of any document that it contains. It reads the canonical text, and builds no tree.
 */
function extractJsonb({ text }: Jsonb, add: (token: ByteString) => void, hasExistence: boolean): void {
  const containers: number[] = []
  let path = FNV_BASIS
  for (let at = 0; at < text.length;) {
    const start = at++
    const first = text[start]
    if (first === '{' || first === '[') containers.push(path)
    else if (first === '}' || first === ']') path = containers.pop() as number
    else if (first !== ',' && first !== ':' && first !== ' ') {
      if (first === '"') at = endOfString(text, start)
      else while (at < text.length && text[at] !== ',' && text[at] !== ']' && text[at] !== '}') at++
      const scalar = text.slice(start, at)
      const isKey = text[at] === ':'
      if (isKey) path = fnv1a(scalarKey(scalar), containers.at(-1) as number)
      else add(`\0${bigEndian32(fnv1a(scalarKey(scalar), path))}`)
      if (hasExistence && first === '"' && containers.length <= 1 && (isKey || text[0] !== '{'))
        add(existenceToken(unquote(scalar)))
    }
  }
}
