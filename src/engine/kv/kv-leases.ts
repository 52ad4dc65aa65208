/** Which keys the operations of a KV command leave under which lease. */
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { KvLease, KvOperation } from '../../protocol/kv.ts'
import type { CommandContext } from '../context.ts'
import { putUnder } from '../leases/leased-keys.ts'

/** Behind the operations: all of them have one revision, so of each key only the last write may count. */
export function putUnderLeases(context: CommandContext, operations: readonly KvOperation[]): void {
  const last = new Map<ByteString, KvOperation>()
  for (const operation of operations) {
    if (operation.kind !== 'get') last.set(toByteString(operation.key), operation)
  }
  const leases = new Map<number, { readonly lease: KvLease; readonly keys: Buffer[] }>()
  for (const operation of last.values()) {
    if (operation.kind !== 'put' || operation.expiry.kind !== 'lease') continue
    const lease = operation.expiry
    const known = leases.get(lease.id) ?? { lease, keys: [] }
    leases.set(lease.id, known)
    known.keys.push(operation.key)
  }
  context.rows.needEach([...leases.values()], ({ lease, keys }) =>
    putUnder(context, lease.id, lease.asker, keys),
  )
}
