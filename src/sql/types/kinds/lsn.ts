/**
 * The type `pg_lsn` (D2): a position in the replication log. It has 64 bits and no sign, so a value is its position
 * minus 2^63, which is stored and sorted as a bigint is.
 */

import { REPLICATION_LEVEL } from '../../../engine/history/versions.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { integerOf } from '../integer.ts'
import { filled, sized } from '../postgres/binary-fields.ts'
import { invalid } from '../postgres/scalar-text.ts'
import type { Integer } from '../value.ts'

const BIAS = 2n ** 63n

/** The SQL value of a position. */
export function lsnOf(position: number | bigint): Integer {
  return integerOf(BigInt(position) - BIAS)
}

/** The reverse of lsnOf(). */
export function lsnPosition(value: Integer): bigint {
  return BigInt(value) + BIAS
}

export function positionText(position: number | bigint): string {
  const whole = BigInt(position)
  return `${(whole >> 32n).toString(16)}/${BigInt.asUintN(32, whole).toString(16)}`.toUpperCase()
}

/** Null unless `text` has the form 16/B374D848. */
export function readPosition(text: string): bigint | null {
  const [, high, low] = /^([\da-f]{1,8})\/([\da-f]{1,8})$/i.exec(text) ?? []
  return high === undefined ? null : (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`)
}

export const lsn: TypeDescriptor<Integer> = {
  number: 39,
  catalog: [
    { name: 'pg_lsn', oid: 3220, arrayOid: 3221, length: 8, category: 'U', level: REPLICATION_LEVEL },
  ],
  row: 'integer',
  key: 'integer',
  text: (value) => positionText(lsnPosition(value)),
  readText(text) {
    const position = readPosition(text)
    if (position === null) throw invalid('pg_lsn', text)
    return lsnOf(position)
  },
  binary: (value) => filled(8, (bytes) => bytes.writeBigUInt64BE(lsnPosition(value))),
  readBinary: sized(8, (bytes) => lsnOf(bytes.readBigUInt64BE())),
}
