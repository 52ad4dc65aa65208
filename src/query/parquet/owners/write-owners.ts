/** Writes the files of a batch of owners and replicates them to a majority. Owners fail independently. */

import type { FileFacts } from '../../../engine/tables/parquet/job-steps.ts'
import type { PeerId } from '../../../protocol/members.ts'
import type { Callback } from '../../../storage/disk.ts'
import type { JobHandle } from '../../../storage/jobs.ts'
import { inTurn, steps } from '../../../storage/steps.ts'
import { placeName } from '../file-frames.ts'
import type { FlushHost } from '../flush.ts'
import { fileName, ownerFolder } from '../paths.ts'
import { type EachWritten, WRITE_EACH_JOB, type WriteEachSpec } from '../writer/write-spec.ts'
import type { OwnerRead, OwnersRead } from './owner-reader.ts'
import type { OwnersMoment } from './owners-flush.ts'

/** The disk overhead of a small file, in addition to its rows. */
const FILE_BYTES = 4_096

export interface OwnersWriting {
  readonly moment: OwnersMoment
  readonly read: OwnersRead
  /** Returns false once the flush has been stopped. */
  readonly isCurrent: () => boolean
  /** Gets the handle of the worker job, and null when that has ended. */
  readonly hold: (handle: JobHandle | null) => void
}

export interface WrittenOwner {
  readonly read: OwnerRead
  /** Null if the owner had no rows to write, or writing failed. */
  readonly file: FileFacts | null
  /** The reason why the file could not be written. */
  readonly failure: string | null
}

interface Target extends WrittenOwner {
  readonly folder: string
  /** The local path. */
  path: string
  file: FileFacts | null
  failure: string | null
}

/** `holders` have all files. An error affects the whole batch, such as a full disk. */
export function writeOwners(
  host: FlushHost,
  writing: OwnersWriting,
  done: (written: readonly WrittenOwner[], holders: readonly PeerId[], error: Error | null) => void,
): void {
  const { archive } = writing.moment
  const targets = writing.read.owners.map((read): Target => {
    const folder = ownerFolder(archive.folder, read.owner.name)
    return { read, folder, path: '', file: null, failure: null }
  })
  const wanted = targets.filter(({ read }) => read.count > 0)
  let holders: readonly PeerId[] = []
  const spread = (next: Callback): void =>
    offer(host, writing, wanted, (all) => {
      holders = all
      next(null)
    })
  const all = [makeFolders, writeFiles].map((step) => (next: Callback) => step(host, writing, wanted, next))
  steps(wanted.length === 0 ? [] : [...all, spread], (error) => done(targets, holders, error))
}

function makeFolders({ root }: FlushHost, writing: OwnersWriting, targets: Target[], done: Callback): void {
  const { moment, read, isCurrent } = writing
  const make = (target: Target, next: Callback): void => {
    if (!isCurrent()) return next(null)
    root.folder(target.folder, (error, path) => {
      target.path = `${path}/${fileName(moment.file)}`
      target.failure = error?.message ?? null
      next(null)
    })
  }
  steps(
    [
      (next) => root.folder('', (error) => next(error)),
      (next) => root.room(read.size + targets.length * FILE_BYTES, next),
      (next) => inTurn(targets, make, next),
    ],
    done,
  )
}

function writeFiles(host: FlushHost, writing: OwnersWriting, targets: Target[], done: Callback): void {
  const { table, file: number } = writing.moment
  const whole = targets.filter(({ failure }) => failure === null)
  if (!writing.isCurrent() || whole.length === 0) return done(null)
  const files = whole.map(({ path, read: { chunks } }) => ({ path, chunks }))
  const spec: WriteEachSpec = { kind: WRITE_EACH_JOB, table, files }
  const handle = host.jobs.run(spec, (error, outcomes) => {
    writing.hold(null)
    if (error !== null) return done(error)
    const facts = { number, schemaVersion: table.version, createdMs: Math.floor(host.stampMs()) }
    for (const [i, outcome] of (outcomes as readonly EachWritten[]).entries()) {
      const target = whole[i] as Target
      if ('failure' in outcome) target.failure = outcome.failure
      else target.file = { ...outcome, ...facts }
    }
    done(null)
  })
  writing.hold(handle)
}

function offer(
  { offers, clock }: FlushHost,
  { moment, isCurrent }: OwnersWriting,
  targets: Target[],
  done: (holders: readonly PeerId[]) => void,
): void {
  const offered = targets.flatMap(({ folder, file }) => (file === null ? [] : [{ folder, file }]))
  if (!isCurrent() || offered.length === 0) return done([])
  offers.offer(offered, clock.monotonicMs(), (holders, error, missing) => {
    for (const target of targets) {
      if (!missing.has(placeName({ folder: target.folder, number: moment.file }))) continue
      target.file = null
      target.failure = error?.message ?? ''
    }
    done(holders)
  })
}
