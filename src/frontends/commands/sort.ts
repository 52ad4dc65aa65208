/** SORT: without STORE it is sent as the read SORT_RO. Inside a transaction it is a write, as in Redis. */
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import { commandKeys } from '../../protocol/command-keys.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'

const spec = must(commandTable.get('sort'), 'SORT')
const readSpec = must(commandTable.get('sort_ro'), 'SORT_RO')

export const sort: LocalCommand = {
  ...localCommand('sort', {
    summary: spec.summary,
    isForConnections: true,
    remote: { spec, finish: (reply) => reply },
  }),
  spec,
  run: (client, args) => {
    const isStored = commandKeys(spec, args).length > 1
    const command = { spec: isStored ? spec : readSpec, database: client.database, args }
    const refusal = checkCommand(command)
    if (refusal === null) client.execute(command)
    return refusal
  },
}
