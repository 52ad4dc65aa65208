/** The lexemes of a text: its tokens after they have passed through the dictionaries of a configuration. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import { MAX_LEXEME_BYTES, MAX_POSITION } from '../../../types/text-search/tsvector.ts'
import { dictionaryFor, type TextSearchConfig } from './configurations.ts'
import { lexize } from './dictionaries.ts'
import { TextParser } from './text-parser.ts'

export interface TextLexeme {
  readonly word: string
  /** From 1. Stop words leave gaps. */
  readonly position: number
}

/** The memory of a TextLexeme, apart from its characters. */
const LEXEME_BYTES = 80

/** Such a token is ignored, and takes no position. */
export function isTooLong(token: string): boolean {
  return token.length * 3 > MAX_LEXEME_BYTES && Buffer.byteLength(token) > MAX_LEXEME_BYTES
}

/** Visits the lexemes in the order of the text, with positions after `before`. Returns the last position taken. */
export function visitLexemes(
  config: TextSearchConfig,
  text: string,
  meter: Meter | undefined,
  visit: (word: string, position: number) => void,
  before = 0,
): number {
  let position = before
  for (const parser = new TextParser(text, meter); parser.next(); ) {
    const dictionary = dictionaryFor(config, parser.type)
    if (dictionary === null) continue
    const { token } = parser
    if (isTooLong(token)) continue
    position = Math.min(position + 1, MAX_POSITION)
    const word = lexize(dictionary, token, meter)
    if (word !== null) visit(word, position)
  }
  return position
}

export function lexemesOf(config: TextSearchConfig, text: string, meter: Meter | undefined): TextLexeme[] {
  const lexemes: TextLexeme[] = []
  visitLexemes(config, text, meter, (word, position) => {
    meter?.hold(LEXEME_BYTES)
    lexemes.push({ word, position })
  })
  meter?.release(LEXEME_BYTES * lexemes.length)
  return lexemes
}
