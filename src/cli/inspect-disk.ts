/** Read-only disk for `kvorum inspect`. It opens only regular files. */
import { readdirSync, statSync } from 'node:fs'
import { codedError } from '../lib/coded-error.ts'
import type { InspectedDisk } from '../node/inspect/findings.ts'
import { RealJobDisk } from '../server/seams/real-job-disk.ts'
import type { JobFile } from '../storage/disk.ts'

const refuse = (): never => {
  throw codedError('EROFS', 'an inspection changes nothing')
}

export class ReadOnlyDisk implements InspectedDisk {
  readonly #files = new RealJobDisk()
  readonly rename = refuse
  readonly remove = refuse
  readonly syncFolder = refuse

  open(path: string): JobFile {
    // Opening a pipe would block until it has a writer.
    if (!statSync(path).isFile()) throw codedError('CORRUPT', 'it is no file')
    return this.#files.open(path, 'read')
  }

  list(folder: string): readonly string[] {
    return readdirSync(folder)
  }
}
