/** RemoteFeed (M26): receives the events of a subscription from a node that serves its shard, through one tunnel. */

import type { PoolClaim } from '../../api/account-pool.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { LiveChange, LiveShape, LiveSink } from '../../api/live.ts'
import type { ShardTunnels } from '../../api/shard-tunnels.ts'
import { clusterError } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import {
  decodeFeedMessage,
  encodeHandover,
  type FeedMessage,
  LIVE_SERVICE,
  type LiveHandover,
} from './live-codec.ts'
import { failureOf, LiveFailure, userGone } from './live-failure.ts'

/** The subscription, as its feed sees it. */
export interface FeedReceiver {
  readonly sink: LiveSink
  change(change: LiveChange): void
  /** The client has all changes up to `seq`. */
  reached(seq: number): void
  /** The sink is full. Nothing follows until resume(). */
  paused(): void
  /** The feed has ended, and another may continue from the last position. */
  lost(reason: Error): void
  fail(error: Error): void
}

export class RemoteFeed {
  /** The other node has caught up, and nothing waits here. */
  isCurrent = false
  readonly #receiver: FeedReceiver
  readonly #window: PoolClaim
  #tunnel: Tunnel | null = null
  #shape: LiveShape | null = null
  #hasSettled = false
  /** The client has a part of the initial rows, which no other node can complete. */
  #isLoading = false
  #isClosed = false

  /** `window` is charged with what a paused tunnel may hold. */
  constructor(receiver: FeedReceiver, window: PoolClaim) {
    this.#receiver = receiver
    this.#window = window
  }

  /** Throws SqlFailure. */
  open(tunnels: ShardTunnels, shard: number, handover: LiveHandover, options: ExecuteOptions): void {
    const mayAbandon = (): boolean => this.#hasSettled || this.#tunnel === null
    const request = {
      shard,
      service: LIVE_SERVICE,
      payload: [encodeHandover(handover)],
      isRepeatable: true,
      mayAbandon,
    }
    tunnels.open(request, options, (opened) => {
      if ('code' in opened) {
        if (opened.code === 'UNAUTHENTICATED') return this.#end(userGone(), false)
        return this.#end(failureOf(opened), handover.isOpened)
      }
      if (this.#isClosed) return opened.destroy()
      this.#tunnel = opened
      opened.onMessage((bytes) => {
        this.#deliver(decodeFeedMessage(bytes))
        if (!this.#isClosed && !this.#receiver.sink.hasRoom) this.#pause()
      })
      opened.onClose(() => {
        const error = clusterError('NOT_READY', `the connection to a node of shard ${shard} was lost`)
        this.#end(failureOf(error), !this.#isLoading)
      })
    })
  }

  resume(): void {
    this.isCurrent = this.#hasSettled
    this.#window.release()
    this.#tunnel?.resume()
  }

  close(): void {
    this.#isClosed = true
    this.#window.release()
    this.#tunnel?.destroy()
  }

  #deliver(message: FeedMessage): void {
    const receiver = this.#receiver
    switch (message.kind) {
      case 'shape':
        this.#shape = message.shape
        return
      case 'opened':
        this.#reach(message.checkpoint)
        return receiver.sink.opened(must(this.#shape, 'shape'), message.total, message.checkpoint)
      case 'batch':
        this.#reach(message.batch.isLast ? message.batch.seq : null)
        return receiver.sink.batch(message.rows, message.batch)
      case 'position':
        return this.#reach(message.seq)
      case 'settled':
        this.#hasSettled = true
        this.isCurrent = true
        this.#reach(message.seq)
        return receiver.sink.settled(message.seq)
      case 'ended':
        // Only this code depends on the node, which may be stopping or cut off.
        return this.#end(
          new LiveFailure(message.code, message.text),
          message.code === 'SUBSCRIPTION_FAILED' && this.#hasSettled,
        )
      default: {
        const { kind, seq } = message
        const [key, before = null, after = null] = message.rows
        const shape = must(this.#shape, 'shape')
        this.#reach(seq)
        receiver.change({ kind, shape, seq, key: must(key, 'key'), before, after, bodies: new Map() })
      }
    }
  }

  #reach(seq: number | null): void {
    this.#isLoading = seq === null
    if (seq !== null) this.#receiver.reached(seq)
  }

  /** R20: without memory for the window, the tunnel is dropped, and the next feed reads what the client has missed. */
  #pause(): void {
    if (!this.#window.tryAdd(limits.tunnelWindowBytes))
      return this.#end(failureOf(clusterError('OVERLOADED')), !this.#isLoading)
    this.isCurrent = false
    this.#tunnel?.pause()
    this.#receiver.paused()
  }

  #end(reason: Error, mayContinue: boolean): void {
    if (this.#isClosed) return
    this.close()
    if (mayContinue) this.#receiver.lost(reason)
    else this.#receiver.fail(reason)
  }
}
