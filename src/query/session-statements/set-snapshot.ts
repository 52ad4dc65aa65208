/** SET TRANSACTION SNAPSHOT (D6): imports a snapshot that a transaction on any node has exported. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { databaseOid } from '../../sql/schema/namespace-names.ts'
import type { RunnerOf } from '../call.ts'
import { fixHome } from '../home/enter-home.ts'
import { EXPORTED_SNAPSHOT, exporterOf, type SnapshotExporter } from '../replication/export-snapshot.ts'
import { wait } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import type { SessionState } from '../session/session-state.ts'
import { readBarrier } from '../waits.ts'

export const setSnapshot: RunnerOf<'set snapshot'> = function* (call, { name }) {
  const { transaction, session, options, environment } = call
  const { meta, tables } = call.host.hosts
  const { exported } = call.reads
  if (transaction === null) throw new SqlFailure('BLOCK_REQUIRED', ['SET TRANSACTION SNAPSHOT'])
  if (session.hasQueried || session.hasSavepoints || transaction.isStarted)
    throw new SqlFailure('TRANSACTION_MODE_FIXED', [
      'SET TRANSACTION SNAPSHOT must be called before any query',
    ])
  if (session.isolation === 'read committed')
    refuse('a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE READ')
  const exporter = exporterOf(name)
  if (exporter === null) throw new SqlFailure('UNKNOWN_SNAPSHOT', [name])
  yield* readBarrier(meta.group, { ...options, consistency: 'linearizable' })
  yield* wait((done) => exported.whenSettled(name, done))
  if (!exported.isExported(name)) throw new SqlFailure('UNKNOWN_SNAPSHOT', [name])
  const isSerializable = session.isolation === 'serializable'
  if (isSerializable) checkSerializable(session, exporter)
  if (exporter.database !== databaseOid(tables.definitions, environment.database))
    refuse('cannot import a snapshot from a different database')
  fixHome(call, call, EXPORTED_SNAPSHOT, true)
  transaction.useSnapshot(exported.use(name), options.principal, isSerializable)
  session.hasQueried = true
  return message('SET')
}

function checkSerializable(session: SessionState, { mode }: SnapshotExporter): void {
  if (mode === 'not serializable')
    refuse('a serializable transaction cannot import a snapshot from a non-serializable transaction')
  if (mode === 'serializable reader' && !session.isReadOnly)
    refuse('a non-read-only serializable transaction cannot import a snapshot from a read-only transaction')
  if (session.isReadOnly && session.setting('transaction_deferrable') === 'on')
    refuse('a snapshot-importing transaction must not be READ ONLY DEFERRABLE')
}

function refuse(text: string): never {
  throw new SqlFailure('SNAPSHOT_NOT_IMPORTABLE', [text])
}
