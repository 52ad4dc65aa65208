/**
 * The jsonb type (P4). A value is its canonical text, so every part of it is a canonical text too, and it can be
 * stored, sent and searched without being parsed. Only comparing it needs more: its key.
 */

import type { ByteWriter } from '../../lib/byte-writer.ts'
import { utf8Of } from '../../lib/bytes.ts'
import { SqlFailure } from '../errors/failure.ts'
import { CanonicalJson } from './canonical-json.ts'
import { checkDepth, isJson } from './json.ts'
import { type JsonTree, numberParts, parseTree, sortedMembers, unquote } from './json-tree.ts'
import type { ObjectValue } from './object-value.ts'

export const JSONB_TAG = 12

export class Jsonb implements ObjectValue {
  readonly text: string
  #key: string | null = null

  /** `text` must be canonical. Use readJsonb() for any other text. */
  constructor(text: string) {
    this.text = text
  }

  /**
   * Bytes, one in each character, that sort as PostgreSQL sorts the values. Equal values, such as 1.0 and 1.00, have
   * the same key, and no key is a prefix of another. Indexes store keys, so their format must never change.
   */
  get key(): string {
    return this.withKey().#key as string
  }

  /** Computes the key now. */
  withKey(): this {
    this.#key ??= jsonKey(this.text)
    return this
  }

  get tag(): number {
    return JSONB_TAG
  }

  get extent(): number {
    return this.text.length
  }

  get memory(): number {
    return 96 + 4 * this.text.length
  }

  compare(other: Jsonb): number {
    if (this.text === other.text || this.key === other.key) return 0
    return this.key < other.key ? -1 : 1
  }

  isIdentical(other: Jsonb): boolean {
    return this.text === other.text
  }

  write(writer: ByteWriter): void {
    writer.text(this.text)
  }

  toString(): string {
    return this.text
  }
}

/** Returns `text` if it is valid JSON, and throws otherwise. */
export function checkJson(text: string): string {
  if (isJson(text)) return text
  throw new SqlFailure('INVALID_JSON')
}

/** The input function of jsonb. */
export function readJsonb(text: string): Jsonb {
  try {
    return converted(text, true)
  } catch (error) {
    // An error in the syntax or the depth comes first, wherever it is.
    checkJson(text)
    throw error
  }
}

/** Shorter JSON has no number with too many digits. */
const SHORT_JSON = 1_000

/** Throws what readJsonb() would. Short JSON can fail to become jsonb only by an escape or an exponent. */
export function checkJsonb(text: string): void {
  if (text.length < SHORT_JSON && !/\\u|\d[eE]/.test(text)) checkJson(text)
  else readJsonb(text)
}

/** For a value that contains others, which may already be as deep as a value can be. */
export function nestedJsonb(canonical: string): Jsonb {
  checkDepth(canonical)
  return new Jsonb(canonical)
}

/** Converts text that is known to be valid JSON. */
export function jsonbOf(json: string): Jsonb {
  return converted(json, false)
}

/** It keeps its buffers, so it takes only texts up to this length. */
const SHARED_LENGTH = 16 * 1024
const sharedConverter = new CanonicalJson()

function converted(json: string, checksScalars: boolean): Jsonb {
  const converter = json.length <= SHARED_LENGTH ? sharedConverter : new CanonicalJson()
  converter.begin(json, checksScalars)
  while (!converter.read(SHARED_LENGTH));
  return new Jsonb(converter.text())
}

/** Returns bytes, one in each character, that sort as the string should. */
type StringKey = (text: string) => string

/** The key of any valid JSON text. As in PostgreSQL, an empty array at the top level sorts before the scalars. */
export function jsonKey(json: string, stringKey?: StringKey): string {
  const tree = parseTree(json)
  return Array.isArray(tree) && tree.length === 0 ? '\x00' : flat(treeKey(tree, stringKey))
}

/** A concatenated string keeps all its parts, which take many times the memory that is counted for it. */
function flat(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('latin1')
}

/** The first byte orders null, strings, negative numbers, zero, positive numbers, false, true, arrays and objects. */
function treeKey(tree: JsonTree, stringKey?: StringKey): string {
  if (typeof tree === 'string') return scalarKey(tree, stringKey)
  if (Array.isArray(tree)) {
    let key = `\x08${u32(tree.length)}`
    for (const element of tree) key += treeKey(element, stringKey)
    return key
  }
  let key = `\x09${u32(tree.size)}`
  for (const { bytes, value } of sortedMembers(tree))
    key +=
      terminated(stringKey?.(Buffer.from(bytes, 'latin1').toString()) ?? bytes) + treeKey(value, stringKey)
  return key
}

/** The key of a scalar, which is given as JSON text. */
export function scalarKey(scalar: string, stringKey: StringKey = utf8Of): string {
  if (scalar.startsWith('"')) return `\x02${terminated(stringKey(unquote(scalar)))}`
  if (scalar === 'null') return '\x01'
  if (scalar === 'false' || scalar === 'true') return scalar === 'false' ? '\x06' : '\x07'
  const { isNegative, digits, point } = numberParts(scalar)
  let length = digits.length
  while (digits[length - 1] === '0') length--
  if (length === 0) return '\x04'
  if (!isNegative) return `\x05${u32(0x8000_0000 + point)}${digits.slice(0, length)}\x00`
  const complement = Buffer.from(digits.slice(0, length), 'latin1')
  for (let at = 0; at < length; at++) complement[at] = 0x69 - (complement[at] as number)
  return `\x03${u32(0x8000_0000 - point)}${complement.toString('latin1')}\xff`
}

/** Ends with a zero byte, so the bytes 0 and 1 are escaped. */
function terminated(bytes: string): string {
  return `${bytes.replaceAll('\x01', '\x01\x02').replaceAll('\x00', '\x01\x01')}\x00`
}

function u32(value: number): string {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff)
}
