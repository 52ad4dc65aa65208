/** Definition of `kvorum recover` (unsafe recovery), which makes a new cluster from one surviving member. */

import { resolve } from 'node:path'
import type { Command } from 'commander'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { usageError } from '../exit.ts'
import { withExamples, withJson } from '../subcommand.ts'
import { skipOption } from './skip-flag.ts'

interface Options {
  readonly data?: string
  readonly yes?: boolean
  readonly skip?: readonly LogPosition[]
}

export function addRecoverCommand(program: Command): void {
  const recover = program
    .command('recover')
    .description(
      'Create a new cluster from one stopped node (disaster recovery). Use this when a majority of the members is ' +
        'permanently lost, or when a log entry crashes every node. Keeps all data on the node except the commands ' +
        'given with --skip. Shows what it will do and asks for confirmation.',
    )
    .option('--data <DIR>', 'Data directory of the surviving node.')
    .addOption(skipOption(true))
    .option('-y, --yes', 'Do not ask for confirmation.')
    .action(async ({ data = '', yes = false, skip = [] }: Options) => {
      if (data === '') throw usageError('The data directory of the surviving node is required', '--data DIR')
      // Imported lazily, so that other subcommands do not load the server code.
      const { recoverNode } = await import('./recover-node.ts')
      await recoverNode(resolve(data), yes, skip)
    })
  withExamples(withJson(recover, 'Print the new cluster ID and its last log entry as JSON.'), [
    'kvorum recover --data /var/lib/kvorum/data',
    'kvorum recover --data /var/lib/kvorum/data --skip 4711:3     skip the command that crashes the nodes',
    'kvorum inspect /var/lib/kvorum/data     compare survivors first: choose the last entry with the highest term, then number',
  ])
}
