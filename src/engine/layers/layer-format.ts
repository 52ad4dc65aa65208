/**
 * Layer format (L5). A layer holds the finished records of a large transaction, in record blocks whose key ranges do
 * not overlap. A block has records of one kind and one keyspace, and is stored under the last of their keys:
 *
 *   00000000 60 | layer id | last key   ─►   block (lib/record-block.ts)
 *
 * Until the commit, nobody knows the `_seq` of the rows. Blocks therefore count from PROVISIONAL_SEQ, and whoever reads
 * one translates it. That preserves the order of the change log, because all of the layer's other entries are older.
 */

import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import { type ByteString, writeByteString } from '../../lib/bytes.ts'
import { RecordBlockCursor } from '../../lib/record-block.ts'
import { TOMBSTONE_SEQ_OFFSETS } from '../../sql/rows/changes.ts'
import { ROW_SEQ_OFFSETS, readU56, writeU56 } from '../../sql/rows/row-codec.ts'
import {
  kindAt,
  kinds,
  SEQ_SIZE,
  type StorageKeyRange,
  seqBytes,
  seqOfChange,
  suffixStart,
  suffixStartIn,
} from '../../sql/rows/storage-keys.ts'
import { type CommittedLayer, mayHaveRecords, type SeqRange } from './layers.ts'

/** Until the commit, `_seq` and hidden keys count up from here, above all that the cluster will ever assign. */
export const PROVISIONAL_SEQ = 2 ** 53 - 2 ** 32
/** The keys of topic messages begin with this, and so follow those of all tables. */
export const MESSAGE_KEYS: ByteString = bigEndian32(2 ** 32 - 1)
/** L14: the chunks for the replication log follow those. Each is a whole block, and no record block. */
export const LOG_KEYS: ByteString = `${MESSAGE_KEYS}\xfe`
/** A command that looks for a block reads no more of it at first. */
export const LARGE_BLOCK_BYTES = 64 * 1024
const BLOCKS = `${bigEndian32(0)}\x60`

/** A gateway node numbers its layers within its node session (R13), so no id is used twice. */
export function layerId(nodeSession: number, number: number): ByteString {
  return bigEndian64(nodeSession) + bigEndian64(number)
}

export function blockKey(layer: ByteString, lastKey: ByteString): ByteString {
  return BLOCKS + layer + lastKey
}

/** The merge logs one stream after the other. */
export function logBlockKey(stream: number, number: number): ByteString {
  return LOG_KEYS + bigEndian32(stream) + bigEndian64(number)
}

export function blocksOf(layer: ByteString): StorageKeyRange {
  return { from: blockKey(layer, ''), to: blockKey(layer, `${MESSAGE_KEYS}\xff`) }
}

export function finalSeq({ firstSeq }: SeqRange, seq: number): number {
  return seq < PROVISIONAL_SEQ ? seq : firstSeq + (seq - PROVISIONAL_SEQ)
}

/** The records of a table's block as the table gets them. `block` is left unchanged. */
export function finalBlock(seqs: SeqRange, block: Buffer): Buffer {
  const kind = block[suffixStartIn(block, 4) - 1]
  if (kind === kinds.index) return block
  const bytes = Buffer.from(block)
  const offsets = kind === kinds.row ? ROW_SEQ_OFFSETS : TOMBSTONE_SEQ_OFFSETS
  for (const record = new RecordBlockCursor(bytes); record.next();) {
    const { keyEnd, start } = record
    if (start < 0) continue
    if (kind === kinds.change)
      writeByteString(bytes, keyEnd - SEQ_SIZE, seqBytes(finalSeq(seqs, seqOfChange(record.key))))
    else for (const at of offsets) writeU56(bytes, start + at, finalSeq(seqs, readU56(bytes, start + at)))
  }
  return bytes
}

/** The inverse, for a bound of a range. Changes that follow the layer's all lie just above its last. */
export function provisionalKey(layer: CommittedLayer, key: ByteString): ByteString {
  const { firstSeq, seqCount } = layer
  const start = suffixStart(key)
  if (kindAt(key) !== kinds.change || key.length < start + SEQ_SIZE) return key
  if (!mayHaveRecords(layer, key, `${key}\0`)) return key
  const position = seqOfChange(key) - firstSeq
  if (position < 0) return key
  const seq = PROVISIONAL_SEQ + Math.min(position, seqCount)
  return key.slice(0, start) + seqBytes(seq) + key.slice(start + SEQ_SIZE)
}
