/** What the parts of one import or export share: the cluster, who is told, what is counted, and Ctrl-C. */
import { CliError, exitCodes } from '../exit.ts'
import type { BadInput } from './bad-input.ts'
import type { ClusterLink } from './cluster-link.ts'

/** Kinds of warnings that are kept; a source may have a new one with each key. */
const WARNINGS_MAX = 100

export interface Interruption {
  /** Nothing more is begun; what is on its way is waited for. */
  readonly stop: AbortSignal
  /** Not even that. */
  readonly abort: AbortSignal
}

/** Who looks on. */
export interface Listener {
  /** `total` 0: not known. */
  progress(label: string, done: number, total: number, textOf?: (amount: number) => string): void
  note(text: string): void
  /** `where` is the file and the place in it. */
  error(where: string, error: BadInput): void
}

export interface Surroundings extends Interruption {
  readonly listener: Listener
}

export interface Task extends Surroundings {
  readonly link: ClusterLink
  readonly tally: Tally
  readonly isDryRun: boolean
}

export class Tally {
  /** Keys, rows or statements; in a dry run those that would be. */
  written = 0
  /** They were there already. */
  skipped = 0
  /** Keys whose lifetime was over before they came. */
  expired = 0
  /** Commands of a Redis that is followed. */
  changes = 0
  readonly #warnings = new Map<string, { first: string; count: number }>()

  /** Something that did not come along as it is. `example` names it; of many the first is told. */
  warn(text: string, example = ''): void {
    const known = this.#warnings.get(text)
    if (known !== undefined) known.count++
    else if (this.#warnings.size < WARNINGS_MAX) this.#warnings.set(text, { first: example, count: 1 })
  }

  get warnings(): string[] {
    return Array.from(this.#warnings, ([text, { first, count }]) => {
      if (first === '') return text
      return `${text}: ${first}${count > 1 ? ` and ${count - 1} more` : ''}`
    })
  }
}

export function interruptedError(): CliError {
  return new CliError(exitCodes.interrupted, 'Interrupted')
}

/** What `promise` gives, unless `signal` comes first. */
export function unlessStopped<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const end = (): void => reject(interruptedError())
    if (signal.aborted) end()
    else signal.addEventListener('abort', end, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', end))
  })
}
