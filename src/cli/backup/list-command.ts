/** Definition of `kvorum backup list`, which lists backups and the extent of the archived log. */
import type { Command } from 'commander'
import { withExamples } from '../subcommand.ts'
import type { BackupReadOptions } from './open-destination.ts'

export function addBackupList(backup: Command): void {
  const list = backup
    .command('list <place>')
    .description(
      'List the backups in a folder or in s3://BUCKET/PREFIX, the newest last. Exit status 1 when one of them ' +
        'cannot be read.',
    )
    .option('--key-file <FILE>', 'The key that they are encrypted with.')
    .option('--json', 'Print JSON.')
    .action(async (destination: string, _options: BackupReadOptions, command: Command) => {
      const { runList } = await import('./list.ts')
      await runList(destination, command.optsWithGlobals<BackupReadOptions>())
    })
  withExamples(list, ['kvorum backup list /backups/orders', 'kvorum backup list /backups/orders --json'])
}
