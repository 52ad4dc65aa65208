/**
 * A backup source that reads from a running node over a client connection (KVORUM BACKUP). It prefetches the next
 * chunk, so that a distant node does not cost one round trip per chunk.
 */
import type { Connection } from '../../client/connection.ts'
import { type Reply, ReplyError } from '../../client/reply.ts'
import { headOf } from '../../storage/backup/backup-file.ts'
import { backupParts } from '../../storage/backup/sharded-manifest.ts'
import type { BackupHeader, BackupSource } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'

interface ChunkRange {
  readonly table: string
  readonly offset: number
  readonly length: number
}

export class RemoteSource implements BackupSource {
  readonly head: BackupHeader
  readonly manifest: Buffer
  readonly #connection: Connection
  readonly #id: number
  readonly #sizes: ReadonlyMap<string, number>
  #prefetched: (ChunkRange & { readonly bytes: Promise<Buffer> }) | null = null
  #failure: Error | null = null

  /** Takes ownership of the connection. */
  static async begin(connection: Connection): Promise<RemoteSource> {
    const reply = await connection.command('KVORUM', 'BACKUP', 'BEGIN')
    const [id, head, manifest] = reply.kind === 'array' ? reply.items : []
    const fields = JSON.parse(bytesOf(head).toString())
    const known = headOf(fields?.sharded ?? fields)
    if (id?.kind !== 'integer' || known === null)
      throw new Error('The node uses a backup format that this version of Kvorum does not support')
    return new RemoteSource(connection, Number(id.value), known, bytesOf(manifest))
  }

  private constructor(connection: Connection, id: number, head: BackupHeader, manifest: Buffer) {
    this.#connection = connection
    this.#id = id
    this.head = head
    this.manifest = manifest
    this.#sizes = new Map(backupParts({ head, manifest }).map(({ name, size }) => [name, size]))
  }

  /** The first error of a read from the node, or null. */
  get failure(): Error | null {
    return this.#failure
  }

  read(table: string, offset: number, length: number, done: Callback<Buffer>): void {
    const chunk = { table, offset, length }
    const prefetched = this.#prefetched
    const isPrefetched =
      prefetched?.table === table && prefetched.offset === offset && prefetched.length === length
    const bytes = isPrefetched ? prefetched.bytes : this.#fetch(chunk)
    this.#prefetched = this.#next(chunk)
    bytes.then(
      (found) => done(null, found),
      (error: Error) => {
        this.#failure ??= error
        done(error, Buffer.alloc(0))
      },
    )
  }

  /** Ends the backup on the node and closes the connection. */
  release(): void {
    const close = (): void => this.#connection.close()
    if (this.#failure === null)
      this.#connection.send(['KVORUM', 'BACKUP', 'END', this.#id]).then(close, close)
    else close()
  }

  #next({ table, offset, length }: ChunkRange): (ChunkRange & { readonly bytes: Promise<Buffer> }) | null {
    const from = offset + length
    const left = (this.#sizes.get(table) ?? 0) - from
    if (left <= 0) return null
    const chunk = { table, offset: from, length: Math.min(length, left) }
    const bytes = this.#fetch(chunk)
    // The error is reported when the chunk is read.
    bytes.catch(() => {})
    return { ...chunk, bytes }
  }

  async #fetch({ table, offset, length }: ChunkRange): Promise<Buffer> {
    return bytesOf(
      await this.#connection.command('KVORUM', 'BACKUP', 'READ', this.#id, table, offset, length),
    )
  }
}

function bytesOf(reply: Reply | undefined): Buffer {
  if (reply?.kind === 'bulk') return reply.bytes
  throw new ReplyError(
    `ERR unexpected reply from the node: expected a bulk string, got ${reply?.kind ?? 'nothing'}`,
  )
}
