/** What the engine and its commands ask of each other when one executes. */

import type { CommandSpec, DecodedCommand } from '../protocol/commands.ts'
import type { AclRules } from './accounts/acl/rules.ts'
import type { CommandContext } from './context.ts'
import type { WorkKind } from './state/legacy-limits.ts'

/**
 * Executes one command; the reply is RESP3 bytes (protocol/reply.ts). A reply that is an error changed
 * nothing.
 */
export type Execute = (context: CommandContext, args: readonly Buffer[]) => Buffer

/** How a transaction runs one of its commands; given by the engine, which knows the command table. */
export type RunInner = (context: CommandContext, command: DecodedCommand) => Buffer

/** Finds what clients may send by its name in small letters, 'container|sub' included; given by the engine as well. */
export type FindCommand = (name: string) => CommandSpec | null

/** What distinguishes one execution from another. */
export interface BeginOptions {
  spec: CommandSpec
  database: number
  nowMs: number
  stampMs: number
  revision: number
  writable: boolean
  /** A client of this node gave it. */
  isOwn: boolean
  work: WorkKind
  /** Of the account that asked for a read; a write's warrant says them. Null: root. */
  rules: AclRules | null
}
