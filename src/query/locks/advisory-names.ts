/** The lock names of advisory keys (P13): the kind, the database's OID, the form of the key, the key, and an owner. */

import { LOCK_KINDS } from '../../engine/locks/lock-request.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { AdvisoryKey } from '../../sql/expression/lock-access.ts'

const [DATABASE_AT, FORM_AT, KEY_AT, OWNER_AT] = [1, 5, 6, 14]

/** An account that does not share the database has keys of its own as `owner`, so it cannot block or observe others. */
export function advisoryName(database: number, { value, isPair }: AdvisoryKey, owner: string): ByteString {
  const head = Buffer.alloc(OWNER_AT, LOCK_KINDS.advisory)
  head.writeUInt32BE(database, DATABASE_AT)
  head.writeUInt8(isPair ? 2 : 1, FORM_AT)
  head.writeBigUInt64BE(value, KEY_AT)
  return toByteString(Buffer.concat([head, Buffer.from(owner)]))
}

/** The columns of pg_locks that identify an advisory lock. */
export function advisoryColumns(
  name: ByteString,
): Record<'database' | 'classid' | 'objid' | 'objsubid', number> {
  const bytes = Buffer.from(name, 'latin1')
  return {
    database: bytes.readUInt32BE(DATABASE_AT),
    classid: bytes.readUInt32BE(KEY_AT),
    objid: bytes.readUInt32BE(KEY_AT + 4),
    objsubid: bytes.readUInt8(FORM_AT),
  }
}
