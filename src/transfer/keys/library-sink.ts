/**
 * The sink for function libraries. A library that cannot be loaded causes a warning and not an error, because no key
 * depends on it.
 */
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteValue } from '../bad-input.ts'
import type { ImportOptions } from '../options.ts'
import { keyspaceTasksOf, type TransferTask } from '../task.ts'
import { type CommandArgs, isError, KeyCommands } from './key-commands.ts'

/** A library's name is in its first line. */
const NAME = /^#!.*\sname=(\S+)/i
const HEAD_BYTES = 1_000
/** These take no idempotency key, and are safe to repeat. */
const REMOVALS = new Set(['DELETE', 'FLUSH'])
const NOT_FOUND = 'ERR Library not found'

export class LibrarySink {
  readonly #task: TransferTask
  readonly #options: ImportOptions
  readonly #loaded: Buffer[] = []

  constructor(task: TransferTask, options: ImportOptions) {
    this.#task = task
    this.#options = options
  }

  /** Libraries belong to the whole server, so an import that selects or renames keys leaves them out. */
  async load(code: Buffer): Promise<void> {
    const { match, database, keyPrefix, onConflict = 'replace' } = this.#options
    const library = `library ${quoteValue(NAME.exec(code.toString('utf8', 0, HEAD_BYTES))?.[1] ?? '')}`
    if (match !== undefined || database !== undefined || keyPrefix !== undefined) {
      return this.#task.tally.warn('Functions are not imported if keys are selected or renamed', library)
    }
    // Every master of a Redis Cluster has the same libraries.
    if (this.#options.redisCluster && this.#loaded.some((known) => known.equals(code))) return
    if (this.#options.redisCluster) this.#loaded.push(code)
    await this.#send(['FUNCTION', 'LOAD', ...(onConflict === 'replace' ? ['REPLACE'] : []), code], library)
  }

  /** Applies a FUNCTION command from a replication stream. */
  async follow(words: CommandArgs): Promise<void> {
    const subcommand = subcommandOf(words)
    if (subcommand === 'LOAD') await this.load(words.at(-1) as Buffer)
    else await this.#send(words, `FUNCTION ${quoteValue(subcommand)}`)
  }

  async #send(words: CommandArgs, example: string): Promise<void> {
    if (this.#task.isDryRun) return
    for (const { link } of await keyspaceTasksOf(this.#task, this.#options)) {
      const reason = await this.#refusalOf(new KeyCommands(link), words).catch((error: Error) => {
        if (error instanceof CliError && error.exitCode === exitCodes.forbidden) return error.message
        throw error
      })
      if (reason !== null) return this.#task.tally.warn(`Functions were not imported (${reason})`, example)
    }
  }

  async #refusalOf(commands: KeyCommands, words: CommandArgs): Promise<string | null> {
    if (!REMOVALS.has(subcommandOf(words)))
      return (await commands.write(0, words, 1)).refusal?.message ?? null
    const result = await commands.tryRead(0, words)
    return isError(result) && result.error !== NOT_FOUND ? result.error : null
  }
}

function subcommandOf(words: CommandArgs): string {
  return `${words[1]}`.toUpperCase()
}
