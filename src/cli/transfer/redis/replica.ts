/** Stands before Redis as a replica does: it gets a snapshot of one moment, and then every change behind that. */
import { CliError, exitCodes } from '../../exit.ts'
import { itemsOf } from '../../restore-missing/large-forms.ts'
import type { Records } from '../bad-input.ts'
import type { KeyRecord } from '../keys/key-record.ts'
import { END_MARK_BYTES, keysInRdb } from '../rdb/rdb-file.ts'
import type { Tally } from '../task.ts'
import type { RedisSource } from './redis-source.ts'

const ACKNOWLEDGE_MS = 1_000
const BATCH_CHANGES = 2_000
const BATCH_BYTES = 512 * 1024
/** A transaction waits in memory for its end. */
const TRANSACTION_BYTES_MAX = 256 * 1024 * 1024

/** A command of the stream of changes. */
export interface Change {
  /** Redis' offset of replication behind it. */
  readonly place: number
  readonly database: number
  /** In capitals. */
  readonly name: string
  readonly args: readonly Buffer[]
  /** More of its transaction follows. */
  readonly isOpen: boolean
}

export class Replica {
  readonly #source: RedisSource
  readonly #timer: NodeJS.Timeout
  /** What turns bytes of the connection into offsets, once the snapshot was read. */
  #shift = 0
  #offset: number
  /** Of the changes. A Redis that is a replica itself passes on its master's, with no SELECT in front of them. */
  #database = 0
  #endAt = Number.POSITIVE_INFINITY
  /** Up to where changes are in the cluster: what Redis is told, and counts for WAIT. */
  applied = 0

  /** What Redis refuses with, where it does. */
  static async begin(source: RedisSource): Promise<Replica | string> {
    // Without it Redis would have to save a file. One that is too old for it does so.
    await source.ask(['REPLCONF', 'capa', 'eof'])
    const reply = await source.ask(['PSYNC', '?', '-1'])
    const text = reply.kind === 'status' || reply.kind === 'error' ? reply.text : 'no answer of a master'
    const offset = /^FULLRESYNC \S+ (\d+)/.exec(text)?.[1]
    return offset === undefined ? text : new Replica(source, Number(offset))
  }

  private constructor(source: RedisSource, offset: number) {
    this.#source = source
    this.#offset = offset
    this.#timer = setInterval(() => this.acknowledge(), ACKNOWLEDGE_MS)
  }

  /** Bytes that have come and are not read yet. */
  get waiting(): number {
    return (this.#source.spool?.waiting ?? 0) + this.#source.bytes.held
  }

  acknowledge(): void {
    this.#source.send([['REPLCONF', 'ACK', `${this.applied}`]])
  }

  async *snapshot(tally: Tally): Records<KeyRecord> {
    const { bytes, name } = this.#source
    const head = await this.#source.line()
    if (!head.startsWith('$'))
      throw new CliError(exitCodes.failed, `${name} sends no snapshot: ${head}`, '--scan')
    yield* keysInRdb(bytes, tally, (fact, value) => {
      if (fact === 'repl-stream-db') this.#database = Number(value)
    })
    if (head.startsWith('$EOF:')) await bytes.pass(END_MARK_BYTES)
    this.#shift = this.#offset - bytes.offset
    // Redis sends changes only when it has heard that the snapshot is in.
    this.acknowledge()
  }

  /** Whole transactions, as soon as they are there; up to what endAt() says. */
  async *changes(): Records<Change> {
    const { bytes } = this.#source
    let batch: Change[] = []
    let isOpen = false
    for (let from = this.#offset; this.#offset < this.#endAt; ) {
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
      batch.push({ place: this.#offset, database: this.#database, name, args, isOpen })
      const size = this.#offset - from
      if (size > TRANSACTION_BYTES_MAX)
        throw new CliError(exitCodes.failed, 'A transaction has more than 256 MiB')
      if (isOpen || (bytes.held > 0 && batch.length < BATCH_CHANGES && size < BATCH_BYTES)) continue
      yield batch
      batch = []
      from = this.#offset
    }
    yield batch
  }

  /** Changes end at this offset of Redis. Null: with what has come, and as a lost connection. */
  endAt(offset: number | null): void {
    this.#endAt = offset ?? this.#endAt
    if (offset === null || this.#offset >= offset) this.#source.hangUp()
  }

  close(): void {
    clearInterval(this.#timer)
  }
}
