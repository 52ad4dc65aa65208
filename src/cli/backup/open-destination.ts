/** Opens the backup destination named on the command line, and turns failures into usage errors. */
import { existsSync, statSync } from 'node:fs'
import type { Clock } from '../../lib/clock.ts'
import { usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import { openDestination, parseBackupName } from '../../server/backup-destination.ts'
import { isS3Url } from '../../server/s3/s3-settings.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealDisk } from '../../server/seams/real-disk.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import type { BackupTarget } from '../../storage/backup/types.ts'
import { fromCallback } from '../from-callback.ts'

export interface BackupReadOptions {
  readonly keyFile?: string
  readonly json?: boolean
}

export interface OpenedDestination {
  readonly target: BackupTarget
  /** The backup that was named, or null for all. */
  readonly id: string | null
}

/** The destination need not exist yet: the first write creates it. */
export async function openForWriting(
  destination: string,
  keyFile: string | null,
  clock: Clock,
): Promise<BackupTarget> {
  const options = { disk: new RealDisk(), clock, random: new RealRandom(), keyFile }
  try {
    return await fromCallback<BackupTarget>((done) => openDestination(destination, options, done))
  } catch (error) {
    throw usageError(visibleText(error instanceof Error ? error.message : String(error)))
  }
}

/** `text` is 'DESTINATION' or 'DESTINATION/<id>.backup'. The destination must exist. */
export async function openForReading(text: string, keyFile: string | null): Promise<OpenedDestination> {
  const { destination, id } = parseBackupName(text)
  const target = await openForWriting(destination, keyFile, new RealClock())
  const path = target.location
  if (!isS3Url(destination) && !existsSync(path))
    throw usageError(`Directory ${visibleText(path)} does not exist`)
  if (!isS3Url(destination) && !statSync(path).isDirectory())
    throw usageError(`${visibleText(path)} is not a directory`)
  return { target, id }
}
