/**
 * User exports: the replicated state of EXPORT USER DATA. An export is a task whose record also describes its ZIP
 * archive. Nodes keep exactly the archives that these records describe, so removing a record removes the file.
 */

import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import { limits } from '../../../protocol/limits.ts'
import { integerReply } from '../../../protocol/reply.ts'
import { accountOf } from '../../accounts/account.ts'
import { internalCommand } from '../../commands/command.ts'
import { MAINTENANCE_LEVEL } from '../../history/versions.ts'
import { isUnfinished, jobId, type TableJob, type UserArchive } from './definitions.ts'
import type { MaintenanceState } from './maintenance-state.ts'

/** The replies of beginUserExport that are not a job's number. */
export const USER_LIMIT_REPLY = -1
export const CLUSTER_LIMIT_REPLY = -2

const EVICTED = 'Removed early to make room for a smaller export: export again'

/** An archive that is on a majority of the nodes, namely `holders`. */
export interface FinishedExport {
  readonly job: number
  readonly attempt: number
  readonly archive: UserArchive
  readonly message: string
  readonly holders: readonly string[]
}

/** A queued export of the same owner is reused, because it will read the state when it starts. */
const beginUserExport = internalCommand(91, 'internal|export', {
  syntax: 'owner:string',
  does: 'write',
  level: MAINTENANCE_LEVEL,
  summary: "Queues an export of one user's data.",
  execute: ({ tables: { maintenance }, stampMs }, args) => {
    const owner = String(args[0])
    const all = maintenance.userExports
    const own = all.filter((job) => job.owner === owner)
    const queued = own.find(({ state }) => state === 'queued')
    if (queued !== undefined) return integerReply(queued.number)
    if (own.length >= limits.userExports) return integerReply(USER_LIMIT_REPLY)
    if (all.length >= limits.clusterExports) {
      // Otherwise a few users could fill the list with jobs that have failed or were replaced.
      const spent = all.find((job) => !isUnfinished(job) && job.archive === null)
      if (spent === undefined) return integerReply(CLUSTER_LIMIT_REPLY)
      maintenance.removeUserExport(spent.number)
    }
    const noTable = { tableId: 0, namespace: '', table: '', folder: '' }
    const job = maintenance.addJob({ ...noTable, kind: 'user_export', state: 'queued', owner }, stampMs)
    const parameters = JSON.stringify({ user_id: accountOf(owner).name, export_id: jobId(job) })
    maintenance.putJob({ ...job, parameters }, stampMs)
    return integerReply(job.number)
  },
})

/**
 * Replies 1, or 0 if the attempt has lost its job. The archive replaces the owner's previous one, and must be no larger
 * than `roomFor` allowed during the attempt.
 */
const finishUserExport = internalCommand(92, 'internal|export-done', {
  syntax: 'export:string',
  does: 'write',
  isNeverRefused: true,
  level: MAINTENANCE_LEVEL,
  summary: "Completes an export of one user's data.",
  execute: ({ tables: { maintenance }, sharding, stampMs }, args) => {
    const { job: number, attempt, ...outcome } = decodeFinishedExport(args[0] as Buffer)
    const job = maintenance.job(number)
    if (job?.state !== 'running' || job.file !== attempt) return integerReply(0)
    for (const older of maintenance.userExports) {
      if (older.owner === job.owner && older.archive !== null)
        maintenance.putJob({ ...older, archive: null, message: `Replaced by ${jobId(job)}` }, stampMs)
    }
    const { freeBytes, largest } = spaceOfOthers(maintenance, job.owner, sharding.count)
    if (outcome.archive.bytes > freeBytes && largest !== undefined)
      maintenance.putJob({ ...largest, archive: null, message: EVICTED }, stampMs)
    maintenance.putJob({ ...job, ...outcome, state: 'completed' }, stampMs)
    return integerReply(1)
  },
})

const expireUserExports = internalCommand(93, 'internal|export-expire', {
  syntax: '',
  does: 'write',
  isNeverRefused: true,
  level: MAINTENANCE_LEVEL,
  summary: 'Removes the exports of user data that have expired.',
  execute: ({ tables: { maintenance }, stampMs }) =>
    integerReply(removeUserExports(maintenance, (job) => isExpired(job, stampMs))),
})

export const userExportCommands = { beginUserExport, finishUserExport, expireUserExports }

/**
 * The most bytes that a new archive of this owner may have. When space runs out, it evicts the largest archive, but
 * never a smaller one than itself. Large exports therefore can neither block nor remove small ones.
 */
export function roomFor(
  maintenance: Pick<MaintenanceState, 'userExports'>,
  owner: string,
  shards: number,
): number {
  const { freeBytes, largest } = spaceOfOthers(maintenance, owner, shards)
  return Math.max(freeBytes, bytesOf(largest) - 1)
}

/** The space that the archives of other owners leave, and the oldest among the largest of them. */
function spaceOfOthers(
  { userExports }: Pick<MaintenanceState, 'userExports'>,
  owner: string,
  shards: number,
): { readonly freeBytes: number; readonly largest: TableJob | undefined } {
  const others = userExports.filter((job) => job.owner !== owner && job.archive !== null)
  const [largest] = others.toSorted((a, b) => bytesOf(b) - bytesOf(a))
  const total = limits.clusterExportBytes
  // Shards divide the space equally, but each has room for one archive of the largest size.
  const share = shards === 0 ? total : Math.max(Math.floor(total / shards), limits.userExportBytes)
  return { freeBytes: others.reduce((left, job) => left - bytesOf(job), share), largest }
}

function bytesOf(job: TableJob | undefined): number {
  return job?.archive?.bytes ?? 0
}

export function isExpired(job: TableJob, nowMs: number): boolean {
  return !isUnfinished(job) && job.finishedMs + limits.userExportMs <= nowMs
}

/** Returns how many it has removed. An attempt that is running finds its job gone. */
export function removeUserExports(maintenance: MaintenanceState, isDue: (job: TableJob) => boolean): number {
  const due = maintenance.userExports.filter(isDue)
  for (const { number } of due) maintenance.removeUserExport(number)
  return due.length
}

export function encodeFinishedExport({ job, attempt, archive, message, holders }: FinishedExport): Buffer {
  const writer = new ByteWriter()
  for (const number of [job, attempt, archive.bytes, archive.checksum]) writer.u64(number)
  writer.text(message)
  writer.list(holders, (holder) => writer.text(holder))
  return writer.finish()
}

function decodeFinishedExport(bytes: Buffer): FinishedExport {
  const reader = new ByteReader(bytes)
  return {
    job: reader.u64(),
    attempt: reader.u64(),
    archive: { bytes: reader.u64(), checksum: reader.u64() },
    message: reader.text(),
    holders: reader.list(() => reader.text()),
  }
}
