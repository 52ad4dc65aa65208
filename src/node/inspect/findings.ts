/** The findings of an inspection of a data directory, and the read-only disk interface that it uses. */
import { errorCode } from '../../lib/coded-error.ts'
import type { JobDisk } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { LogError } from '../../storage/wal/errors.ts'

/** Further findings are only counted, because a dying disk has thousands of damaged regions. */
const FINDINGS_MAX = 10_000

/** Nothing but open(…, 'read') is called. */
export interface InspectedDisk extends JobDisk {
  /** The names of the entries, unsorted. Throws system errors. */
  list(folder: string): readonly string[]
}

/** Yields the bytes read since the last yield, for progress reports. */
export type Inspection<T> = Generator<number, T, void>

/**
 * unfinished: the command that creates the directory must be run again. damaged: the bytes differ from what was
 * written. missing: a file is gone. newer: a later version wrote it. unreadable: the system denies access, which says
 * nothing about the file. crashing: the bytes are intact, but processes keep dying or hanging at one log entry.
 */
export type InspectionFindingKind = 'unfinished' | 'damaged' | 'missing' | 'newer' | 'unreadable' | 'crashing'

export type DataDirectoryPart = 'identity' | 'formation' | 'log' | 'manifest' | 'table'

export interface InspectionFinding {
  readonly kind: InspectionFindingKind
  readonly part: DataDirectoryPart
  /** The path within the data directory. */
  readonly file: string
  readonly offset: number
  readonly what: string
}

export class InspectionFindings {
  readonly list: InspectionFinding[] = []
  readonly #folder: string
  /** Includes the findings that are not in the list. */
  count = 0

  constructor(folder: string) {
    this.#folder = folder
  }

  add(
    part: DataDirectoryPart,
    kind: InspectionFindingKind,
    file: string,
    offset: number,
    what: string,
  ): void {
    this.count++
    if (this.list.length >= FINDINGS_MAX) return
    const isInside = file.startsWith(`${this.#folder}/`)
    this.list.push({ kind, part, file: isInside ? file.slice(this.#folder.length + 1) : file, offset, what })
  }

  /** Records an error that reading `file` threw. */
  addError(part: DataDirectoryPart, file: string, offset: number, error: unknown): void {
    if (error instanceof CorruptError || error instanceof LogError) {
      const isNewer = error instanceof LogError ? error.code === 'UNSUPPORTED' : error.isNewer
      return this.add(part, isNewer ? 'newer' : 'damaged', error.file, error.offset, error.what)
    }
    const { message } = error as Error
    const code = errorCode(error)
    const kind =
      code === 'ENOENT'
        ? 'missing'
        : code === 'UNSUPPORTED'
          ? 'newer'
          : isAccessError(code)
            ? 'unreadable'
            : 'damaged'
    this.add(part, kind, file, offset, kind === 'missing' ? 'the file does not exist' : message)
  }
}

function isAccessError(code: string): boolean {
  return code === 'EACCES' || code === 'EPERM' || code === 'EMFILE' || code === 'ENFILE'
}
