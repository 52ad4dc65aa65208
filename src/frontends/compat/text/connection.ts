/**
 * A text protocol connection: passes lines to the protocol and sends the replies in the same order. It applies
 * backpressure while too many commands are in flight or too many replies are unsent (R20). It has no idle timeout.
 */
import type { Socket } from 'node:net'
import type { NodeStatus, Principal, Session } from '../../../api/execute.ts'
import { checkCommand } from '../../../protocol/check-command.ts'
import type { ErrorCode } from '../../../protocol/errors.ts'
import { limits } from '../../../protocol/limits.ts'
import { localOf, peerOf } from '../../connection/addresses.ts'
import { Backpressure } from '../../connection/backpressure.ts'
import type { ConnectedClient, WireProtocol } from '../../connection/client.ts'
import { HTTP_AMONG_COMMANDS } from '../../connection/http-line.ts'
import { LingeringClose } from '../../connection/lingering-close.ts'
import { OutputWatch } from '../../connection/output-limits.ts'
import type { FrontendContext } from '../../context.ts'
import type { BudgetHolder } from '../../gate/byte-budget.ts'
import { asSeenFrom } from '../../replication.ts'
import { type Identity, watchIdentity } from '../../security/identity.ts'
import { LineReader } from './line-reader.ts'
import {
  errorText,
  type TextClient,
  type TextProtocol,
  type TextRequest,
  type TextStream,
} from './protocol.ts'
import { TextReplies, type TextReplySlot } from './replies.ts'

/** Shorter lines are not counted: the number of connections bounds them. */
const FREE_BYTES = 64 * 1024

/** As in resp/connection.ts. */
type Stage = 'open' | 'finishing' | 'closed'

export interface TextService {
  readonly frontend: FrontendContext
  readonly language: TextProtocol
}

export class TextConnection implements TextClient, ConnectedClient, BudgetHolder {
  readonly frontend: FrontendContext
  readonly id: number
  readonly speaks: WireProtocol
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  lastActiveMs: number
  lastCommand = 'NULL'
  principal: Principal
  /** Bytes of the unfinished line that are charged to the budget. */
  held = 0

  readonly #protocol: TextProtocol
  readonly #socket: Socket
  readonly #session: Session
  readonly #lines = new LineReader()
  readonly #replies: TextReplies
  readonly #backpressure: Backpressure
  readonly #close: LingeringClose
  readonly #output: OutputWatch
  readonly #onClosed: () => void
  /** Stops watching the client's account. */
  #unwatch: () => void = () => {}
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

  constructor({ frontend, language }: TextService, socket: Socket, onClosed: () => void) {
    this.frontend = frontend
    this.#protocol = language
    this.#socket = socket
    this.#onClosed = onClosed
    this.id = frontend.clients.nextId()
    this.speaks = language.name
    this.peer = peerOf(socket)
    this.local = localOf(socket)
    this.connectedAtMs = frontend.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.principal = frontend.defaultIdentity.principal
    this.#session = frontend.executor.openSession()
    this.#replies = new TextReplies(socket, frontend, this, language.repliesApart ? frontend.clock : null)
    this.#backpressure = new Backpressure(socket, frontend, this.#replies, this)
    this.#close = new LingeringClose(socket, frontend.clock, () => this.destroy())
    this.#output = new OutputWatch(frontend.clock)
    frontend.clients.add(this)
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
    if (!this.frontend.clients.admit(this, who.principal)) return this.destroy()
    this.#unwatch()
    this.#unwatch = watchIdentity(
      who,
      () => {},
      () => this.destroy(),
    )
    this.principal = who.principal
    this.#replies.principal = who.principal
  }

  push(chunk: Buffer): void {
    this.frontend.stats.bytesIn += chunk.length
    // As in RESP, input is discarded once the connection is closing.
    if (this.#stage !== 'open' || this.#backpressure.hasEnded) return
    this.#lines.push(chunk)
    this.#pump()
    this.#backpressure.onBytes(chunk.length)
  }

  /** FIN: everything sent before it is answered, then the connection half-closes (R15). */
  clientEnded(): void {
    this.#isRestDue = !this.#backpressure.hasEnded
    this.finish()
  }

  /** R17: stops reading, and answers what was already read. */
  finish(): void {
    if (this.#backpressure.hasEnded) return
    this.#backpressure.end()
    this.#pump()
  }

  destroy(): void {
    if (this.#stage === 'closed') return
    this.#stage = 'closed'
    this.#close.onClosed()
    this.#session.closed = true
    this.#unwatch()
    this.#onGone?.()
    this.#replies.abandon()
    this.frontend.gate.lines.hold(this, 0)
    this.frontend.gate.inFlight.forget(this)
    this.frontend.clients.delete(this)
    this.#socket.destroy()
    this.frontend.executor.closeSession(this.#session)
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
    this.#status ??= asSeenFrom(this.#socket.localAddress, this.frontend.executor.status())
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

  #run(request: TextRequest, slot: TextReplySlot): void {
    const { frontend } = this
    this.lastCommand = request.command.spec.name
    const refusal = checkCommand(request.command)
    if (refusal !== null) return this.#fill(slot, this.#protocol.failure('TOO_LARGE', errorText(refusal)))
    const nowMs = frontend.clock.monotonicMs()
    const options = frontend.gate.executeOptions(this.#session, this.principal, nowMs, request.consistency)
    frontend.gate.execute(request.command, options, this.peer, (result) => {
      if (this.#stage === 'closed') return
      const answer = request.answer(result)
      if (typeof answer === 'string' || Buffer.isBuffer(answer)) this.#fill(slot, answer)
      else this.#run(answer, slot)
    })
  }

  #fill(slot: TextReplySlot, answer: string | Buffer): void {
    this.#replies.fill(slot, answer)
    if (this.#isPumping || this.#isDirty) return
    this.#isDirty = true
    this.frontend.flushes.add(this)
  }

  /** Passes lines to the protocol for as long as allowed, then sends the available replies. */
  readonly #pump = (): void => {
    if (this.#isPumping) return
    this.#isPumping = true
    this.lastActiveMs = this.frontend.loopClock.nowMs()
    this.#status = null
    while (this.#canTake && this.#takeLine()) this.#beginStream()
    this.#isPumping = false
    this.flush()
  }

  get #canTake(): boolean {
    return (
      this.#stage === 'open' && this.#source === null && !this.#isStreaming && !this.#backpressure.isCongested
    )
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
    if (!this.#backpressure.hasEnded) return false
    const rest = this.#isRestDue ? this.#lines.takeRest() : null
    this.#charge(0)
    if (this.#lines.hasHttp) return this.#refuseHttp()
    if (rest !== null && rest.length > 0) this.#line(rest, false)
    if (this.#stage === 'open' && this.#source === null) this.#stage = 'finishing'
    return false
  }

  #line(line: Buffer, isWhole: boolean): void {
    this.frontend.stats.commands++
    this.#protocol.line(this, line, isWhole)
  }

  /** Cross-protocol request: an application was tricked into sending HTTP here. Closes the connection. */
  #refuseHttp(): boolean {
    this.frontend.refused(this.peer, HTTP_AMONG_COMMANDS)
    this.reply(this.#protocol.failure('PROTOCOL', HTTP_AMONG_COMMANDS))
    this.#stage = 'finishing'
    return false
  }

  /** Charges the current line to the budget. A line that is too long or does not fit ends the connection (R20). */
  #charge(bytes: number): boolean {
    const { lines } = this.frontend.gate
    const isTooLong = bytes > limits.textLineBytes
    const counted = bytes > FREE_BYTES ? bytes : 0
    const added = counted - this.held
    if (!isTooLong && (added <= 0 || added <= lines.roomFor(this.principal))) {
      lines.hold(this, counted)
      return true
    }
    // Release the partial line now, instead of when the connection has closed.
    this.#lines.takeRest()
    lines.hold(this, 0)
    const limit = `the line exceeds ${limits.textLineBytes} bytes`
    this.reply(isTooLong ? this.#protocol.failure('TOO_LARGE', limit) : this.#protocol.failure('OVERLOADED'))
    this.#stage = 'finishing'
    return false
  }

  /** After each flush and drain: continues a streamed reply, closes, resumes reading or pauses it. */
  #flushed(): void {
    if (this.#stage === 'closed' || this.#isPumping) return
    if (!this.#output.allows(this.#replies.bytes, this.frontend.tuning.output.normal)) {
      this.frontend.log('warn', 'Client disconnected: output buffer limit exceeded', {
        event: 'output_limit_exceeded',
        client: this.peer,
      })
      this.destroy()
      return
    }
    this.#beginStream()
    if (this.#isStreaming) this.#streamOn()
    else if (this.#stage !== 'finishing') this.#backpressure.regulate(this.#source !== null, this.#pump)
    else if (this.#replies.isIdle) this.#close.begin()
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
    this.frontend.clock.defer(() => this.#flushed())
  }

  #streamOn(): void {
    this.#backpressure.stop()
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
    this.reply(this.#protocol.failure(code))
    this.#endStream()
  }

  #endStream(): void {
    this.#isStreaming = false
    this.#onGone = null
    if (this.#stage === 'closed') return
    this.frontend.clock.defer(() => this.#flushed())
  }
}
