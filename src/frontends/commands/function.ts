/**
 * FUNCTION on a cluster that has not reached FUNCTIONS_LEVEL. It has no libraries, and the executor rejects the writes
 * that would remove them. Applications send those at startup, so they get the answer for an empty set.
 */
import { commandTable } from '../../engine/commands/command-table.ts'
import { refuseFlushOptions } from '../../engine/functions/commands.ts'
import { must } from '../../lib/assert.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import { FUNCTIONS_LEVEL } from '../../protocol/cluster-versions.ts'
import { errorReply, isErrorReply, OK_REPLY } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { blockUntilReply, type LocalCommand, localCommand } from '../local-command.ts'
import type { QueuedCommand } from '../resp/transaction.ts'

const STATS = { spec: must(commandTable.get('function|stats'), 'FUNCTION STATS'), database: 0, args: [] }
const NEED_FUNCTIONS = new Set(['fcall', 'fcall_ro', 'function|load', 'function|restore'])

function removing(name: string, withoutLibraries: (args: readonly Buffer[]) => Buffer): LocalCommand {
  const spec = must(commandTable.get(name), name)
  return {
    ...localCommand(name, { summary: spec.summary, remote: { spec, finish: (reply) => reply } }),
    spec,
    run: (client, args, { executor }) => {
      const command = { spec, database: client.database, args: [...args] }
      const refusal = checkCommand(command)
      if (refusal !== null) return refusal
      const hasFunctions = (): boolean => executor.position().engineLevel >= FUNCTIONS_LEVEL
      if (hasFunctions()) {
        client.execute(command)
        return null
      }
      // This node may only be lagging. After a read it knows the version of the cluster.
      const answer = blockUntilReply(client)
      client.ask(STATS, (reply) => {
        if (isErrorReply(reply)) answer(reply)
        else if (hasFunctions()) client.ask(command, answer)
        else answer(withoutLibraries(command.args))
      })
      return null
    },
  }
}

export const functions = localCommand('function', {
  group: 'scripting',
  since: '7.0.0',
  flags: [],
  categories: ['@slow'],
  summary: 'A container for function commands.',
  subcommands: [
    removing('function|flush', (args) => refuseFlushOptions(args) ?? OK_REPLY),
    removing('function|delete', () => errorReply('ERR Library not found')),
  ],
})

/**
 * Older nodes could not apply a transaction that contains FUNCTION. So these commands become local ones, which run
 * after the others, unless one of the others needs functions too.
 */
export function withLocalFunctions(
  queued: readonly QueuedCommand[],
  { executor }: FrontendContext,
): readonly QueuedCommand[] {
  if (executor.position().engineLevel >= FUNCTIONS_LEVEL) return queued
  if (queued.some(({ entry }) => NEED_FUNCTIONS.has(entry.spec.name))) return queued
  return queued.map(({ entry, args }) => {
    const { spec } = entry
    if (!spec.name.startsWith('function|')) return { entry, args }
    const execute: LocalCommand['run'] = (client) => {
      client.execute({ spec, database: client.database, args })
      return null
    }
    const local = localCommand(spec.name, { summary: spec.summary, run: entry.local?.run ?? execute })
    return { entry: { ...entry, local }, args }
  })
}
