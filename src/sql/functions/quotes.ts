/** Quoting functions: QUOTE_LITERAL, QUOTE_NULLABLE and QUOTE_IDENT. */

import { keywords } from '../names/keywords.ts'
import { define, nonStrict, type SqlFunction, strict } from './function.ts'

/** Not replaceAll(), whose result takes 64 bytes for each match until it is read. */
function doubled(text: string, character: string): string {
  return text.split(character).join(character + character)
}

export function quoteLiteral(text: string): string {
  const quoted = `'${doubled(text, "'")}'`
  return text.includes('\\') ? `E${doubled(quoted, '\\')}` : quoted
}

/** Keywords are quoted too. Replicas run this (Q2), so the keywords that it quotes must never change. */
export function quoteName(name: string): string {
  const isPlain = /^[a-z_][a-z0-9_]*$/.test(name) && !keywords.has(name)
  return isPlain ? name : `"${doubled(name, '"')}"`
}

export const quoteFunctions: readonly SqlFunction[] = [
  define(135, 'quote_literal', 'shown -> text', strict(quoteLiteral)),
  define(
    136,
    'quote_nullable',
    'shown -> text',
    nonStrict(([text]) => (typeof text === 'string' ? quoteLiteral(text) : 'NULL')),
  ),
  define(137, 'quote_ident', 'text -> text', strict(quoteName)),
]

/** Quotes a name even if it needs no quotes. */
export function alwaysQuoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
