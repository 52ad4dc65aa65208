/** ChangeStream: the replication connection of an import, as a bounded queue of entries. */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { positionText } from '../../sql/types/kinds/lsn.ts'
import type { ImportPlan } from './import-target.ts'
import { type PostgresMigration, startOver } from './migration.ts'
import { decodeFrame, statusFrame } from './pgoutput-decoder.ts'
import { SourceConnection } from './source-connection.ts'
import { type PositionedChange, StreamEntries } from './stream-entries.ts'

/** The socket is paused while this much is waiting. The rest stays in the source's log. */
const QUEUED_BYTES = 8 * 1024 * 1024
/** A status keeps the connection alive while the cluster is slow, and asks how far the source has read. */
const STATUS_MS = 250

export class ChangeStream {
  /** The entries that have not been removed, oldest first. */
  readonly entries: PositionedChange[] = []
  /** Why no entries follow these. */
  failure: Error | null = null
  readonly #migration: PostgresMigration
  readonly #sender: SourceConnection
  readonly #reader: StreamEntries
  #timer: NodeJS.Timeout | undefined
  #bytes = 0
  /** PostgreSQL ignores 0. */
  #confirmed = 0n

  /** The stream starts with the whole first transaction that commits at `lsn` or later. */
  static async open(migration: PostgresMigration, plan: ImportPlan, lsn: bigint): Promise<ChangeStream> {
    const sender = await SourceConnection.open(migration.url, migration.task.stop, true)
    const stream = new ChangeStream(migration, sender, new StreamEntries(plan.tables, lsn))
    const options = `proto_version '1', publication_names '${plan.slot}'`
    try {
      await sender.stream(
        `START_REPLICATION SLOT ${plan.slot} LOGICAL ${positionText(lsn)} (${options})`,
        (bytes) => stream.#receive(bytes),
        (error) => {
          stream.failure ??= error
        },
      )
    } catch (error) {
      sender.close()
      throw error
    }
    stream.#timer = setInterval(() => stream.#sendStatus(true), STATUS_MS)
    return stream
  }

  private constructor(migration: PostgresMigration, sender: SourceConnection, reader: StreamEntries) {
    this.#migration = migration
    this.#sender = sender
    this.#reader = reader
  }

  /** Removes the first entries, which the target must have stored, and confirms their transactions (D9). */
  remove(count: number): void {
    for (const entry of this.entries.splice(0, count)) {
      this.#bytes -= entry.bytes
      if (entry.count === 0) this.#confirmed = entry.lsn
    }
    if (this.#bytes < QUEUED_BYTES) this.#sender.socket.resume()
  }

  close(): void {
    clearInterval(this.#timer)
    this.#sendStatus(false)
    this.#sender.close()
  }

  #receive(bytes: Buffer): void {
    if (this.failure !== null) return
    try {
      const entry = this.#reader.entryOf(decodeFrame(bytes), bytes.length)
      if (entry === null) return
      this.entries.push(entry)
      this.#bytes += entry.bytes
      if (this.#bytes >= QUEUED_BYTES) this.#sender.socket.pause()
    } catch (error) {
      this.failure = new CliError(exitCodes.failed, (error as Error).message, startOver(this.#migration))
    }
  }

  #sendStatus(needsReply: boolean): void {
    this.#sender.sendFrame(statusFrame(this.#confirmed, Date.now(), needsReply))
  }
}
