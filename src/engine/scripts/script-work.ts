/** State shared by the scripts of the executing command, and the calls that they report to MONITOR and for tracking. */
import { type ByteString, copyToKeep, fromByteString } from '../../lib/bytes.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { channelKey, missingChannelsReply, type ReceiverCounts } from '../../protocol/receivers.ts'
import { CommandAborted } from '../state/abort.ts'
import type { CompiledScript } from './compiled.ts'
import { ScriptSeeds } from './seeds.ts'

/** Receives each command that a script called, in order, once the script has taken effect. */
export type ScriptCallListener = (database: number, words: readonly Buffer[]) => void

/** The most bytes of channel names whose subscriber counts are requested at once. */
const MISSING_BYTES = 64 * 1024
/**
 * MONITOR is shown the calls of one command up to this much memory, and each word takes this much besides its bytes.
 */
const CALLS_BYTES = 32 * 1024 * 1024
const WORD_BYTES = 128
/** The same for takeCommands(), which every script pays for. */
const COMMANDS_BYTES = 4 * 1024 * 1024

export class ScriptWork {
  /** What the scripts of this command have used of the limits in history/script-limits.ts. */
  steps = 0
  callSteps = 0
  /** How many commands the scripts of this command have run. */
  commands = 0
  /** The scripts whose compilation this command was charged for, by how it named them. */
  readonly compiled = new Map<string, CompiledScript>()
  readonly seeds = new ScriptSeeds()
  #listener: ScriptCallListener | null = null
  #isMonitored = false
  /** The subscriber counts of the client's node; null if it has no subscribers. */
  receivers: ReceiverCounts | null = null
  readonly #missing = new Set<string>()
  #missingBytes = 0
  #calls: { readonly database: number; readonly words: readonly Buffer[] }[] = []
  #callsBytes = 0
  /** Null if they are not known. */
  #ran: DecodedCommand[] | null = null
  #ranBytes = 0

  /** Without a listener, no calls are recorded. */
  listen(listener: ScriptCallListener | null): void {
    this.#listener = listener
  }

  /** A command starts or restarts. `isOwn` means that it came from a client of this node. */
  begin(isOwn: boolean): void {
    this.steps = 0
    this.callSteps = 0
    this.commands = 0
    if (this.compiled.size > 0) this.compiled.clear()
    this.#isMonitored = isOwn && this.#listener !== null
    this.forgetCalls()
    if (this.#ran?.length !== 0) this.#ran = []
    this.#ranBytes = 0
    this.receivers = null
    if (this.#missingBytes === 0) return
    this.#missingBytes = 0
    this.#missing.clear()
  }

  /** How many subscribers of the client's node get a message; 0 while that is not known. */
  receiversOf(channel: Buffer, isSharded: boolean): number {
    if (this.receivers === null) return 0
    const key = channelKey(channel, isSharded)
    const count = this.receivers.counts.get(key)
    if (count !== undefined) return count
    const isAsked = !this.receivers.isWhole && this.#missingBytes + key.length <= MISSING_BYTES
    if (isAsked && !this.#missing.has(key)) {
      this.#missing.add(key)
      this.#missingBytes += key.length
    }
    return 0
  }

  /** Aborts the transaction if a script was given 0 because a subscriber count was missing. */
  abortIfCountsMissing(): void {
    if (this.#missingBytes > 0) throw new CommandAborted(missingChannelsReply([...this.#missing]))
  }

  /** Discards the recorded calls, because the command was undone. */
  forgetCalls(): void {
    if (this.#calls.length > 0) this.#calls = []
    this.#callsBytes = 0
  }

  called(database: number, words: readonly ByteString[]): void {
    if (!this.#isMonitored) return
    // The cost meter cannot count this: only one node has a listener.
    for (const word of words) this.#callsBytes += WORD_BYTES + word.length
    if (this.#callsBytes > CALLS_BYTES) return
    this.#calls.push({
      database,
      words: words.map((word) => copyToKeep(fromByteString(word), 0, word.length)),
    })
  }

  ran(command: DecodedCommand): void {
    this.#ranBytes += WORD_BYTES
    for (const { length } of command.args) this.#ranBytes += WORD_BYTES + length
    if (this.#ranBytes > COMMANDS_BYTES) this.#ran = null
    else this.#ran?.push(command)
  }

  /** The commands that the scripts have run. Null if they were too many, or were taken already. */
  takeCommands(): readonly DecodedCommand[] | null {
    const commands = this.#ran
    this.#ran = null
    return commands
  }

  /** Passes the recorded calls to the listener, once the command has taken effect. */
  emitCalls(): void {
    if (this.#calls.length === 0) return
    const calls = this.#calls
    this.#calls = []
    for (const { database, words } of calls) this.#listener?.(database, words)
  }
}
