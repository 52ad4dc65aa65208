/** Definitions of `kvorum backup`, which takes a backup, and of its subcommands `list`, `verify` and `remove`. */

import type { Command } from 'commander'
import { usageError } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { isTimeoutGiven, targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import type { BackupReadOptions } from './open-destination.ts'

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
    .description('Back up a consistent snapshot of all keys and tables from a running node.')
    .option(
      '--to <DESTINATION>',
      'Backup destination: a directory (created if needed) or s3://BUCKET/PREFIX. Later backups copy only new files.',
    )
    .option(
      '--key-file <FILE>',
      'Encrypt the backup with the key in this file. You need the same key to restore it.',
    )
    .option(
      '--keep <N>',
      'After the backup, keep the N newest backups of this cluster and delete the rest.',
      wholeNumber(1),
    )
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
  if (to === '') throw usageError('No backup destination was given', 'kvorum backup --to DIR')
  const target = targetOf(command)
  const { runBackup } = await import('./take.ts')
  const server = isTimeoutGiven(command) ? target : { ...target, timeout: DEFAULT_TIMEOUT_MS }
  await runBackup(server, { to, keyFile, keep, isJson: json })
}

function addBackupList(backup: Command): void {
  const list = backup
    .command('list <destination>')
    .description(
      'List the backups in a directory or in s3://BUCKET/PREFIX, oldest first. Exits with status 1 if a backup ' +
        'cannot be read.',
    )
    .option('--key-file <FILE>', 'File with the key that the backups are encrypted with.')
    .option('--json', 'Print JSON.')
    .action(async (destination: string, _options: BackupReadOptions, command: Command) => {
      const { runList } = await import('./list.ts')
      await runList(destination, command.optsWithGlobals<BackupReadOptions>())
    })
  withExamples(list, ['kvorum backup list /backups/orders', 'kvorum backup list /backups/orders --json'])
}

function addBackupVerify(backup: Command): void {
  const verify = backup
    .command('verify <destination>')
    .description(
      'Check one backup, or all backups in a directory or in s3://BUCKET/PREFIX, by reading every byte. Reports ' +
        'damaged and missing data by file and offset, and exits with status 1 if there is any.',
    )
    .option('--key-file <FILE>', 'File with the key that the backups are encrypted with.')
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

interface RemoveOptions extends BackupReadOptions, TargetOptions {
  readonly cluster?: string
  readonly yes?: boolean
}

function addBackupRemove(backup: Command): void {
  const remove = backup
    .command('remove <destination>')
    .description(
      'Delete all backups and the archived log of an old cluster, for example after a restore or recovery has ' +
        'replaced it. Shows what will be deleted and asks for confirmation.',
    )
    .option(
      '--cluster <ID>',
      'First 8 digits of the old cluster ID. They are the third part of its backup names.',
    )
    .option('--key-file <FILE>', 'File with the key that the backups are encrypted with.')
    .option('-y, --yes', 'Do not ask for confirmation.')
    .action(async (destination: string, _options: RemoveOptions, command: Command) => {
      const {
        cluster = '',
        keyFile = null,
        yes = false,
        ...server
      } = command.optsWithGlobals<RemoveOptions>()
      if (!/^[0-9a-f]{8}$/.test(cluster))
        throw usageError(
          '--cluster must be the first 8 hexadecimal digits of a cluster ID',
          '--cluster 0123abcd',
        )
      const { removeFormer } = await import('./remove-former.ts')
      await removeFormer({ destination, keyFile, former: cluster, isSure: yes, server })
    })
  withExamples(withJson(remove, 'Print the cluster ID and the deleted backups as JSON.'), [
    'kvorum -u redis://10.0.0.1 backup remove /backups/orders --cluster 0123abcd',
  ])
}
