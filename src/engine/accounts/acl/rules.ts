/**
 * What an account may do: one selector that ACL SETUSER changes word by word, and further ones in parentheses. A
 * command runs when one of them allows all of it. Doors, scripts and ACL DRYRUN ask here.
 */
import type { ByteString } from '../../../lib/bytes.ts'
import type { CommandSpec } from '../../../protocol/commands.ts'
import { limits } from '../../../protocol/limits.ts'
import type { MatchMeter } from '../../commands/glob.ts'
import type { FindKind } from './command-rules.ts'
import type { Denial } from './denial.ts'
import { Selector } from './selector.ts'

/** Opens every key, channel and command. */
export const ALL_RIGHTS = '~* &* +@all'
/** Texts whose rules are kept: accounts are alike, and scripts ask at every call. */
const KEPT = 1_000
const kept = new Map<ByteString, AclRules>()
/** Between selectors: no word has it. */
const BETWEEN = '\n'
/** The text of a selector that allows nothing, and what stands before it. */
const EMPTY_SIZE = Selector.none().text.length + BETWEEN.length

export class AclRules {
  /** The one that ACL SETUSER changes first. */
  readonly selectors: readonly [Selector, ...Selector[]]
  #text: ByteString | null = null
  /** The length of the text, or more. */
  #size: number

  private constructor(selectors: readonly [Selector, ...Selector[]], size: number) {
    this.selectors = selectors
    this.#size = size
  }

  /** What of() makes the same rules of. */
  get text(): ByteString {
    this.#text ??= this.selectors.map(({ text }) => text).join(BETWEEN)
    return this.#text
  }

  /** As ACL LIST tells them. */
  get shown(): ByteString {
    const [first, ...others] = this.selectors
    return [first.text, ...others.map(({ text }) => `(${text})`)].join(' ')
  }

  /** Of the text of others; '' = what needs no right at all. */
  static of(text: ByteString): AclRules {
    const known = kept.get(text)
    if (known !== undefined) return known
    const [first = Selector.none(), ...others] = text.split(BETWEEN).map((part) => Selector.of(part))
    const rules = new AclRules([first, ...others], text.length + EMPTY_SIZE)
    const [oldest] = kept.size < KEPT ? [] : kept.keys()
    if (oldest !== undefined) kept.delete(oldest)
    kept.set(text, rules)
    return rules
  }

  /** With one more word of ACL SETUSER, or what Redis says is wrong with it. */
  changed(word: ByteString, find: FindKind): AclRules | string {
    if (word === '') return this
    const [first, ...others] = this.selectors
    if (word.toLowerCase() === 'clearselectors') return new AclRules([first], this.#size)
    const isSelector = word.startsWith('(') && word.endsWith(')')
    const made = isSelector ? selectorOf(word.slice(1, -1), find) : first.changed(word, find)
    if (typeof made === 'string') return made
    const size = this.#size + word.length + (isSelector ? EMPTY_SIZE : 1)
    const rules = new AclRules(isSelector ? [first, ...others, made] : [made, ...others], size)
    return rules.#isTooLong ? `the rules of a user have ${limits.aclBytes} bytes at most` : rules
  }

  /** Looks at the text when it may be: words come by thousands. */
  get #isTooLong(): boolean {
    if (this.#size <= limits.aclBytes) return false
    this.#size = this.text.length
    return this.#size > limits.aclBytes
  }

  /** Null: the command may run. `args` are without its name. Scripts pass their `meter`. */
  refusal(spec: CommandSpec, args: readonly Buffer[], meter: MatchMeter | null = null): Denial | null {
    let worst: Denial | null = null
    for (const selector of this.selectors) {
      const denial = selector.refusal(spec, args, meter)
      if (denial === null) return null
      if (worst === null || isWorse(denial, worst)) worst = denial
    }
    return worst
  }

  /** Whether the command, which has one key, may run for every key that begins with `prefix`. */
  covers(spec: CommandSpec, prefix: Buffer): boolean {
    return this.selectors.some((selector) => selector.covers(spec, prefix))
  }

  /** Whether the command may run and read whatever it comes upon: one selector must allow both. */
  mayReadAll(spec: CommandSpec, args: readonly Buffer[]): boolean {
    return this.selectors.some((selector) => selector.mayReadAll(spec, args))
  }

  /** Whether the key may be read, by whatever command. */
  mayRead(key: Buffer): boolean {
    return this.selectors.some((selector) => selector.mayRead(key))
  }
}

/** Of the words that stand in parentheses. */
function selectorOf(words: ByteString, find: FindKind): Selector | string {
  let selector = Selector.none()
  for (const word of words.split(/[\t-\r ]+/)) {
    const changed = word === '' ? selector : selector.changed(word, find)
    if (typeof changed === 'string') return changed
    selector = changed
  }
  return selector
}

/** Redis names the last key or channel that no selector allows, and a command when none allows that. */
function isWorse(one: Denial, other: Denial): boolean {
  const rank = RANKS[one.what] - RANKS[other.what]
  return rank > 0 || (rank === 0 && one.place > other.place)
}

const RANKS = { command: 0, key: 1, channel: 2 } as const
