/**
 * ACL selector, evaluated as in Redis 7: commands, keys and channels that are allowed together. It is built from the
 * words of ACL SETUSER. Its text, in Redis' order, parses back into the same selector.
 */
import { type ByteString, fromByteString, toByteString } from '../../../lib/bytes.ts'
import { keysWithFlags } from '../../../protocol/command-keys.ts'
import type { CommandSpec } from '../../../protocol/commands.ts'
import { globMatches, type MatchMeter } from '../../../protocol/glob.ts'
import { CommandRules, type FindKind, SYNTAX } from './command-rules.ts'
import type { Denial } from './denial.ts'
import { KeyPattern } from './key-pattern.ts'

/** In units of the cost meter: consulting a selector, for each argument, and for each argument and key pattern. */
const SELECTOR_COST = 300
const ARGUMENT_COST = 150
const PATTERN_COST = 40

interface Parts {
  readonly commands: CommandRules
  /** Null: every key. */
  readonly keys: readonly KeyPattern[] | null
  /** Null: every channel. */
  readonly channels: readonly ByteString[] | null
}

const READ: readonly string[] = ['access']
const NO_PREFIX = Buffer.alloc(0)
const KEYS_AFTER_ALL = afterAll('allkeys', 'resetkeys', 'patterns')
const CHANNELS_AFTER_ALL = afterAll('allchannels', 'resetchannels', 'channels')

export class Selector {
  readonly #parts: Parts

  private constructor(parts: Parts) {
    this.#parts = parts
  }

  /** A selector that allows nothing. */
  static none(): Selector {
    return new Selector({ commands: CommandRules.none(), keys: [], channels: [] })
  }

  /** Parses a selector's text in one pass, because it may have thousands of words and any command may wait for it. */
  static of(text: ByteString): Selector {
    const words = text.split(' ')
    const keys = words.flatMap((word) => KeyPattern.of(word) ?? [])
    const channels = words.filter((word) => word.startsWith('&')).map((word) => word.slice(1))
    return new Selector({
      commands: CommandRules.of(words.filter((word) => /^[+-]/.test(word))),
      keys: keys.some(({ isAll }) => isAll) ? null : keys,
      channels: channels.includes('*') ? null : channels,
    })
  }

  /** The selector as ACL GETUSER reports it. */
  get facts(): { readonly commands: string; readonly keys: ByteString; readonly channels: ByteString } {
    const { commands, keys, channels } = this.#parts
    return {
      commands: commands.text,
      keys: keys === null ? '~*' : keys.map(({ text }) => text).join(' '),
      channels: channels === null ? '&*' : channels.map((channel) => `&${channel}`).join(' '),
    }
  }

  /** The selector as ACL LIST reports it. */
  get text(): ByteString {
    const { commands, keys, channels } = this.facts
    const reset = this.#parts.channels === null ? '' : 'resetchannels'
    return [keys, reset, channels, commands].filter((part) => part !== '').join(' ')
  }

  /** Returns a copy with one more word applied, or Redis' error text. */
  changed(word: ByteString, find: FindKind): Selector | string {
    const parts = this.#parts
    switch (word.toLowerCase()) {
      case '~*':
      case 'allkeys':
        return new Selector({ ...parts, keys: null })
      case 'resetkeys':
        return new Selector({ ...parts, keys: [] })
      case '&*':
      case 'allchannels':
        return new Selector({ ...parts, channels: null })
      case 'resetchannels':
        return new Selector({ ...parts, channels: [] })
      case 'allcommands':
        return this.#withRule('+@all', find)
      case 'nocommands':
        return this.#withRule('-@all', find)
    }
    switch (word.charAt(0)) {
      case '~':
      case '%':
        return this.#withKeys(word)
      case '&':
        return this.#withChannel(word.slice(1))
      case '+':
      case '-':
        return this.#withRule(word, find)
      default:
        return SYNTAX
    }
  }

  /** Null if the command is authorized. `args` exclude its name. */
  refusal(spec: CommandSpec, args: readonly Buffer[], meter: MatchMeter | null = null): Denial | null {
    const { commands, keys, channels } = this.#parts
    meter?.charge(SELECTOR_COST + args.length * (ARGUMENT_COST + (keys?.length ?? 0) * PATTERN_COST))
    if (!commands.allow(spec, args)) return { what: 'command', name: spec.name, argumentIndex: -1 }
    if (keys !== null) {
      for (const { key, flags } of keysWithFlags(spec, args)) {
        if (!keys.some((pattern) => pattern.allows(key, flags, meter))) return denial('key', key, args)
      }
    }
    if (channels !== null) {
      const isPattern = spec.name === 'psubscribe'
      for (const channel of channelsOf(spec, args)) {
        if (!channels.some((allowed) => allowsChannel(allowed, channel, isPattern, meter))) {
          return denial('channel', channel, args)
        }
      }
    }
    return null
  }

  /** Whether a single-key command is authorized for every key that begins with `prefix`. */
  covers(spec: CommandSpec, prefix: Buffer): boolean {
    const { commands, keys } = this.#parts
    // A first-argument rule allows only one key, so it cannot cover a prefix.
    if (!commands.allow(spec, [])) return false
    if (keys === null) return true
    return keysWithFlags(spec, [prefix]).every(({ flags }) =>
      keys.some((pattern) => pattern.allowsPrefix(prefix, flags)),
    )
  }

  /** Whether the key patterns allow reading the key, regardless of the command. */
  mayRead(key: Buffer): boolean {
    const { keys } = this.#parts
    return keys === null || keys.some((pattern) => pattern.allows(key, READ))
  }

  /** Whether the command is authorized and may also read any key that it does not name. */
  mayReadAll(spec: CommandSpec, args: readonly Buffer[]): boolean {
    const { keys } = this.#parts
    if (this.refusal(spec, args) !== null) return false
    return keys === null || keys.some((pattern) => pattern.allowsPrefix(NO_PREFIX, READ))
  }

  #withRule(rule: string, find: FindKind): Selector | string {
    const commands = this.#parts.commands.changed(rule, find)
    return typeof commands === 'string' ? commands : new Selector({ ...this.#parts, commands })
  }

  #withKeys(word: ByteString): Selector | string {
    const { keys } = this.#parts
    if (keys === null) return KEYS_AFTER_ALL
    const added = KeyPattern.of(word)
    if (added === null) return SYNTAX
    const at = keys.findIndex(({ pattern }) => pattern === added.pattern)
    const pattern = keys[at]?.with(added) ?? added
    if (pattern.isAll) return new Selector({ ...this.#parts, keys: null })
    return new Selector({ ...this.#parts, keys: at < 0 ? [...keys, pattern] : keys.with(at, pattern) })
  }

  #withChannel(channel: ByteString): Selector | string {
    const { channels } = this.#parts
    if (channels === null) return CHANNELS_AFTER_ALL
    if (/[\t-\r \0]/.test(channel)) return SYNTAX
    if (channels.includes(channel)) return this
    return new Selector({ ...this.#parts, channels: [...channels, channel] })
  }
}

function afterAll(flag: string, reset: string, what: string): string {
  return (
    `Adding a pattern after the * pattern (or the '${flag}' flag) is not valid and does not have any effect. ` +
    `Try '${reset}' to start with an empty list of ${what}`
  )
}

function denial(what: 'key' | 'channel', name: Buffer, args: readonly Buffer[]): Denial {
  return { what, name: toByteString(name), argumentIndex: args.indexOf(name) }
}

/** The channels that the command publishes or subscribes to. Unsubscribing needs no privilege. */
function channelsOf({ name }: CommandSpec, args: readonly Buffer[]): readonly Buffer[] {
  if (name === 'publish' || name === 'spublish') return args.slice(0, 1)
  return name === 'subscribe' || name === 'psubscribe' || name === 'ssubscribe' ? args : []
}

/** A subscription pattern must be allowed literally, since a different pattern could match more. */
function allowsChannel(
  allowed: ByteString,
  channel: Buffer,
  isPattern: boolean,
  meter: MatchMeter | null,
): boolean {
  meter?.charge(ARGUMENT_COST + allowed.length)
  return isPattern ? allowed === toByteString(channel) : globMatches(fromByteString(allowed), channel, meter)
}
