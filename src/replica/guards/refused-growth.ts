/** Admission of writes while disk space is short (R6): they are refused before forwarding and never logged. */

import type { ExecuteResult } from '../../api/execute.ts'
import { commandRow, internalCommands, KV_CODES } from '../../engine/commands/command-table.ts'
import { grows as growsAlone } from '../../engine/commands/growth.ts'
import { decodeHeld } from '../../engine/locks/lock-codec.ts'
import type { Command } from '../../protocol/commands.ts'
import { decodeKv } from '../../protocol/kv.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { SpaceState } from './space-monitor.ts'

const DISK_FULL = errorCodeReply('DISK_FULL')

export interface SpaceRefusal {
  readonly result: ExecuteResult
  /**
   * A read to try first, because the retry of an idempotent command must always get its original reply. Null if the
   * command has no idempotency key.
   */
  readonly repeat: Command | null
}

/** Null if the write is allowed. `space` is this node's state, and `growthRefused` is the cluster's. */
export function refusalForSpace(
  command: Command,
  space: SpaceState,
  growthRefused: boolean,
): SpaceRefusal | null {
  const error =
    space === 'full' ? 'NODE_DISK_FULL' : growthRefused && grows(withoutHolder(command)) ? 'DISK_FULL' : null
  return error === null
    ? null
    : { result: { reply: errorCodeReply(error), error }, repeat: repeatOf(withoutHolder(command)) }
}

function withoutHolder(command: Command): Command {
  if (command.spec.code !== internalCommands.held.code) return command
  const { code, database, args } = decodeHeld(command.args).inner
  return { spec: commandRow(code), database, args }
}

function repeatOf({ spec, database, args }: Command): Command | null {
  const { once, onceRefused, kvRefused } = internalCommands
  if (spec.code === once.code) return { spec: onceRefused, database, args }
  const isKv = KV_CODES.includes(spec.code)
  return isKv && decodeKv(args).idempotency !== null ? { spec: kvRefused, database, args } : null
}

/** Whether the `repeat` read found no earlier command with the idempotency key. */
export function isNoRepeat(reply: Buffer): boolean {
  return reply.equals(DISK_FULL)
}

function grows({ spec, args }: Command): boolean {
  if (spec.code !== internalCommands.once.code) return growsAlone(spec, args)
  const { code, args: inner } = decodeOnce(args).command
  return growsAlone(commandRow(code), inner)
}
