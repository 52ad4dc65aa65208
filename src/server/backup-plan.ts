/** The plan for a node's scheduled backups and its backup root, derived from the current configuration. */
import { resolve } from 'node:path'
import type { BackupPlan } from '../api/backup-plan.ts'
import type { BackupRoot } from '../api/backup-root.ts'
import type { NodeSeams } from '../node/node-options.ts'
import type { BackupTarget } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { openDestination } from './backup-destination.ts'
import type { NodeConfig } from './config-settings.ts'
import { isS3Url } from './s3/s3-settings.ts'

/** The getter returns the same plan object until one of its settings changes. */
export function backupPlans(
  config: () => NodeConfig,
  seams: Pick<NodeSeams, 'disk' | 'clock' | 'random'>,
): () => BackupPlan | null {
  let known = ''
  let plan: BackupPlan | null = null
  return () => {
    const { backupTo, backupEvery, backupKeep, backupLog, backupKeyFile } = config()
    const present = JSON.stringify([backupTo, backupEvery, backupKeep, backupLog, backupKeyFile])
    if (present === known) return plan
    known = present
    const folder = isS3Url(backupTo) ? null : resolve(backupTo)
    const destination = folder ?? backupTo
    const keyFile = backupKeyFile || null
    const next = {
      destination,
      folder,
      open: (done: Callback<BackupTarget>) =>
        openDestination(destination, { ...seams, keyFile, mustExist: true }, done),
      everyMs: backupEvery,
      keep: backupKeep,
      log: backupLog,
    }
    plan = backupTo === '' ? null : next
    return plan
  }
}

/** Null if BACKUP DATABASE is disabled. */
export function backupRootOf(
  { backupRoot, backupKeyFile }: NodeConfig,
  seams: Pick<NodeSeams, 'disk' | 'clock' | 'random'>,
): BackupRoot | null {
  if (backupRoot === '') return null
  const options = { ...seams, keyFile: backupKeyFile || null, mustExist: true }
  return { path: resolve(backupRoot), open: (folder, done) => openDestination(folder, options, done) }
}
