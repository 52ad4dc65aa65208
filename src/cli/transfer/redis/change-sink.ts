/** The sink for a Redis replication stream: applies each change once, in order, and transactions atomically. */
import { encodeDump } from '../../../engine/values/any/rdb/dump-format.ts'
import { FIRST_ID } from '../../../engine/values/stream/ids.ts'
import { quoteValue } from '../bad-input.ts'
import { WITHOUT_GROUPS } from '../keys/collection-pages.ts'
import { type CommandArgs, KeyCommands, SCRIPT_WORDS_MAX } from '../keys/key-commands.ts'
import type { ImportSink, SendResult } from '../loader.ts'
import type { TransferTask } from '../task.ts'
import type { RedisReplica, ReplicatedCommand } from './redis-replica.ts'
import { withSuspendedTtl } from './suspended-ttls.ts'

const REQUEST_CHANGES = 1_000
const REQUEST_BYTES = 512 * 1024
/** Commands that change no data. */
const IGNORED = new Set(['PING', 'REPLCONF', 'SELECT', 'MULTI', 'EXEC', 'PUBLISH', 'SPUBLISH'])
/** Commands that change state which is not imported. */
const UNSUPPORTED: ReadonlyMap<string, string> = new Map([
  ...['XGROUP', 'XCLAIM', 'XAUTOCLAIM', 'XACK'].map((name) => [name, WITHOUT_GROUPS] as const),
  ['FUNCTION', 'Functions do not come along'],
])
/** Commands that a script cannot call. Redis before 7 may replicate scripts instead of their effects. */
const NOT_IN_SCRIPTS = new Set(['EVAL', 'EVALSHA', 'SCRIPT'])
const WITHOUT_KEY = new Set(['FLUSHALL', 'FLUSHDB', 'SWAPDB', 'BITOP'])
const MAKE_STREAM =
  "if redis.call('EXISTS', KEYS[1]) == 0 then redis.call('RESTORE', KEYS[1], 0, ARGV[1]) end"
const EMPTY_STREAM = encodeDump({
  type: 'stream',
  entries: [],
  lastId: FIRST_ID,
  highestDeletedId: FIRST_ID,
  added: 0,
})

export class ChangeSink implements ImportSink<ReplicatedCommand> {
  /** Larger than a normal request, so that transactions up to this size are not split. */
  readonly recordsMax = 10 * REQUEST_CHANGES
  readonly #task: TransferTask
  readonly #commands: KeyCommands
  readonly #replica: RedisReplica
  readonly #nowMs: () => number

  constructor(task: TransferTask, replica: RedisReplica, nowMs: () => number) {
    this.#task = task
    this.#commands = new KeyCommands(task.link)
    this.#replica = replica
    this.#nowMs = nowMs
  }

  fitting(changes: readonly ReplicatedCommand[]): number {
    let bytes = 0
    for (const [at, change] of changes.entries()) {
      if (needsOwnRequest(change)) return Math.max(1, at)
      for (const { length } of change.args) bytes += length
      if (!change.isOpen && (at >= REQUEST_CHANGES || bytes > REQUEST_BYTES)) return at + 1
    }
    return changes.length
  }

  async send(changes: readonly ReplicatedCommand[]): Promise<SendResult> {
    const wanted = changes.filter((change) => this.#isWanted(change))
    const sent = await this.#apply(wanted)
    const refused = sent.refusal === null ? undefined : wanted[sent.done]
    const isAny = sent.refusal !== null && sent.of === 'any'
    const done = refused === undefined ? changes.length : isAny ? 0 : changes.indexOf(refused)
    this.#task.tally.changes += sent.done
    this.#replica.applied = changes[done - 1]?.place ?? this.#replica.applied
    if (changes.some(({ name }) => name === 'REPLCONF')) this.#replica.acknowledge()
    if (sent.refusal === null || refused === undefined) return { done, refusal: null }
    const message = `${refused.name} ${quoteValue(refused.args[0] ?? '')}: ${sent.refusal.message}`
    return { done, refusal: { message, remedy: '--max-errors N leaves it out' }, of: sent.of }
  }

  #isWanted(change: ReplicatedCommand): boolean {
    const loss = UNSUPPORTED.get(change.name)
    if (loss !== undefined) this.#task.tally.warn(loss)
    return makesStream(change) || (loss === undefined && !IGNORED.has(change.name))
  }

  async #apply(changes: readonly ReplicatedCommand[]): Promise<SendResult> {
    const [first] = changes
    if (first === undefined) return { done: 0, refusal: null }
    if (needsOwnRequest(first)) return this.#commands.write(first.database, this.#wordsOf(first), 1)
    const commands = changes.flatMap((change, at) => {
      const isElsewhere = change.database !== (changes[at - 1] ?? first).database
      return [...(isElsewhere ? [['SELECT', `${change.database}`]] : []), this.#wordsOf(change)]
    })
    const keys = changes
      .filter(({ name, database }) => database === first.database && !WITHOUT_KEY.has(name))
      .flatMap(({ args }) => args.slice(0, 1))
    return this.#commands.runBatch(first.database, commands, keys, 'replace')
  }

  #wordsOf(change: ReplicatedCommand): CommandArgs {
    if (makesStream(change)) return ['EVAL', MAKE_STREAM, '1', change.args[1] ?? '', EMPTY_STREAM]
    return withSuspendedTtl(change, this.#nowMs())
  }
}

/** XGROUP CREATE … MKSTREAM: the group is not imported, but the stream is. */
function makesStream({ name, args }: ReplicatedCommand): boolean {
  return name === 'XGROUP' && args.slice(4).some((word) => /^mkstream$/i.test(word.toString()))
}

function needsOwnRequest(change: ReplicatedCommand): boolean {
  return NOT_IN_SCRIPTS.has(change.name) || change.args.length > SCRIPT_WORDS_MAX || makesStream(change)
}
