/** Regular expression syntax: translates PostgreSQL's advanced regular expressions and SIMILAR TO patterns for RE2. */

import { SqlFailure } from '../errors/failure.ts'
import { type ClassProvider, complementOf, localeClass, splitMark, withMark } from './regex-classes.ts'

/** Which match a part prefers. Null if all its matches at one position have the same length. */
export type RegexPreference = 'longest' | 'shortest' | null

export type RegexNode =
  /** One character of a class, in RE2's syntax. */
  | { readonly kind: 'character'; readonly source: string }
  /** `^`, `$`, or the letter of an escape. */
  | { readonly kind: 'constraint'; readonly name: string }
  | { readonly kind: 'lookbehind'; readonly inner: RegexNode; readonly isNegated: boolean }
  /** Its number is 0 unless it captures. */
  | { readonly kind: 'group'; readonly number: number; readonly branches: readonly (readonly RegexNode[])[] }
  | {
      readonly kind: 'repeat'
      readonly inner: RegexNode
      readonly least: number
      readonly most: number
      readonly preference: RegexPreference
    }

export interface TranslatedRegex {
  readonly tree: RegexNode
  /** The flags in RE2's syntax. */
  readonly options: string
  /** The same expression in RE2's syntax, with its flags. */
  readonly source: string
  /** The first quantifier is non-greedy, so the whole expression prefers the shortest match. */
  readonly prefersShortest: boolean
  /** The expression with only non-greedy quantifiers. */
  readonly lazySource: string
  /** It has a constraint that depends on the text after or before the match, apart from `^`. */
  readonly needsContext: boolean
  readonly hasAlternatives: boolean
  /** The class of the characters in words. */
  readonly word: string
  /** It looks for the ends of words that have other letters than RE2 knows. */
  readonly hasLocaleWords: boolean
  /** The size of its classes, in instructions that take as long to compile. */
  readonly classSize: number
}

/** The limit on the size of the compiled expression, in instructions. */
const MAX_REGEX_SIZE = 5000
const MAX_DEPTH = 100
const MAX_COUNT = 255

const CLASSES = 'alnum alpha ascii blank cntrl digit graph lower print punct space upper word xdigit'.split(
  ' ',
)
const CLASS_ESCAPES: Readonly<Record<string, string>> = { d: 'digit', s: 'space', w: 'word' }
/** What a small class of a locale counts toward MAX_REGEX_SIZE, because it takes that long to compile. */
const LOCALE_CLASS_SIZE = 10
const CONSTRAINTS: Readonly<Record<string, string>> = {
  A: '\\A',
  Z: '\\z',
  y: '\\b',
  Y: '\\B',
  m: '(?<!\\w)\\b',
  M: '(?<=\\w)\\b',
}
const CHARACTERS: Readonly<Record<string, number>> = {
  a: 7,
  b: 8,
  B: 92,
  e: 27,
  f: 12,
  n: 10,
  r: 13,
  t: 9,
  v: 11,
}
const CODE = /x([\da-fA-F]+)|u([\da-fA-F]{4})|U([\da-fA-F]{8})|(0[0-7]{0,2})|c(.)/sy
const QUANTIFIER = /(?:[*+?]|\{(\d+)(?:,(\d*))?\})(\??)/y
const IGNORED = /(?:\s|#.*)*/y
/** Marks the end of each quantifier that is greedy or exact. A literal is never written as itself. */
const GREEDY = '\0'

export function invalidRegex(reason: string): SqlFailure {
  return new SqlFailure('INVALID_REGEX', [reason])
}

function refuse(what: string): never {
  throw new SqlFailure('NOT_SUPPORTED', [`${what} in a regular expression`, 'matching must take linear time'])
}

function literal(code: number): string {
  return `\\x{${code.toString(16)}}`
}

/** Each case of the ASCII letters: its first and last code, and the distance to the other case. */
const ASCII_CASES = [
  [0x41, 0x5a, 0x20],
  [0x61, 0x7a, -0x20],
] as const

/** The ASCII letters of a range in their other case, as items of a bracket. */
function otherCases(first: number, last: number): string {
  return ASCII_CASES.map(([a, z, distance]) => {
    const [from, to] = [Math.max(first, a), Math.min(last, z)]
    return from > to ? '' : `${literal(from + distance)}-${literal(to + distance)}`
  }).join('')
}

/** `flags` are PostgreSQL's option letters, without `g`. With `isAscii`, only ASCII letters have a case. */
export function translateRegex(pattern: string, flags: string, isAscii = false): TranslatedRegex {
  if (pattern.length > MAX_REGEX_SIZE) throw invalidRegex('regular expression is too complex')
  return new RegexTranslator(pattern, flags, isAscii).translate()
}

class RegexTranslator {
  readonly #pattern: string
  readonly #isAscii: boolean
  #at = 0
  #out = ''
  #ignoresCase = false
  #isLiteral = false
  #isExpanded = false
  /** Whether `.` and negated brackets exclude a newline. */
  #stopsAtNewline = false
  #anchorsAtNewline = false
  #needsContext = false
  #hasAlternatives = false
  #groups = 0
  #hasWordEnds = false
  #classSize = 0
  readonly #provider: ClassProvider | null
  /** Case folding takes time for each character of a range. */
  #foldedCharacters = 0

  constructor(pattern: string, flags: string, isAscii: boolean) {
    const [provider, unmarked] = splitMark(pattern)
    this.#provider = provider
    this.#pattern = unmarked
    this.#isAscii = isAscii
    for (const flag of flags) {
      if (!this.#setOption(flag))
        throw new SqlFailure('INVALID_ARGUMENT', [`invalid regular expression option: "${flag}"`])
    }
    if (this.#isLiteral) return
    if (this.#take('***=')) this.#isLiteral = true
    else {
      this.#take('***:')
      for (const flag of this.#match(/\(\?([a-zA-Z]+)\)/y)?.[1] ?? '')
        if (!this.#setOption(flag)) throw invalidRegex('invalid embedded option')
    }
  }

  #setOption(flag: string): boolean {
    if (flag === 'b' || flag === 'e') refuse(`the option ${flag}`)
    if (flag === 'i' || flag === 'c') this.#ignoresCase = flag === 'i'
    else if (flag === 'x' || flag === 't') this.#isExpanded = flag === 'x'
    else if (flag === 'q') this.#isLiteral = true
    else if ('mnpsw'.includes(flag)) {
      this.#stopsAtNewline = 'mnp'.includes(flag)
      this.#anchorsAtNewline = 'mnw'.includes(flag)
    } else return false
    return true
  }

  translate(): TranslatedRegex {
    const options = `(?s${this.#ignoresCase && !this.#isAscii ? 'i' : ''}${this.#anchorsAtNewline ? 'm' : ''})`
    this.#out = options
    const { preference, node } = this.#isLiteral ? this.#literals() : this.#alternatives(0)
    if (this.#at < this.#pattern.length) throw invalidRegex('parentheses () not balanced')
    return {
      tree: node,
      options,
      source: this.#out.replaceAll(GREEDY, ''),
      prefersShortest: preference === 'shortest',
      lazySource: this.#out.replaceAll(GREEDY, '?'),
      needsContext: this.#needsContext,
      hasAlternatives: this.#hasAlternatives,
      word: `[${localeClass('word', this.#provider) ?? '[:word:]'}]`,
      hasLocaleWords: this.#hasWordEnds && this.#provider !== null,
      classSize: this.#classSize,
    }
  }

  #literals(): Measure {
    const items: RegexNode[] = []
    while (this.#at < this.#pattern.length) {
      const source = this.#literal(this.#character())
      this.#out += source
      items.push({ kind: 'character', source })
    }
    return single({ kind: 'group', number: 0, branches: [items] })
  }

  /** A sequence has the preference of its first part that has one. Alternatives always prefer the longest match. */
  #alternatives(depth: number, number = 0): Measure {
    const branches: RegexNode[][] = [[]]
    let size = 1
    let preference: RegexPreference = null
    for (this.#skipIgnored(); this.#at < this.#pattern.length && this.#next !== ')'; this.#skipIgnored()) {
      if (this.#take('|')) {
        this.#out += '|'
        this.#hasAlternatives = true
        preference = 'longest'
        branches.push([])
        continue
      }
      const start = this.#out.length
      const part = this.#constraint() ?? this.#quantified(this.#atom(depth), start)
      branches.at(-1)?.push(part.node)
      size += part.size
      preference ??= part.preference
      if (size > MAX_REGEX_SIZE) throw invalidRegex('regular expression is too complex')
    }
    return { size, preference, node: { kind: 'group', number, branches } }
  }

  #constraint(): Measure | null {
    const [found, letter, side] = this.#match(/[$^]|\\([AZyYmM])|\[\[:([<>]):\]\]/y) ?? []
    if (found === undefined) return null
    const name = letter ?? (side === '<' ? 'm' : side === '>' ? 'M' : found)
    this.#out += CONSTRAINTS[name] ?? found
    this.#needsContext ||= found !== '^'
    this.#hasWordEnds ||= 'yYmM'.includes(name)
    return single({ kind: 'constraint', name })
  }

  #atom(depth: number): Measure {
    if (/[*+?]/.test(this.#next) || this.#match(/\{\d/y)) throw invalidRegex('quantifier operand invalid')
    if (this.#take('(')) return this.#group(depth)
    const start = this.#out.length
    if (this.#take('[')) this.#bracket()
    else if (this.#take('.')) this.#out += this.#stopsAtNewline ? '[^\\n]' : '.'
    else if (this.#provider !== null && this.#take('\\W')) this.#out += `[^${this.#class('word')}]`
    else {
      const item = this.#item()
      this.#out += typeof item === 'number' ? this.#literal(item) : `[${item}]`
    }
    return single({ kind: 'character', source: this.#out.slice(start) })
  }

  #group(depth: number): Measure {
    if (depth >= MAX_DEPTH) throw invalidRegex('regular expression is too complex')
    if (this.#match(/\?[=!]/y)) refuse('lookahead')
    const [kind = ''] = this.#match(/\?(?::|<[=!])/y) ?? []
    this.#out += `(${kind}`
    const inner = this.#alternatives(depth + 1, kind === '' ? ++this.#groups : 0)
    if (!this.#take(')')) throw invalidRegex('parentheses () not balanced')
    this.#out += ')'
    const isLookbehind = kind.startsWith('?<')
    this.#needsContext ||= isLookbehind
    const size = inner.size + 1
    if (!isLookbehind) return { ...inner, size }
    return {
      size,
      preference: null,
      node: { kind: 'lookbehind', inner: inner.node, isNegated: kind === '?<!' },
    }
  }

  /** `start` is where the atom begins in the output. */
  #quantified(atom: Measure, start: number): Measure {
    this.#skipIgnored()
    const [found, least, most, lazy] = this.#match(QUANTIFIER) ?? []
    if (found === undefined) {
      if (this.#match(/\{\d/y)) throw invalidRegex('invalid repetition count(s)')
      return atom
    }
    const count = Number(most || least || 1)
    if (count > MAX_COUNT || count < Number(least ?? 0)) throw invalidRegex('invalid repetition count(s)')
    // This quantifier repeats nothing, and only makes its atom match as little as it can.
    if (found === '{1,1}?')
      this.#out = this.#out.slice(0, start) + this.#out.slice(start).replaceAll(GREEDY, '?')
    this.#out += found.replace(/\b0+\B/g, '') + (lazy === '' ? GREEDY : '')
    const own = lazy === '' ? 'longest' : 'shortest'
    const isExact = least !== undefined && most === undefined
    const isEndless = most === '' || /^[*+]/.test(found)
    return {
      size: (atom.size + 1) * Math.max(count, 1),
      preference: isExact ? atom.preference : own,
      node: {
        kind: 'repeat',
        inner: atom.node,
        least: Number(least ?? found.startsWith('+')),
        most: isEndless ? Number.POSITIVE_INFINITY : count,
        preference: isExact ? null : own,
      },
    }
  }

  #bracket(): void {
    this.#out += this.#take('^') ? (this.#stopsAtNewline ? '[^\\n' : '[^') : '['
    do {
      const first = this.#bracketItem()
      if (this.#match(/-(?!\])/y)) this.#range(first, this.#bracketItem())
      else this.#out += typeof first === 'number' ? literal(first) + this.#otherCases(first) : first
    } while (!this.#take(']'))
    this.#out += ']'
  }

  #range(first: number | string, last: number | string): void {
    if (typeof first === 'string' || typeof last === 'string' || last < first || this.#match(/-(?!\])/y))
      throw invalidRegex('invalid character range')
    if (this.#ignoresCase) this.#foldedCharacters += Math.min(last, 0x1_ffff) - Math.min(first, 0x1_ffff)
    if (this.#foldedCharacters > 0x2_0000) throw invalidRegex('regular expression is too complex')
    this.#out += `${literal(first)}-${literal(last)}${this.#otherCases(first, last)}`
  }

  #literal(code: number): string {
    const other = this.#otherCases(code)
    return other === '' ? literal(code) : `[${literal(code)}${other}]`
  }

  /** RE2 folds either all letters or none, so both cases of the ASCII letters are written out. */
  #otherCases(first: number, last = first): string {
    return this.#ignoresCase && this.#isAscii ? otherCases(first, last) : ''
  }

  #bracketItem(): number | string {
    if (this.#at >= this.#pattern.length) throw invalidRegex('brackets [] not balanced')
    if (this.#match(/\[[.=]/y)) refuse('a collating element')
    if (!this.#take('[:')) return this.#item()
    const [, name = ''] = this.#match(/(\w*):\]/y) ?? []
    if (!CLASSES.includes(name)) throw invalidRegex('invalid character class')
    return this.#ignoresCase && this.#isAscii && /^(?:lower|upper)$/.test(name)
      ? '[:alpha:]'
      : this.#class(name)
  }

  #class(name: string, isNegated = false): string {
    const isCaseless = this.#ignoresCase && /^(?:lower|upper)$/.test(name)
    const items = localeClass(isCaseless ? 'alpha' : name, this.#provider)
    if (items === undefined) return `[:${isNegated ? '^' : ''}${name}:]`
    const isSmall = name === 'space' || name === 'digit'
    this.#classSize += LOCALE_CLASS_SIZE * (isSmall ? 1 : 10) * (isNegated ? 5 : 1)
    if (this.#classSize > MAX_REGEX_SIZE) throw invalidRegex('regular expression is too complex')
    return isNegated ? complementOf(items) : items
  }

  /** A character's code, or a class. */
  #item(): number | string {
    if (!this.#take('\\')) return this.#character()
    const [, x, u, wide, octal, control] = this.#match(CODE) ?? []
    if (control !== undefined) return control.charCodeAt(0) & 31
    if (octal !== undefined) return Number.parseInt(octal, 8)
    const code = Number.parseInt(x ?? u ?? wide ?? '', 16)
    if (code <= 0x10ffff) return code
    const letter = this.#next
    if (/[1-9]/.test(letter)) refuse('a back reference')
    const name = CLASS_ESCAPES[letter.toLowerCase()]
    const known = name === undefined ? CHARACTERS[letter] : this.#class(name, letter < 'a')
    if (!Number.isNaN(code) || (known === undefined && /^[a-zA-Z]?$/.test(letter)))
      throw invalidRegex('invalid escape \\ sequence')
    const itself = this.#character()
    return known ?? itself
  }

  #skipIgnored(): void {
    do if (this.#isExpanded) this.#match(IGNORED)
    while (this.#match(/\(\?#[^)]*\)/y))
  }

  get #next(): string {
    return this.#pattern.charAt(this.#at)
  }

  #character(): number {
    const code = this.#pattern.codePointAt(this.#at) as number
    this.#at += code > 0xffff ? 2 : 1
    return code
  }

  #take(text: string): boolean {
    const isNext = this.#pattern.startsWith(text, this.#at)
    if (isNext) this.#at += text.length
    return isNext
  }

  #match(sticky: RegExp): RegExpExecArray | null {
    sticky.lastIndex = this.#at
    const found = sticky.exec(this.#pattern)
    if (found !== null) this.#at = sticky.lastIndex
    return found
  }
}

/** What a part of an expression contributes: its approximate number of instructions, and the match that it prefers. */
interface Measure {
  readonly size: number
  readonly preference: RegexPreference
  readonly node: RegexNode
}

function single(node: RegexNode): Measure {
  return { size: 1, preference: null, node }
}

const SIMILAR_FORMS: Readonly<Record<string, string>> = { '%': '.*', _: '.', '(': '(?:' }
/** What the first and the second escaped double quote become. They enclose the part that SUBSTRING returns. */
const SEPARATORS = ['){1,1}?(', '){1,1}(?:']

/** The regular expression for a pattern of SIMILAR TO. */
export function similarToRegex(written: string, escapeChar = '\\'): string {
  const [provider, pattern] = splitMark(written)
  if ([...escapeChar].length > 1) throw new SqlFailure('INVALID_ESCAPE_STRING')
  const separators = [...SEPARATORS]
  let regex = ''
  let isEscaped = false
  let isInBracket = false
  for (const character of pattern) {
    if (isEscaped) {
      const next = character === '"' && !isInBracket ? separators.shift() : `\\${character}`
      if (next === undefined) throw new SqlFailure('TOO_MANY_SEPARATORS')
      regex += next
      isEscaped = false
    } else if (character === escapeChar) isEscaped = true
    else if (isInBracket) {
      regex += character === '\\' ? '\\\\' : character
      isInBracket = character !== ']'
    } else {
      regex += SIMILAR_FORMS[character] ?? ('\\.^$'.includes(character) ? `\\${character}` : character)
      isInBracket = character === '['
    }
  }
  return withMark(provider, `^(?:${regex})$`)
}
