/** Definition of `kvorum backup remove`, which deletes a former cluster's backups and archived log. */
import type { Command } from 'commander'
import { usageError } from '../exit.ts'
import { withExamples, withJson } from '../subcommand.ts'
import type { TargetOptions } from '../target.ts'
import type { BackupReadOptions } from './open-destination.ts'

interface Options extends BackupReadOptions, TargetOptions {
  readonly cluster?: string
  readonly yes?: boolean
}

export function addBackupRemove(backup: Command): void {
  const remove = backup
    .command('remove <place>')
    .description(
      'Remove all backups and the log of a former cluster, from which the one that runs was restored or recovered. ' +
        'Says first what that is, and asks.',
    )
    .option('--cluster <ID>', 'The first 8 digits of its id: the third part of the names of its backups.')
    .option('--key-file <FILE>', 'The key that backups there are encrypted with.')
    .option('-y, --yes', 'Do not ask.')
    .action(async (place: string, _options: Options, command: Command) => {
      const { cluster = '', keyFile = null, yes = false, ...server } = command.optsWithGlobals<Options>()
      if (!/^[0-9a-f]{8}$/.test(cluster))
        throw usageError('Say whose backups go', '--cluster 0123abcd, 8 digits of its id')
      const { removeFormer } = await import('./remove-former.ts')
      await removeFormer({ place, keyFile, former: cluster, isSure: yes, server })
    })
  withExamples(withJson(remove, 'cluster, and the backups that were removed'), [
    'kvorum -u redis://10.0.0.1 backup remove /backups/orders --cluster 0123abcd',
  ])
}
