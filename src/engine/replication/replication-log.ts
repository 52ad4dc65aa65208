/**
 * ReplicationLog (D1, D5): the replicated state of the replication log and its slots. All entries that one command adds
 * are one transaction. Changes since commit() can be rolled back (R2).
 */

import { must } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import { type PublishedTable, publishedTable } from '../../sql/schema/publications.ts'
import type { EffectsStage } from '../effects/effects.ts'
import type { WallTime } from '../keyspace/wall-time.ts'
import type { Rows } from '../state/rows.ts'
import {
  CHUNK_HEADER_SIZE,
  ChunkWriter,
  chunkKey,
  chunkRange,
  descriptionKey,
  encodeDescription,
  type LogEntry,
  type LoggedTransaction,
  readChunkHeader,
  writeChunkHeader,
} from './log-format.ts'

/** Indexes into this list are stored. An unfinished slot keeps the log, but does not know yet where it starts (D6). */
const SLOT_STATES = ['unfinished', 'ready', 'lost'] as const

export interface ReplicationSlot {
  readonly name: string
  /** The OID of its database. */
  readonly database: number
  readonly state: (typeof SLOT_STATES)[number]
  readonly isTemporary: boolean
  /** Its client needs only the transactions that end after this position. */
  readonly confirmed: number
}

/** L14: the positions from `next` up to `end`, which the merge of a layer has yet to fill. */
interface Reservation {
  readonly layer: ByteString
  readonly next: number
  readonly end: number
  readonly transaction: LoggedTransaction
}

interface LogState {
  /** In the order of their creation. */
  readonly slots: readonly ReplicationSlot[]
  /** In the order of their positions. */
  readonly reservations: readonly Reservation[]
  /** Earlier positions, and the descriptions of earlier epochs, have been trimmed. */
  readonly start: number
  readonly startEpoch: number
}

interface OpenTransaction {
  readonly begin: number
  readonly xid: number
  /** They are stored already, and get their headers when the transaction's end is known. */
  readonly chunks: Buffer[]
  reserved: Omit<Reservation, 'transaction'> | null
}

/** What it uses of the running command. */
interface LogContext {
  readonly rows: Rows
  readonly tables: { readonly definitions: Definitions }
  readonly effects: Pick<EffectsStage, 'replication'>
  readonly wallTime: WallTime
  readonly stampMs: number
  transactionId(): number
}

export type ReplicationView = Pick<
  ReplicationLog,
  'slots' | 'slot' | 'start' | 'end' | 'readableEnd' | 'neededFrom' | 'hasSlotIn' | 'logged'
>

/** As in PostgreSQL, where 0/0 is no position. */
const FIRST_POSITION = 2 ** 24
/** More than a lost cluster can have written beyond its backup, if its clock does not tell. */
const RESTORE_GAP = 2 ** 40
const EMPTY: LogState = { slots: [], reservations: [], start: FIRST_POSITION, startEpoch: 0 }

export class ReplicationLog {
  readonly #context: LogContext
  readonly #writer = new ChunkWriter((chunk) => this.#append(chunk))
  #state = EMPTY
  #committed = EMPTY
  #end = FIRST_POSITION
  #committedEnd = FIRST_POSITION
  /** The ids of the tables that have a description in this epoch, and those that get one in this command. */
  #described = { epoch: 0, tables: new Set<number>() }
  #newlyDescribed: Set<number> | null = null
  #open: OpenTransaction | null = null

  constructor(context: LogContext) {
    this.#context = context
  }

  get slots(): readonly ReplicationSlot[] {
    return this.#state.slots
  }

  /** The positions in between are stored or reserved, apart from the gap that a restore leaves. */
  get start(): number {
    return this.#state.start
  }

  get end(): number {
    return this.#end
  }

  /** L14: all transactions before this position are complete. */
  get readableEnd(): number {
    return this.#state.reservations[0]?.transaction.begin ?? this.#end
  }

  /** No slot and no merge needs the transactions that end by this position. */
  get neededFrom(): number {
    const needed = this.slots.filter(({ state }) => state !== 'lost').map(({ confirmed }) => confirmed)
    return Math.min(this.readableEnd, ...needed)
  }

  slot(name: string): ReplicationSlot | null {
    return this.slots.find((slot) => slot.name === name) ?? null
  }

  hasSlotIn(database: number): boolean {
    return this.slots.some((slot) => slot.database === database && slot.state !== 'lost')
  }

  /** Null unless the changes of the table must be logged. */
  logged(definitions: Definitions, table: TableDefinition): PublishedTable | null {
    const published = this.slots.length === 0 ? null : publishedTable(definitions, table)
    return published !== null && this.hasSlotIn(published.database) ? published : null
  }

  /** `change` returns null to drop a slot. */
  changeSlots(change: (slot: ReplicationSlot) => ReplicationSlot | null, added?: ReplicationSlot): void {
    const slots = this.slots.flatMap((slot) => change(slot) ?? []).concat(added ?? [])
    if (slots.length === this.slots.length && slots.every((slot, at) => slot === this.slots[at])) return
    this.#state = { ...this.#state, slots }
    this.#context.effects.replication()
  }

  /** Every table that an entry names needs this. The command must not change the schema afterward. */
  describe(published: PublishedTable): void {
    const { rows, tables } = this.#context
    const { epoch } = tables.definitions
    const { id } = published.table
    if (this.#described.epoch === epoch && this.#described.tables.has(id)) return
    this.#newlyDescribed ??= new Set()
    if (!this.#newlyDescribed.has(id)) rows.put(descriptionKey(epoch, id), encodeDescription(published))
    this.#newlyDescribed.add(id)
  }

  add(entry: LogEntry, isInTransaction = true): void {
    this.#begin(isInTransaction)
    this.#writer.add(entry)
  }

  /** L14: leaves room for the chunks of a layer. */
  reserve(layer: ByteString, bytes: number): void {
    const open = this.#begin(true)
    this.#writer.endChunk()
    open.reserved = { layer, next: this.#end, end: this.#end + bytes }
    this.#end += bytes
  }

  /** L14: stores the next chunk of a layer. */
  fill(layer: ByteString, staged: Buffer): void {
    const { reservations } = this.#state
    const reserved = must(
      reservations.find((each) => each.layer === layer),
      'reservation of a layer',
    )
    const next = reserved.next + staged.length
    const chunk = Buffer.from(staged)
    writeChunkHeader(chunk, reserved.transaction)
    this.#context.rows.put(chunkKey(next), chunk)
    const rest = next < reserved.end ? [{ ...reserved, next }] : []
    this.#state = {
      ...this.#state,
      reservations: reservations.flatMap((each) => (each === reserved ? rest : each)),
    }
    if (rest.length === 0) this.#context.effects.replication()
  }

  /** Must follow the last entry of a command. */
  endTransaction(): void {
    if (this.#open === null) return
    const { tables, wallTime, stampMs, effects } = this.#context
    this.#writer.endChunk()
    const { begin, xid, chunks, reserved } = this.#open
    const { epoch } = tables.definitions
    const transaction = { begin, end: this.#end, epoch, xid, committedMs: wallTime.toWall(stampMs) }
    for (const chunk of chunks) writeChunkHeader(chunk, transaction)
    if (reserved !== null)
      this.#state = {
        ...this.#state,
        reservations: [...this.#state.reservations, { ...reserved, transaction }],
      }
    this.#open = null
    effects.replication()
  }

  /** Removes the transactions that nobody needs, and the descriptions that only they used. */
  trim(): void {
    const { rows, tables } = this.#context
    const { start, startEpoch, reservations } = this.#state
    const { from, to } = chunkRange(this.neededFrom, this.readableEnd)
    const [chunk] = from < to ? rows.range(from, to, 1, CHUNK_HEADER_SIZE) : []
    const first = chunk === undefined ? reservations[0]?.transaction : readChunkHeader(chunk.value)
    const { begin, epoch } = first ?? { begin: this.#end, epoch: tables.definitions.epoch }
    if (begin <= start) return
    rows.dropRange(chunkRange(start, begin))
    if (epoch > startEpoch)
      rows.dropRange({ from: descriptionKey(startEpoch, 0), to: descriptionKey(epoch, 0) })
    this.#state = { ...this.#state, start: begin, startEpoch: epoch }
  }

  /** D5: clients may have read beyond the restored state. `floor` is a number that grows with the time. */
  beginAfterRestore(floor: number): void {
    this.#state = { ...this.#state, slots: this.slots.map((slot) => ({ ...slot, state: 'lost' })) }
    this.#end = Math.max(this.#end + RESTORE_GAP, floor)
    this.commit()
  }

  commit(): void {
    this.#committed = this.#state
    this.#committedEnd = this.#end
    if (this.#newlyDescribed === null) return
    const { epoch } = this.#context.tables.definitions
    if (this.#described.epoch !== epoch) this.#described = { epoch, tables: new Set() }
    for (const id of this.#newlyDescribed) this.#described.tables.add(id)
    this.#newlyDescribed = null
  }

  rollBack(): void {
    this.#state = this.#committed
    this.#end = this.#committedEnd
    this.#newlyDescribed = null
    this.#open = null
    this.#writer.clear()
  }

  save(writer: ByteWriter): void {
    const { slots, reservations, start, startEpoch } = this.#state
    for (const number of [start, startEpoch, this.#end, this.#described.epoch]) writer.u64(number)
    writer.list([...this.#described.tables], (id) => writer.u32(id))
    writer.list(slots, ({ name, database, state, isTemporary, confirmed }) => {
      writer.text(name)
      writer.u32(database)
      writer.u8(SLOT_STATES.indexOf(state))
      writer.u8(Number(isTemporary))
      writer.u64(confirmed)
    })
    writer.list(reservations, ({ layer, next, end, transaction }) => {
      const header = Buffer.alloc(CHUNK_HEADER_SIZE)
      writeChunkHeader(header, transaction)
      writer.byteString(layer)
      writer.u64(next)
      writer.u64(end)
      writer.raw(header)
    })
  }

  /** `reader` is null if the saved state predates the replication log. */
  load(reader: ByteReader | null): void {
    const [start, startEpoch] = [reader?.u64() ?? FIRST_POSITION, reader?.u64() ?? 0]
    this.#end = reader?.u64() ?? FIRST_POSITION
    this.#described = { epoch: reader?.u64() ?? 0, tables: new Set(reader?.list(() => reader.u32())) }
    const slots = reader?.list(() => ({
      name: reader.text(),
      database: reader.u32(),
      state: must(SLOT_STATES[reader.u8()], 'state of a slot'),
      isTemporary: reader.u8() === 1,
      confirmed: reader.u64(),
    }))
    const reservations = reader?.list(() => ({
      layer: reader.byteString(),
      next: reader.u64(),
      end: reader.u64(),
      transaction: readChunkHeader(reader.raw(CHUNK_HEADER_SIZE)),
    }))
    this.#state = { slots: slots ?? [], reservations: reservations ?? [], start, startEpoch }
    this.commit()
  }

  /** The id is taken now, because the command may release the locks that have it before the transaction ends. */
  #begin(hasId: boolean): OpenTransaction {
    const xid = (): number => (hasId ? this.#context.transactionId() >>> 0 : 0)
    this.#open ??= { begin: this.#end, xid: xid(), chunks: [], reserved: null }
    return this.#open
  }

  #append(chunk: Buffer): void {
    this.#end += chunk.length
    this.#context.rows.put(chunkKey(this.#end), chunk)
    this.#open?.chunks.push(chunk)
  }
}
