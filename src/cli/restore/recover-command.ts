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
      'Make a new cluster from one stopped node, when most of its cluster is lost for good or a log entry crashes ' +
        'every node. Keeps everything the node has, except what --skip names. Describes that first, and asks.',
    )
    .option('--data <DIR>', 'The data folder of the node.')
    .addOption(skipOption())
    .option('-y, --yes', 'Do not ask.')
    .action(async ({ data = '', yes = false, skip = [] }: Options) => {
      if (data === '') throw usageError('Say which node is left', '--data DIR')
      // Imported lazily, so that other subcommands do not load the server code.
      const { recoverNode } = await import('./recover-node.ts')
      await recoverNode(resolve(data), yes, skip)
    })
  withExamples(withJson(recover, 'the new cluster, and what it holds'), [
    'kvorum recover --data /var/lib/kvorum/data',
    'kvorum recover --data /var/lib/kvorum/data --skip 4711:3     without the command that crashes the nodes',
    'kvorum inspect /var/lib/kvorum/data     which of several has most: the highest term of the last entry, then its number',
  ])
}
