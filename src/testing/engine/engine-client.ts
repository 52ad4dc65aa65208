/**
 * Test client that drives an engine as a replica would. It takes commands as argument lists, gives each write the next
 * sequence number of one session, and after a miss fetches the keys and retries. Replies are latin1 text, ready to
 * compare.
 */

import { expireCommand } from '../../engine/cluster/housekeeping.ts'
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { encodeRemoval, removalStep } from '../../engine/keyspace/collections/collection-gc.ts'
import { CollectionIds } from '../../engine/keyspace/collections/collection-ids.ts'
import { encodeDueFields } from '../../engine/keyspace/collections/field-expiry.ts'
import { isPurgeMark } from '../../engine/keyspace/collections/removal-mark.ts'
import { fieldExpiryUntil, REMOVALS } from '../../engine/keyspace/collections/row-keys.ts'
import { expiryRangeUntil } from '../../engine/keyspace/expiry-index.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { Row } from '../../engine/state/store.ts'
import { transactionCommand, watchCommand } from '../../engine/transactions/transaction-command.ts'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import type { Command, DecodedCommand } from '../../protocol/commands.ts'
import { errorReply } from '../../protocol/reply.ts'
import type { WatchedKey } from '../../protocol/transaction.ts'
import { MISS } from '../../storage/lsm/types.ts'
import { MapStore } from '../storage/map-store.ts'

const SESSION = 1
const PEER = 7

/** A command argument. A string stands for its latin1 bytes. */
export type TestArgument = string | number | Buffer

/** One engine, its store, its session and its clock. */
export class EngineClient {
  readonly store: MapStore
  readonly engine: KvEngine
  /** The logical database of the next commands. */
  database = 0
  /** The clock: the timestamp of the next write's entry and the time of the next read. */
  nowMs: number
  #sequence = 0

  /** Opens session 1. `nowMs` is the first timestamp and `level` the cluster version. */
  constructor(store = new MapStore(), nowMs = 1_000_000, level = ENGINE_LEVEL, ids = new CollectionIds()) {
    this.store = store
    this.engine = new KvEngine(store, undefined, undefined, ids)
    this.engine.raiseLevel(level)
    this.nowMs = nowMs
    this.engine.openSession(SESSION, PEER, 'boot')
  }

  /** Executes a command as a frontend would: validates it, then runs it as a read or a write. */
  run(...words: TestArgument[]): string {
    const command = this.command(...words)
    return toByteString(command === null ? errorReply('ERR unknown command') : this.execute(command))
  }

  /** Builds the command that the first word names, or returns null if there is no such command. */
  command(...words: TestArgument[]): Command | null {
    return this.commandOf(words)
  }

  /** Like command(), for more arguments than a call can spread. */
  commandOf(words: readonly TestArgument[]): Command | null {
    const [name, ...args] = words.map(toBuffer)
    const word = toByteString(must(name, 'command name')).toLowerCase()
    const spec = commandTable.get(word)
    if (spec !== undefined) return { spec, database: this.database, args }
    const sub = commandTable.get(`${word}|${args[0]?.toString('latin1').toLowerCase()}`)
    return sub === undefined ? null : { spec: sub, database: this.database, args: args.slice(1) }
  }

  execute(command: Command): Buffer {
    const refused = checkCommand(command)
    if (refused !== null) return refused
    const { spec, database, args } = command
    return spec.kind === 'read' ? this.read(command) : this.write({ code: spec.code, database, args })
  }

  /** A transaction of commands given by their words, all in the current database. */
  transaction(commands: readonly (readonly TestArgument[])[], watched: readonly WatchedKey[] = []): string {
    const { database } = this
    return this.transactionAcross(
      commands.map((words) => ({ database, words })),
      watched,
    )
  }

  /** A transaction in which each command names its own database. */
  transactionAcross(
    commands: readonly { database: number; words: readonly TestArgument[] }[],
    watched: readonly WatchedKey[] = [],
  ): string {
    const inner = commands.map(({ database, words }) => {
      return { ...must(this.command(...words), 'command of a transaction'), database }
    })
    return toByteString(this.execute(transactionCommand(watched, inner)))
  }

  /** What WATCH remembers of `keys`. */
  revisionsOf(...keys: string[]): string {
    return toByteString(this.execute(watchCommand(this.database, keys.map(toBuffer))))
  }

  /** Executes a write in an entry of its own, stamped with the clock. */
  write(command: DecodedCommand): Buffer {
    this.engine.beginEntry(this.nowMs)
    this.engine.advanceFloor(SESSION, this.#sequence)
    const sequence = this.#sequence++
    return this.#retry(() => this.engine.executeWrite(command, SESSION, sequence))
  }

  /** Executes an internal command in database 0. */
  internal(name: keyof typeof internalCommands, ...args: TestArgument[]): string {
    return toByteString(
      this.write({ code: internalCommands[name].code, database: 0, args: args.map(toBuffer) }),
    )
  }

  /** Executes a read at `nowMs`, applying a tick first if the engine asks for one (R12). */
  read(command: Command): Buffer {
    const outcome = this.#retry(() => this.engine.executeRead(command, this.nowMs))
    if (outcome.kind === 'reply') return outcome.reply
    this.engine.beginEntry(this.nowMs)
    return this.read(command)
  }

  /** The rows of the expiry index that have expired at `nowMs`. */
  dueKeys(limit = 1000, nowMs = this.nowMs): Row[] {
    const { from, to } = expiryRangeUntil(nowMs)
    return this.store.range(from, to, limit)
  }

  /** Deletes the keys that have expired at `nowMs` and returns their number. */
  expireDue(limit = 1000): number {
    const due = this.dueKeys(limit)
    if (due.length === 0) return 0
    const reply = this.write({ database: 0, ...expireCommand(due) })
    return Number(toByteString(reply).slice(1))
  }

  /** C9: the index rows of the hash fields that have expired at `nowMs`. */
  dueFields(limit = 1000): Row[] {
    const { from, to } = fieldExpiryUntil(this.nowMs)
    return this.store.range(from, to, limit)
  }

  /** Removes the fields that the rows in `due` refer to and returns their number. */
  expireFields(due = this.dueFields()): number {
    if (due.length === 0) return 0
    return Number(this.internal('expireFields', ...encodeDueFields(due)).slice(1))
  }

  /** C11: removes the rows of deleted collections, `slice` per command. Returns the number of commands. */
  runCollectionGc(slice = 1000): number {
    for (let commands = 0; ; commands++) {
      const [removal] = this.store.range(REMOVALS.from, REMOVALS.to, 1)
      if (removal === undefined) return commands
      if (isPurgeMark(removal.value)) {
        this.internal('purgeConsumer', removal.key)
        continue
      }
      const step = removalStep(removal)
      const found = this.store.range(step.from, step.to, slice)
      const args = encodeRemoval(removal, step, found, found.length < slice)
      this.write({ code: internalCommands.removeCollectionRows.code, database: 0, args })
    }
  }

  /** R2: after a miss, one fetch of the missed keys is enough. */
  #retry<T>(attempt: () => T): T {
    try {
      return attempt()
    } catch (error) {
      if (error !== MISS) throw error
      this.store.fetch(this.engine.missedKeys, this.engine.missedRanges)
    }
    try {
      return this.#retry(attempt)
    } finally {
      this.store.release()
    }
  }
}

function toBuffer(word: TestArgument): Buffer {
  return Buffer.isBuffer(word) ? word : Buffer.from(String(word), 'latin1')
}
