/**
 * FUNCTION on a cluster that has not reached FUNCTIONS_LEVEL. It has no libraries, and the executor rejects the writes
 * that would remove them. Applications send those at startup, so they get the answer for an empty set.
 */
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import { errorCodeReply, errorReply, OK_REPLY } from '../../protocol/reply.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'

const UPGRADING = errorCodeReply('UPGRADING')

function removing(name: string, withoutLibraries: Buffer): LocalCommand {
  const spec = must(commandTable.get(name), name)
  return {
    ...localCommand(name, { summary: spec.summary, remote: { spec, finish: (reply) => reply } }),
    spec,
    run: (client, args) => {
      const command = { spec, database: client.database, args: [...args] }
      const refusal = checkCommand(command)
      if (refusal !== null) return refusal
      const slot = client.deferReply()
      client.ask(command, (reply) => slot.answer(reply.equals(UPGRADING) ? withoutLibraries : reply))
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
    removing('function|flush', OK_REPLY),
    removing('function|delete', errorReply('ERR Library not found')),
  ],
})
