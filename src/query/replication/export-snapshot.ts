/** The export of a transaction's snapshot (D6), and the names under which other transactions import it. */

import { isAtLeast } from '../../engine/accounts/account.ts'
import { snapshotLock } from '../../engine/locks/lock-request.ts'
import { limits } from '../../protocol/limits.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { databaseOid } from '../../sql/schema/namespace-names.ts'
import type { StatementCall } from '../call.ts'
import { hasServiceLimits } from '../privileges/holders.ts'
import { wait } from '../runtime/driver.ts'
import { Restart } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { type HolderCaller, holderOf } from '../session/session-holder.ts'
import type { SessionState } from '../session/session-state.ts'
import type { Transaction } from '../transaction/state/transaction.ts'
import { lock } from '../waits.ts'

/** M14: what ties a transaction to the meta group. */
export const EXPORTED_SNAPSHOT = 'an exported snapshot'
const SECRET_BYTES = 16
/** A name has the OID of its database, a secret, and the number of its exporter's mode. */
const NAME = /^([0-9A-F]{8})-[0-9A-F]{32}-([0-2])$/
const MODES = ['not serializable', 'serializable reader', 'serializable writer'] as const

export interface SnapshotExporter {
  readonly database: number
  readonly mode: (typeof MODES)[number]
}

/** What a name tells of its exporter. Null if no snapshot can have that name. */
export function exporterOf(name: string): SnapshotExporter | null {
  const [, database = '', number] = NAME.exec(name) ?? []
  const mode = MODES[Number(number)]
  return mode === undefined ? null : { database: Number.parseInt(database, 16), mode }
}

/**
 * Gives the transaction an exported snapshot, and returns its name. It must be the session's only one, and must
 * have read and written nothing. The caller checks that the role may make every node hold a pin.
 */
export function* startWithExportedSnapshot(caller: HolderCaller, transaction: Transaction): Pauses<string> {
  const meta = metaOf(transaction)
  transaction.fixHome(meta, EXPORTED_SNAPSHOT)
  const isSerializable = transaction.snapshot?.isSerializable ?? caller.session.isolation === 'serializable'
  const name = yield* exportState(meta, caller)
  transaction.useSnapshot(meta.reads.exported.use(name), caller.options.principal, isSerializable)
  return name
}

/** The result of pg_export_snapshot(). It must precede the query's reads, and may throw Restart. */
export function* exportForQuery(call: StatementCall): Pauses<string> {
  const { transaction, session, actor, reads } = call
  if (!hasServiceLimits(actor)) throw new SqlFailure('NOT_PERMITTED', ['export a snapshot'])
  if (session.hasSavepoints) throw new SqlFailure('EXPORT_IN_SUBTRANSACTION')
  const current = transaction?.snapshot ?? null
  const known = current?.exportedName
  if (known !== undefined && session.holder?.holds(snapshotLock(known))) return known
  // The other half is for administrators and new replication slots.
  if (!isAtLeast(actor.role, 'dba')) checkRoom(reads, limits.exportedSnapshots / 2)
  // Under read committed, each statement has a snapshot of its own.
  if (transaction === null || current === null) return yield* exportState(metaOf(call), call)
  // Other nodes cannot pin a state that they have already passed.
  if (transaction.statements > 1 || known !== undefined || transaction.hasChanged())
    throw notSupported(
      'pg_export_snapshot() after another query or import in the same transaction',
      'call it in the first query',
    )
  const name = yield* startWithExportedSnapshot(call, transaction)
  if (transaction.snapshot?.definitions !== current.definitions) throw new Restart('schema')
  return name
}

/** Makes every node pin its state until the session releases its transaction's locks. */
function* exportState({ host, reads }: ReadDeps, caller: HolderCaller): Pauses<string> {
  const { session, options, environment } = caller
  checkRoom(reads, limits.exportedSnapshots)
  const database = databaseOid(host.hosts.tables.definitions, environment.database).toString(16)
  const secret = host.crypto.accessOf(options.principal).randomBytes(SECRET_BYTES).toString('hex')
  const name = `${database.padStart(8, '0')}-${secret}-${MODES.indexOf(modeOf(session))}`.toUpperCase()
  yield* lock(holderOf(host, session), caller, [snapshotLock(name)])
  yield* wait((done) => reads.exported.whenSettled(name, done))
  if (reads.exported.has(name)) return name
  // Other exports may have taken the room meanwhile.
  checkRoom(reads, limits.exportedSnapshots)
  throw new SqlFailure('SNAPSHOT_NOT_PINNED')
}

function metaOf({ host: { hosts }, reads }: ReadDeps): ReadDeps {
  return { host: hosts.meta, reads: reads.of(hosts.meta) }
}

function checkRoom({ exported }: ReadDeps['reads'], most: number): void {
  if (exported.count >= most) throw new SqlFailure('TOO_MANY_EXPORTED_SNAPSHOTS', [`${most}`])
}

function modeOf({ isolation, isReadOnly }: SessionState): SnapshotExporter['mode'] {
  if (isolation !== 'serializable') return 'not serializable'
  return isReadOnly ? 'serializable reader' : 'serializable writer'
}
