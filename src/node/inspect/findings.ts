/** What an inspection finds wrong with a data folder, and the disk that it reads by. */
import { errorCode } from '../../lib/coded-error.ts'
import type { JobDisk } from '../../storage/disk.ts'
import { LogError } from '../../storage/log/errors.ts'
import { CorruptError } from '../../storage/store/errors.ts'

/** Beyond it findings are only counted: a disk that dies has thousands of damaged places. */
const FINDINGS_MAX = 10_000

/** Nothing but open(…, 'read') is called. */
export interface InspectedDisk extends JobDisk {
  /** Names of the entries, unsorted. Throws as the system does. */
  list(folder: string): readonly string[]
}

/** Bytes that were read since the last one, for who shows how far it is. */
export type Inspection<T> = Generator<number, T, void>

/**
 * unfinished: a command that makes the folder must be given again. damaged: bytes are not what was written. missing: a
 * file is gone. newer: a later version of this program wrote it. unreadable: the system refuses, which says nothing of
 * the file. crashing: the bytes are whole, but processes keep dying or hanging at one log entry.
 */
export type FindingKind = 'unfinished' | 'damaged' | 'missing' | 'newer' | 'unreadable' | 'crashing'

export type FolderPart = 'identity' | 'formation' | 'log' | 'manifest' | 'table'

export interface Finding {
  readonly kind: FindingKind
  readonly part: FolderPart
  /** Path in the data folder. */
  readonly file: string
  readonly offset: number
  readonly what: string
}

export class Findings {
  readonly list: Finding[] = []
  readonly #folder: string
  /** With those that are not in the list. */
  count = 0

  constructor(folder: string) {
    this.#folder = folder
  }

  add(part: FolderPart, kind: FindingKind, file: string, offset: number, what: string): void {
    this.count++
    if (this.list.length >= FINDINGS_MAX) return
    const isInside = file.startsWith(`${this.#folder}/`)
    this.list.push({ kind, part, file: isInside ? file.slice(this.#folder.length + 1) : file, offset, what })
  }

  /** Whatever reading `file` threw. */
  addError(part: FolderPart, file: string, offset: number, error: unknown): void {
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
          : isRefusal(code)
            ? 'unreadable'
            : 'damaged'
    this.add(part, kind, file, offset, kind === 'missing' ? 'there is no such file' : message)
  }
}

function isRefusal(code: string): boolean {
  return code === 'EACCES' || code === 'EPERM' || code === 'EMFILE' || code === 'ENFILE'
}
