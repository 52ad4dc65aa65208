/** Character classes of the text search parser, as bits. They follow PostgreSQL with a UTF-8 locale of glibc. */

import { isCombiningMark, isLetterOrDigit } from '../../letters.ts'

export const ASCII_LETTER = 1
export const DIGIT = 2
/** This includes the digits of other scripts. */
export const OTHER_LETTER = 4
/** A combining mark continues a word, but cannot start one. */
export const MARK = 8
export const SPACE = 16
export const HEX_DIGIT = 32
export const IN_URL = 64
export const STARTS_FILE_NAME = 128
export const IN_FILE_NAME = 256
export const STARTS_XML_NAME = 512
export const IN_XML_NAME = 1024
/** It may stand outside the quotes of a tag's attributes. */
export const IN_TAG = 2048
export const IN_BLANK = 4096
const KNOWN = 8192

export const LETTER = ASCII_LETTER | OTHER_LETTER
export const IN_WORD = LETTER | DIGIT | MARK

const ASCII_CLASSES: readonly (readonly [number, RegExp])[] = [
  [ASCII_LETTER, /[a-z]/i],
  [DIGIT, /\d/],
  [SPACE, /\s/],
  [HEX_DIGIT, /[\da-f]/i],
  [IN_URL, /[\w!#-/:;=?@[\]~]/],
  [STARTS_FILE_NAME, /\w/],
  [IN_FILE_NAME, /[\w-]/],
  [STARTS_XML_NAME, /[a-z:_]/i],
  [IN_XML_NAME, /[\w:.-]/],
  [IN_TAG, /[\w\s=#/:.&?%~-]/],
  [IN_BLANK, /[^a-z\d<+&/-]/i],
]

function classify(point: number): number {
  const character = String.fromCodePoint(point)
  if (point < 128)
    return ASCII_CLASSES.reduce((all, [bit, pattern]) => (pattern.test(character) ? all | bit : all), 0)
  if (isLetterOrDigit(point)) return OTHER_LETTER | IN_XML_NAME
  if (isCombiningMark(point)) return MARK | IN_BLANK
  const isSpace = /[\u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000]/.test(character)
  return isSpace ? SPACE | IN_TAG | IN_BLANK : IN_BLANK
}

/** By code point. The operating system backs only the pages that are written. */
const classes = new Uint16Array(0x110000)

/** Returns 0 at the end of the text. Both halves of a surrogate pair have the classes of their character. */
export function classesAt(text: string, at: number): number {
  if (at >= text.length) return 0
  let point = text.charCodeAt(at)
  if ((point & 0xf800) === 0xd800) point = text.codePointAt(point < 0xdc00 ? at : at - 1) ?? point
  classes[point] ||= classify(point) | KNOWN
  return classes[point] as number
}
