/** Literal decoding: converts literal tokens into values. */

import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { checkNoNul, textOfUtf8 } from '../types/postgres/bytes-input.ts'
import { BYTES, INTEGER, NUMBER, type SqlTokens } from './lexer.ts'
import type { Literal } from './query-syntax.ts'

const ESCAPES: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }
const ESCAPE = /''|\\(?:x[\da-fA-F]{1,2}|[0-7]{1,3}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|[\s\S])/g

/** Decodes a token of a kind from INTEGER to BYTES. Throws SqlFailure. */
export function literalOf(tokens: SqlTokens, token: number): Literal {
  const kind = tokens.kinds[token]
  const text = tokens.slice(token)
  if (kind === INTEGER) return { kind: 'integer', text: digitsOf(text) }
  if (kind === NUMBER) return { kind: 'number', text: text.replaceAll('_', '') }
  // It is the input of the type bit, in which the first letter gives the base.
  if (kind === BYTES && tokens.dialect === 'postgres')
    return { kind: 'text', text: text.charAt(0) + piecesOf(text, 1) }
  if (kind === BYTES) return { kind: 'bytes', value: bytesOf(text, token) }
  const string = unquote(text, token, tokens.dialect)
  const isPadded = string.endsWith(' ') && /^n/i.test(text)
  return isPadded ? { kind: 'text', text: string, isPadded } : { kind: 'text', text: string }
}

/** Decodes a string literal in any quoting style. */
export function unquote(text: string, token: number, dialect: Dialect = 'classic'): string {
  const value = stringOf(text, token, dialect)
  return dialect === 'postgres' ? checkNoNul(value) : value
}

function stringOf(text: string, token: number, dialect: Dialect): string {
  const first = text[0]
  if (first === "'") return piecesOf(text, 0)
  if (first === '$') return text.slice(text.indexOf('$', 1) + 1, text.lastIndexOf('$', text.length - 2))
  if (text[1] === '&') return withoutUnicodeEscapes(text, (quoted) => piecesOf(quoted, 2), token)
  return first === 'e' || first === 'E' ? withoutEscapes(text, token, dialect) : piecesOf(text, 1)
}

/** Decodes "a""b" or U&"a\0062". */
export function unquoteName(text: string, token: number): string {
  return text[0] === '"' ? nameOf(text) : withoutUnicodeEscapes(text, nameOf, token)
}

function nameOf(quoted: string): string {
  return quoted.slice(quoted.indexOf('"') + 1, -1).replaceAll('""', '"')
}

/** `text` may end in a UESCAPE clause. */
function withoutUnicodeEscapes(text: string, contentOf: (quoted: string) => string, token: number): string {
  const [clause = '', mark = '\\'] = /(?<=['"])\s*uescape\s*'([^'])'$/i.exec(text) ?? []
  if (/[\da-f+"]/i.test(mark)) fail('invalid Unicode escape character', mark, '', token)
  const sign = `\\x${mark.charCodeAt(0).toString(16)}`
  const escapes = new RegExp(`${sign}(?:${sign}|([\\da-fA-F]{4})|\\+([\\da-fA-F]{6}))?`, 'g')
  const decoded = contentOf(text.slice(0, text.length - clause.length)).replace(
    escapes,
    (escaped, short, long) => {
      if (escaped === mark + mark) return mark
      const code = Number.parseInt(short ?? long, 16)
      return code > 0 && code <= 0x10ffff
        ? String.fromCodePoint(code)
        : fail('invalid Unicode escape', escaped, '', token)
    },
  )
  return decoded.isWellFormed() ? decoded : fail('invalid Unicode surrogate pair', '', '', token)
}

function digitsOf(text: string): string {
  const digits = text.includes('_') ? text.replaceAll('_', '') : text
  return /^0[xob]/i.test(digits) ? BigInt(digits).toString() : digits
}

function bytesOf(text: string, token: number): Buffer {
  const digits = piecesOf(text, 1)
  if (digits.length % 2 !== 0 || /[^\da-f]/i.test(digits)) {
    throw new SqlFailure('MALFORMED', ['expected an even number of hexadecimal digits', digits, ''], token)
  }
  return Buffer.from(digits, 'hex')
}

/** Decodes 'a''b' and any continuations on later lines. */
function piecesOf(text: string, from: number): string {
  if (text.indexOf("'", from + 1) === text.length - 1) return text.slice(from + 1, -1)
  let found = ''
  for (const [, piece = ''] of text.matchAll(/'([^']*(?:''[^']*)*)'/g)) found += piece.replaceAll("''", "'")
  return found
}

/** E'a\\nb' and its continuations. */
function withoutEscapes(text: string, token: number, dialect: Dialect): string {
  let found = ''
  for (const [, piece = ''] of text.matchAll(/'([^'\\]*(?:(?:''|\\[\s\S])[^'\\]*)*)'/g)) {
    found +=
      dialect === 'postgres'
        ? piece.replace(POSTGRES_ESCAPES, (escaped, bytes, pair) =>
            postgresCharacters(escaped, bytes, pair, token),
          )
        : piece.replace(ESCAPE, (escaped) => characterOf(escaped, token))
  }
  return found
}

/** Several escapes can form one character: the bytes of its UTF-8, or a surrogate pair. */
const POSTGRES_ESCAPES = new RegExp(
  `((?:\\\\(?:x[\\da-fA-F]{1,2}|[0-7]{1,3}))+)|(\\\\u[dD][89abAB]\\w\\w\\\\u[dD][c-fC-F]\\w\\w)|${ESCAPE.source}`,
  'g',
)

function postgresCharacters(
  escaped: string,
  bytes: string | undefined,
  pair: string | undefined,
  token: number,
): string {
  if ((bytes ?? pair) === undefined) return escaped === '\\v' ? 'v' : characterOf(escaped, token)
  const codes = escaped
    .split('\\')
    .slice(1)
    .map((digits) => Number(/^[xu]/.test(digits) ? `0x${digits.slice(1)}` : `0o${digits}`))
  if (codes.some(Number.isNaN)) fail('invalid Unicode escape', escaped, '', token)
  return pair === undefined ? textOfUtf8(Buffer.from(codes)) : String.fromCharCode(...codes)
}

function characterOf(escaped: string, token: number): string {
  if (escaped === "''") return "'"
  const form = escaped[1] ?? ''
  if (escaped.length === 2 && !/[0-7]/.test(form)) {
    if (/[uU]/.test(form)) fail('invalid Unicode escape', escaped, '', token)
    return ESCAPES[form] ?? form
  }
  const isByte = !/[uU]/.test(form)
  const code = /[xuU]/.test(form)
    ? Number.parseInt(escaped.slice(2), 16)
    : Number.parseInt(escaped.slice(1), 8)
  if (isByte && code > 127)
    fail(
      'invalid byte escape',
      escaped,
      'bytes above 127 cannot be escaped; write the character itself',
      token,
    )
  if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
    fail('invalid Unicode code point', escaped, '', token)
  return String.fromCodePoint(code)
}

function fail(what: string, shown: string, hint: string, token: number): never {
  throw new SqlFailure('MALFORMED', [what, shown, hint], token)
}
