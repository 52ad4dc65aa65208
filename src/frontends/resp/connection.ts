/**
 * A RESP connection: parses commands, dispatches them in order to local commands or the executor, and sends the replies
 * in the same order. It applies backpressure while too many commands are in flight or too many replies are unsent
 * (R20).
 */
import type { Socket } from 'node:net'
import type { Consistency, Principal, Session } from '../../api/execute.ts'
import { wrongArity } from '../../protocol/arguments.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import { type Command, nameWords } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorReply, QUEUED_REPLY } from '../../protocol/reply.ts'
import type { Answer, Client, ReplyMode } from '../connection/client.ts'
import { localOf, peerOf } from '../connection/ends.ts'
import { Farewell } from '../connection/farewell.ts'
import { HTTP_AMONG_COMMANDS, isHttpWord } from '../connection/http-line.ts'
import { Intake } from '../connection/intake.ts'
import { type OutputClass, OutputWatch } from '../connection/output-limits.ts'
import { readShared } from '../connection/shared-reads.ts'
import type { Door } from '../door.ts'
import type { Monitors } from '../live/monitors.ts'
import { refusalFor } from '../live/pubsub/mode.ts'
import { mayListenOn } from '../live/rights.ts'
import type { CommandEntry } from '../registry/commands.ts'
import { type Identity, watchStanding } from '../security/identity.ts'
import { STRANGER } from '../security/stranger.ts'
import { Calls } from './calls.ts'
import { NOAUTH, unknownCommand, unknownSubcommand } from './errors.ts'
import { multiOf } from './multi.ts'
import { Parsed, RespParser } from './parser.ts'
import { ReplyQueue } from './reply-queue.ts'

/**
 * open: serves. finishing: reads no more commands, answers those read, then half-closes. closed: the socket
 * is gone.
 */
type Stage = 'open' | 'finishing' | 'closed'

export class RespConnection implements Client {
  readonly id: number
  readonly speaks = 'resp'
  readonly session: Session
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  lastActiveMs: number
  protocol: 2 | 3 = 2
  database = 0
  name = ''
  libName = ''
  libVersion = ''
  lastCommand = 'NULL'
  principal: Principal
  consistency: Consistency = 'linearizable'
  isListening = false
  noEvict = false
  noTouch = false
  unblocker: ((withError: boolean) => void) | null = null
  hasHungUp = false
  onHangUp: (() => void) | null = null

  readonly #door: Door
  readonly #socket: Socket
  readonly #parser: RespParser<CommandEntry>
  readonly #replies: ReplyQueue
  readonly #onClosed: () => void
  /** Stops watching the client's account. */
  #letGo: () => void = () => {}
  readonly #calls: Calls
  readonly #multi = multiOf(this)
  readonly #monitors: Monitors
  /** Commands must take the slow path: the user is not root, or MULTI, tracking, a mode or a pause is active. */
  #isGuarded: boolean
  #stage: Stage = 'open'
  #blocks = 0
  #isPumping = false
  readonly #intake: Intake
  readonly #farewell: Farewell
  readonly #output: OutputWatch

  constructor(door: Door, socket: Socket, onClosed: () => void) {
    this.#door = door
    this.#monitors = door.live.monitors
    this.#socket = socket
    this.#onClosed = onClosed
    this.id = door.clients.nextId()
    this.session = door.executor.openSession()
    this.peer = peerOf(socket)
    this.local = localOf(socket)
    this.connectedAtMs = door.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.principal = door.newcomer.principal
    this.#isGuarded = this.principal.account !== null || door.gate.pause.isActive
    this.#parser = new RespParser(door.commands.names)
    this.#parser.isTrusted = this.principal !== STRANGER
    this.#replies = new ReplyQueue(socket, door, () => this.#flushed())
    this.#calls = new Calls(this, door, this.#replies)
    this.#intake = new Intake(socket, door, this.#replies, this.#replies)
    this.#output = new OutputWatch(door.clock)
    this.#farewell = new Farewell(socket, door.clock, () => this.destroy())
    door.clients.addResp(this)
    readShared(socket, (length, buffer) => this.#data(buffer, length, true))
    socket.on('data', (chunk: Buffer) => this.#data(chunk, chunk.length, false))
    socket.on('end', () => {
      this.hasHungUp = true
      this.onHangUp?.()
      this.finish()
    })
    socket.on('error', () => this.destroy())
    socket.on('close', () => this.destroy())
  }

  get pendingCommands(): number {
    return this.#replies.length
  }

  get replyBytes(): number {
    return this.#replies.bytes
  }

  authenticate(who: Identity): void {
    if (this.#stage === 'closed') return
    const { principal } = who
    this.#letGo()
    this.#letGo = watchStanding(who, this.#judgeAgain, () => this.destroy())
    this.principal = principal
    this.#parser.isTrusted = principal !== STRANGER
    this.#calls.renewOptions()
    this.review()
  }

  readonly #judgeAgain = (): void => {
    if (!mayListenOn(this, this.#door)) this.destroy()
  }

  setReplyMode(mode: ReplyMode): void {
    this.#calls.replyMode = mode
    this.review()
  }

  setConsistency(consistency: Consistency): void {
    this.consistency = consistency
    this.#calls.renewOptions()
  }

  push(bytes: Buffer): void {
    if (this.#stage !== 'open') return
    this.#replies.push(bytes)
    this.#giveUp('pubsub', 'client does not take what it subscribed to: closed')
  }

  review(): void {
    const { live, gate } = this.#door
    const isSubscribed = live.pubsub.subscriptions.of(this) !== null
    const isPlain =
      this.principal.account === null && this.#multi.transaction === null && this.#calls.replyMode === 'on'
    this.isListening = isSubscribed || this.#monitors.has(this)
    this.#calls.isTracking = live.tracking.of(this) !== null
    this.#isGuarded = !isPlain || gate.pause.isActive || isSubscribed || this.#calls.isTracking
  }

  execute(command: Command): void {
    this.#calls.execute(command)
  }

  ask(command: Command, then: (reply: Buffer) => void): void {
    this.#calls.ask(command, then)
  }

  promise(): Answer {
    return this.#calls.promise()
  }

  capture(run: () => Buffer | null, then: (reply: Buffer) => void): void {
    this.#calls.capture(run, then)
  }

  block(): void {
    this.#blocks++
  }

  unblock(): void {
    this.#blocks--
    if (!this.#isPumping) this.#door.flushes.add(this.#replies)
  }

  closeAfterReply(): void {
    // A blocked command may call this because the connection has already closed.
    if (this.#stage !== 'closed') this.#stage = 'finishing'
  }

  /** At shutdown (R17) or the client's FIN: stops reading, answers what was read, then half-closes. */
  finish(): void {
    if (this.#intake.hasEnded) return
    this.#intake.end()
    this.#pump()
  }

  destroy(): void {
    if (this.#stage === 'closed') return
    this.#stage = 'closed'
    this.#farewell.over()
    this.session.closed = true
    this.#letGo()
    this.#replies.abandon()
    this.#door.gate.inFlight.forget(this.#replies)
    this.#socket.destroy()
    this.#door.forget(this)
    this.#door.executor.closeSession(this.session)
    this.#onClosed()
  }

  /** Handles the first `length` bytes of `buffer`. A lent buffer is overwritten after this call. */
  #data(buffer: Buffer, length: number, isLent: boolean): void {
    this.#door.stats.bytesIn += length
    // While closing, input is read and discarded, so that the close does not reset the connection (R17).
    if (this.#stage !== 'open' || this.#intake.hasEnded) return
    if (isLent) this.#parser.lend(buffer, length)
    else this.#parser.push(buffer)
    this.#pump()
    this.#intake.came(length)
  }

  /** Runs parsed commands for as long as allowed, then sends the available replies. */
  readonly #pump = (): void => {
    if (this.#isPumping) return
    this.#isPumping = true
    this.#replies.hold()
    const { turn } = this.#door
    this.lastActiveMs = turn.begin()
    this.#calls.renewOptions()
    while (this.#stage === 'open' && this.#blocks === 0 && !this.#intake.isCongested) {
      const parsed = this.#parser.next()
      if (parsed === Parsed.command) this.#command()
      else if (parsed === Parsed.error) this.#refuseStream()
      else if (this.#intake.hasEnded) this.#stage = 'finishing'
      else break
    }
    this.#calls.release(this.#parser.release())
    turn.end()
    this.#isPumping = false
    this.#replies.flush()
  }

  #command(): void {
    const parser = this.#parser
    const entry = parser.entry
    const calls = this.#calls
    const wasSkipping = calls.replyMode === 'skip'
    this.#door.stats.commands++
    calls.begin(null, parser.args)
    if (entry === null && isHttpWord(parser.name)) {
      parser.failAsHttp()
      this.#refuseStream()
    } else if (entry === null) {
      this.#refuse(this.principal === STRANGER ? NOAUTH : unknownCommand(parser.name, parser.args))
    } else if (entry.subcommands !== null && parser.args.length > 0) {
      this.#subcommand(entry, parser.args)
    } else {
      this.#dispatch(entry, parser.args, parser.args.length + 1)
    }
    if (wasSkipping && calls.replyMode === 'skip') this.setReplyMode('on')
  }

  #subcommand(container: CommandEntry, args: readonly Buffer[]): void {
    const name = args[0] as Buffer
    const sub = container.subcommands?.get(name.toString('latin1').toLowerCase())
    if (sub !== undefined) this.#dispatch(sub, args.slice(1), args.length + 1)
    else this.#refuse(this.principal === STRANGER ? NOAUTH : unknownSubcommand(container.spec.name, name))
  }

  /** `count` is the number of words, as arity counts them. */
  #dispatch(entry: CommandEntry, args: readonly Buffer[], count: number): void {
    const spec = entry.spec
    this.lastCommand = spec.name
    this.#calls.begin(entry.stats, args)
    const isLengthOk = spec.arity >= 0 ? count === spec.arity : count >= -spec.arity
    if (this.#isGuarded && this.#guarded(entry, args, isLengthOk)) return
    this.#show(entry, args, isLengthOk)
    if (!isLengthOk) this.#refuse(wrongArity(spec))
    else if (entry.local !== null) this.#runLocal(entry, args)
    else this.#runRemote(entry, { spec, database: this.database, args })
  }

  #runRemote(entry: CommandEntry, command: Command): void {
    const refusal = this.#parser.largest > limits.keyBytes ? checkCommand(command) : null
    if (refusal !== null) return this.#refuse(refusal)
    entry.stats.calls++
    this.execute(command)
  }

  #runLocal(entry: CommandEntry, args: readonly Buffer[]): void {
    entry.stats.calls++
    const reply = entry.local?.run(this, args, this.#door) ?? null
    if (reply !== null) this.#calls.answer(reply)
  }

  /** The slow path; true when the command was dealt with. */
  #guarded(entry: CommandEntry, args: readonly Buffer[], isLengthOk: boolean): boolean {
    const { pubsub, tracking } = this.#door.live
    const prevented =
      refusalFor(this, pubsub.subscriptions.of(this) !== null, entry) ??
      (isLengthOk ? this.#denied(entry, args) : null)
    if (prevented !== null) {
      this.#refuse(prevented)
      return true
    }
    const { transaction } = this.#multi
    const isQueued = transaction !== null && entry.local?.inTransaction !== 'now'
    tracking.of(this)?.begin(entry.spec, isQueued)
    if (!isQueued) return this.#paused(entry, args)
    const refusal = isLengthOk ? transaction.offer(entry, args, this.#parser.bytes) : wrongArity(entry.spec)
    if (refusal !== null) this.#refuse(refusal)
    else {
      this.#show(entry, args, true)
      this.#calls.say(QUEUED_REPLY)
    }
    return true
  }

  #denied({ spec }: CommandEntry, args: readonly Buffer[]): Buffer | null {
    const context = this.#multi.transaction === null ? 'toplevel' : 'multi'
    return this.#door.gate.refusalOf(this, spec, args, context)
  }

  /** Shows the command to monitors, unless its arity is wrong. */
  #show({ spec }: CommandEntry, args: readonly Buffer[], isLengthOk: boolean): void {
    if (this.#monitors.size > 0 && isLengthOk) this.#monitors.show(this, spec, args)
  }

  /** CLIENT PAUSE: blocks the connection, and dispatches the command again when the pause ends. */
  #paused(entry: CommandEntry, args: readonly Buffer[]): boolean {
    const { pause } = this.#door.gate
    if (!pause.holds(entry)) return false
    const mode = this.#calls.replyMode
    this.block()
    pause.await(() => {
      if (this.#stage !== 'closed') {
        // The command's time starts now.
        this.lastActiveMs = this.#door.turn.nowMs()
        this.#calls.renewOptions()
        this.setReplyMode(mode)
        this.#dispatch(entry, args, args.length + nameWords(entry.spec.name))
        if (mode === 'skip') this.setReplyMode('on')
      }
      this.unblock()
    })
    return true
  }

  /** Rejects a command without executing it, which aborts an open transaction. */
  #refuse(reply: Buffer): void {
    const { transaction } = this.#multi
    if (transaction !== null) transaction.isBroken = true
    this.#calls.refuse(reply)
  }

  #refuseStream(): void {
    const { error, hasHttp } = this.#parser
    if (hasHttp) this.#door.refused(this.peer, HTTP_AMONG_COMMANDS)
    else this.#door.log('debug', 'A client sent what is not RESP', { client: this.peer, error })
    this.#replies.reply(errorReply(`ERR ${error}`), this.protocol, false)
    this.#stage = 'finishing'
  }

  /** After each flush and drain: closes, resumes reading or pauses it. */
  #flushed(): void {
    if (this.#stage === 'closed' || this.#isPumping) return
    if (this.#giveUp(this.isListening ? 'pubsub' : 'normal', 'A client does not take its replies: closed'))
      return
    if (this.#stage !== 'finishing') this.#intake.regulate(this.#blocks > 0, this.#pump)
    else if (this.#replies.isIdle) this.#farewell.begin()
  }

  /** Disconnects the client and returns true if its unsent output exceeds the limit. */
  #giveUp(as: OutputClass, why: string): boolean {
    if (this.#output.allows(this.#replies.bytes, this.#door.tuning.output[as])) return false
    this.#door.log('warn', why, { client: this.peer })
    this.destroy()
    return true
  }
}
