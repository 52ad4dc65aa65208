/** The creation of a session's temporary schema (F11), and DISCARD TEMP. */

import type { StatementResult } from '../../api/sql.ts'
import { temporarySchemaLock } from '../../engine/tables/temporary-namespaces.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { isBuiltInTemplate } from '../../sql/schema/namespace-names.ts'
import { isTemporaryTarget } from '../../sql/schema/resolver.ts'
import { ownTemporary, PG_TEMP } from '../../sql/schema/temporary.ts'
import { temporaryRemoval } from '../../sql/schema/temporary-changes.ts'
import {
  type RunnerOf,
  type StatementCall,
  type StatementKind,
  type SyntaxOf,
  withNewestSchema,
} from '../call.ts'
import { fixHome } from '../home/enter-home.ts'
import { SCHEMA_CHANGE } from '../home/home.ts'
import { authorizeTemporary } from '../privileges/temporary-access.ts'
import { resultOf } from '../runtime/driver.ts'
import { message, NeedsTransaction, Restart } from '../runtime/outcome.ts'
import { newHolder } from '../session/session-holder.ts'
import { TemporarySchema } from '../session/temporary-schema.ts'
import type { Transaction } from '../transaction/state/transaction.ts'
import { workOf } from '../transaction/work.ts'
import { lock } from '../waits.ts'
import { newNamespace, proposeChange } from './change-schema.ts'

/** Makes the runner of a CREATE statement prepare the session for a temporary object, if `nameOf` gives one. */
export function mayBeTemporary<K extends StatementKind, Services>(
  nameOf: (statement: SyntaxOf<K>) => QualifiedName,
  run: RunnerOf<K, Services>,
): RunnerOf<K, Services> {
  return function* (call, statement, ...services) {
    if (isTemporaryTarget(call, nameOf(statement))) yield* prepareForTemporary(call)
    return yield* resultOf(run(call, statement, ...services))
  }
}

/**
 * Returns if the statement can create a temporary object now. Otherwise it takes the next step toward that, and has the
 * statement planned again.
 *
 * Such a statement always runs in a transaction. Its ids are then reserved, so concurrent sessions do not make each
 * other plan again (Q5), and there is a commit for ON COMMIT to act on.
 */
export function* prepareForTemporary(call: StatementCall): Pauses {
  const { definitions, environment, transaction, executor, actor } = call
  if (isBuiltInTemplate(definitions, environment.database)) throw new SqlFailure('BUILT_IN_TEMPLATE')
  authorizeTemporary(actor, environment.database)
  if (call.isRequest && executor.isWholeStep) throw new SqlFailure('TEMPORARY_IN_REQUEST')
  if (transaction === null) throw new NeedsTransaction()
  if (environment.temporary === undefined) yield* reserveSchema(transaction, call)
  else if (ownTemporary(call) !== null) return
  else {
    const schema = newNamespace(environment.temporary.namespace, 'postgres', { options: {}, isPlain: true })
    yield* proposeChange(call, { namespaces: [schema], isAuthorized: true })
  }
  throw new Restart('schema')
}

/** The number of the schema is a table id, because those are never used again, not even after a restore. */
function* reserveSchema(transaction: Transaction, given: StatementCall): Pauses {
  const { host, reads, call } = workOf({ ...given, transaction })
  const { session } = call
  const id = yield* reads.schemaIds.takeTableId(call.options)
  const schema = new TemporarySchema(`${PG_TEMP}_${id}`, call.isRequest ? null : newHolder(host, session))
  const { name, holder } = schema
  try {
    if (holder !== null) yield* lock(holder, call, [temporarySchemaLock(name)], 'nowait', 'session')
  } catch (thrown) {
    holder?.close()
    throw thrown
  }
  session.temporarySchema = schema
}

/** Unlike DISCARD ALL, it is part of the transaction, and a rollback brings the objects back. */
export function* discardTemporary(given: StatementCall): Pauses<StatementResult> {
  const call = withNewestSchema(given)
  const { host, transaction } = call
  const own = ownTemporary(call)
  const { tables, objects } = temporaryRemoval(call.definitions, own === null ? [] : [own])
  if (tables.length + objects.length > 0) {
    if (transaction === null) throw new NeedsTransaction()
    if (host.hosts.hasShards) fixHome({ host, reads: transaction.reads }, call, SCHEMA_CHANGE)
    yield* proposeChange(call, { tables, objects, isAuthorized: true })
  }
  call.session.temporaryRoutines = undefined
  return message('DISCARD TEMP')
}
