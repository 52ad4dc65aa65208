/**
 * Damage registry: records the corrupt or unreadable parts of a node's files. Every reader of a stored file reports
 * here, by file and offset. Each location is logged once and counted.
 */
import { errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'

/** Reports that `file` is damaged at `offset`. It may be called repeatedly for one location. */
export type OnDamage = (file: string, offset: number, what: string) => void

/** A failing disk has thousands of damaged locations, so log lines and tracked locations are limited. */
const LINES_MAX = 20
const LOCATIONS_MAX = 10_000

/** These read errors do not indicate a bad disk: the process lacked a resource or permission, or was closing. */
const OWN_FAULTS: ReadonlySet<string> = new Set([
  'EBADF',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'EAGAIN',
  'EINTR',
  'EACCES',
  'EPERM',
  'CANCELLED',
  'CLOSED',
])

/** Whether a read failed because of the file or the disk. */
export function isDiskFault(error: Error): boolean {
  const code = errorCode(error)
  return code !== '' && !OWN_FAULTS.has(code)
}

export interface DamageRegistryOptions {
  readonly logger: Logger
  /** The data directory. File names that clients can see are relative to it. */
  readonly folder: string
  /** What the operator should do. */
  readonly advice: string
}

export class DamageRegistry {
  readonly advice: string
  readonly #logger: Logger
  readonly #folder: string
  readonly #locations = new Set<string>()
  #first = ''

  constructor({ logger, folder, advice }: DamageRegistryOptions) {
    this.#logger = logger
    this.#folder = folder
    this.advice = advice
  }

  /** The number of damaged locations found since this process started. */
  get count(): number {
    return this.#locations.size
  }

  /** The first location found, as 'FILE at offset N' relative to the data directory; '' if there is none. */
  get first(): string {
    return this.#first
  }

  readonly onDamage: OnDamage = (file, offset, what) => {
    const location = `${this.#short(file)} at offset ${offset}`
    if (this.#locations.size >= LOCATIONS_MAX || this.#locations.has(location)) return
    this.#locations.add(location)
    if (this.count === 1) this.#first = location
    if (this.count > LINES_MAX) return
    const rest = this.count === LINES_MAX ? { more: 'further damage is counted but not logged' } : {}
    this.#logger.error('Stored data is damaged', {
      event: 'data_damaged',
      file,
      offset,
      reason: what,
      advice: this.advice,
      ...rest,
    })
  }

  /** Reports a CORRUPT error that has a file and offset, like those of the store and the log. */
  report(error: Error): void {
    const { file, offset } = error as { readonly file?: unknown; readonly offset?: unknown }
    if (errorCode(error) !== 'CORRUPT' || typeof file !== 'string' || typeof offset !== 'number') return
    this.onDamage(file, offset, error.message)
  }

  #short(file: string): string {
    return file.startsWith(`${this.#folder}/`) ? file.slice(this.#folder.length + 1) : file
  }
}
