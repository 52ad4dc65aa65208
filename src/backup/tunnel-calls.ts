/**
 * Remote calls through a tunnel (M26), with which backups reach replicas on other nodes. A call and its answer are JSON
 * frames. The caller sends the next call only after the previous answer.
 */
import type { Group } from '../api/group.ts'
import type { ShardTunnels, TunnelRequest } from '../api/shard-tunnels.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import type { Callback } from '../storage/disk.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'
import type { Tunnel } from '../transport/tunnel.ts'

export interface CallAnswer<Value = unknown> {
  readonly value: Value
  readonly bytes: Buffer
}

export type AnswerCall = (error: Error | null, value?: unknown, bytes?: Buffer) => void

interface AnswerHeader {
  readonly kind: 'answer'
  readonly value: unknown
  readonly error: { readonly code: string; readonly message: string } | null
}

export interface TunnelCallerOptions extends Pick<TunnelRequest, 'service' | 'shard' | 'node'> {
  readonly tunnels: ShardTunnels
  readonly meta: Group
  readonly clock: Clock
  readonly timeoutMs: number
  /** Names the other end in errors. */
  readonly target: string
}

/** The first call opens the tunnel. */
export class TunnelCaller<Call extends { readonly kind: string }> {
  readonly #options: TunnelCallerOptions
  #tunnel: Tunnel | null = null
  #pending: Callback<CallAnswer> | null = null
  #ended: Error | null = null

  constructor(options: TunnelCallerOptions) {
    this.#options = options
  }

  call<Value>(call: Call, done: Callback<CallAnswer<Value>>): void {
    const { clock, timeoutMs } = this.#options
    if (this.#ended !== null) return done(this.#ended, undefined)
    const timer = clock.setTimer(timeoutMs, () =>
      this.close(`it did not answer within ${timeoutMs / 1000} s`),
    )
    this.#pending = (error, answer) => {
      timer.cancel()
      this.#pending = null
      done(error, answer as CallAnswer<Value>)
    }
    if (this.#tunnel === null) this.#open(call)
    else this.#tunnel.send(encodeJsonFrame(call))
  }

  close(reason = 'the connection was closed'): void {
    const ended = this.#ended ?? codedError('GONE', `cannot read ${this.#options.target}: ${reason}`)
    this.#ended = ended
    this.#tunnel?.destroy()
    this.#options.clock.defer(() => this.#pending?.(ended, undefined))
  }

  #open(call: Call): void {
    const { tunnels, meta, service, shard, node } = this.#options
    const request = { service, shard, node, payload: encodeJsonFrame(call), isRepeatable: true }
    tunnels.open(request, meta.ownReadOptions('linearizable'), (opened) => {
      if ('kind' in opened) return this.close('no node that has it is available')
      if (this.#ended !== null) return opened.destroy()
      this.#tunnel = opened
      opened.onClose(() => this.close())
      opened.onMessage((message) => {
        const { header, bytes } = must(decodeJsonFrame<AnswerHeader>(message), 'answer')
        const { error, value } = header
        this.#pending?.(error && Object.assign(new Error(error.message), { code: error.code }), {
          value,
          bytes,
        })
      })
    })
  }
}

/** `first` is the payload with which the tunnel was opened. */
export function answerCalls<Call extends { readonly kind: string }>(
  tunnel: Tunnel,
  first: Buffer,
  handle: (call: Call, answer: AnswerCall) => void,
): void {
  const answer: AnswerCall = (failure, value, bytes) => {
    const error = failure && { code: errorCode(failure), message: failure.message }
    const header: AnswerHeader = { kind: 'answer', value, error }
    tunnel.send(encodeJsonFrame(header, error === null ? bytes : undefined))
  }
  const receive = (message: Buffer): void =>
    handle(must(decodeJsonFrame<Call>(message), 'call').header, answer)
  tunnel.onMessage(receive)
  receive(first)
}
