/**
 * Change reader of the Parquet export: collects a table's changes since a `_seq` from a pinned state, until one file is
 * full. It yields the newest version of each row and the deletions, in `_seq` order.
 */
import type { ByteString } from '../lib/bytes.ts'
import { readChange } from '../sql/rows/changes.ts'
import { seqOfChange, type TableKeyspace } from '../sql/rows/storage-keys.ts'
import type { Callback } from '../storage/disk.ts'
import type { PinnedState } from '../storage/lsm/types.ts'
import type { RowBatch } from './writer/row-batch.ts'

/** The number of changes whose rows are looked up together. */
const BATCH_SIZE = 1_000
/** The most deletions that one scan skips. */
const SKIPPED_MAX = 10_000
/** Concurrent lookups. Each one waits for the disk if its rows are not in memory. */
const LOOKUPS = 8

/** Size limits of a file. A row that exceeds them gets a file of its own. */
export interface ExportFileLimits {
  readonly rows: number
  readonly bytes: number
  /** With this many more files than necessary, the files are compacted. */
  readonly files: number
  /** The number of owners whose files are written and committed together. */
  readonly owners: number
}

export interface ChangedRowsResult {
  /** All changes up to this `_seq` were added or are in earlier files. */
  readonly seq: number
  /** There are no later changes. */
  readonly isAll: boolean
}

export interface ChangedRowsOptions {
  readonly pin: PinnedState
  /** The keyspace of the table or owner. */
  readonly keyspace: TableKeyspace
  /** Rows are appended to it, and its existing contents count toward the limits. */
  readonly batch: RowBatch
  readonly afterSeq: number
  /** Deletions up to this `_seq` are skipped. */
  readonly forgottenSeq: number
  readonly limits: ExportFileLimits
}

export function readChangedRows(options: ChangedRowsOptions, done: Callback<ChangedRowsResult>): void {
  const { pin, keyspace, batch, afterSeq, forgottenSeq, limits } = options
  let seq = afterSeq
  const finish = (error: Error | null, isAll: boolean): void => done(error, { seq, isAll })

  const scanBatch = (): void => {
    const keys: ByteString[] = []
    const seqs: number[] = []
    let last = seq
    let skipped = 0
    const { from, to } = keyspace.changes(seq)
    pin.scan(
      { from, to, reverse: false },
      ({ key, value }) => {
        const change = readChange(value)
        const changeSeq = seqOfChange(key)
        last = changeSeq
        if (change.isDeletion && changeSeq <= forgottenSeq) return ++skipped < SKIPPED_MAX
        keys.push(change.isDeletion ? keyspace.deleted(change.key) : keyspace.row(change.key))
        seqs.push(changeSeq)
        return keys.length < BATCH_SIZE
      },
      (error) => {
        if (error !== null || last === seq) finish(error, true)
        else if (keys.length > 0) lookUpBatch(keys, seqs)
        else {
          seq = last
          scanBatch()
        }
      },
      'high',
    )
  }

  const lookUpBatch = (keys: readonly ByteString[], seqs: readonly number[]): void =>
    lookUp(pin, keys, (error, values) => {
      if (error !== null) return finish(error, false)
      for (const [at, value] of values.entries()) {
        // Tombstone GC may have removed a deletion. Readers do not need it, because no file has the row.
        if (value !== null) batch.add(keys[at] as ByteString, value)
        seq = seqs[at] as number
        if (batch.count >= limits.rows || batch.size >= limits.bytes) return finish(null, false)
      }
      scanBatch()
    })

  scanBatch()
}

/** Reads the value of each key. */
export function lookUp(
  pin: PinnedState,
  keys: readonly ByteString[],
  done: Callback<readonly (Buffer | null)[]>,
): void {
  const values: (Buffer | null)[] = new Array(keys.length).fill(null)
  const size = Math.ceil(keys.length / LOOKUPS)
  let left = Math.ceil(keys.length / size)
  let failure: Error | null = null
  for (let from = 0; from < keys.length; from += size) {
    const visit = (value: Buffer | null, at: number): boolean => {
      values[from + at] = value
      return true
    }
    const onDone = (error: Error | null): void => {
      failure ??= error
      if (--left === 0) done(failure, values)
    }
    pin.lookUp(keys.slice(from, from + size), visit, onDone, 'high')
  }
}
