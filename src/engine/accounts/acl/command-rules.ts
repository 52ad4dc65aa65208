/**
 * ACL command rules of one selector: '+get', '-@write', '+config|get', or '+select|0' to allow one first argument of a
 * command that has no subcommands. The last rule that matches a command wins. Names and categories come from the
 * command table. A rule for a Redis category or command that Kvorum lacks is accepted and has no effect.
 */
import type { CommandSpec } from '../../../protocol/commands.ts'

/** What a name in a rule refers to. 'absent' is a Redis command that Kvorum does not implement. */
export type AclCommandKind = 'command' | 'container' | 'absent'
/** Looks up a name such as 'get' or 'config|get'. Null if there is no such command. */
export type FindKind = (name: string) => AclCommandKind | null

/** Redis' categories, without '@'. */
export const CATEGORIES: ReadonlySet<string> = new Set(
  (
    'keyspace read write set sortedset list hash string bitmap hyperloglog geo stream pubsub admin fast slow ' +
    'blocking dangerous connection transaction scripting'
  ).split(' '),
)

export const SYNTAX = 'Syntax error'
const UNKNOWN = 'Unknown command or category name in ACL'
const TOO_DEEP = 'Allowing first-arg of a subcommand is not supported'

/** Allowed, denied, or allowed only with one of these first arguments. */
type Verdict = boolean | ReadonlySet<string>

export class CommandRules {
  /** Whether a command that matches no rule is allowed. */
  readonly #allowsByDefault: boolean
  /** In order of evaluation. Each name occurs once. */
  readonly #rules: readonly string[]
  readonly #verdicts = new Map<CommandSpec, Verdict>()

  private constructor(isOpen: boolean, rules: readonly string[]) {
    this.#allowsByDefault = isOpen
    this.#rules = rules
  }

  static none(): CommandRules {
    return new CommandRules(false, [])
  }

  /** Parses the words of `text`. */
  static of(words: readonly string[]): CommandRules {
    const all = words.findLastIndex((word) => word.slice(1) === '@all')
    return new CommandRules(words[all] === '+@all', words.slice(all + 1))
  }

  /** The rules as ACL GETUSER reports them. */
  get text(): string {
    return [this.#allowsByDefault ? '+@all' : '-@all', ...this.#rules].join(' ')
  }

  allow(spec: CommandSpec, args: readonly Buffer[]): boolean {
    let verdict = this.#verdicts.get(spec)
    if (verdict === undefined) {
      verdict = this.#evaluate(spec)
      this.#verdicts.set(spec, verdict)
    }
    if (typeof verdict === 'boolean') return verdict
    return args[0] !== undefined && verdict.has(args[0].toString('latin1').toLowerCase())
  }

  /** Returns a copy with one more rule, or an error text. */
  changed(rule: string, find: FindKind): CommandRules | string {
    const sign = rule.charAt(0)
    const name = rule.slice(1).toLowerCase()
    if (name === '@all') return new CommandRules(sign === '+', [])
    const error = errorOf(sign, name, find)
    if (error !== null) return error
    // The new rule supersedes older rules for the same name and its subcommands.
    const others = this.#rules.filter((known) => !isOrIsIn(known.slice(1), name))
    return new CommandRules(this.#allowsByDefault, [...others, `${sign}${name}`])
  }

  #evaluate(spec: CommandSpec): Verdict {
    if (spec.flags.includes('no_auth')) return true
    let isAllowed = this.#allowsByDefault
    let first = new Set<string>()
    for (const rule of this.#rules) {
      const name = rule.slice(1)
      if (spec.categories.includes(name) || isOrIsIn(spec.name, name)) {
        isAllowed = rule.startsWith('+')
        first = new Set()
      } else if (isOrIsIn(name, spec.name)) {
        first.add(name.slice(spec.name.length + 1))
      }
    }
    return isAllowed || first.size === 0 ? isAllowed : first
  }
}

/** 'config|get' is in 'config'. */
function isOrIsIn(name: string, container: string): boolean {
  return name === container || name.startsWith(`${container}|`)
}

function errorOf(sign: string, name: string, find: FindKind): string | null {
  // Stored rules are split at whitespace, so the rest of the name would become a separate rule.
  if (/[\t-\r ]/.test(name)) return UNKNOWN
  if (name.startsWith('@')) return CATEGORIES.has(name.slice(1)) ? null : UNKNOWN
  const bar = name.lastIndexOf('|')
  const whole = bar < 0 ? name : name.slice(0, bar)
  const kind = find(whole)
  if (kind === null) return UNKNOWN
  // Programs written for released versions may name any subcommand of CLUSTER, such as those of a later Redis.
  if (bar < 0 || kind === 'absent' || whole === 'cluster') return null
  if (sign === '+' && whole.includes('|')) return TOO_DEEP
  if (sign === '+' && bar === name.length - 1) return SYNTAX
  return find(name) === null && (sign === '-' || kind === 'container') ? UNKNOWN : null
}
