/** A Redis replication client (PSYNC): receives a snapshot and then every later change. */
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteValue, type RecordBatches } from '../bad-input.ts'
import type { TransferKey } from '../keys/key-record.ts'
import { END_MARK_BYTES, keysInRdb, versionProblem } from '../rdb/rdb-file.ts'
import { bulkBytes, itemsOf } from '../restore-missing/collection-copiers.ts'
import type { TransferStats } from '../task.ts'
import type { RedisSource } from './redis-source.ts'

const ACKNOWLEDGE_MS = 1_000
/** Valkey sends the newest RDB version that a replica of this version reads, or none if a key needs a newer one. */
const VALKEY_VERSION = '9.2.0'
const BATCH_CHANGES = 2_000
const BATCH_BYTES = 512 * 1024
/** A transaction is buffered in memory until its EXEC. */
const TRANSACTION_BYTES_MAX = 256 * 1024 * 1024

/** A command of the replication stream. */
export interface ReplicatedCommand {
  /** Redis' replication offset after this command. */
  readonly position: number
  readonly database: number
  /** In upper case. */
  readonly name: string
  readonly args: readonly Buffer[]
  /** More commands of the same transaction follow. */
  readonly isOpen: boolean
}

/** The offset of the source's latest change, or the reason why it is not available. */
export async function replicationOffset(source: RedisSource): Promise<number | string> {
  const reply = await source.ask(['INFO', 'replication'])
  if (reply.kind === 'error') return reply.text
  const offset = /^master_repl_offset:(\d+)/m.exec(bulkBytes(reply).toString())?.[1]
  return offset === undefined ? 'INFO reports no replication offset' : Number(offset)
}

export class RedisReplica {
  readonly #source: RedisSource
  readonly #timer: NodeJS.Timeout
  readonly #hasEndMark: boolean
  /** Converts the connection's byte count to a replication offset. Set after the snapshot. */
  #shift = 0
  #offset: number
  /** The stream's current database. A source that is itself a replica forwards changes without a first SELECT. */
  #database = 0
  #endAt = Number.POSITIVE_INFINITY
  /** The offset applied to the cluster. It is acknowledged to Redis, and counts for WAIT. */
  applied = 0

  /** Waits for the start of the snapshot. Returns the reason if there is none that can be read. */
  static async begin(source: RedisSource): Promise<RedisReplica | string> {
    // Without this capability Redis must save a file. Versions too old for it do so anyway.
    const capability = await source.ask(['REPLCONF', 'capa', 'eof'])
    // A source that refuses REPLCONF itself would disconnect at the first acknowledgement.
    if (capability.kind === 'error' && !capability.text.includes('Unrecognized')) return capability.text
    await source.ask(['REPLCONF', 'version', VALKEY_VERSION])
    const reply = await source.ask(['PSYNC', '?', '-1'])
    const text = reply.kind === 'status' || reply.kind === 'error' ? reply.text : 'unexpected reply to PSYNC'
    const offset = /^FULLRESYNC \S+ (\d+)/.exec(text)?.[1]
    if (offset === undefined) return text
    const head = await source.line()
    if (!head.startsWith('$')) return head.replace(/^-/, '')
    return (
      (await versionProblem(source.bytes)) ??
      new RedisReplica(source, Number(offset), head.startsWith('$EOF:'))
    )
  }

  private constructor(source: RedisSource, offset: number, hasEndMark: boolean) {
    this.#source = source
    this.#hasEndMark = hasEndMark
    this.#offset = offset
    this.#timer = setInterval(() => this.acknowledge(), ACKNOWLEDGE_MS)
  }

  /** The number of bytes received and not yet read. */
  get waiting(): number {
    return (this.#source.spool?.waiting ?? 0) + this.#source.bytes.buffered
  }

  acknowledge(): void {
    this.#source.send([['REPLCONF', 'ACK', `${this.applied}`]])
  }

  async *snapshot(
    tally: TransferStats,
    onLibrary: (code: Buffer) => Promise<void>,
  ): RecordBatches<TransferKey> {
    const { bytes } = this.#source
    yield* keysInRdb(bytes, tally, {
      onLibrary,
      onAuxField: (field, value) => {
        if (field === 'repl-stream-db') this.#database = Number(value)
      },
    })
    if (this.#hasEndMark) await bytes.skip(END_MARK_BYTES)
    this.#shift = this.#offset - bytes.offset
    // Redis only starts sending changes once the snapshot has been acknowledged.
    this.acknowledge()
  }

  /** Yields whole transactions as soon as they arrive, up to the offset set by endAt(). */
  async *changes(): AsyncGenerator<readonly ReplicatedCommand[]> {
    const { bytes } = this.#source
    let batch: ReplicatedCommand[] = []
    let isOpen = false
    for (let from = this.#offset; this.#offset < this.#endAt;) {
      const reply = await this.#source.reply().catch((error) => {
        if (this.#offset < this.#endAt) throw error
        return undefined
      })
      const [first, ...args] = itemsOf(reply).flatMap((item) => (item.kind === 'bulk' ? [item.bytes] : []))
      if (first === undefined) continue
      this.#offset = bytes.offset + this.#shift
      const name = first.toString().toUpperCase()
      if (name === 'SELECT') this.#database = Number(args[0])
      if (name === 'MULTI' || name === 'EXEC') isOpen = name === 'MULTI'
      batch.push({ position: this.#offset, database: this.#database, name, args, isOpen })
      const size = this.#offset - from
      if (size > TRANSACTION_BYTES_MAX) {
        const what = `${name} ${quoteValue(args[0] ?? '')}: the command or its transaction exceeds the limit of 256 MiB`
        throw new CliError(exitCodes.failed, what)
      }
      if (isOpen || (bytes.buffered > 0 && batch.length < BATCH_CHANGES && size < BATCH_BYTES)) continue
      yield batch
      batch = []
      from = this.#offset
    }
    yield batch
  }

  /** Ends the stream at this offset. With null, it ends after the received data, as a lost connection. */
  endAt(offset: number | null): void {
    this.#endAt = offset ?? this.#endAt
    if (offset === null || this.#offset >= offset) this.#source.hangUp()
  }

  close(): void {
    clearInterval(this.#timer)
  }
}
