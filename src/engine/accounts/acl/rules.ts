/**
 * ACL rules: the privileges of an account. They consist of a root selector, which ACL SETUSER changes word by word, and
 * further selectors in parentheses. A command is authorized if one selector allows all of it. Frontends, scripts and
 * ACL DRYRUN all use this check.
 */
import type { ByteString } from '../../../lib/bytes.ts'
import type { CommandSpec } from '../../../protocol/commands.ts'
import type { MatchMeter } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import type { FindKind } from './command-rules.ts'
import type { Denial } from './denial.ts'
import { Selector } from './selector.ts'

/** Allows every key, channel and command. */
export const ALL_PRIVILEGES = '~* &* +@all'
/** Parsed rules are cached by their text: many accounts share one, and scripts check on every call. */
const CACHE_SIZE = 1_000
const cache = new Map<ByteString, AclRules>()
/** Separates selectors. No word can contain it. */
const SEPARATOR = '\n'
/** The text length of a selector that allows nothing, including its separator. */
const EMPTY_SIZE = Selector.none().text.length + SEPARATOR.length

export class AclRules {
  /** The first is the root selector, which ACL SETUSER changes. */
  readonly selectors: readonly [Selector, ...Selector[]]
  #text: ByteString | null = null
  /** An upper bound on the length of the text. */
  #size: number

  private constructor(selectors: readonly [Selector, ...Selector[]], size: number) {
    this.selectors = selectors
    this.#size = size
  }

  /** The stored form, which of() parses back into the same rules. */
  get text(): ByteString {
    this.#text ??= this.selectors.map(({ text }) => text).join(SEPARATOR)
    return this.#text
  }

  /** The rules as ACL LIST reports them. */
  get shown(): ByteString {
    const [first, ...others] = this.selectors
    return [first.text, ...others.map(({ text }) => `(${text})`)].join(' ')
  }

  /** Parses the stored form. '' allows only commands that need no privilege. */
  static of(text: ByteString): AclRules {
    const known = cache.get(text)
    if (known !== undefined) return known
    const [first = Selector.none(), ...others] = text.split(SEPARATOR).map((part) => Selector.of(part))
    const rules = new AclRules([first, ...others], text.length + EMPTY_SIZE)
    const [oldest] = cache.size < CACHE_SIZE ? [] : cache.keys()
    if (oldest !== undefined) cache.delete(oldest)
    cache.set(text, rules)
    return rules
  }

  /** Returns a copy with one more word of ACL SETUSER applied, or Redis' error text. */
  changed(word: ByteString, find: FindKind): AclRules | string {
    if (word === '') return this
    const [first, ...others] = this.selectors
    if (word.toLowerCase() === 'clearselectors') return new AclRules([first], this.#size)
    const isSelector = word.startsWith('(') && word.endsWith(')')
    const made = isSelector ? selectorOf(word.slice(1, -1), find) : first.changed(word, find)
    if (typeof made === 'string') return made
    const size = this.#size + word.length + (isSelector ? EMPTY_SIZE : 1)
    const rules = new AclRules(isSelector ? [first, ...others, made] : [made, ...others], size)
    return rules.#isTooLong ? `the rules of a user may not exceed ${limits.aclBytes} bytes` : rules
  }

  /** Builds the text only if the bound exceeds the limit, because there may be thousands of words. */
  get #isTooLong(): boolean {
    if (this.#size <= limits.aclBytes) return false
    this.#size = this.text.length
    return this.#size > limits.aclBytes
  }

  /** Null if the command is authorized. `args` exclude its name. Scripts pass their `meter`. */
  refusal(spec: CommandSpec, args: readonly Buffer[], meter: MatchMeter | null = null): Denial | null {
    let worst: Denial | null = null
    for (const selector of this.selectors) {
      const denial = selector.refusal(spec, args, meter)
      if (denial === null) return null
      if (worst === null || isWorse(denial, worst)) worst = denial
    }
    return worst
  }

  /** Whether a single-key command is authorized for every key that begins with `prefix`. */
  covers(spec: CommandSpec, prefix: Buffer): boolean {
    return this.selectors.some((selector) => selector.covers(spec, prefix))
  }

  /** Whether a single selector allows both the command and reading every key. */
  mayReadAll(spec: CommandSpec, args: readonly Buffer[]): boolean {
    return this.selectors.some((selector) => selector.mayReadAll(spec, args))
  }

  /** Whether the key patterns allow reading the key, regardless of the command. */
  mayRead(key: Buffer): boolean {
    return this.selectors.some((selector) => selector.mayRead(key))
  }
}

/** Parses the words between parentheses. */
function selectorOf(words: ByteString, find: FindKind): Selector | string {
  let selector = Selector.none()
  for (const word of words.split(/[\t-\r ]+/)) {
    const changed = word === '' ? selector : selector.changed(word, find)
    if (typeof changed === 'string') return changed
    selector = changed
  }
  return selector
}

/** Redis reports the last key or channel that was denied, and the command only if no selector allows it. */
function isWorse(one: Denial, other: Denial): boolean {
  const rank = RANKS[one.what] - RANKS[other.what]
  return rank > 0 || (rank === 0 && one.argumentIndex > other.argumentIndex)
}

const RANKS = { command: 0, key: 1, channel: 2 } as const
