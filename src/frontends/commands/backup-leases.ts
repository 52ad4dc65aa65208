/**
 * Leases on the backups that clients stream from this node. A lease ends with its connection or after an idle timeout,
 * so that a client that has gone cannot keep files on the disk.
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'
import type { RedisClient } from '../connection/client.ts'
import type { Gate } from '../gate/gate.ts'
import type { LogFunction } from '../settings/config.ts'

export interface BackupLeasesOptions {
  readonly clock: Clock
  readonly gate: Gate
  readonly log: LogFunction
}

export interface LeasedBackup extends Pick<BackupSource, 'head' | 'manifest'> {
  readonly id: number
}

interface Lease {
  readonly id: number
  readonly client: RedisClient
  readonly source: BackupSource
  readonly sinceMs: number
  bytes: number
  idle: Timer
}

export class BackupLeases {
  readonly #options: BackupLeasesOptions
  readonly #leases = new Map<number, Lease>()
  #nextId = 1

  constructor(options: BackupLeasesOptions) {
    this.#options = options
  }

  begin(client: RedisClient, done: Callback<LeasedBackup>): void {
    const { clock, gate, log } = this.#options
    gate.openBackup(client, (error, source) => {
      if (error !== null) return done(error, undefined)
      const id = this.#nextId++
      const sinceMs = clock.monotonicMs()
      this.#leases.set(id, { id, client, source, sinceMs, bytes: 0, idle: this.#idleTimer(id) })
      const { revision, keys, rows } = source.head
      log('info', 'Client started a backup', {
        event: 'client_backup_started',
        client: client.peer,
        backup: id,
        revision,
        keys,
        rows,
      })
      // The client may have disconnected meanwhile.
      if (client.session.closed) this.forget(client)
      done(null, { id, head: source.head, manifest: source.manifest })
    })
  }

  read(
    client: RedisClient,
    id: number,
    range: { table: string; offset: number; length: number },
    done: Callback<Buffer>,
  ): void {
    const lease = this.#of(client, id)
    if (lease === null) return done(missing(id), undefined)
    lease.source.read(range.table, range.offset, range.length, (error, bytes) => {
      lease.idle.cancel()
      if (this.#leases.has(id)) lease.idle = this.#idleTimer(id)
      if (error !== null) return done(error, undefined)
      lease.bytes += bytes.length
      done(null, bytes)
    })
  }

  /** Returns an error if this connection has no backup with that id. */
  end(client: RedisClient, id: number): Error | null {
    const lease = this.#of(client, id)
    if (lease === null) return missing(id)
    this.#end(lease, 'the client finished')
    return null
  }

  /** Ends the leases of a disconnected client. */
  forget(client: RedisClient): void {
    for (const lease of [...this.#leases.values()]) {
      if (lease.client === client) this.#end(lease, 'the connection was closed')
    }
  }

  #of(client: RedisClient, id: number): Lease | null {
    const lease = this.#leases.get(id)
    return lease?.client === client ? lease : null
  }

  #idleTimer(id: number): Timer {
    return this.#options.clock.setTimer(limits.backupIdleMs, () => {
      const lease = this.#leases.get(id)
      if (lease !== undefined) this.#end(lease, 'idle timeout')
    })
  }

  #end(lease: Lease, reason: string): void {
    const { clock, log } = this.#options
    const { id, client, source, sinceMs, bytes, idle } = lease
    this.#leases.delete(id)
    idle.cancel()
    source.release()
    const seconds = Math.round((clock.monotonicMs() - sinceMs) / 100) / 10
    log('info', 'Client backup ended', {
      event: 'client_backup_ended',
      client: client.peer,
      backup: id,
      reason,
      bytes,
      seconds,
    })
  }
}

function missing(id: number): Error {
  return new Error(`backup ${id} does not exist on this connection, or has already ended`)
}
