/**
 * Brings one folder of this node in line with the replicated state: removes files that no table has, fetches those that
 * are missing, and writes manifest.json. A file goes only when its number was given out and it is neither entered nor
 * being written (Q17): what a node that lags behind, or one that shares the folder, does not know yet, stays. Behind a
 * link that leads out of the storage nothing is removed.
 */

import type { FileFacts } from '../../engine/tables/parquet/job-steps.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { parseJsonObject } from '../../lib/json.ts'
import { readFileIfPresent } from '../../storage/atomic-file.ts'
import type { Callback, Disk } from '../../storage/disk.ts'
import { type Step, steps } from '../../storage/steps.ts'
import type { FileFetcher } from './file-fetcher.ts'
import { fileName, fileNumber, MANIFEST } from './paths.ts'
import type { StorageRoot } from './storage-root.ts'

export interface OrderHost {
  readonly disk: Disk
  readonly root: StorageRoot
  readonly fetcher: Pick<FileFetcher, 'fetch'>
}

/** What is to be in a folder. */
export interface FolderOrder {
  /** Below the storage root. */
  readonly folder: string
  /** Numbers below it were given out. */
  readonly next: number
  /** The number of the file that is written now; -1 = none. */
  readonly writing: number
  readonly files: readonly FileFacts[]
  /** Null: there is to be none. 'any': it is somebody else's. */
  readonly manifest: Manifest | null | 'any'
}

interface Manifest {
  readonly version: number
  readonly text: string
}

export function bringInOrder(host: OrderHost, order: FolderOrder, finished: Callback): void {
  const { root, fetcher } = host
  const { folder, next, writing, files, manifest } = order
  const isNobodys = files.length === 0 && (manifest === null || manifest === 'any')
  const done = (error: Error | null): void => finished(isNobodys && isForeign(error) ? null : error)
  root.list(folder, (error, names) => {
    if (error !== null) return done(error)
    const numbers = new Set(files.map(({ number }) => number))
    const unwanted = names.filter((name) => {
      const number = fileNumber(name)
      return number >= 0 && number < next && number !== writing && !numbers.has(number)
    })
    const hasNewer = names.some((name) => fileNumber(name) >= next)
    if (manifest === null && !hasNewer && names.includes(MANIFEST)) unwanted.push(MANIFEST)
    const present = new Set(names)
    const missing = files.filter(({ number }) => !present.has(fileName(number)))
    steps(
      [
        (after) => (unwanted.length === 0 ? after(null) : root.folder(folder, (failure) => after(failure))),
        // Another node that shares the folder may have been quicker.
        ...unwanted.map(
          (name): Step =>
            (after) =>
              root.clear(`${root.path}/${folder}/${name}`, after),
        ),
        ...missing.map(
          (file): Step =>
            (after) =>
              fetcher.fetch({ folder, number: file.number }, file, 0, after),
        ),
        (after) => {
          if (manifest === null || manifest === 'any') after(null)
          else describe(host, folder, manifest, after)
        },
      ],
      done,
    )
  })
}

/** A file, or a link that leads away, where a folder of ours might be. */
function isForeign(error: Error | null): boolean {
  return ['ENOTDIR', 'LINK'].includes(errorCode(error) ?? '')
}

function describe(
  { root, disk }: OrderHost,
  relative: string,
  { version, text }: Manifest,
  done: Callback,
): void {
  root.folder(relative, (error, folder) => {
    if (error !== null) return done(error)
    const path = `${folder}/${MANIFEST}`
    readFileIfPresent(disk, path, (failure, bytes) => {
      if (failure !== null) return done(failure)
      // In a folder that nodes share, another one may know more.
      const known = parseJsonObject<{ version: number }>(bytes?.toString() ?? '')?.version ?? -1
      if (known >= version) return done(null)
      root.write(path, Buffer.from(text), done)
    })
  })
}
