/** LOCK TABLE (P13). No mode blocks readers, because they take no locks. */

import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { foldViews } from '../../sql/binder/view-inputs.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { withPartitions } from '../../sql/schema/partitions.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { authorizeStatement } from '../authorization.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { fixHome } from '../home/enter-home.ts'
import { homeOf } from '../home/home.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { LOCKING_PRIVILEGES } from '../privileges/object-access.ts'
import { message, Restart } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { isInShard } from '../transaction/state/transaction.ts'
import { lock } from '../waits.ts'

/** A view is locked with everything that it reads. Catalogs have no writers to keep out. */
const oidsOfView = foldViews<readonly number[]>(
  ({ kind, oid }) => (kind === 'system' || oid === undefined ? [] : [oid]),
  (inputs, { oid }) => [...new Set([oid, ...inputs.flat()])],
)

export const lockTable: RunnerOf<'lock table'> = function* (call, statement) {
  const { tables, mode, isNowait } = statement
  if (call.transaction === null) throw new SqlFailure('BLOCK_REQUIRED', ['LOCK TABLE'])
  const blocksOthers = mode === 'single' || mode === 'exclusive'
  // D29: a grant of UPDATE would be enough to stop the writes of all other users, whatever the policies are.
  if (blocksOthers && call.actor.isEndUser)
    throw new SqlFailure('NOT_PERMITTED', ['lock a table in a mode stronger than ROW EXCLUSIVE'])
  const oids = tables.flatMap((name) => oidsOf(call, name))
  if (mode === 'read') {
    // P17: the snapshot already keeps the tables as they are, so a dump neither waits for writers nor delays them.
    if (call.session.isReadOnly && call.transaction.snapshot !== null) return message('LOCK TABLE')
    authorizeStatement(
      call.actor,
      statement,
      call,
      tables.map((name) => ({ name, use: 'write to', privileges: LOCKING_PRIVILEGES.read })),
    )
  }
  const requests = oids.flatMap((oid): LockRequest[] => {
    const shared = objectLock(oid, 'shared')
    if (mode === 'single') return [shared, { name: `${shared.name}+`, mode: 'exclusive' }]
    return [mode === 'exclusive' ? objectLock(oid, mode) : shared]
  })
  if (call.host.hosts.hasShards) {
    const relations = oids
      .flatMap((oid) => call.definitions.tableByOid(oid) ?? [])
      .map((relation) => ({ relation, use: 'lock', at: -1 }) as const)
    const anchor = homeOf({ relations }).anchor ?? 'a lock on a view'
    // M16: it would keep out only those accounts that happen to share the caller's shard.
    if (isInShard(anchor) && blocksOthers)
      throw notSupported(
        'LOCK TABLE on a sharded table in a mode stronger than ROW EXCLUSIVE',
        'lock rows with SELECT … FOR UPDATE',
      )
    fixHome(call.transaction, call, anchor)
  }
  yield* lock(holderOf(call.transaction.host, call.session), call, requests, isNowait ? 'nowait' : 'wait')
  // The names may have come to mean other tables during the wait.
  const now = { ...call, definitions: call.tables.definitions }
  if (tables.some((name) => lookUpRelation(now, name) !== lookUpRelation(call, name)))
    throw new Restart('schema')
  if (hasOutdatedGrants(call.actor, call.host.hosts.tables.definitions)) throw new Restart('privileges')
  return message('LOCK TABLE')
}

function oidsOf(call: StatementCall, name: QualifiedName): readonly number[] {
  const found = findRelation(call, name)
  if (found.kind === 'view') return oidsOfView(call.definitions, found)
  if (!isTable(found) || found.kind === 'system' || found.oid === undefined)
    throw new SqlFailure('NOT_LOCKABLE', [found.name], name.at)
  return (name.isOnly ? [found] : withPartitions(call.definitions, found)).map(({ oid = 0 }) => oid)
}
