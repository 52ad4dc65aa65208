/**
 * Command definition: one description next to the implementation, from which clients, docs and the engine derive all
 * that they know. To add a command, define a row and add it to its folder's list (command-table.ts names the lists).
 */

import { type CommandSpec, shapeOf } from '../../protocol/commands.ts'
import type { ParseBlockingRequest } from '../blocking/blocking-request.ts'
import type { CommandContext } from '../context.ts'
import { FIRST_LEVEL } from '../history/versions.ts'

/**
 * Executes one command; the reply is RESP3 bytes (protocol/reply.ts). A reply that is an error changed
 * nothing.
 */
export type Execute = (context: CommandContext, args: readonly Buffer[]) => Buffer

/** A specification with its implementation. Local commands have no such row. */
export interface CommandRow extends CommandSpec {
  readonly kind: 'read' | 'write'
  /** It runs other commands: a transaction, a script, or a command under an idempotency key. */
  readonly runsCommands: boolean
  readonly execute: Execute
  /** It removes the data that it returns, as a pop does. */
  readonly isTaking: boolean
  /**
   * The cost meter does not limit it, unless a transaction or script runs it. Its arguments or a limit of its own
   * must bound its rows and the bytes that it reads.
   */
  readonly isNeverRefused: boolean
  /** For a blocking command: what it waits for, and how long. */
  readonly waitsFor?: ParseBlockingRequest | undefined
}

export interface CommandDescription {
  /** protocol/command-syntax.ts; '' = no arguments. */
  readonly syntax: string
  /** Its group in the Redis documentation: 'string', 'hash', 'generic'. */
  readonly group: string
  /** 'grow' is a write that takes more space. It is rejected while disk space is low (R6). */
  readonly does: 'read' | 'write' | 'grow'
  /** Redis' fast flag: the work does not grow with the size of the value. */
  readonly isFast?: boolean
  readonly since: string
  /** The cluster version that introduced it (protocol/cluster-versions.ts). */
  readonly level?: number
  /** See CommandSpec. */
  readonly aloneLevel?: number
  readonly summary: string
  /** Any visible difference from Redis. It becomes a column of docs/reference/redis.md. */
  readonly note?: string
  /** See CommandRow. */
  readonly runsCommands?: boolean
  /** Overrides 'RO access' for a read or 'RW access update' for a write. See CommandSpec for the grammar. */
  readonly uses?: string
  /** The flags of COMMAND INFO. Overrides those derived from `does` and `isFast`. */
  readonly flags?: readonly string[]
  /** Overrides the ACL categories derived from `does`, `group` and `isFast`. */
  readonly categories?: readonly string[]
  readonly execute: Execute
  /** See CommandRow. */
  readonly waitsFor?: ParseBlockingRequest
  readonly isNeverRefused?: boolean
}

const FLAGS = { read: ['readonly'], write: ['write'], grow: ['write', 'denyoom'] } as const

/**
 * `code` is part of the log format and is never changed or reused (command-table.ts has the ranges). `name` is in lower
 * case; a subcommand is 'container|sub'.
 */
export function command(code: number, name: string, description: CommandDescription): CommandRow {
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
    categories: description.categories ?? [...groupCategories(group, kind), isFast ? '@fast' : '@slow'],
    group,
    since,
    summary,
    note: description.note ?? '',
    uses: description.uses ?? '',
    level: description.level ?? FIRST_LEVEL,
    isTaking: kind === 'write' && (description.uses?.includes('access delete') ?? false),
    isNeverRefused: description.isNeverRefused ?? false,
    runsCommands: description.runsCommands ?? false,
    // All rows have the same properties, so that V8 can optimize the code that reads them.
    aloneLevel,
    waitsFor,
    execute,
  }
}

/** Defines a command that only frontends and the cluster can issue. Its code is at most INTERNAL_CODE_MAX. */
export function internalCommand(
  code: number,
  name: string,
  description: Pick<
    CommandDescription,
    'syntax' | 'does' | 'level' | 'runsCommands' | 'isNeverRefused' | 'summary' | 'execute'
  >,
): CommandRow {
  const flags = description.does === 'grow' ? ['denyoom'] : []
  return command(code, name, { ...description, group: 'internal', since: '1.0.0', flags, categories: [] })
}

/** In the order that Redis uses. */
function groupCategories(group: string, kind: string): string[] {
  return group === 'generic' ? ['@keyspace', `@${kind}`] : [`@${kind}`, `@${group.replace('-', '')}`]
}
