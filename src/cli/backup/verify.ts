/** Implementation of `kvorum backup verify`. Text read from files is escaped before it is printed. */

import { bytesText } from '../../lib/bytes-text.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { counted } from '../../lib/counted.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import {
  type BackupDamage,
  type BackupVerification,
  verifyBackups,
} from '../../storage/backup/verify-backups.ts'
import { note, print } from '../exit.ts'
import { fromCallback } from '../from-callback.ts'
import { ProgressBar } from '../progress.ts'
import { type BackupReadOptions, type OpenedDestination, openForReading } from './open-destination.ts'

export async function runVerify(text: string, options: BackupReadOptions): Promise<void> {
  const opened = await openForReading(text, options.keyFile ?? null)
  const verified = await verify(opened)
  const { backups, damages, more } = verified
  const { location } = opened.target
  if (options.json === true)
    print(JSON.stringify({ place: location, whole: damages.length === 0, ...verified }, null, 2))
  else for (const damage of damages) print(visibleText(describe(damage)))
  if (damages.length === 0) {
    if (options.json !== true) print(summary(location, verified))
    return
  }
  process.exitCode = exitCodes.failed
  if (options.json === true) return
  const bad = new Set(damages.flatMap((damage) => damage.backups)).size
  note(
    `Found ${counted(damages.length + more, 'problem')}; ${bad} of ${counted(backups.length, 'backup')} cannot be ` +
      'restored. If you delete a damaged SSTable, the next backup copies it again, provided that the cluster still has it.',
  )
}

async function verify({ target, id }: OpenedDestination): Promise<BackupVerification> {
  const bar = new ProgressBar('Checking')
  const onProgress = (read: number, total: number): void => bar.show(read, total)
  try {
    const verified = await fromCallback<BackupVerification>((done) =>
      verifyBackups({ target, id, onProgress }, done),
    )
    if (verified.backups.length > 0 || verified.logPieces > 0) return verified
    throw new CliError(exitCodes.failed, `There are no backups in ${visibleText(target.location)}`)
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') throw error
    throw usageError(`There is no backup ${id} in ${visibleText(target.location)}`)
  } finally {
    bar.clear()
  }
}

function describe({ file, offset, what, backups }: BackupDamage): string {
  const needed = backups.length === 0 ? '' : `; needed by ${backups.join(', ')}`
  return `✗ ${file} at offset ${offset}: ${what}${needed}`
}

function summary(
  destination: string,
  { backups, tables, logTails, logPieces, bytes }: BackupVerification,
): string {
  const tails = logTails === undefined ? '' : ` and ${counted(logTails, 'log tail')}`
  const log = logPieces === 0 ? '' : ` and ${counted(logPieces, 'log segment')}`
  const files = `${counted(tables, 'SSTable')}${tails}${log}`
  const parts = `${counted(backups.length, 'backup')} with ${files}, ${bytesText(bytes)}`
  return `${visibleText(destination)}: ${parts}. No problems found.`
}
