/** Names of users' archives. Each attempt has its own, so a deposed leader never overwrites a valid archive. */

import type { TableJob } from '../../engine/tables/maintenance/definitions.ts'
import type { ExportFileRef } from '../file-frames.ts'
import { ARCHIVES_FOLDER } from '../paths.ts'

/** A job fails after this many attempts. */
export const ATTEMPTS_MAX = 8
const ARCHIVE = /^(\d{1,16})\.zip(\.tmp)?$/

/** The archive of the job's latest attempt. */
export function archiveOf({ number, file }: Pick<TableJob, 'number' | 'file'>): ExportFileRef {
  return { folder: ARCHIVES_FOLDER, number: number * ATTEMPTS_MAX + file }
}

/** The job and attempt of a finished or temporary archive; null for any other name. */
export function parseArchiveName(name: string): { readonly job: number; readonly attempt: number } | null {
  const number = Number(ARCHIVE.exec(name)?.[1])
  return Number.isNaN(number)
    ? null
    : { job: Math.floor(number / ATTEMPTS_MAX), attempt: number % ATTEMPTS_MAX }
}
