/**
 * Layers (L5 to L9): the replicated state of large transactions. One command stalls every replica while it runs, so a
 * large transaction reaches its tables in three phases:
 *
 *   staging   `stagelayer` stores blocks of its records. Nobody reads them, and they go with the layer's lock.
 *   commit    `commit` makes the layer visible. Snapshots read it on top of its tables (replica/layered-state.ts).
 *   merge     `mergelayer` moves the records into the tables. No command may use one before that (merge-check.ts).
 *
 * Changes since commit() can be rolled back (R2).
 */

import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { kinds, tableAt } from '../../sql/rows/storage-keys.ts'

/** The `_seq` values that a commit has given to its layer. */
export interface SeqRange {
  readonly firstSeq: number
  readonly seqCount: number
}

export interface CommittedLayer extends SeqRange {
  readonly id: ByteString
  /** Those of its keyspaces. */
  readonly prefixes: readonly ByteString[]
  /** The wall time of the commit. */
  readonly committedMs: number
  /** The OID of each topic that it has messages for, and how often that topic had been cleared at the commit. */
  readonly topics: readonly (readonly [oid: number, clears: number])[]
  readonly blocks: number
  readonly mergedBlocks: number
  /** The storage key from which the blocks are still there. */
  readonly cursor: ByteString
}

export type LayersView = Pick<Layers, 'merging' | 'overlapping'>

interface LayersState {
  /** The number of blocks of each layer that is being staged, in the order of their first blocks. */
  readonly staged: ReadonlyMap<ByteString, number>
  /** In the order of their commits. */
  readonly merging: readonly CommittedLayer[]
}

const NO_LAYERS: LayersState = { staged: new Map(), merging: [] }
/** The kinds of records that a layer has, as ranges. It leaves the other records of its keyspaces alone. */
const LAYERED_KINDS = [
  [kinds.row, kinds.change + 1],
  [kinds.deleted, kinds.deleted + 1],
  [kinds.index, kinds.index + 1],
].map((range) => range.map((kind) => String.fromCharCode(kind)))

const prefixesByTable = new WeakMap<CommittedLayer['prefixes'], ReadonlyMap<number, ByteString>>()

export class Layers {
  #state = NO_LAYERS
  #committed = NO_LAYERS

  get merging(): readonly CommittedLayer[] {
    return this.#state.merging
  }

  /** Those of all layers that are in the store. */
  get storedBlocks(): number {
    const { staged, merging } = this.#state
    const unmerged = merging.map(({ blocks, mergedBlocks }) => blocks - mergedBlocks)
    return [...staged.values(), ...unmerged].reduce((sum, blocks) => sum + blocks, 0)
  }

  /** 0 if the layer is not being staged. */
  stagedBlocks(id: ByteString): number {
    return this.#state.staged.get(id) ?? 0
  }

  setStagedBlocks(id: ByteString, blocks: number): void {
    const staged = new Map(this.#state.staged)
    if (blocks === 0) staged.delete(id)
    else staged.set(id, blocks)
    this.#state = { ...this.#state, staged }
  }

  setMerging(merging: readonly CommittedLayer[]): void {
    this.#state = { ...this.#state, merging }
  }

  /** A layer that has yet to merge records which may lie in the range. The range must not leave its table. */
  overlapping(from: ByteString, to: ByteString): CommittedLayer | undefined {
    return this.#state.merging.find((layer) => mayHaveRecords(layer, from, to))
  }

  commit(): void {
    this.#committed = this.#state
  }

  rollBack(): void {
    this.#state = this.#committed
  }

  save(writer: ByteWriter): void {
    writer.list([...this.#state.staged], ([id, blocks]) => {
      writer.byteString(id)
      writer.u64(blocks)
    })
    writer.list(this.#state.merging, (layer) => {
      const { id, cursor, firstSeq, seqCount, committedMs, blocks, mergedBlocks } = layer
      writer.byteString(id)
      writer.byteString(cursor)
      for (const number of [firstSeq, seqCount, committedMs, blocks, mergedBlocks]) writer.u64(number)
      writer.list(layer.prefixes, (prefix) => writer.byteString(prefix))
      writer.list(layer.topics, ([oid, clears]) => {
        writer.u32(oid)
        writer.u64(clears)
      })
    })
  }

  /** `reader` is null if the saved state predates layers. */
  load(reader: ByteReader | null): void {
    this.#state = reader === null ? NO_LAYERS : readState(reader)
    this.commit()
  }
}

/** For a range within one table. A transaction has one owner, and so one keyspace in each table. */
export function mayHaveRecords({ prefixes }: CommittedLayer, from: ByteString, to: ByteString): boolean {
  let byTable = prefixesByTable.get(prefixes)
  if (byTable === undefined) {
    byTable = new Map(prefixes.map((prefix) => [tableAt(prefix), prefix]))
    prefixesByTable.set(prefixes, byTable)
  }
  const prefix = byTable.get(tableAt(from))
  return (
    prefix !== undefined && LAYERED_KINDS.some(([low, high]) => from < prefix + high && prefix + low < to)
  )
}

function readState(reader: ByteReader): LayersState {
  return {
    staged: new Map(reader.list(() => [reader.byteString(), reader.u64()] as const)),
    merging: reader.list(() => ({
      id: reader.byteString(),
      cursor: reader.byteString(),
      firstSeq: reader.u64(),
      seqCount: reader.u64(),
      committedMs: reader.u64(),
      blocks: reader.u64(),
      mergedBlocks: reader.u64(),
      prefixes: reader.list(() => reader.byteString()),
      topics: reader.list(() => [reader.u32(), reader.u64()] as const),
    })),
  }
}
