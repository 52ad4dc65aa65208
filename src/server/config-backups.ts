/** Validation of the settings for scheduled backups. */
import { relative, resolve, sep } from 'node:path'
import type { NodeConfig } from './config-settings.ts'
import { isS3Place } from './s3/s3-settings.ts'

const OTHERS = ['backupEvery', 'backupKeep', 'backupLog', 'backupKeyFile'] as const

export function checkBackups({ backupTo, data }: NodeConfig, problems: string[]): void {
  if (backupTo === '' || isS3Place(backupTo)) return
  const way = relative(resolve(data), resolve(backupTo))
  if (way === '..' || way.startsWith(`..${sep}`)) return
  problems.push(
    `Cannot use '${backupTo}' for --backup-to: it lies in the data folder ${data}, and whatever destroys that would ` +
      'destroy the backups, too. Take a folder on another disk or machine',
  )
}

/** `nameOf` returns a setting's name as the user wrote it. */
export function unusedBackupSettings(
  config: NodeConfig,
  nameOf: (name: (typeof OTHERS)[number]) => string | undefined,
): string[] {
  if (config.backupTo !== '') return []
  const unused = OTHERS.flatMap((name) => nameOf(name) ?? [])
  return unused.length === 0
    ? []
    : [`No backups are made without --backup-to: ${unused.join(', ')} has no effect`]
}
