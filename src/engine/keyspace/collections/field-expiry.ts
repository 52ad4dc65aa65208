/**
 * TTL expiry of hash fields: the arguments of the internal command that removes expired fields. There is one argument
 * per row of the expiry index (fieldExpiryUntil() in row-keys.ts gives the range).
 */
import { type ByteString, fromByteString, toByteString } from '../../../lib/bytes.ts'
import type { Row } from '../../state/store.ts'
import { collectionPrefix, fieldOfExpiry, RowKind, rowKey } from './row-keys.ts'

/** An expired field, decoded from its index row. */
export interface DueField {
  readonly row: ByteString
  readonly name: Buffer
  readonly expiresAt: number
}

/** The expired fields of one hash. */
export interface DueFields {
  readonly physicalDatabase: number
  readonly id: number
  /** The row that holds the key of the hash. */
  readonly userKeyRow: ByteString
  readonly fields: DueField[]
}

/** The arguments of the command. */
export function encodeDueFields(rows: readonly Row[]): Buffer[] {
  return rows.map(({ key }) => fromByteString(key))
}

/** Decodes the arguments and groups the fields by hash. */
export function decodeDueFields(args: readonly Buffer[]): DueFields[] {
  const hashes = new Map<ByteString, DueFields>()
  for (const arg of args) {
    const row = toByteString(arg)
    const { physicalDatabase, id, field, expiresAt } = fieldOfExpiry(row)
    const userKeyRow = rowKey(collectionPrefix(physicalDatabase, id), RowKind.userKey, 0)
    const known = hashes.get(userKeyRow)
    const hash = known ?? { physicalDatabase, id, userKeyRow, fields: [] }
    if (known === undefined) hashes.set(userKeyRow, hash)
    hash.fields.push({ row, name: fromByteString(field), expiresAt })
  }
  return [...hashes.values()]
}
