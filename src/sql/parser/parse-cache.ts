/**
 * Parse cache: statements that differ only in literals share one syntax tree and are parsed once. The key is the text
 * without its literals. Two generations approximate LRU: the old one is dropped when the young one is full.
 */

import { limits } from '../../protocol/limits.ts'
import { detachedText } from '../functions/characters.ts'
import { INTEGER, type SqlTokens } from './lexer.ts'
import { literalOf } from './literals.ts'
import type { Literal } from './query-syntax.ts'
import type { ParsedStatement, StatementSyntax } from './syntax.ts'

/** A statement as first parsed. It refers to tokens by number, which is the same in every text of this shape. */
export interface ParsedShape {
  readonly statement: StatementSyntax
  readonly first: number
  readonly last: number
  readonly literals: readonly Literal[]
  /** The token of each literal; -1 for a keyword, whose value is the same in every text. */
  readonly literalTokens: readonly number[]
  readonly parameters: number
}

/** The placeholder for each kind of literal in a key. These characters are invalid outside of quotes. */
const MARKS = ['\x01', '\x02', '\x03', '\x04', '\x05']

/** Begins the key of a text whose fixed literals differ from the cached ones. Like a long text, it may never return. */
const VARIANT = '\x06'

/** The total weight of a generation, in characters of keys. A tree can take 80 bytes for each character. */
const GENERATION_WEIGHT = 256 * 1024
/** A tree also keeps the text that it was parsed from, and its literals, at up to 4 bytes for each character. */
const TEXT_WEIGHT = 4 / 80

interface CachedShapes {
  readonly shapes: readonly ParsedShape[]
  readonly weight: number
  /** The literal tokens that are part of the meaning, as in ORDER BY 1 or INTERVAL '1 day', and their text. */
  readonly fixed: readonly number[]
  readonly fixedText: string
}

/** O11: a cache admits a long statement at its second use, so that those that never return do not evict the rest. */
export class CacheAdmission {
  /** The hashes of keys that were seen once. A collision only admits a statement early. */
  readonly #seen = new Set<number>()

  static isCacheable(text: string): boolean {
    return text.length <= limits.sqlPreparedLength
  }

  /** Call it after a miss of a cacheable text. */
  admits(key: string, text: string): boolean {
    if (text.length <= limits.sqlShapeLength && !key.startsWith(VARIANT)) return true
    let hash = 0
    for (let at = 0; at < key.length; at++) hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0
    if (this.#seen.delete(hash)) return true
    if (this.#seen.size >= limits.sqlShapes) this.#seen.clear()
    this.#seen.add(hash)
    return false
  }
}

export class ParseCache {
  readonly admission = new CacheAdmission()
  #young = new Map<string, CachedShapes>()
  #old = new Map<string, CachedShapes>()
  #youngWeight = 0

  static keyOf(tokens: SqlTokens): string {
    const { text, kinds, starts, ends, count } = tokens
    let key = ''
    let from = 0
    for (let token = 0, left = tokens.literals; left > 0 && token < count; token++) {
      const kind = kinds[token] ?? 0
      if (kind < INTEGER) continue
      left--
      key += text.slice(from, starts[token]) + MARKS[kind - INTEGER]
      from = ends[token] ?? 0
    }
    return from === 0 ? text : key + text.slice(from)
  }

  /** Returns the shapes of the text, or else the key under which to add them. */
  find(tokens: SqlTokens, key = ParseCache.keyOf(tokens)): readonly ParsedShape[] | string {
    const young = this.#young.get(key)
    const entry = young ?? this.#old.get(key)
    if (entry === undefined) return key
    if (young === undefined) this.#put(key, entry)
    const text = textOf(entry.fixed, tokens)
    return text === entry.fixedText ? entry.shapes : this.find(tokens, VARIANT + text + key)
  }

  /** Only queries and writes are cached if they have fixed literals, because those of others may be passwords. */
  add(key: string, shapes: readonly ParsedShape[], tokens: SqlTokens): void {
    const inputs = new Set(shapes.flatMap(({ literalTokens }) => literalTokens))
    const fixed: number[] = []
    for (let token = 0; token < tokens.count; token++)
      if ((tokens.kinds[token] ?? 0) >= INTEGER && !inputs.has(token)) fixed.push(token)
    if (fixed.length > 0 && !shapes.every(({ statement }) => DATA_KINDS.includes(statement.kind))) return
    const fixedText = textOf(fixed, tokens)
    const weight = key.length + fixedText.length + TEXT_WEIGHT * tokens.text.length
    this.#put(key, { shapes, weight, fixed, fixedText })
  }

  #put(key: string, entry: CachedShapes): void {
    if (this.#young.size >= limits.sqlShapes / 2 || this.#youngWeight >= GENERATION_WEIGHT) {
      this.#youngWeight = 0
      this.#old = this.#young
      this.#young = new Map()
    }
    this.#young.set(detachedText(key), entry)
    this.#youngWeight += entry.weight
  }
}

export const DATA_KINDS = ['select', 'insert', 'update', 'delete', 'merge']

function textOf(fixed: readonly number[], tokens: SqlTokens): string {
  let text = ''
  for (const token of fixed) text += `${tokens.slice(token)}${VARIANT}`
  return text
}

/** Instantiates a shape with the literals in `tokens`. `isFirst` says that it was parsed from those tokens. */
export function statementOf(shape: ParsedShape, tokens: SqlTokens, isFirst: boolean): ParsedStatement {
  const { statement, first, last, parameters } = shape
  const text = tokens.text.slice(tokens.starts[first], tokens.ends[last])
  return { statement, text, literals: isFirst ? shape.literals : literalsOf(shape, tokens), parameters }
}

function literalsOf({ literals, literalTokens }: ParsedShape, tokens: SqlTokens): readonly Literal[] {
  return literals.map((literal, index) => {
    const token = literalTokens[index] ?? -1
    return token < 0 ? literal : literalOf(tokens, token)
  })
}
