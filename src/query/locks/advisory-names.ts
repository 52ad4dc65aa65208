/** The lock names of advisory keys (P13): the kind, the database's OID, the form of the key, the key, and an owner. */

import type { Actor } from '../../api/actor.ts'
import { LOCK_KINDS } from '../../engine/locks/lock-request.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { AdvisoryKey } from '../../sql/expression/lock-access.ts'

const [DATABASE_AT, FORM_AT, KEY_AT, OWNER_AT] = [1, 5, 6, 14]

/** Each account with the role `user` has keys of its own, so that it can neither block nor observe another. */
export function advisoryName(database: number, { value, isPair }: AdvisoryKey, actor: Actor): ByteString {
  const head = Buffer.alloc(OWNER_AT, LOCK_KINDS.advisory)
  head.writeUInt32BE(database, DATABASE_AT)
  head.writeUInt8(isPair ? 2 : 1, FORM_AT)
  head.writeBigUInt64BE(value, KEY_AT)
  return toByteString(actor.role === 'user' ? Buffer.concat([head, Buffer.from(actor.owner)]) : head)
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
