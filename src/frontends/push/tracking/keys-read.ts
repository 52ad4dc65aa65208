/**
 * Finds the keys that a command or transaction reads, for CLIENT TRACKING. A key that a transaction both reads and
 * changes is already stale when the reply is sent.
 */
import { commandRow, internalCommands } from '../../../engine/commands/command-table.ts'
import { toByteString } from '../../../lib/bytes.ts'
import { commandKeys } from '../../../protocol/command-keys.ts'
import type { Command } from '../../../protocol/commands.ts'
import { decodeInner } from '../../../protocol/transaction.ts'

export interface KeysRead {
  /** The keys to track. */
  readonly keys: readonly Buffer[]
  /** The keys that the same transaction changed, to be invalidated at once. */
  readonly outdated: readonly Buffer[]
}

const NULL = 0x2d
const NOTHING: readonly Buffer[] = []

/** Null when it reads nothing that can be tracked. */
export function keysRead({ spec, args }: Command): KeysRead | null {
  if (isTransaction(spec.code)) return keysOfTransaction(args)
  if (!spec.flags.includes('readonly')) return null
  const keys = commandKeys(spec, args)
  return keys.length === 0 ? null : { keys: keys.map((key) => Buffer.from(key)), outdated: NOTHING }
}

/** False for a transaction that did not happen, because a watched key had changed. */
export function wasExecuted({ spec }: Command, reply: Buffer): boolean {
  return !isTransaction(spec.code) || reply[1] !== NULL
}

function isTransaction(code: number): boolean {
  return code === internalCommands.exec.code || code === internalCommands.execRead.code
}

function keysOfTransaction(args: readonly Buffer[]): KeysRead | null {
  const read = new Map<string, Buffer>()
  const changed = new Set<string>()
  let isAllChanged = false
  for (const command of decodeInner(args)) {
    const row = commandRow(command.code)
    const keys = commandKeys(row, command.args)
    if (row.flags.includes('readonly')) for (const key of keys) read.set(toByteString(key), Buffer.from(key))
    else if (!row.flags.includes('write') && row.group !== 'scripting') continue
    else if (keys.length === 0) isAllChanged = true
    else for (const key of keys) changed.add(toByteString(key))
  }
  if (read.size === 0) return null
  const isOutdated = (id: string): boolean => isAllChanged || changed.has(id)
  const found = [...read]
  return {
    keys: found.filter(([id]) => !isOutdated(id)).map(([, key]) => key),
    outdated: found.filter(([id]) => isOutdated(id)).map(([, key]) => key),
  }
}
