/**
 * Backup sources of a running node, with their limit and their read rate. Manifests and SSTables are immutable, so a
 * backup only needs the node to retain the SSTables until it ends. Any member can serve one.
 */

import type { BackupApi, ExecuteOptions } from '../api/execute.ts'
import type { Groups } from '../api/groups.ts'
import type { ShardMap } from '../api/shard-map.ts'
import type { ShardTunnels } from '../api/shard-tunnels.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { limits } from '../protocol/limits.ts'
import type { BackupHeader, BackupSource } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { SnapshotGoneError } from '../storage/lsm/errors.ts'
import { captureState } from './captured-state.ts'
import { backupRefusal, type GroupCapture, ReplicaCapture } from './group-capture.ts'
import { ReadThrottle } from './read-throttle.ts'
import { CAPTURE_SERVICE, remoteCapture, serveCapture } from './remote-capture.ts'

export interface BackupSourcesOptions {
  readonly clock: Clock
  readonly groups: Groups
  readonly shardMap: ShardMap
  readonly tunnels: ShardTunnels
  /** This node and its cluster, for the backup's header. */
  readonly identity: () => Pick<BackupHeader, 'clusterId' | 'node' | 'version'>
}

export class BackupSources implements BackupApi {
  readonly #options: BackupSourcesOptions
  readonly #throttle: ReadThrottle
  readonly #held = new Set<HeldSource>()
  /** The captures of local replicas, for the backups of any node, each with its group. */
  readonly #captures = new Map<ReplicaCapture, number>()
  #open = 0

  constructor(options: BackupSourcesOptions) {
    this.#options = options
    this.#throttle = new ReadThrottle(options.clock)
    options.groups.listen({ added: () => {}, removed: ({ id }) => this.#endCapturesOf(id) })
    options.tunnels.serve(CAPTURE_SERVICE, (accepted) =>
      serveCapture(accepted, this.#captureReplica(accepted.shard, accepted.options)),
    )
  }

  /** The number of open sources. */
  get size(): number {
    return this.#open
  }

  open(options: ExecuteOptions, done: Callback<BackupSource>): void {
    if (this.#open >= limits.openBackups)
      return done(backupRefusal('OVERLOADED', 'too many backups are in progress'), undefined)
    this.#open++
    const { shardMap, groups } = this.#options
    const captureOf = (shard: number): GroupCapture =>
      shardMap.localState(shard) === 'serving'
        ? this.#captureReplica(shard, options)
        : remoteCapture({ ...this.#options, meta: groups.meta, shard })
    captureState({ ...this.#options, barrier: options, captureOf }, (error, captured) => {
      if (error === null) return done(null, this.#hold(captured))
      this.#open--
      done(error, captured)
    })
  }

  /** Disk space is short (R6), so backups must release their files. They fail, but a new one may succeed. */
  releaseAll(): void {
    const reason = codedError('GONE', 'the node is low on disk space')
    for (const source of [...this.#held]) source.end(reason)
    const named = codedError('GONE', `${this.#options.identity().node} is low on disk space`)
    for (const capture of this.#captures.keys()) capture.release(named)
  }

  #endCapturesOf(shard: number): void {
    const reason = codedError('GONE', `shard ${shard} moved to another node during the backup; try again`)
    for (const [capture, group] of this.#captures) if (group === shard) capture.release(reason)
  }

  #captureReplica(id: number, barrier: ExecuteOptions): ReplicaCapture {
    const { groups, clock } = this.#options
    const onEnd = (): boolean => this.#captures.delete(capture)
    const capture = new ReplicaCapture({ group: must(groups.get(id), 'replica'), clock, barrier, onEnd })
    this.#captures.set(capture, id)
    return capture
  }

  #hold(captured: BackupSource): BackupSource {
    const held = new HeldSource({
      captured,
      pace: this.#throttle,
      onRelease: () => {
        this.#held.delete(held)
        this.#open--
      },
    })
    this.#held.add(held)
    return held
  }
}

interface HeldOptions {
  readonly captured: BackupSource
  readonly pace: ReadThrottle
  readonly onRelease: () => void
}

class HeldSource implements BackupSource {
  readonly head: BackupHeader
  readonly manifest: Buffer
  readonly #options: HeldOptions
  /** Why the source was closed; null while it is open. */
  #ended: Error | null = null

  constructor(options: HeldOptions) {
    this.head = options.captured.head
    this.manifest = options.captured.manifest
    this.#options = options
  }

  read(table: string, offset: number, length: number, done: Callback<Buffer>): void {
    const { pace, captured } = this.#options
    pace.run((ended) => {
      const answer: Callback<Buffer> = (...completion) => {
        done(...completion)
        ended()
      }
      if (this.#ended !== null) answer(this.#ended, Buffer.alloc(0))
      else captured.read(table, offset, length, answer)
    })
  }

  release(): void {
    this.end(new SnapshotGoneError())
  }

  /** Later reads fail with `reason`. */
  end(reason: Error): void {
    if (this.#ended !== null) return
    this.#ended = reason
    this.#options.captured.release()
    this.#options.onRelease()
  }
}
