/** The sink for a Redis replication stream: applies each change once, in order, and transactions atomically. */
import { type BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import { type CommandArgs, KeyCommands, SCRIPT_WORDS_MAX } from '../keys/key-commands.ts'
import type { LibrarySink } from '../keys/library-sink.ts'
import type { ImportSink, SendResult } from '../loader.ts'
import type { TransferTask } from '../task.ts'
import { type ChangeTranslator, SKIP_REMEDY } from './change-translator.ts'
import type { RedisReplica, ReplicatedCommand } from './redis-replica.ts'

const REQUEST_CHANGES = 1_000
const REQUEST_BYTES = 512 * 1024
/** Commands that a script cannot call. Redis before 7 may replicate scripts instead of their effects. */
const NOT_IN_SCRIPTS = new Set<unknown>(['EVAL', 'EVALSHA', 'SCRIPT', 'FUNCTION'])
/** The script is this sink's own, so the error would mislead. */
const UNKNOWN_IN_SCRIPT = /^ERR Unknown Redis command called from script.*/s
const WITHOUT_KEY = new Set(['FLUSHALL', 'FLUSHDB', 'SWAPDB', 'BITOP'])

/** A command of the source with one command of its translation. */
export interface TranslatedCommand extends ReplicatedCommand {
  /** Empty if there is nothing to apply. The change still advances the replication offset. */
  readonly words: CommandArgs
}

/** The commands that result from one command of the source form a transaction. */
export async function* translatedChanges(
  changes: AsyncIterable<readonly ReplicatedCommand[]>,
  translator: ChangeTranslator,
): RecordBatches<TranslatedCommand> {
  for await (const batch of changes) {
    yield batch.flatMap((change): readonly (TranslatedCommand | BadInput)[] => {
      try {
        const commands = translator.translate(change)
        if (commands.length === 0) return [{ ...change, words: [] }]
        return commands.map((words, at) => ({
          ...change,
          words,
          isOpen: change.isOpen || at < commands.length - 1,
        }))
      } catch (error) {
        return [withInputPosition(error, change.position)]
      }
    })
  }
}

export class ChangeSink implements ImportSink<TranslatedCommand> {
  /** Larger than a normal request, so that transactions up to this size are not split. */
  readonly recordsMax = 10 * REQUEST_CHANGES
  readonly #task: TransferTask
  readonly #commands: KeyCommands
  /** Null if the changes come from a file. */
  readonly #replica: RedisReplica | null
  readonly #libraries: LibrarySink

  constructor(task: TransferTask, replica: RedisReplica | null, libraries: LibrarySink) {
    this.#libraries = libraries
    this.#task = task
    this.#commands = new KeyCommands(task.link)
    this.#replica = replica
  }

  fitting(changes: readonly TranslatedCommand[]): number {
    let bytes = 0
    for (const [at, change] of changes.entries()) {
      if (needsOwnRequest(change)) return Math.max(1, at)
      for (const { length } of change.words) bytes += length
      if (!change.isOpen && (at >= REQUEST_CHANGES || bytes > REQUEST_BYTES)) return at + 1
    }
    return changes.length
  }

  async send(changes: readonly TranslatedCommand[]): Promise<SendResult> {
    const wanted = changes.filter(({ words }) => words.length > 0)
    const sent = await this.#apply(wanted)
    const refused = sent.refusal === null ? undefined : wanted[sent.done]
    const isAny = sent.refusal !== null && sent.of === 'any'
    const done = refused === undefined ? changes.length : isAny ? 0 : changes.indexOf(refused)
    this.#task.tally.changes += sent.done
    if (this.#replica !== null) this.#replica.applied = changes[done - 1]?.position ?? this.#replica.applied
    if (changes.some(({ name }) => name === 'REPLCONF')) this.#replica?.acknowledge()
    if (sent.refusal === null || refused === undefined) return { done, refusal: null }
    const why = sent.refusal.message.replace(UNKNOWN_IN_SCRIPT, 'the cluster does not support this command')
    const message = `${refused.name} ${quoteValue(keysOf(refused)[0] ?? '')}: ${why}`
    return { done, refusal: { message, remedy: SKIP_REMEDY }, of: sent.of }
  }

  async #apply(changes: readonly TranslatedCommand[]): Promise<SendResult> {
    const [first] = changes
    if (first === undefined) return { done: 0, refusal: null }
    if (first.name === 'FUNCTION') {
      await this.#libraries.follow(first.words)
      return { done: 1, refusal: null }
    }
    if (needsOwnRequest(first)) return this.#commands.write(first.database, first.words, 1)
    const commands = changes.flatMap((change, at) => {
      const isElsewhere = change.database !== (changes[at - 1] ?? first).database
      return [...(isElsewhere ? [['SELECT', `${change.database}`]] : []), change.words]
    })
    const keys = changes
      .filter(({ name, database }) => database === first.database && !WITHOUT_KEY.has(name))
      .flatMap(keysOf)
    return this.#commands.runBatch(first.database, commands, keys, 'replace')
  }
}

/** The first key of the command, if it has any argument. */
function keysOf({ words }: TranslatedCommand): CommandArgs {
  return words[0] === 'XGROUP' ? words.slice(2, 3) : words.slice(1, 2)
}

function needsOwnRequest({ words }: TranslatedCommand): boolean {
  return NOT_IN_SCRIPTS.has(words[0]) || words.length > SCRIPT_WORDS_MAX
}
