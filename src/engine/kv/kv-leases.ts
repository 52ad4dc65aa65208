/** Attachment of the keys that a KV command wrote to their leases. */
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { KvLease, KvOperation } from '../../protocol/kv.ts'
import type { CommandContext } from '../context.ts'
import { putUnder } from '../leases/leased-keys.ts'

/** Runs after the operations. They all share one revision, so only the last write of each key may count. */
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
