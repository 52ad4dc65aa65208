/** Codec for the tunnel of a live query (M26): the request, and one message for each call of the target's sink. */

import type { LiveBatch, LiveChange, LiveError, LiveRequest, LiveRow, LiveShape } from '../../api/live.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { readValues, writeValues } from '../../sql/write-format/codec.ts'
import { readColumn, writeColumn } from '../results/memo.ts'
import { readParameter, writeParameter } from '../results/tunnel-codec.ts'

export const LIVE_SERVICE = 'live'

/** What another node needs to continue a subscription. */
export interface LiveHandover {
  readonly request: LiveRequest
  /** The value of NOW(). */
  readonly nowMs: number
  /** The client's sink has been opened already. */
  readonly isOpened: boolean
}

export type FeedMessage =
  /** It applies to the following messages. */
  | { readonly kind: 'shape'; readonly shape: LiveShape }
  | { readonly kind: 'opened'; readonly total: number; readonly checkpoint: number | null }
  | { readonly kind: 'batch'; readonly batch: LiveBatch; readonly rows: readonly LiveRow[] }
  /** Its rows are the key, and the rows before and after. */
  | { readonly kind: LiveChange['kind']; readonly seq: number; readonly rows: readonly (LiveRow | null)[] }
  /** `position` only advances the point to resume from. */
  | { readonly kind: 'settled' | 'position'; readonly seq: number }
  | { readonly kind: 'ended'; readonly code: LiveError; readonly text: string }

/** Throws SqlFailure. */
export function encodeHandover({ request: { parameters, ...request }, ...rest }: LiveHandover): Buffer {
  const writer = new ByteWriter()
  writer.text(JSON.stringify({ ...rest, request }))
  writer.list(parameters === undefined ? [] : [parameters], ({ values, bytes }) => {
    writer.list(values, (value) => writeParameter(writer, value))
    writer.u32(bytes)
  })
  return writer.finish()
}

export function decodeHandover(payload: Buffer): LiveHandover {
  // The parameters outlive the tunnel's buffer.
  const reader = new ByteReader(Buffer.from(payload))
  const { request, ...rest } = JSON.parse(reader.text()) as LiveHandover
  const [parameters] = reader.list(() => ({
    values: reader.list(() => readParameter(reader)),
    bytes: reader.u32(),
  }))
  return { ...rest, request: { ...request, parameters } }
}

export function encodeFeedMessage(message: FeedMessage): Buffer {
  const writer = new ByteWriter()
  const shape = message.kind === 'shape' ? message.shape : undefined
  writer.text(JSON.stringify({ ...message, rows: undefined, shape: shape && { ...shape, columns: [] } }))
  writer.list(shape?.columns ?? [], (column) => writeColumn(writer, column))
  const rows = 'rows' in message ? message.rows : []
  writer.u32(rows.length)
  for (const row of rows) {
    writer.u8(Number(row !== null))
    if (row !== null) writeValues(writer, row)
  }
  return writer.finish()
}

export function decodeFeedMessage(bytes: Buffer): FeedMessage {
  const reader = new ByteReader(bytes)
  const message = JSON.parse(reader.text()) as FeedMessage
  const columns = reader.list(() => readColumn(reader))
  if (message.kind === 'shape') return { kind: 'shape', shape: { ...message.shape, columns } }
  const rows = Array.from({ length: reader.u32() }, () => (reader.u8() === 1 ? readValues(reader) : null))
  return Object.assign(message, { rows })
}
