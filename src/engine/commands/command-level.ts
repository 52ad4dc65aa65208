/** The cluster version (R7) that a command requires, including the commands nested in it. */
import type { Command, DecodedCommand } from '../../protocol/commands.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { decodeInner } from '../../protocol/transaction.ts'
import { decodeHeld } from '../locks/lock-codec.ts'
import { commandRow, internalCommands } from './command-table.ts'

const { exec, execRead, held, once } = internalCommands

/** The lowest cluster version at which the command may be executed. */
export function levelOf({ spec, args }: Command): number {
  const { code, level: own, aloneLevel = own } = spec
  if (code === held.code) return Math.max(own, innerLevel(decodeHeld(args).inner))
  if (code !== exec.code && code !== execRead.code && code !== once.code) return aloneLevel
  const inner = code === once.code ? [decodeOnce(args).command] : decodeInner(args)
  return inner.reduce((level, command) => Math.max(level, innerLevel(command)), own)
}

function innerLevel({ code, database, args }: DecodedCommand): number {
  const spec = commandRow(code)
  return Math.max(spec.level, levelOf({ spec, database, args }))
}
