/**
 * Catalog hold (M10): the gateway's queue in front of a shard. A command waits here until the shard's replica has every
 * record that the node's meta replica had when the command arrived. Commands leave in the order of their arrival.
 * They also wait while the node does not know whether it is still a member (M27).
 */

import type { ExecuteDone, Session } from '../../api/execute.ts'
import type { ShardingView } from '../../engine/shards/sharding.ts'
import type { Clock } from '../../lib/clock.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { REMOVED, type RemovalGuard } from '../members/removal-guard.ts'

type Catalog = Pick<ShardingView, 'version' | 'onChange'>
type Shard = { readonly sharding: Catalog; readonly engineLevel: number }

export interface HeldCommand {
  /** The session of a client's write; otherwise null. */
  readonly writer: Session | null
  readonly bytes: number
  /** On the clock that tick() is given. */
  readonly deadlineMs: number
  readonly run: () => void
  /** Called only if the command is refused here. */
  readonly done: ExecuteDone
}

export class CatalogHold {
  readonly #meta: Catalog
  readonly #shard: Shard
  readonly #removal: RemovalGuard
  /** The catalog version that each command waits for, in the order of arrival. */
  readonly #held = new Map<HeldCommand, number>()
  /** The number of held writes of each session. */
  readonly #writes = new Map<Session, number>()
  readonly #stopListening: () => void
  #bytes = 0

  constructor(meta: Catalog, shard: Shard, removal: RemovalGuard, clock: Pick<Clock, 'defer'>) {
    this.#meta = meta
    this.#removal = removal
    this.#shard = shard
    const onChange = (): void => {
      if (this.#held.size > 0) clock.defer(() => this.#release())
    }
    this.#stopListening = meta.onChange(onChange)
    shard.sharding.onChange(onChange)
  }

  /** Whether a command that arrives now may bypass the queue. */
  isOpen(isStaleRead: boolean): boolean {
    if (this.#removal.isRemoved) return false
    if (isStaleRead) return this.#canServe(0)
    return this.#held.size === 0 && this.#canServe(this.#meta.version) && this.#removal.mayServe()
  }

  hasWriteOf(session: Session): boolean {
    return this.#writes.has(session)
  }

  take(command: HeldCommand): void {
    if (this.#removal.isRemoved) return this.#refuse(command, 'NOT_READY')
    if (this.#held.size >= limits.pendingReads || this.#bytes >= limits.originBytes)
      return this.#refuse(command, 'OVERLOADED')
    this.#held.set(command, this.#meta.version)
    this.#count(command, 1)
  }

  /** Without a quorum, commands fail as they would in the replica (R15). */
  tick(nowMs: number, hasQuorum: () => boolean): void {
    if (this.#held.size === 0) return
    if (this.#removal.isRemoved) return this.#refuseUntil(Number.POSITIVE_INFINITY, 'NOT_READY')
    this.#release()
    const isOnlyUnconfirmed = !this.#removal.mayServe() && this.#canServe(this.#meta.version)
    if (hasQuorum()) this.#refuseUntil(nowMs, isOnlyUnconfirmed ? 'NOT_READY' : 'BEHIND')
    else this.#refuseUntil(Number.POSITIVE_INFINITY, 'NO_QUORUM')
  }

  stop(): void {
    this.#stopListening()
    this.#refuseUntil(Number.POSITIVE_INFINITY, 'SHUTTING_DOWN')
  }

  /** A record brings the minimum cluster version (R7). After a restart a shard may be ahead of the meta replica. */
  #canServe(needed: number): boolean {
    const { sharding, engineLevel } = this.#shard
    return (
      engineLevel >= MINIMUM_LEVEL && sharding.version >= needed && sharding.version <= this.#meta.version
    )
  }

  #release(): void {
    if (this.#removal.isRemoved || !this.#removal.mayServe()) return
    for (const [command, version] of this.#held) {
      if (!this.#canServe(version)) return
      this.#remove(command)
      command.run()
    }
  }

  #refuseUntil(untilMs: number, error: ErrorCode): void {
    const due = [...this.#held.keys()].filter(({ deadlineMs }) => deadlineMs <= untilMs)
    for (const command of due) this.#remove(command)
    for (const command of due) this.#refuse(command, error)
  }

  #refuse({ done }: HeldCommand, error: ErrorCode): void {
    const details: Partial<Record<ErrorCode, string>> = {
      BEHIND: 'the shard and the meta group have different catalogs here',
      NOT_READY: this.#removal.isRemoved
        ? REMOVED
        : 'the meta group has not confirmed that this node is a member',
    }
    done({ reply: errorCodeReply(error, details[error]), error })
  }

  #remove(command: HeldCommand): void {
    this.#held.delete(command)
    this.#count(command, -1)
  }

  #count({ writer, bytes }: HeldCommand, change: number): void {
    this.#bytes += change * bytes
    if (writer === null) return
    const writes = (this.#writes.get(writer) ?? 0) + change
    if (writes === 0) this.#writes.delete(writer)
    else this.#writes.set(writer, writes)
  }
}
