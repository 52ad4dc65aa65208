/**
 * A text protocol connection: passes lines to the protocol and sends the replies in the same order. It applies
 * backpressure while too many commands are in flight or too many replies are unsent (R20). It has no idle timeout.
 */
import type { Socket } from 'node:net'
import type { NodeStatus, Principal, Session } from '../../../api/execute.ts'
import { checkCommand } from '../../../protocol/check-command.ts'
import type { ErrorCode } from '../../../protocol/errors.ts'
import { limits } from '../../../protocol/limits.ts'
import type { ConnectedClient, Speech } from '../../connection/client.ts'
import { localOf, peerOf } from '../../connection/ends.ts'
import { Farewell } from '../../connection/farewell.ts'
import { HTTP_AMONG_COMMANDS } from '../../connection/http-line.ts'
import { Intake } from '../../connection/intake.ts'
import { OutputWatch } from '../../connection/output-limits.ts'
import type { Door } from '../../door.ts'
import type { Holder } from '../../gate/byte-budget.ts'
import { asSeenFrom } from '../../replication.ts'
import { type Identity, watchStanding } from '../../security/identity.ts'
import { errorText, type Language, type TextClient, type TextRequest, type TextStream } from './language.ts'
import { LineReader } from './line-reader.ts'
import { type Slot, TextReplies } from './replies.ts'

/** Shorter lines are not counted: the number of connections bounds them. */
const FREE_BYTES = 64 * 1024

/** As in resp/connection.ts. */
type Stage = 'open' | 'finishing' | 'closed'

export interface TextService {
  readonly door: Door
  readonly language: Language
}

export class TextConnection implements TextClient, ConnectedClient, Holder {
  readonly door: Door
  readonly id: number
  readonly speaks: Speech
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  lastActiveMs: number
  lastCommand = 'NULL'
  principal: Principal
  /** Bytes of the unfinished line that are charged to the budget. */
  held = 0

  readonly #language: Language
  readonly #socket: Socket
  readonly #session: Session
  readonly #lines = new LineReader()
  readonly #replies: TextReplies
  readonly #intake: Intake
  readonly #farewell: Farewell
  readonly #output: OutputWatch
  readonly #onClosed: () => void
  /** Stops watching the client's account. */
  #letGo: () => void = () => {}
  #stage: Stage = 'open'
  #status: NodeStatus | null = null
  /** A streamed reply. It starts after all earlier replies, and blocks later lines. */
  #source: ((out: TextStream) => void) | null = null
  #isStreaming = false
  #onRoom: (() => void) | null = null
  #onGone: (() => void) | null = null
  #isPumping = false
  #isDirty = false
  /** The client's last line, which may lack its terminator, is still to be processed. */
  #isRestDue = false

  constructor({ door, language }: TextService, socket: Socket, onClosed: () => void) {
    this.door = door
    this.#language = language
    this.#socket = socket
    this.#onClosed = onClosed
    this.id = door.clients.nextId()
    this.speaks = language.name
    this.peer = peerOf(socket)
    this.local = localOf(socket)
    this.connectedAtMs = door.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.principal = door.newcomer.principal
    this.#session = door.executor.openSession()
    this.#replies = new TextReplies(socket, door, this, language.repliesApart ? door.clock : null)
    this.#intake = new Intake(socket, door, this.#replies, this)
    this.#farewell = new Farewell(socket, door.clock, () => this.destroy())
    this.#output = new OutputWatch(door.clock)
    door.clients.add(this)
    socket.on('data', (chunk: Buffer) => this.push(chunk))
    socket.on('end', () => this.clientEnded())
    socket.on('drain', () => this.#flushed())
    socket.on('error', () => this.destroy())
    socket.on('close', () => this.destroy())
  }

  get pendingCommands(): number {
    return this.#replies.length + (this.#source !== null || this.#isStreaming ? 1 : 0)
  }

  get replyBytes(): number {
    return this.#replies.bytes
  }

  authenticate(who: Identity): void {
    if (this.#stage === 'closed') return
    this.#letGo()
    this.#letGo = watchStanding(
      who,
      () => {},
      () => this.destroy(),
    )
    this.principal = who.principal
  }

  push(chunk: Buffer): void {
    this.door.stats.bytesIn += chunk.length
    // As in RESP, input is discarded once the connection is closing.
    if (this.#stage !== 'open' || this.#intake.hasEnded) return
    this.#lines.push(chunk)
    this.#pump()
    this.#intake.came(chunk.length)
  }

  /** FIN: everything sent before it is answered, then the connection half-closes (R15). */
  clientEnded(): void {
    this.#isRestDue = !this.#intake.hasEnded
    this.finish()
  }

  /** R17: stops reading, and answers what was already read. */
  finish(): void {
    if (this.#intake.hasEnded) return
    this.#intake.end()
    this.#pump()
  }

  destroy(): void {
    if (this.#stage === 'closed') return
    this.#stage = 'closed'
    this.#farewell.over()
    this.#session.closed = true
    this.#letGo()
    this.#onGone?.()
    this.#replies.abandon()
    this.door.gate.lines.hold(this, 0)
    this.door.gate.inFlight.forget(this)
    this.door.clients.delete(this)
    this.#socket.destroy()
    this.door.executor.closeSession(this.#session)
    this.#onClosed()
  }

  reply(text: string): void {
    this.#replies.fill(this.#replies.open(), text)
  }

  run(request: TextRequest): void {
    this.#run(request, this.#replies.open())
  }

  stream(source: (out: TextStream) => void): void {
    this.#source = source
  }

  status(): NodeStatus {
    this.#status ??= asSeenFrom(this.#socket.localAddress, this.door.executor.status())
    return this.#status
  }

  closeAfterReplies(): void {
    this.#stage = 'finishing'
  }

  /** Called at the end of an iteration that produced replies, or when the in-flight limit has room again. */
  flush(): void {
    this.#isDirty = false
    if (this.#stage === 'closed') return
    this.#replies.flush()
    this.#flushed()
  }

  #run(request: TextRequest, slot: Slot): void {
    const { door } = this
    this.lastCommand = request.command.spec.name
    const refusal = checkCommand(request.command)
    if (refusal !== null) return this.#fill(slot, this.#language.failure('TOO_LARGE', errorText(refusal)))
    const nowMs = door.clock.monotonicMs()
    const options = door.gate.executeOptions(this.#session, this.principal, nowMs, request.consistency)
    door.gate.execute(request.command, options, this.peer, (result) => {
      if (this.#stage === 'closed') return
      const answer = request.answer(result)
      if (typeof answer === 'string' || Buffer.isBuffer(answer)) this.#fill(slot, answer)
      else this.#run(answer, slot)
    })
  }

  #fill(slot: Slot, answer: string | Buffer): void {
    this.#replies.fill(slot, answer)
    if (this.#isPumping || this.#isDirty) return
    this.#isDirty = true
    this.door.flushes.add(this)
  }

  /** Passes lines to the protocol for as long as allowed, then sends the available replies. */
  readonly #pump = (): void => {
    if (this.#isPumping) return
    this.#isPumping = true
    this.lastActiveMs = this.door.turn.nowMs()
    this.#status = null
    while (this.#canTake && this.#takeLine()) this.#beginStream()
    this.#isPumping = false
    this.flush()
  }

  get #canTake(): boolean {
    return this.#stage === 'open' && this.#source === null && !this.#isStreaming && !this.#intake.isCongested
  }

  /** Returns false when no more lines can be processed for now. */
  #takeLine(): boolean {
    const line = this.#lines.next()
    if (this.#lines.hasHttp) return this.#refuseHttp()
    if (!this.#charge(line === null ? this.#lines.pendingBytes : line.length)) return false
    if (line !== null) {
      this.#line(line, true)
      return true
    }
    if (!this.#intake.hasEnded) return false
    const rest = this.#isRestDue ? this.#lines.takeRest() : null
    this.#charge(0)
    if (this.#lines.hasHttp) return this.#refuseHttp()
    if (rest !== null && rest.length > 0) this.#line(rest, false)
    if (this.#stage === 'open' && this.#source === null) this.#stage = 'finishing'
    return false
  }

  #line(line: Buffer, isWhole: boolean): void {
    this.door.stats.commands++
    this.#language.line(this, line, isWhole)
  }

  /** Cross-protocol request: an application was tricked into sending HTTP here. Closes the connection. */
  #refuseHttp(): boolean {
    this.door.refused(this.peer, HTTP_AMONG_COMMANDS)
    this.reply(this.#language.failure('PROTOCOL', HTTP_AMONG_COMMANDS))
    this.#stage = 'finishing'
    return false
  }

  /** Charges the current line to the budget. A line that is too long or does not fit ends the connection (R20). */
  #charge(bytes: number): boolean {
    const { lines } = this.door.gate
    const isTooLong = bytes > limits.textLineBytes
    const counted = bytes > FREE_BYTES ? bytes : 0
    const added = counted - this.held
    if (!isTooLong && (added <= 0 || added <= lines.room)) {
      lines.hold(this, counted)
      return true
    }
    // Release the partial line now, instead of when the connection has closed.
    this.#lines.takeRest()
    lines.hold(this, 0)
    const limit = `a line may have ${limits.textLineBytes} bytes`
    this.reply(isTooLong ? this.#language.failure('TOO_LARGE', limit) : this.#language.failure('OVERLOADED'))
    this.#stage = 'finishing'
    return false
  }

  /** After each flush and drain: continues a streamed reply, closes, resumes reading or pauses it. */
  #flushed(): void {
    if (this.#stage === 'closed' || this.#isPumping) return
    if (!this.#output.allows(this.#replies.bytes, this.door.tuning.output.normal)) {
      this.door.log('warn', 'A client does not take its replies: closed', { client: this.peer })
      this.destroy()
      return
    }
    this.#beginStream()
    if (this.#isStreaming) this.#streamOn()
    else if (this.#stage !== 'finishing') this.#intake.regulate(this.#source !== null, this.#pump)
    else if (this.#replies.isIdle) this.#farewell.begin()
  }

  #beginStream(): void {
    const source = this.#source
    if (source === null || this.#replies.length > 0) return
    this.#source = null
    this.#isStreaming = true
    source({
      client: this,
      write: (bytes, then) => this.#writePart(bytes, then),
      end: () => this.#endStream(),
      fail: (code) => this.#failStream(code),
      cut: () => this.destroy(),
      whenGone: (run) => this.#whenGone(run),
    })
  }

  #writePart(bytes: string, then: () => void): void {
    if (this.#stage === 'closed') return
    this.#replies.write(Buffer.from(bytes))
    this.#onRoom = then
    this.#replies.flush()
    this.door.clock.defer(() => this.#flushed())
  }

  #streamOn(): void {
    this.#intake.stop()
    if (this.#replies.bytes > limits.replyQueueBytes) return
    const then = this.#onRoom
    this.#onRoom = null
    then?.()
  }

  #whenGone(run: () => void): void {
    if (this.#stage === 'closed') run()
    else this.#onGone = run
  }

  #failStream(code: ErrorCode): void {
    if (this.#stage === 'closed') return
    this.reply(this.#language.failure(code))
    this.#endStream()
  }

  #endStream(): void {
    this.#isStreaming = false
    this.#onGone = null
    if (this.#stage === 'closed') return
    this.door.clock.defer(() => this.#flushed())
  }
}
