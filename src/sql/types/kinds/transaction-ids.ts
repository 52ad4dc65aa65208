/** Descriptors of transaction ids, of their snapshots (D21), and of row identifiers (D24). */

import { TRANSACTION_IDS_LEVEL as level } from '../../../engine/history/versions.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { integerOf } from '../integer.ts'
import { int32, int64, sized } from '../postgres/binary-fields.ts'
import { invalid, readBetween } from '../postgres/scalar-text.ts'
import type { PlainType } from '../sql-type.ts'
import type { Integer } from '../value.ts'

const XID_END = 2n ** 32n
/** PostgreSQL's xid8 is unsigned, but no counter gets beyond the range of bigint. */
const XID8_END = 2n ** 63n

/** The low 32 bits of a transaction id. */
export function xidOf(id: Integer): number {
  return typeof id === 'number' ? id >>> 0 : Number(BigInt.asUintN(32, id))
}

export const xid: TypeDescriptor<number> = {
  number: 35,
  catalog: [{ name: 'xid', oid: 28, arrayOid: 1011, length: 4, category: 'U', level }],
  row: 'integer',
  key: 'integer',
  // An xid wraps around.
  lacks: 'ordering operators',
  parquet: 'int64',
  castsFrom: { xid8: 'explicit' },
  cast: (value) => xidOf(value as Integer),
  text: String,
  readText: (text) => xidOf(readBetween(text, 'xid', -XID_END / 2n, XID_END)),
  binary: int32,
  readBinary: sized(4, (bytes) => bytes.readUInt32BE()),
}

export const xid8: TypeDescriptor<Integer> = {
  number: 36,
  catalog: [{ name: 'xid8', oid: 5069, arrayOid: 271, length: 8, category: 'U', level }],
  row: 'integer',
  key: 'integer',
  parquet: 'int64',
  text: String,
  readText: (text) => readBetween(text, 'xid8', 0n, XID8_END),
  binary: int64,
  readBinary: sized(8, (bytes) => integerOf(bytes.readBigUInt64BE())),
}

export interface SnapshotParts {
  /** All lower ids have ended. */
  readonly xmin: Integer
  /** No id from this one on has ended. */
  readonly xmax: Integer
  /** The ids in between that have not ended, in ascending order. */
  readonly running: readonly Integer[]
}

export function snapshotText({ xmin, xmax, running }: SnapshotParts): string {
  return `${xmin}:${xmax}:${running.join()}`
}

/** `text` must have the syntax of a snapshot. */
export function snapshotParts(text: string): SnapshotParts {
  const ids = text.split(/[:,]/).flatMap((id) => (id === '' ? [] : integerOf(BigInt(id))))
  return { xmin: ids[0] as Integer, xmax: ids[1] as Integer, running: ids.slice(2) }
}

/** Null if the ids are not in order. */
function checkedSnapshot({ xmin, xmax, running }: SnapshotParts): string | null {
  const isOrdered = running.every((id, at) => id >= (running[at - 1] ?? xmin) && id < xmax)
  if (xmin <= 0 || xmin > xmax || !isOrdered) return null
  return snapshotText({ xmin, xmax, running: running.filter((id, at) => id !== running[at - 1]) })
}

function readSnapshot(text: string): string {
  const hasSyntax = /^\d+:\d+:[\d,]*$/.test(text) && !/[:,],|\d{20}/.test(text)
  const checked = hasSyntax ? checkedSnapshot(snapshotParts(text)) : null
  if (checked === null) throw invalid('pg_snapshot', text)
  return checked
}

/** A value is its text form. */
export const snapshot: TypeDescriptor<string, PlainType> = {
  number: 37,
  catalog: [
    { name: 'pg_snapshot', oid: 5038, arrayOid: 5039, category: 'U', level },
    { name: 'txid_snapshot', variant: 'txid_snapshot', oid: 2970, arrayOid: 2949, category: 'U', level },
  ],
  row: 'text',
  key: 'text',
  hasUnorderedKeys: true,
  lacks: 'comparisons',
  isLong: true,
  text: String,
  readText: readSnapshot,
  binary(value) {
    const { xmin, xmax, running } = snapshotParts(value)
    return Buffer.concat([int32(running.length), ...[xmin, xmax, ...running].map(int64)])
  },
  readBinary(bytes) {
    if (bytes.length < 4 || bytes.length !== 4 + 8 * (2 + bytes.readInt32BE()) || bytes.readInt32BE() < 0)
      return null
    const idAt = (at: number): Integer => integerOf(bytes.readBigUInt64BE(4 + 8 * at))
    const running = Array.from({ length: bytes.readInt32BE() }, (_, at) => idAt(2 + at))
    return checkedSnapshot({ xmin: idAt(0), xmax: idAt(1), running })
  },
}

export function refuseRowId(what: string, at = -1): never {
  const hint = 'compare it within the statement or function, or use the primary key'
  throw new SqlFailure('NOT_SUPPORTED', [`${what} a ctid`, hint], at)
}

/** Its values (rows/row-ids.ts) do not fit PostgreSQL's 48 bits, so they have no external form. */
export const tid: TypeDescriptor<string> = {
  number: 38,
  catalog: [{ name: 'tid', oid: 27, arrayOid: 1010, length: 6, category: 'U', level }],
  row: 'text',
  key: 'text',
  isLong: true,
  text: () => refuseRowId('printing'),
  readText: () => refuseRowId('parsing'),
}
