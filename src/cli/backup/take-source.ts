/**
 * A backup source that reads from a running node over a client connection (KVORUM BACKUP). It prefetches the next
 * chunk, so that a distant node does not cost one round trip per chunk.
 */
import type { Connection } from '../../client/connection.ts'
import { type Reply, ReplyError } from '../../client/reply.ts'
import { headOf } from '../../storage/backup/backup-file.ts'
import type { BackupHead, BackupSource } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'
import { decodeManifest, manifestTables } from '../../storage/store/manifest.ts'

interface Piece {
  readonly table: string
  readonly offset: number
  readonly length: number
}

export class RemoteSource implements BackupSource {
  readonly head: BackupHead
  readonly manifest: Buffer
  readonly #connection: Connection
  readonly #id: number
  readonly #sizes: ReadonlyMap<string, number>
  #ahead: (Piece & { readonly bytes: Promise<Buffer> }) | null = null
  #failure: Error | null = null

  /** Takes ownership of the connection. */
  static async begin(connection: Connection): Promise<RemoteSource> {
    const reply = await connection.command('KVORUM', 'BACKUP', 'BEGIN')
    const [id, head, manifest] = reply.kind === 'array' ? reply.items : []
    const known = headOf(JSON.parse(bytesOf(head).toString()))
    if (id?.kind !== 'integer' || known === null)
      throw new Error('The node gives backups that this program does not know')
    return new RemoteSource(connection, Number(id.value), known, bytesOf(manifest))
  }

  private constructor(connection: Connection, id: number, head: BackupHead, manifest: Buffer) {
    this.#connection = connection
    this.#id = id
    this.head = head
    this.manifest = manifest
    this.#sizes = new Map(manifestTables(decodeManifest(manifest)).map(({ name, size }) => [name, size]))
  }

  /** The first error of a read from the node, or null. */
  get failure(): Error | null {
    return this.#failure
  }

  read(table: string, offset: number, length: number, done: Callback<Buffer>): void {
    const piece = { table, offset, length }
    const ahead = this.#ahead
    const isAhead = ahead?.table === table && ahead.offset === offset && ahead.length === length
    const bytes = isAhead ? ahead.bytes : this.#ask(piece)
    this.#ahead = this.#next(piece)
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

  #next({ table, offset, length }: Piece): (Piece & { readonly bytes: Promise<Buffer> }) | null {
    const from = offset + length
    const left = (this.#sizes.get(table) ?? 0) - from
    if (left <= 0) return null
    const piece = { table, offset: from, length: Math.min(length, left) }
    const bytes = this.#ask(piece)
    // The error is reported when the chunk is read.
    bytes.catch(() => {})
    return { ...piece, bytes }
  }

  async #ask({ table, offset, length }: Piece): Promise<Buffer> {
    return bytesOf(
      await this.#connection.command('KVORUM', 'BACKUP', 'READ', this.#id, table, offset, length),
    )
  }
}

function bytesOf(reply: Reply | undefined): Buffer {
  if (reply?.kind === 'bulk') return reply.bytes
  throw new ReplyError(`ERR the node answers with ${reply?.kind ?? 'nothing'} where bytes were wanted`)
}
