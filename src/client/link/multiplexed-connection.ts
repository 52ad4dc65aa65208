/**
 * The client's side of a multiplexed connection (protocol/multiplex.ts). Calls made in the same tick share
 * messages. Calls beyond the window wait here, where they can still be withdrawn.
 *
 * It has no heartbeat. Instead it is retired when it may be dead, or its node is unavailable: it then takes no new
 * calls, and closes after its last one.
 */
import {
  CALL_WINDOW,
  MESSAGE_CHARACTERS,
  MULTIPLEX_PATH,
  OTHER_FORM_STATUS,
} from '../../protocol/multiplex.ts'
import type { Scope } from './scope.ts'
import { Slots } from './slots.ts'
import type { OpenWire, Wire } from './wire.ts'

/** A proxy may neither accept nor refuse the upgrade. */
const OPEN_TIMEOUT_MS = 3_000
/** A connection that stays silent for this long before a call gives up may be dead. */
const SUSPECT_MS = 400
/** After this time, a 503 retires the connection, because a load balancer may give the next one to a healthy node. */
const SETTLED_MS = 1_000
/** Nodes close a connection that is idle for a little longer, and firewalls may forget it. */
const IDLE_MS = 60_000
/** The node starts on the first calls of a tick while the client is still making the others. */
const BATCH_CALLS = 32

export interface RawResponse {
  readonly status: number
  readonly text: string
  /** A successful download, whose body is unread. */
  readonly download?: Response
}

export interface CallLine {
  readonly authorization: string
  /** The line without its id. */
  readonly text: string
  /** Skips the queue, so that a backlog cannot delay a probe or a lease renewal. */
  readonly isUrgent: boolean
  /** Sends the call in another form, if the node declines this one or the connection. */
  otherwise(): Promise<CallResult>
}

/** `unsent`: it never left. `lost`: it may have run. */
export type CallResult = RawResponse | 'unsent' | 'lost'

interface Call {
  readonly line: CallLine
  /** Undefined once it was called. */
  resolve: ((result: CallResult | Promise<CallResult>) => void) | undefined
  /** 0 until it is sent. */
  id: number
  parts: string
}

export class MultiplexedConnection {
  /** Undefined until the node has greeted. */
  slots: Slots | undefined
  isOpen = false
  /** When the node last sent something. */
  heardMs = 0
  readonly #wire: Wire
  readonly #onOpened: (isOpen: boolean) => void
  readonly #timer: ReturnType<typeof setTimeout>
  readonly #queued = new Set<Call>()
  /** Includes canceled calls, which count against the window until they are answered. */
  readonly #sent = new Map<number, Call>()
  readonly #createdMs = Date.now()
  /** When the first call went out since the node last sent something, or 0. */
  #askedMs = 0
  #lastId = 0
  /** The calls that somebody waits for. */
  #awaited = 0
  #isRetired = false
  #isOver = false
  #message = ''
  #authorization = ''
  #batched = 0
  #partialLine = ''

  /** `onOpened` is called once, with whether the node has accepted the connection. */
  constructor(address: string, open: OpenWire, onOpened: (isOpen: boolean) => void) {
    this.#onOpened = onOpened
    this.#wire = open(address + MULTIPLEX_PATH, {
      onText: (text) => this.#read(text),
      onClose: () => this.#end(),
    })
    this.#timer = setTimeout(() => this.#end(), OPEN_TIMEOUT_MS)
  }

  get takesCalls(): boolean {
    if (this.isOpen && this.#awaited === 0 && Date.now() - this.heardMs > IDLE_MS) this.retire()
    return !this.#isRetired
  }

  /** Whether it can carry the calls of those who hold it, even if it is retired. */
  get isUsable(): boolean {
    return this.isOpen && !this.#isOver
  }

  /** Keeps it open until the result is called, once. */
  hold(): () => void {
    this.#awaited++
    return () => {
      if (--this.#awaited === 0 && this.#isRetired) this.#end()
    }
  }

  retire(): void {
    this.#isRetired = true
    if (this.#awaited === 0) this.#end()
  }

  call(line: CallLine, scope: Scope): Promise<CallResult> {
    return new Promise((resolve) => {
      const call = { line, resolve, id: 0, parts: '' }
      this.#awaited++
      const limit = line.isUrgent ? 2 * CALL_WINDOW : CALL_WINDOW
      if (this.isOpen && this.#sent.size < limit) this.#send(call)
      else this.#queued.add(call)
      scope.whenAborted(() => this.#cancel(call))
    })
  }

  #send(call: Call): void {
    call.id = ++this.#lastId
    this.#askedMs ||= Date.now()
    this.#sent.set(call.id, call)
    this.#write(call.line.authorization, `${call.id} ${call.line.text}`)
  }

  #write(authorization: string, line: string): void {
    const fits = this.#message.length + line.length <= MESSAGE_CHARACTERS
    if (!fits || authorization !== this.#authorization) this.#flush()
    if (this.#message === '') {
      this.#authorization = authorization
      this.#message = authorization
      this.#wire.defer(this.#flush)
    }
    this.#message += `\n${line}`
    if (++this.#batched === BATCH_CALLS) this.#flush()
  }

  readonly #flush = (): void => {
    if (this.#message !== '' && !this.#isOver) this.#wire.send(this.#message)
    this.#message = ''
    this.#batched = 0
  }

  #cancel(call: Call): void {
    if (call.resolve === undefined) return
    if (this.#queued.delete(call)) return this.#settle(call, 'unsent')
    if (this.#askedMs > 0 && Date.now() - this.#askedMs >= SUSPECT_MS) this.#isRetired = true
    this.#write(call.line.authorization, `${call.id} CANCEL`)
    this.#settle(call, 'lost')
  }

  #settle(call: Call, result: CallResult | 'declined'): void {
    const { resolve } = call
    if (resolve === undefined) return
    call.resolve = undefined
    resolve(result === 'declined' ? call.line.otherwise() : result)
    if (--this.#awaited === 0 && this.#isRetired) this.#end()
  }

  #read(text: string): void {
    this.heardMs = Date.now()
    this.#askedMs = 0
    const lines = (this.#partialLine + text).split('\n')
    this.#partialLine = lines.pop() as string
    for (const line of lines) if (!this.#isOver) this.#readLine(line)
    for (const call of this.#queued) {
      if (!this.isOpen || this.#sent.size >= CALL_WINDOW) break
      this.#queued.delete(call)
      this.#send(call)
    }
  }

  #readLine(line: string): void {
    const [head, id, status] = /^(\d+) (\+|\d{3}) /.exec(line) ?? []
    if (head === undefined) return this.#end()
    const text = line.slice(head.length)
    if (id === '0')
      return status === '200' ? this.#greeted() : this.#end(status === '503' ? 'unsent' : 'lost')
    const call = this.#sent.get(Number(id))
    if (call === undefined) return this.#end()
    call.parts += text
    if (status === '+') return
    if (status === '503' && this.heardMs - this.#createdMs > SETTLED_MS) this.#isRetired = true
    this.#sent.delete(call.id)
    this.#settle(
      call,
      Number(status) === OTHER_FORM_STATUS ? 'declined' : { status: Number(status), text: call.parts },
    )
  }

  #greeted(): void {
    this.slots ??= new Slots()
    clearTimeout(this.#timer)
    if (!this.isOpen) this.#onOpened(true)
    this.isOpen = true
  }

  /** `ofSent` is the result of the calls that were sent. */
  #end(ofSent: CallResult = 'lost'): void {
    if (this.#isOver) return
    this.#isOver = true
    clearTimeout(this.#timer)
    if (!this.isOpen && !this.#isRetired) this.#onOpened(false)
    this.#isRetired = true
    this.#wire.close()
    for (const call of this.#sent.values()) this.#settle(call, ofSent)
    for (const call of this.#queued) this.#settle(call, this.isOpen ? 'unsent' : 'declined')
    this.#queued.clear()
  }
}
