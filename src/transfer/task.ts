/** The shared state of one import or export: the cluster link, reporter, counters and Ctrl-C signals. */
import { CliError, exitCodes } from '../remote/cli-error.ts'
import type { BadInput } from './bad-input.ts'
import type { ClusterLink, KeyspaceLink } from './cluster-link.ts'

/** The maximum number of distinct warnings kept. A source may produce a new one for every key. */
const WARNINGS_MAX = 100

export interface Interruption {
  /** Graceful stop: start nothing new, but wait for requests in flight. */
  readonly stop: AbortSignal
  /** Immediate stop: do not wait for them. */
  readonly abort: AbortSignal
}

/** Receives progress, notes and errors. */
export interface TransferReporter {
  /** `total` is 0 if it is unknown. */
  progress(label: string, done: number, total: number, textOf?: (amount: number) => string): void
  note(text: string): void
  /** `where` is the file and the position in it. */
  error(where: string, error: BadInput): void
}

export interface TransferContext extends Interruption {
  readonly listener: TransferReporter
}

export interface TransferTask extends TransferContext {
  readonly link: ClusterLink
  readonly tally: TransferStats
  /** Whether nothing may be written through `link`. */
  readonly isDryRun: boolean
  /** Set in a dry run whose `link` leads to a scratch copy, which is written like a real target. */
  readonly isScratch?: true
  /** The role that gets the objects of a dump whose own owners do not exist. */
  readonly missingOwner?: string | undefined
}

/** A task that reads or writes the keys of the 16 databases, or those of one shard. */
export interface KeyspaceTask extends Omit<TransferTask, 'link'> {
  readonly link: KeyspaceLink
}

/** With --redis-cluster, a task for each shard. */
export async function keyspaceTasksOf(
  task: TransferTask,
  { redisCluster }: { readonly redisCluster?: boolean },
): Promise<KeyspaceTask[]> {
  return redisCluster === true ? (await task.link.shards()).map((link) => ({ ...task, link })) : [task]
}

export class TransferStats {
  /** Keys, rows or statements written; in a dry run, those that would be. */
  written = 0
  /** Skipped because they already existed. */
  skipped = 0
  /** Keys that expired before they were imported. */
  expired = 0
  /** Commands applied from a replication stream. */
  changes = 0
  /** What a dump has besides its statements: its rows, and what --skip-unsupported has left out. */
  readonly dump = { rows: 0, left_out: [] as { readonly line: number; readonly message: string }[] }
  isDump = false
  /** How far the dump has been read that an import from a server has made. */
  dumpInput: { readonly position: number; readonly size: number } | null = null
  readonly #warnings = new Map<string, { first: string; count: number }>()

  /** Records that something was not transferred faithfully. Only the first `example` is reported. */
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

/** Settles like `promise`, or rejects if `signal` aborts first. */
export function unlessStopped<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const end = (): void => reject(interruptedError())
    if (signal.aborted) end()
    else signal.addEventListener('abort', end, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', end))
  })
}
