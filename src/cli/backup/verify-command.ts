/** Definition of `kvorum backup verify`, which checks the integrity of backups. */
import type { Command } from 'commander'
import { withExamples } from '../subcommand.ts'
import type { BackupReadOptions } from './open-destination.ts'

export function addBackupVerify(backup: Command): void {
  const verify = backup
    .command('verify <place>')
    .description(
      'Read every byte of the backups in a folder or in s3://BUCKET/PREFIX, or of one of them, and tell everything ' +
        'that is damaged or missing, by file and offset. Exit status 1 when there is something.',
    )
    .option('--key-file <FILE>', 'The key that they are encrypted with.')
    .option('--json', 'Print JSON.')
    .action(async (destination: string, _options: BackupReadOptions, command: Command) => {
      const { runVerify } = await import('./verify.ts')
      await runVerify(destination, command.optsWithGlobals<BackupReadOptions>())
    })
  withExamples(verify, [
    'kvorum backup verify /backups/orders',
    'kvorum backup verify /backups/orders/20261224T011500Z-48211-0123abcd-9e2f41c7.backup',
  ])
}
