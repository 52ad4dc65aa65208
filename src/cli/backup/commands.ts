/** Definitions of `kvorum backup`, which takes a backup, and of its subcommands `list`, `verify` and `remove`. */

import type { Command } from 'commander'
import { usageError } from '../exit.ts'
import { isTimeoutGiven, targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import type { TargetOptions } from '../target.ts'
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

function addBackupList(backup: Command): void {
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

function addBackupVerify(backup: Command): void {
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

interface RemoveOptions extends BackupReadOptions, TargetOptions {
  readonly cluster?: string
  readonly yes?: boolean
}

function addBackupRemove(backup: Command): void {
  const remove = backup
    .command('remove <place>')
    .description(
      'Remove all backups and the log of a former cluster, from which the one that runs was restored or recovered. ' +
        'Says first what that is, and asks.',
    )
    .option('--cluster <ID>', 'The first 8 digits of its id: the third part of the names of its backups.')
    .option('--key-file <FILE>', 'The key that backups there are encrypted with.')
    .option('-y, --yes', 'Do not ask.')
    .action(async (destination: string, _options: RemoveOptions, command: Command) => {
      const {
        cluster = '',
        keyFile = null,
        yes = false,
        ...server
      } = command.optsWithGlobals<RemoveOptions>()
      if (!/^[0-9a-f]{8}$/.test(cluster))
        throw usageError('Say whose backups go', '--cluster 0123abcd, 8 digits of its id')
      const { removeFormer } = await import('./remove-former.ts')
      await removeFormer({ destination, keyFile, former: cluster, isSure: yes, server })
    })
  withExamples(withJson(remove, 'cluster, and the backups that were removed'), [
    'kvorum -u redis://10.0.0.1 backup remove /backups/orders --cluster 0123abcd',
  ])
}
