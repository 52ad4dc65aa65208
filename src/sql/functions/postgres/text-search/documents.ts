/** Conversion of documents to tsvector. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import type { LongWork } from '../../../expression/long-calls.ts'
import {
  checkContentLength,
  contentAfter,
  MAX_POSITIONS,
  type TsVector,
  tsVectorOfLexemes,
} from '../../../types/text-search/tsvector.ts'
import type { TextSearchConfig } from './configurations.ts'
import { visitLexemes } from './lexemes.ts'

/** Units of the cost meter for sorting and encoding a distinct lexeme, and its memory until then. */
const LEXEME_COST = 4000
const CHARACTER_COST = 40
const LEXEME_BYTES = 400
const STEP_PARTS = 8

export function vectorOf(
  config: TextSearchConfig,
  text: string,
  meter: Meter | undefined,
): LongWork<TsVector> {
  return vectorOfParts(config, [text], meter, 0)
}

/** `gap` positions stay unused after each part that has a lexeme, so that no phrase spans two parts. */
export function* vectorOfParts(
  config: TextSearchConfig,
  parts: Iterable<string>,
  meter: Meter | undefined,
  gap: number,
): LongWork<TsVector> {
  const found = new Map<string, number[]>()
  let leastContent = 0
  let hasLexeme = false
  const add = (word: string, position: number): void => {
    hasLexeme = true
    const positions = found.get(word)
    if (positions === undefined) {
      leastContent = contentAfter(leastContent, word.length, 1)
      checkContentLength('tsvector', leastContent)
      meter?.charge(LEXEME_COST + CHARACTER_COST * word.length)
      meter?.hold(LEXEME_BYTES)
      found.set(word, [position])
    } else if (positions.length < MAX_POSITIONS - 1 && positions.at(-1) !== position) positions.push(position)
  }
  let last = 0
  let count = 0
  for (const part of parts) {
    if (++count % STEP_PARTS === 0) yield
    hasLexeme = false
    last = yield* visitLexemes(config, part, meter, add, last)
    if (hasLexeme) last += gap
  }
  meter?.release(LEXEME_BYTES * found.size)
  return tsVectorOfLexemes(found)
}
