/** JSON trees: parsed documents with exact numbers, and their canonical text, as PostgreSQL prints jsonb. */

import { utf8Of } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { endOfString } from './json.ts'

/** A scalar is its JSON text. A tree is at most `limits.sqlJsonDepth` deep, so it can be traversed recursively. */
export type JsonTree = string | JsonTree[] | JsonObject
export type JsonObject = Map<string, JsonTree>

/** A string without its quotes and escapes. */
export function unquote(quoted: string): string {
  return quoted.includes('\\') ? (JSON.parse(quoted) as string) : quoted.slice(1, -1)
}

/** What JSON.stringify() may escape. */
const ESCAPED = /[^ !#-[\]-\ud7ff]/

/** The same as JSON.stringify(), which takes longer for a short text. */
export function jsonString(text: string): string {
  return ESCAPED.test(text) ? JSON.stringify(text) : `"${text}"`
}

/** Parsing cannot pause, so the length of a document is limited. */
const LONGEST_PARSED = 2 * 1024 * 1024

export function checkParsedLength(length: number): void {
  if (length > LONGEST_PARSED)
    throw new SqlFailure('TEXT_TOO_LONG_FOR', ['JSONB', `${LONGEST_PARSED}`, `${length}`])
}

/** `text` must be valid JSON. Of equal keys, the last wins. */
export function parseTree(text: string): JsonTree {
  checkParsedLength(text.length)
  let at = 0
  /** Skips whitespace and separators, and returns the next character. */
  const peek = (): string | undefined => {
    while (text.charCodeAt(at) <= 0x20 || text[at] === ',' || text[at] === ':') at++
    return text[at]
  }
  const token = (): string => {
    const start = at
    if (text[at] === '"') at = endOfString(text, at)
    else while (isInWord(text.charCodeAt(at))) at++
    return text.slice(start, at)
  }
  const value = (depth: number): JsonTree => {
    const first = peek()
    if (first !== '[' && first !== '{') return token()
    // The builders of `classic` do not limit the depth.
    if (depth > limits.sqlJsonDepth) throw new SqlFailure('JSON_TOO_DEEP', [`${limits.sqlJsonDepth}`])
    at++
    const container = first === '[' ? [] : new Map<string, JsonTree>()
    if (container instanceof Map) while (peek() !== '}') container.set(unquote(token()), value(depth + 1))
    else while (peek() !== ']') (container as JsonTree[]).push(value(depth + 1))
    at++
    return container
  }
  return value(1)
}

/** Whether a number or keyword continues with this code unit: it is not whitespace, a comma or a closing bracket. */
export function isInWord(unit: number): boolean {
  return unit > 0x20 && unit !== 0x2c && unit !== 0x5d && unit !== 0x7d
}

interface JsonMember {
  readonly key: string
  readonly bytes: string
  readonly value: JsonTree
}

/** Up to this many members, an insertion sort is several times faster than sort(). */
const FEW_MEMBERS = 8

function compareMembers(a: JsonMember, b: JsonMember): number {
  return a.bytes.length - b.bytes.length || (a.bytes < b.bytes ? -1 : 1)
}

/** The members in jsonb's order: by the length of the key in bytes, and then by its bytes. */
export function sortedMembers(object: JsonObject): JsonMember[] {
  const members = new Array<JsonMember>(object.size)
  const isFew = object.size <= FEW_MEMBERS
  let count = 0
  object.forEach((value, key) => {
    const member = { key, bytes: utf8Of(key), value }
    let at = count++
    for (; isFew && at > 0 && compareMembers(member, members[at - 1] as JsonMember) < 0; at--)
      members[at] = members[at - 1] as JsonMember
    members[at] = member
  })
  return isFew ? members : members.sort(compareMembers)
}

/** It concatenates instead of joining, which would copy the text once for each level. */
export function treeText(tree: JsonTree): string {
  if (typeof tree === 'string') return tree
  let text = ''
  if (Array.isArray(tree)) {
    for (const element of tree) text += (text === '' ? '' : ', ') + treeText(element)
    return `[${text}]`
  }
  for (const { key, value } of sortedMembers(tree))
    text += `${text === '' ? '' : ', '}${jsonString(key)}: ${treeText(value)}`
  return `{${text}}`
}

/** A number is 0.`digits` times 10 to the power of `point`. `digits` has no leading zeros, and is '' for zero. */
interface JsonNumberParts {
  readonly isNegative: boolean
  readonly digits: string
  readonly point: number
  /** The number of digits after the decimal point. */
  readonly scale: number
}

const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/
const LARGEST_EXPONENT = 1e9

export function numberParts(written: string): JsonNumberParts {
  const [, sign, whole = '', fraction = '', power = '0'] = NUMBER.exec(written) ?? []
  const exponent = Math.max(-LARGEST_EXPONENT, Math.min(Number(power), LARGEST_EXPONENT))
  const digits = (whole + fraction).replace(/^0+/, '')
  return {
    isNegative: sign === '-' && digits !== '',
    digits,
    point: digits === '' ? 0 : digits.length - fraction.length + exponent,
    scale: Math.max(0, fraction.length - exponent),
  }
}

function isNumberText(scalar: string): boolean {
  const first = scalar.charCodeAt(0)
  return first === 0x2d || (first >= 0x30 && first <= 0x39)
}

/** The digits that a number may have on each side of the decimal point. */
export const MOST_DIGITS = 1_000
const SHORT_NUMBER = /^(?:0|-?[1-9]\d{0,20})(?:\.\d{1,20})?$/

/** The canonical text of a scalar: a number has no exponent, and a string has only the escapes that it needs. */
export function canonicalScalar(written: string): string {
  if (!isNumberText(written)) return written.includes('\\') ? canonicalString(unquote(written)) : written
  if (SHORT_NUMBER.test(written)) return written
  const { isNegative, digits, point, scale } = numberParts(written)
  if (point > MOST_DIGITS || scale > MOST_DIGITS)
    throw new SqlFailure('NOT_SUPPORTED', [`a jsonb number with more than ${MOST_DIGITS} digits`, ''])
  const whole = point > 0 ? digits.slice(0, point).padEnd(point, '0') : '0'
  const fraction = digits.slice(Math.max(point, 0)).padStart(scale, '0')
  return `${isNegative ? '-' : ''}${whole}${scale > 0 ? `.${fraction}` : ''}`
}

function canonicalString(text: string): string {
  if (text.includes('\0')) throw new SqlFailure('NUL_IN_JSON')
  return JSON.stringify(text)
}
