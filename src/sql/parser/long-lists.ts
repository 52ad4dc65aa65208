/**
 * Long lists: an IN list of plain literals as one value, for statements that would otherwise be too long. It is read
 * by regular expressions and becomes the text of an array, so nothing is allocated for each of its values.
 */

import { limits } from '../../protocol/limits.ts'

/** A list is matched in parts of this many values, which bounds the stack of the match. A list has at least one. */
const PART = 500
const STRING = "'[^']*(?:''[^']*){0,16}'"
/** The casts that psycopg writes after each value. */
const CASTS = ['uuid', 'date', 'timestamptz', 'timestamp', 'text', 'varchar']

const QUOTE = 0x27
const DOUBLE_QUOTE = 0x22
const BACKSLASH = 0x5c

/** All values of a list have the same form. */
interface ListForm {
  readonly type: string | undefined
  readonly first: RegExp
  readonly part: RegExp
  readonly rest: RegExp
}

const FORMS = [
  formOf('-?\\d{1,18}\\b', 'int8'),
  ...CASTS.map((type) => formOf(`${STRING}::${type}\\b`, type)),
  formOf(STRING, undefined),
]

function formOf(value: string, type: string | undefined): ListForm {
  const next = `(?:[ \\t\\r\\n]*,[ \\t\\r\\n]*${value})`
  return {
    type,
    first: new RegExp(`[ \\t\\r\\n]*${value}`, 'y'),
    part: new RegExp(`${next}{${PART}}`, 'y'),
    rest: new RegExp(`${next}{0,${PART}}(?=[ \\t\\r\\n]*\\))`, 'y'),
  }
}

/** The offset after the match at `from`, or -1. */
function matched(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from
  return pattern.test(text) ? pattern.lastIndex : -1
}

function formAt(text: string, from: number): ListForm | undefined {
  return FORMS.find(({ first }) => matched(first, text, from) >= 0)
}

/** Returns the offset after the last value of the list at `from`, or -1 if it is not such a list. */
export function endOfLongList(text: string, from: number): number {
  const form = formAt(text, from)
  if (form === undefined) return -1
  let at = matched(form.first, text, from)
  for (let count = 0; count < limits.sqlListValues; count += PART) {
    const end = matched(form.part, text, at)
    if (end < 0) return count === 0 ? -1 : matched(form.rest, text, at)
    at = end
  }
  return -1
}

/** The text of an array with the values of such a list, and the name of their type if they have one. */
export function arrayOfList(list: string): { readonly text: string; readonly type: string | undefined } {
  const type = formAt(list, 0)?.type
  if (type === 'int8') return { text: `{${list}}`, type }
  // replace() would take several times as long.
  const bytes = Buffer.from(list)
  const array = Buffer.allocUnsafe(2 * bytes.length)
  const castLength = type === undefined ? 0 : `::${type}`.length
  let length = 0
  for (let at = 0, isInString = false; at < bytes.length; at++) {
    let byte = bytes[at] as number
    if (byte === DOUBLE_QUOTE || byte === BACKSLASH) array[length++] = BACKSLASH
    else if (byte === QUOTE && isInString && bytes[at + 1] === QUOTE) at++
    else if (byte === QUOTE) {
      if (isInString) at += castLength
      isInString = !isInString
      byte = DOUBLE_QUOTE
    }
    array[length++] = byte
  }
  return { text: `{${array.toString('utf8', 0, length)}}`, type }
}
