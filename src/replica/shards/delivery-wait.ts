/**
 * Delivery wait (M13): delays the reply to a shard's write until the node's meta replica has the write's outbox items,
 * so that the client's next request normally finds them. The write is committed, so the wait never changes its result.
 */
import type { ExecuteDone } from '../../api/execute.ts'
import type { ShardingView } from '../../engine/shards/sharding.ts'
import type { Engine } from '../../engine/types.ts'
import type { Clock } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { AppliedWaiters } from '../clients/applied-waiters.ts'

export class DeliveryWait {
  readonly #meta: Pick<ShardingView, 'reportOf'>
  readonly #shard: Pick<Engine, 'sharding' | 'returned'>
  readonly #clock: Clock
  readonly #waiters = new AppliedWaiters()
  readonly #stopListening: () => void

  constructor(
    meta: Pick<ShardingView, 'reportOf' | 'onChange'>,
    shard: Pick<Engine, 'sharding' | 'returned'>,
    clock: Clock,
  ) {
    this.#meta = meta
    this.#shard = shard
    this.#clock = clock
    let seen = 0
    this.#stopListening = meta.onChange(() => {
      if (seen === this.#delivered) return
      seen = this.#delivered
      clock.defer(() => this.#waiters.applied())
    })
  }

  /** Wraps the callback of a write. The wrapper must be called before the shard applies another one. */
  delaying(done: ExecuteDone): ExecuteDone {
    return (result) => {
      const { sharding, returned } = this.#shard
      const item = sharding.lastAddedItem
      if (item === 0 || result.error !== null) return done(result)
      const restoreRows = returned.setAside()
      const deadlineMs = this.#clock.monotonicMs() + limits.deliveryWaitMs
      this.#waiters.wait(
        () => this.#delivered >= item,
        deadlineMs,
        () => {
          restoreRows()
          done(result)
        },
      )
    }
  }

  tick(nowMs: number): void {
    this.#waiters.tick(nowMs)
  }

  stop(): void {
    this.#stopListening()
    this.#waiters.close()
  }

  get #delivered(): number {
    return this.#meta.reportOf(this.#shard.sharding.group).delivered
  }
}
