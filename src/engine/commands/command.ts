/**
 * One description of a command, beside its function: all that clients, documents and the engine know of it is made from
 * here. A new command is such a row, and its place in the list of its folder (command-table.ts names the lists).
 */
import {
  arityOf,
  keyCountAt,
  keyOptions,
  keyPlaces,
  keyWord,
  memberPlaces,
  parseSyntax,
} from '../../protocol/command-syntax.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import type { WishOf } from '../blocking/wish.ts'
import type { CommandContext } from '../context.ts'
import { FIRST_LEVEL } from '../level.ts'
import { nameWords } from './check-command.ts'

/**
 * Executes one command; the reply is RESP3 bytes (protocol/reply.ts). A reply that is an error changed
 * nothing.
 */
export type Execute = (context: CommandContext, args: readonly Buffer[]) => Buffer

/** A specification and what executes it; local commands are none of these. */
export interface CommandRow extends CommandSpec {
  readonly kind: 'read' | 'write'
  /** It runs other commands: a transaction, a script, or a command under an idempotency key. */
  readonly runsCommands: boolean
  readonly execute: Execute
  /** It removes what it answers. */
  readonly isTaking: boolean
  /**
   * The cost meter does not limit it, unless a transaction or script runs it. Its arguments or a limit of its own
   * must bound its rows and the bytes that it reads.
   */
  readonly isNeverRefused: boolean
  /** Of a command that clients wait in: for what, and how long. */
  readonly waitsFor?: WishOf
}

export interface Description {
  /** protocol/command-syntax.ts; '' = no arguments. */
  readonly syntax: string
  /** What it is about, as Redis groups its documentation: 'string', 'hash', 'generic'. */
  readonly group: string
  /** grow: a write that takes more space, and is refused while disks are low (R6). */
  readonly does: 'read' | 'write' | 'grow'
  /** Its work does not grow with what the key holds, as Redis judges it. */
  readonly isFast?: boolean
  readonly since: string
  /** The engine level that brought it (level.ts). */
  readonly level?: number
  /** CommandSpec has the meaning. */
  readonly aloneLevel?: number
  readonly summary: string
  /** Where it differs from Redis so that a user could notice: a column of docs/compatibility.md. */
  readonly note?: string
  /** CommandRow has the meaning. */
  readonly runsCommands?: boolean
  /** Where it is not 'RO access' of a read or 'RW access update' of a write: CommandSpec has the grammar. */
  readonly uses?: string
  /** As COMMAND INFO shows them, in the place of those that follow from `does` and `isFast`. */
  readonly flags?: readonly string[]
  /** In the place of those that follow from `does`, `group` and `isFast`. */
  readonly categories?: readonly string[]
  readonly execute: Execute
  /** CommandRow has the meaning. */
  readonly waitsFor?: WishOf
  readonly isNeverRefused?: boolean
}

const FLAGS = { read: ['readonly'], write: ['write'], grow: ['write', 'denyoom'] } as const

/**
 * `code` is part of the log format: never changed or given to another command (command-table.ts has the ranges). `name`
 * is in small letters; a subcommand is 'container|sub'.
 */
export function command(code: number, name: string, description: Description): CommandRow {
  const { syntax, group, does, isFast = false, since, summary, execute } = description
  const { aloneLevel, waitsFor } = description
  const kind = does === 'read' ? 'read' : 'write'
  const shape = shapeOf(name, syntax)
  const flags = description.flags ?? [...FLAGS[does], ...(isFast ? ['fast'] : [])]
  return {
    code,
    name,
    kind,
    ...shape,
    flags: shape.keyCount < 0 && shape.keyWord === undefined ? flags : [...flags, 'movablekeys'],
    categories: description.categories ?? [...aboutOf(group, kind), isFast ? '@fast' : '@slow'],
    group,
    since,
    summary,
    note: description.note ?? '',
    uses: description.uses ?? '',
    level: description.level ?? FIRST_LEVEL,
    isTaking: kind === 'write' && (description.uses?.includes('access delete') ?? false),
    isNeverRefused: description.isNeverRefused ?? false,
    runsCommands: description.runsCommands ?? false,
    ...(aloneLevel === undefined ? {} : { aloneLevel }),
    ...(waitsFor === undefined ? {} : { waitsFor }),
    execute,
  }
}

/** What no client can send, with a code up to INTERNAL_CODE_MAX: doors and the cluster make it. */
export function internalCommand(
  code: number,
  name: string,
  description: Pick<
    Description,
    'syntax' | 'does' | 'level' | 'runsCommands' | 'isNeverRefused' | 'summary' | 'execute'
  >,
): CommandRow {
  const flags = description.does === 'grow' ? ['denyoom'] : []
  return command(code, name, { ...description, group: 'internal', since: '1.0.0', flags, categories: [] })
}

/** What follows from the arguments. */
export function shapeOf(
  name: string,
  syntax: string,
): Pick<CommandSpec, 'syntax' | 'arity' | 'keys' | 'members' | 'keyCount' | 'keyOptions' | 'keyWord'> {
  const words = nameWords(name)
  const args = parseSyntax(syntax)
  const options = keyOptions(args)
  const word = keyWord(args)
  return {
    syntax,
    arity: arityOf(words, args),
    keys: keyPlaces(words, args),
    members: memberPlaces(words, args),
    keyCount: keyCountAt(args),
    ...(options.length === 0 ? {} : { keyOptions: options }),
    ...(word === null ? {} : { keyWord: word }),
  }
}

/** In the order of Redis. */
function aboutOf(group: string, kind: string): string[] {
  return group === 'generic' ? ['@keyspace', `@${kind}`] : [`@${kind}`, `@${group.replace('-', '')}`]
}
