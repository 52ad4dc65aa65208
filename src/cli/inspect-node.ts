/** Offline inspection of a stopped node's data directory, with a progress bar on a terminal. */

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { codedError } from '../lib/coded-error.ts'
import type { InspectedDisk } from '../node/inspect/findings.ts'
import { inspectNode, type NodeReport } from '../node/inspect/node-inspection.ts'
import { ALL_GROUPS } from '../node/missing-files.ts'
import { usageError } from '../remote/cli-error.ts'
import { visibleText } from '../remote/text-width.ts'
import { directoryUser } from '../server/seams/directory-lock.ts'
import { RealJobDisk } from '../server/seams/real-job-disk.ts'
import { groupFolder } from '../storage/data-directory.ts'
import type { JobFile } from '../storage/disk.ts'
import { ProgressBar } from './progress.ts'

export async function inspectOffline(directory: string): Promise<NodeReport> {
  await refuseRunning(directory)
  const work = inspectNode(new ReadOnlyDisk(), directory)
  const bar = new ProgressBar('Reading')
  const total =
    bytesIn(join(directory, 'log')) +
    ALL_GROUPS.reduce((sum, group) => sum + bytesIn(join(groupFolder(directory, group), 'store')), 0)
  for (let done = 0; ;) {
    const step = work.next()
    if (step.done !== true) {
      done += step.value
      bar.show(done, total)
      continue
    }
    bar.clear()
    // A node that started in the meantime may have changed the files.
    await refuseRunning(directory)
    return step.value
  }
}

/** Total size of the files in a directory, or 0 if it does not exist. */
function bytesIn(directory: string): number {
  try {
    const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size)
    return sizes.reduce((sum, size) => sum + size, 0)
  } catch {
    return 0
  }
}

/** A running node's files change while they are read, so intact ones could look corrupt. */
async function refuseRunning(directory: string): Promise<void> {
  const holder = await directoryUser(directory)
  if (holder === '') return
  const what = `${visibleText(directory)} is in use by ${holder}. Stop that node first`
  throw usageError(what, 'kvorum health; a running node reports damage in its log and metrics')
}

const refuse = (): never => {
  throw codedError('EROFS', 'the data directory is read-only during an inspection')
}

/** Read-only disk for `kvorum inspect`. It opens only regular files. */
class ReadOnlyDisk implements InspectedDisk {
  readonly #files = new RealJobDisk()
  readonly rename = refuse
  readonly remove = refuse
  readonly syncFolder = refuse

  open(path: string): JobFile {
    // Opening a pipe would block until it has a writer.
    if (!statSync(path).isFile()) throw codedError('CORRUPT', 'not a regular file')
    return this.#files.open(path, 'read')
  }

  list(folder: string): readonly string[] {
    return readdirSync(folder)
  }
}
