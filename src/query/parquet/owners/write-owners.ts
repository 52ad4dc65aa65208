/** Writes the files of a batch of owners and replicates them to a majority. Owners fail independently. */

import type { ExportFileInfo } from '../../../engine/tables/parquet/job-steps.ts'
import type { PeerId } from '../../../protocol/members.ts'
import type { Callback } from '../../../storage/disk.ts'
import { eachInSeries, steps } from '../../../storage/steps.ts'
import { fileKey } from '../file-frames.ts'
import type { FlushHost, FlushLease, TableSnapshot } from '../flush.ts'
import { fileName, ownerDirectory } from '../paths.ts'
import { type EachWritten, WRITE_EACH_JOB, type WriteEachSpec } from '../writer/write-spec.ts'
import type { OwnerRead, OwnersRead } from './owner-reader.ts'

/** The disk overhead of a small file, in addition to its rows. */
const FILE_BYTES = 4_096

export interface OwnersWriteRequest {
  readonly snapshot: TableSnapshot
  readonly read: OwnersRead
  readonly lease: FlushLease
}

export interface WrittenOwner {
  readonly read: OwnerRead
  /** Null if the owner had no rows to write, or writing failed. */
  readonly file: ExportFileInfo | null
  /** The reason why the file could not be written. */
  readonly failure: string | null
}

interface OwnerFile extends WrittenOwner {
  readonly folder: string
  /** The local path. */
  path: string
  file: ExportFileInfo | null
  failure: string | null
}

/** `holders` have all files. An error affects the whole batch, such as a full disk. */
export function writeOwners(
  host: FlushHost,
  writing: OwnersWriteRequest,
  done: (written: readonly WrittenOwner[], holders: readonly PeerId[], error: Error | null) => void,
): void {
  const { archive } = writing.snapshot
  const targets = writing.read.owners.map((read): OwnerFile => {
    const folder = ownerDirectory(archive.folder, read.owner.name)
    return { read, folder, path: '', file: null, failure: null }
  })
  const nonEmpty = targets.filter(({ read }) => read.count > 0)
  let holders: readonly PeerId[] = []
  const replicate = (next: Callback): void =>
    offer(host, writing, nonEmpty, (all) => {
      holders = all
      next(null)
    })
  const all = [makeDirectories, writeFiles].map(
    (step) => (next: Callback) => step(host, writing, nonEmpty, next),
  )
  steps(nonEmpty.length === 0 ? [] : [...all, replicate], (error) => done(targets, holders, error))
}

function makeDirectories(
  { root }: FlushHost,
  writing: OwnersWriteRequest,
  targets: OwnerFile[],
  done: Callback,
): void {
  const { snapshot, read, lease } = writing
  const make = (target: OwnerFile, next: Callback): void => {
    if (lease.job === null) return next(null)
    root.folder(target.folder, (error, path) => {
      target.path = `${path}/${fileName(snapshot.file)}`
      target.failure = error?.message ?? null
      next(null)
    })
  }
  steps(
    [
      (next) => root.folder('', (error) => next(error)),
      (next) => root.checkFreeSpace(read.size + targets.length * FILE_BYTES, next),
      (next) => eachInSeries(targets, make, next),
    ],
    done,
  )
}

function writeFiles(
  host: FlushHost,
  writing: OwnersWriteRequest,
  targets: OwnerFile[],
  done: Callback,
): void {
  const { table, file: number } = writing.snapshot
  const healthy = targets.filter(({ failure }) => failure === null)
  if (writing.lease.job === null || healthy.length === 0) return done(null)
  const files = healthy.map(({ path, read: { chunks } }) => ({ path, chunks }))
  const spec: WriteEachSpec = { kind: WRITE_EACH_JOB, table, files }
  writing.lease.write(spec, (error, outcomes) => {
    if (error !== null) return done(error)
    const facts = { number, schemaVersion: table.version, createdMs: Math.floor(host.stampMs()) }
    for (const [i, outcome] of (outcomes as readonly EachWritten[]).entries()) {
      const target = healthy[i] as OwnerFile
      if ('failure' in outcome) target.failure = outcome.failure
      else target.file = { ...outcome, ...facts }
    }
    done(null)
  })
}

function offer(
  { offers, clock }: FlushHost,
  { snapshot, lease }: OwnersWriteRequest,
  targets: OwnerFile[],
  done: (holders: readonly PeerId[]) => void,
): void {
  const offered = targets.flatMap(({ folder, file }) => (file === null ? [] : [{ folder, file }]))
  if (lease.job === null || offered.length === 0) return done([])
  offers.offer(offered, clock.monotonicMs(), (holders, error, missing) => {
    for (const target of targets) {
      if (!missing.has(fileKey({ folder: target.folder, number: snapshot.file }))) continue
      target.file = null
      target.failure = error?.message ?? ''
    }
    done(holders)
  })
}
