/**
 * MULTI, EXEC, DISCARD, WATCH and UNWATCH. The cluster sees two commands: a linearizable read of the watched keys'
 * revisions, and one write that compares them and executes everything queued (R14). Local commands in a transaction run
 * in order after it has succeeded, and their replies are merged into EXEC's.
 */
import { transactionCommand, watchCommand } from '../../engine/transactions/transaction-command.ts'
import { assert, must } from '../../lib/assert.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import { commandKeys } from '../../protocol/command-keys.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import {
  arrayReply,
  EMPTY_ARRAY_REPLY,
  errorCodeReply,
  errorReply,
  isErrorReply,
  OK_REPLY,
} from '../../protocol/reply.ts'
import { arrayElements, integerOf } from '../../protocol/reply-elements.ts'
import { CROSS_SLOT, commonSlot } from '../cluster/redirection.ts'
import type { FrontendContext } from '../context.ts'
import { blockUntilReply, localCommand, type RedisClient } from '../local-command.ts'
import type { ClientTracking } from '../push/tracking/client-tracking.ts'
import { NESTED_MULTI } from '../resp/errors.ts'
import { multiOf } from '../resp/multi.ts'
import { isPassThrough, type QueuedCommand, QueuedTransaction, remoteSpec } from '../resp/transaction.ts'
import { parseDatabase } from './connection.ts'
import { askTransaction, isScript, needsScriptHandling } from './scripts.ts'
import { afterOwnWrites, subscriptionCommands } from './subscribe.ts'

const subscribing = new Set(subscriptionCommands.map(({ spec }) => spec))
const FLAGS = ['noscript', 'loading', 'stale', 'fast', 'allow_busy']
const ABORTED = errorReply('EXECABORT Transaction discarded because of previous errors.')
/** The memory of a watched key, apart from its name. */
export const WATCH_BYTES = 256

const row = {
  flags: FLAGS,
  group: 'transactions',
  categories: ['@fast', '@transaction'],
  since: '1.2.0',
}

export const multi = localCommand('multi', {
  ...row,
  inTransaction: 'now',
  summary: 'Starts a transaction. Commands are queued until EXEC.',
  run: (client, _args, { gate }) => {
    const state = multiOf(client)
    if (state.transaction !== null) return NESTED_MULTI
    state.begin(new QueuedTransaction((bytes) => state.hold(gate.queued, bytes)))
    return OK_REPLY
  },
})

export const discard = localCommand('discard', {
  ...row,
  since: '2.0.0',
  inTransaction: 'now',
  summary: 'Discards the transaction and unwatches all keys.',
  run: (client) => {
    if (multiOf(client).transaction === null) return errorReply('ERR DISCARD without MULTI')
    multiOf(client).end()
    return OK_REPLY
  },
})

export const unwatch = localCommand('unwatch', {
  ...row,
  since: '2.2.0',
  summary: 'Unwatches all keys.',
  run: (client) => {
    multiOf(client).watched.clear()
    if (multiOf(client).transaction === null) multiOf(client).release()
    return OK_REPLY
  },
})

export const watch = localCommand('watch', {
  ...row,
  syntax: 'key:key...',
  since: '2.2.0',
  inTransaction: 'now',
  summary: 'Watches keys, so that the next EXEC aborts if any of them has changed.',
  note: 'A key that does not exist counts as changed if its database is swapped.',
  uses: 'RO',
  run: (client, args, { gate }) => {
    const { transaction, watched } = multiOf(client)
    if (transaction !== null) return errorReply('ERR WATCH inside MULTI is not allowed')
    if (watched.size + args.length > limits.watchedKeys) {
      return errorReply(`ERR a connection can watch at most ${limits.watchedKeys} keys`)
    }
    const keys = args.map((key) => Buffer.from(key))
    const database = client.database
    const command = watchCommand(database, keys)
    const added = keys.filter((key) => !watched.has(watchId(database, key)))
    // A key is kept twice: as a buffer and in its id.
    const bytes = added.reduce((sum, key) => sum + 2 * key.length, 0)
    const refusal =
      checkCommand(command) ?? multiOf(client).hold(gate.queued, bytes, added.length * WATCH_BYTES)
    if (refusal !== null) return refusal
    // EXEC must not start before the revisions that it compares are known.
    const answer = blockUntilReply(client)
    client.ask(command, (reply) => {
      if (!isErrorReply(reply)) remember(client, database, keys, reply)
      answer(isErrorReply(reply) ? reply : OK_REPLY)
    })
    return null
  },
})

export const exec = localCommand('exec', {
  ...row,
  inTransaction: 'now',
  flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  categories: ['@slow', '@transaction'],
  summary: 'Executes the queued commands atomically, unless a watched key has changed.',
  note: 'The transaction is replicated as one log entry, so it is atomic and durable on a quorum.',
  run: (client, _args, frontend) => {
    const state = multiOf(client)
    const { transaction } = state
    if (transaction === null) return errorReply('ERR EXEC without MULTI')
    const watched = [...state.watched.values()]
    state.end()
    if (transaction.isBroken) return ABORTED
    const denied =
      reauthorize(client, frontend, transaction.commands) ?? refuseSlots(client, transaction.commands)
    if (denied !== null) return denied
    const queued = transaction.commands
    const tracking = frontend.pushes.tracking.of(client)
    if (tracking !== null) chooseTracking(tracking, queued)
    const remote = remoteCommands(client, frontend, queued)
    if (Buffer.isBuffer(remote)) return remote
    const isAtRead = queued.some(({ entry }) => entry.local?.runAtRead != null)
    const isHere = remote.length === 0 && watched.length === 0 && !isAtRead
    if (isHere && queued.length === 0) return EMPTY_ARRAY_REPLY
    const isPlain = queued.every(isPassThrough)
    const hasScripts = queued.some(({ entry }) => isScript(entry))
    if (!isHere && isPlain && !(hasScripts && needsScriptHandling(frontend, remote))) {
      client.execute(transactionCommand(watched, remote))
      return null
    }
    const ask: Ask = (then) => askTransaction(client, frontend, watched, remote, then)
    executeMixed(client, frontend, isHere ? null : ask, remote, queued)
    return null
  },
})

/** The client's privileges may have changed since the commands were queued. */
function reauthorize(
  client: RedisClient,
  { gate }: FrontendContext,
  queued: readonly QueuedCommand[],
): Buffer | null {
  for (const { entry, args } of queued) {
    const refusal = gate.authorize(client, entry.spec, args, 'multi')
    if (refusal === null) continue
    const why = refusal.toString('utf8', 1, refusal.length - 2)
    return errorReply(`EXECABORT Transaction discarded because of: ${why}`)
  }
  return null
}

/** M18: each command was checked when it was queued, but all of them must have one slot. */
function refuseSlots({ session }: RedisClient, queued: readonly QueuedCommand[]): Buffer | null {
  if (session.shard === undefined) return null
  return commonSlot(queued.flatMap(({ entry, args }) => commandKeys(entry.spec, args))) === null
    ? CROSS_SLOT
    : null
}

function chooseTracking(tracking: ClientTracking, queued: readonly QueuedCommand[]): void {
  for (const { entry, args } of queued) {
    if (entry.spec.name !== 'client|caching') continue
    tracking.cachingQueued((args[0] as Buffer).toString('latin1').toLowerCase())
  }
}

function watchId(database: number, key: Buffer): string {
  return `${database}:${key.toString('latin1')}`
}

/** The first WATCH of a key counts: a second one must not hide a change between the two. */
function remember(client: RedisClient, database: number, keys: readonly Buffer[], reply: Buffer): void {
  const revisions = must(arrayElements(reply), 'revisions of watched keys')
  assert(revisions.length === keys.length, 'WATCH did not return one revision per key')
  const { watched } = multiOf(client)
  keys.forEach((key, i) => {
    const id = watchId(database, key)
    const modRevision = integerOf(revisions[i] as Buffer)
    if (!watched.has(id)) watched.set(id, { database, key, modRevision })
  })
}

/** Returns the commands for the cluster, each with the database chosen by earlier SELECTs, or an error reply. */
function remoteCommands(
  client: RedisClient,
  frontend: FrontendContext,
  queued: readonly QueuedCommand[],
): Command[] | Buffer {
  let database = client.database
  let bytes = 0
  const commands: Command[] = []
  for (const { entry, args } of queued) {
    const spec = remoteSpec(entry)
    if (spec !== null) {
      const given = entry.local?.remote?.prepare?.(client, args, frontend, database) ?? args
      commands.push({ spec, database, args: given })
      for (const arg of args) bytes += arg.length
    } else if (entry.spec.name === 'select') {
      const chosen = parseDatabase(client, args[0] as Buffer)
      if (!Buffer.isBuffer(chosen)) database = chosen
    }
  }
  return bytes <= limits.requestBytes ? commands : errorCodeReply('TOO_LARGE')
}

/** Submits the cluster's commands and passes on EXEC's reply. */
type Ask = (then: (reply: Buffer) => void) => void

/** Runs a transaction with local commands. They may change the connection's state, so later commands wait. */
function executeMixed(
  client: RedisClient,
  frontend: FrontendContext,
  ask: Ask | null,
  remote: readonly Command[],
  queued: readonly QueuedCommand[],
): void {
  const answer = client.deferReply()
  const done = (reply: Buffer): void => {
    // A queued CLIENT CACHING applied to this transaction, not to the next command.
    const tracking = frontend.pushes.tracking.of(client)
    if (tracking !== null) tracking.isCachingGiven = false
    answer.answer(reply)
    client.unblock()
  }
  client.block()
  const replies = new ExecReplies(client, frontend, queued, done)
  if (ask === null) return replies.resume()
  const execute = (): void =>
    ask((reply) => {
      const elements = arrayElements(reply)
      if (elements !== null) replies.take(elements, remote)
      frontend.pushes.pubsub.endInterleaving(client.session)
      if (elements === null) done(reply)
      else replies.resume()
    })
  if (!queued.some(isSubscribing)) return execute()
  afterOwnWrites(client, (reply) => {
    if (isErrorReply(reply) || client.session.closed) return done(reply)
    frontend.pushes.pubsub.order(client.session, (index) => replies.subscribeBefore(index))
    execute()
  })
}

function isSubscribing({ entry }: QueuedCommand): boolean {
  return subscribing.has(entry.spec)
}

/**
 * The reply of one EXEC: merges the executor's replies with those of local commands, which run here in order after the
 * transaction has taken effect. The exception is a subscription change, which takes effect during delivery, between the
 * messages of the commands around it.
 */
class ExecReplies {
  readonly #client: RedisClient
  readonly #frontend: FrontendContext
  readonly #queued: readonly QueuedCommand[]
  readonly #done: (reply: Buffer) => void
  /** Indexed by queue position. Replies to subscription commands may be filled in early. */
  readonly #replies: (Buffer | undefined)[] = []
  #next = 0
  /** True while resume() runs, and before its first call. */
  #isRunning = true
  /** How many commands subscribeBefore() has scanned, and how many of them were the executor's. */
  #scanned = 0
  #scannedRemote = 0

  constructor(
    client: RedisClient,
    frontend: FrontendContext,
    queued: readonly QueuedCommand[],
    done: (reply: Buffer) => void,
  ) {
    this.#client = client
    this.#frontend = frontend
    this.#queued = queued
    this.#done = done
  }

  /** Applies the subscriptions queued before the executor's command `index`, whose messages come next. */
  subscribeBefore(index: number): void {
    if (this.#client.session.closed) return
    for (; this.#scanned < this.#queued.length; this.#scanned++) {
      const command = this.#queued[this.#scanned] as QueuedCommand
      if (remoteSpec(command.entry) === null) {
        if (isSubscribing(command)) this.#runLocal(this.#scanned)
      } else if (this.#scannedRemote++ === index) {
        this.#scannedRemote--
        return
      }
    }
  }

  /** Takes the executor's replies to `commands`. Call it at once, so that PUBLISH gets its receiver count. */
  take(remote: readonly Buffer[], commands: readonly Command[]): void {
    let index = 0
    for (const [i, { entry }] of this.#queued.entries()) {
      if (remoteSpec(entry) === null) continue
      const reply = must(remote[index], 'reply of a queued command')
      const command = must(commands[index++], 'queued command')
      this.#replies[i] = entry.local?.remote?.finish(reply, this.#client, command, this.#frontend) ?? reply
    }
  }

  /** Runs the remaining commands until one has to wait for its reply. */
  resume(): void {
    // A disconnected client must not acquire anything: a subscription would leak.
    if (this.#client.session.closed) return
    this.#isRunning = true
    for (; this.#next < this.#queued.length; this.#next++) {
      if (this.#replies[this.#next] === undefined) this.#runLocal(this.#next)
      if (this.#replies[this.#next] === undefined) break
    }
    this.#isRunning = false
    if (this.#next === this.#queued.length) this.#done(arrayReply(this.#replies as Buffer[]))
  }

  #runLocal(at: number): void {
    const { entry, args } = this.#queued[at] as QueuedCommand
    const run = must(entry.local?.runAtRead ?? entry.local?.run, 'local command')
    this.#client.capture(
      () => run(this.#client, args, this.#frontend),
      (reply) => {
        this.#replies[at] = reply
        if (!this.#isRunning && at === this.#next) this.resume()
      },
    )
  }
}
