/** RANDOMKEY: the frontend draws a random position, and the executor reads the key there like any other read. */
import { randomInt } from 'node:crypto'
import { commandTable } from '../../engine/commands/command-table.ts'
import { encodeRandomStart } from '../../engine/values/any/scan.ts'
import { must } from '../../lib/assert.ts'
import { localCommand, type RemotePart } from '../local-command.ts'

const DRAWS = 2 ** 32
const spec = must(commandTable.get('randomkey'), 'RANDOMKEY')

const remote: RemotePart = {
  spec,
  prepare: ({ session }, _args, { executor }, database) => {
    const { key, rows } = executor.randomKeyRange(database, randomInt(DRAWS) / DRAWS, session.shard)
    return [encodeRandomStart(key, rows, randomInt(DRAWS))]
  },
  finish: (reply) => reply,
}

export const randomkey = localCommand('randomkey', {
  ...spec,
  // The frontend supplies the position argument.
  syntax: '',
  arity: 1,
  flags: ['readonly'],
  remote,
  run: (client, args, frontend) => {
    const { database } = client
    client.execute({ spec, database, args: remote.prepare?.(client, args, frontend, database) ?? args })
    return null
  },
})
