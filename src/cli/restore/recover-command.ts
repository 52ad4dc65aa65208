/** Definition of `kvorum recover` (unsafe recovery), which makes a new cluster from one surviving member. */

import { resolve } from 'node:path'
import type { Command } from 'commander'
import { SHARDS_MAX } from '../../protocol/shards.ts'
import { usageError } from '../../remote/cli-error.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { wholeNumber, withExamples, withJson } from '../subcommand.ts'
import { skipOption } from './skip-flag.ts'

interface Options {
  readonly data?: readonly string[]
  readonly shard?: number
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
    .option(
      '--data <DIR>',
      'Data directory of the surviving node. With shards, repeat it for other survivors: the first directory gets the best replica of every group.',
      (folder: string, earlier: readonly string[] = []) => [...earlier, folder],
    )
    .option(
      '--shard <NUMBER>',
      'Recover only this shard, and keep the cluster. First remove the lost nodes with kvorum node remove --allow-quorum-loss, and then stop the survivor.',
      wholeNumber(1, SHARDS_MAX),
    )
    .addOption(skipOption(true))
    .option('-y, --yes', 'Do not ask for confirmation.')
    .action(async ({ data = [], shard, yes = false, skip = [] }: Options) => {
      const [folder, ...others] = new Set(data.map((path) => resolve(path)))
      if (folder === undefined || data.includes(''))
        throw usageError('The data directory of the surviving node is required', '--data DIR')
      if (shard !== undefined && others.length + skip.length > 0)
        throw usageError('--shard takes one data directory, and cannot be used with --skip')
      // Imported lazily, so that other subcommands do not load the server code.
      const { recoverNode, recoverShard } = await import('./recover-node.ts')
      await (shard === undefined ? recoverNode(folder, others, yes, skip) : recoverShard(folder, shard, yes))
    })
  withExamples(withJson(recover, 'Print the new cluster ID and its last log entry as JSON.'), [
    'kvorum recover --data /var/lib/kvorum/data',
    'kvorum recover --data /var/lib/kvorum/data --skip 4711:3     skip the command that crashes the nodes',
    'kvorum recover --data /var/lib/kvorum/data --data /mnt/n4     combine the shards of two survivors',
    'kvorum recover --data /var/lib/kvorum/data --shard 3     recover one shard of a running cluster',
    'kvorum inspect /var/lib/kvorum/data     compare survivors first: choose the last entry with the highest term, then number',
  ])
}
