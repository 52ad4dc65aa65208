/** Definition of `kvorum backup`, which takes a backup. Its subcommands work on existing backups. */

import type { Command } from 'commander'
import { usageError } from '../exit.ts'
import { isTimeoutGiven, targetOf, wholeNumber, withExamples } from '../subcommand.ts'
import { addBackupList } from './list-command.ts'
import { addBackupRemove } from './remove-command.ts'
import { addBackupVerify } from './verify-command.ts'

/** A node with a large memtable flushes it to disk before it replies. */
const DEFAULT_TIMEOUT_MS = 90_000

interface Options {
  readonly to?: string
  readonly keyFile?: string
  readonly keep?: number
  readonly json?: boolean
}

export function addBackupCommands(program: Command): void {
  const backup = program
    .command('backup')
    .description('Copy all keys and tables, as they are at one moment, from a running node to a place.')
    .option(
      '--to <PLACE>',
      'A folder, made when it is not there, or s3://BUCKET/PREFIX. Later backups copy only what is new.',
    )
    .option('--key-file <FILE>', 'Encrypt, with the key in this file; whoever restores needs it.')
    .option('--keep <N>', 'Then remove older ones of this cluster but for N.', wholeNumber(1))
    .option('--json', 'Print JSON.')
    .action(take)
  addBackupList(backup)
  addBackupVerify(backup)
  addBackupRemove(backup)
  withExamples(backup, [
    'kvorum backup --to /backups/orders',
    'kvorum -u redis://10.0.0.1 -u redis://10.0.0.2 backup --to /backups/orders --keep 24',
    'kvorum backup --to s3://company-backups/orders --key-file ./backup.key',
  ])
}

async function take(options: Options, command: Command): Promise<void> {
  const { to = '', keyFile = null, keep = null, json = false } = options
  if (to === '') throw usageError('Say where the backup goes', 'kvorum backup --to FOLDER')
  const target = targetOf(command)
  const { runBackup } = await import('./take.ts')
  const server = isTimeoutGiven(command) ? target : { ...target, timeout: DEFAULT_TIMEOUT_MS }
  await runBackup(server, { to, keyFile, keep, isJson: json })
}
