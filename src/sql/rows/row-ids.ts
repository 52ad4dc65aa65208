/**
 * Row identifiers (D24): the values of `ctid`. They exist only in the memory of the gateway node.
 *
 *   table OID u32 BE | primary key | xmin u32 BE
 *
 * As in PostgreSQL, an identifier stands for one version of a row. A statement that has waited for another
 * transaction's update therefore skips the row, whose new values its subquery has never seen.
 */

import { bigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { TableDefinition } from '../schema/definition.ts'

const FIELD_SIZE = 4

export function rowIdOf({ oid = 0 }: TableDefinition, key: ByteString, xmin: number): ByteString {
  return bigEndian32(oid) + key + bigEndian32(xmin)
}

/** The primary key in an identifier; null if that belongs to another table. */
export function keyOfRowId({ oid = 0 }: TableDefinition, id: ByteString): ByteString | null {
  return id.startsWith(bigEndian32(oid)) ? id.slice(FIELD_SIZE, -FIELD_SIZE) : null
}
