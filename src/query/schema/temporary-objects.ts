/** The creation of a session's temporary schema (F11), and DISCARD TEMP. */

import { temporarySchemaLock } from '../../engine/tables/temporary-namespaces.ts'
import { TEMPORARY_LEVEL } from '../../protocol/cluster-versions.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { isBuiltInTemplate } from '../../sql/schema/namespace-names.ts'
import { isTemporaryTarget } from '../../sql/schema/resolver.ts'
import { ownTemporary, PG_TEMP } from '../../sql/schema/temporary.ts'
import { temporaryRemoval } from '../../sql/schema/temporary-changes.ts'
import {
  type CallbackRunnerOf,
  type StatementCall,
  type StatementKind,
  type SyntaxOf,
  withNewestSchema,
} from '../call.ts'
import type { QueryHost } from '../host.ts'
import { authorizeTemporary } from '../privileges/temporary-access.ts'
import { fixHome } from '../routing/enter-home.ts'
import { SCHEMA_CHANGE } from '../routing/home.ts'
import { declined } from '../routing/route.ts'
import { messageResult, refusedWith, type StatementCallback } from '../runtime/outcome.ts'
import { newHolder } from '../session/session-holder.ts'
import { TemporarySchema } from '../session/temporary-schema.ts'
import type { Transaction } from '../transactions/transaction.ts'
import { workOf } from '../write-sets/work.ts'
import { changeSchemaCallback } from './change-schema.ts'

/** Makes the runner of a CREATE statement prepare the session for a temporary object, if `nameOf` gives one. */
export function mayBeTemporary<K extends StatementKind, Services>(
  nameOf: (statement: SyntaxOf<K>) => QualifiedName,
  run: CallbackRunnerOf<K, Services>,
): CallbackRunnerOf<K, Services> {
  return (host, call, statement, done, ...services) => {
    if (!isTemporaryTarget(call, nameOf(statement)) || isReadyForTemporary(host, call, done))
      run(host, call, statement, done, ...services)
  }
}

/**
 * Whether a statement can create a temporary object now. If not, this takes the next step toward that, and has the
 * statement planned again. Throws SqlFailure.
 *
 * Such a statement always runs in a transaction. Its ids are then reserved, so concurrent sessions do not make each
 * other plan again (Q5), and there is a commit for ON COMMIT to act on.
 */
export function isReadyForTemporary(host: QueryHost, call: StatementCall, done: StatementCallback): boolean {
  const { definitions, environment, transaction, executor, actor } = call
  if (isBuiltInTemplate(definitions, environment.database)) throw new SqlFailure('BUILT_IN_TEMPLATE')
  authorizeTemporary(actor, environment.database)
  if (call.isRequest && executor.isWholeStep) throw new SqlFailure('TEMPORARY_IN_REQUEST')
  if (environment.clusterVersion < TEMPORARY_LEVEL) done(refusedWith('UPGRADING'))
  else if (transaction === null) done(declined('transaction'))
  else if (environment.temporary === undefined) reserveSchema(transaction, call, done)
  else if (ownTemporary(call) !== null) return true
  else {
    const name = environment.temporary.namespace
    const after = {
      name,
      dialect: 'postgres',
      revision: 1,
      createdMs: 0,
      options: {},
      isPlain: true,
    } as const
    const change = { namespaces: [{ name, before: 0, after }], isAuthorized: true } as const
    changeSchemaCallback(host, call, change, done, () => done({ kind: 'again' }))
  }
  return false
}

/** The number of the schema is a table id, because those are never used again, not even after a restore. */
function reserveSchema(transaction: Transaction, given: StatementCall, done: StatementCallback): void {
  const { host, reads, call } = workOf({ ...given, transaction })
  const { session } = call
  reads.schemaIds.takeTableId(call.options, (id) => {
    if (typeof id !== 'number') return done({ kind: 'error', error: id })
    const schema = new TemporarySchema(`${PG_TEMP}_${id}`, call.isRequest ? null : newHolder(host, session))
    const { name, holder } = schema
    const adopt = (): void => {
      session.temporarySchema = schema
      done({ kind: 'again' })
    }
    if (holder === null) return adopt()
    holder.lock(
      call,
      [temporarySchemaLock(name)],
      'nowait',
      (error) => {
        if (error === null) return adopt()
        holder.close()
        done({ kind: 'error', error })
      },
      'session',
    )
  })
}

/** Unlike DISCARD ALL, it is part of the transaction, and a rollback brings the objects back. */
export const discardTemporary: CallbackRunnerOf<'discard temp'> = (host, given, _statement, done) => {
  const call = withNewestSchema(given)
  const finish = (): void => {
    call.session.temporaryRoutines = undefined
    done(messageResult('DISCARD TEMP'))
  }
  const own = ownTemporary(call)
  const { tables, objects } = temporaryRemoval(call.definitions, own === null ? [] : [own])
  if (tables.length + objects.length === 0) return finish()
  if (call.transaction === null) return done(declined('transaction'))
  if (host.hosts.hasShards) fixHome({ host, reads: call.transaction.reads }, call, SCHEMA_CHANGE)
  changeSchemaCallback(host, call, { tables, objects, isAuthorized: true }, done, finish)
}
