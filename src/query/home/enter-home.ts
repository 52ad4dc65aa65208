/**
 * Entering a home (M14): checks a statement's home against its session, and moves its transaction there. Statements are
 * planned against the meta group's catalog, so that all shards share the plans.
 */

import { actorOf } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isOwned, isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import type { StatementCall } from '../call.ts'
import { linearizableInShard } from '../host.ts'
import { absentShard, Restart } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { type HomeAnchor, type Isolation, isInShard } from '../transaction/state/transaction.ts'
import { readBarrier, succeed } from '../waits.ts'
import {
  ADVISORY_LOCK,
  checkSameGroup,
  crossGroup,
  homeOf,
  metaFunctionOf,
  SCHEMA_CHANGE,
  type StatementHome,
} from './home.ts'

/** The services of a statement's home group, and the call to run there. */
export interface EnteredHome extends ReadDeps {
  readonly call: StatementCall
  readonly readsBothGroups: boolean
}

/**
 * For a cluster with shards. Throws Restart after it has waited for the shard or for the transaction's snapshot, and
 * SqlFailure before anything has happened.
 */
export function* enterHome(deps: ReadDeps, given: StatementCall, uses: StatementUses): Pauses<EnteredHome> {
  const { transaction, record } = given
  const home = homeOf(uses)
  const { anchor, foreign } = home
  const usesShard = isInShard(anchor) || isInShard(foreign)
  // F11: the shards know nothing of temporary tables.
  const temporary = usesShard
    ? uses.relations
        .map(({ relation }) => relation)
        .filter(isTable)
        .find(isTemporaryObject)
    : undefined
  if (temporary !== undefined) checkSameGroup(isInShard(anchor) ? anchor : foreign, temporary)
  if (usesShard) given.session.usesOwnShard ||= given.actor.owner === actorOf(given.session.principal)?.owner
  const call =
    usesShard && given.options.minRevision ? { ...given, options: linearizableInShard(given.options) } : given
  const isolation = isolationOf(call, home)
  const keepsSnapshot = isolation !== 'read committed'
  checkSameGroup(transaction?.anchor ?? null, metaFunctionOf(uses))
  if (keepsSnapshot) checkSameGroup(anchor, foreign, true)
  if (usesShard && !isInShard(transaction?.anchor ?? null)) checkNotDeparting(deps, call)
  if (usesShard && isShardBehind(deps, call, uses)) {
    yield* readBarrier(deps.host.hosts.ofOwner(call.actor.owner).group, linearizableInShard(call.options))
    throw new Restart('schema')
  }
  // The catalogs must come from the snapshot too. A query without tables leaves the choice to a later statement.
  const firstRead = uses.idSnapshot ? anchor : uses.relations.map(({ relation }) => relation).find(isTable)
  const read = keepsSnapshot ? firstRead : undefined
  if (anchor !== null && (home.isLocking || read)) fixHome(deps, call, anchor, !home.isLocking)
  else if (read && transaction?.anchor === null) fixHome(deps, call, read, true)
  if (transaction?.isStarted === false && (read || !keepsSnapshot)) {
    // Without a snapshot there is nothing to wait for.
    if (!keepsSnapshot) transaction.start(isolation, call.options, () => {})
    else {
      yield* succeed((done) => transaction.start(isolation, call.options, done))
      throw new Restart('transaction')
    }
  }
  const { host, reads } = depsOf(deps, call, anchor)
  // The routines of a query may write in the other group, whose commit then stores the answer.
  if (record !== null && anchor !== null && (home.isLocking || !uses.volatileRoutines)) record.home = host
  const readsSystem = isInShard(anchor) && uses.relations.some(({ relation }) => relation.kind === 'system')
  return { host, reads, call, readsBothGroups: foreign !== null || readsSystem }
}

/** For whatever writes, locks or keeps a snapshot. Throws SqlFailure if the session is tied to the other group. */
export function fixHome(deps: ReadDeps, call: StatementCall, anchor: HomeAnchor, isRead = false): void {
  const { transaction, session } = call
  // A shard could not refuse the writes of a session that has lost its advisory locks (P18).
  if (session.holder?.sessionLocks.size) checkSameGroup(ADVISORY_LOCK, anchor)
  if (transaction === null) return
  checkSameGroup(transaction.anchor, anchor, isRead)
  if (transaction.anchor === null) transaction.fixHome(depsOf(deps, call, anchor), anchor)
}

function depsOf(
  { host: { hosts }, reads }: ReadDeps,
  call: StatementCall,
  anchor: HomeAnchor | null,
): ReadDeps {
  const host = isInShard(anchor) ? hosts.ofOwner(call.actor.owner) : hosts.meta
  return { host, reads: reads.of(host) }
}

/** M15: a single query can always read both groups, and so can a single write over HTTP. */
function isolationOf(call: StatementCall, { isLocking, foreign }: StatementHome): Isolation {
  const { transaction, session, isRequest, executor } = call
  if (transaction === null) return isLocking && !isRequest ? session.isolation : 'read committed'
  if (transaction.isStarted) return transaction.snapshot === null ? 'read committed' : 'repeatable read'
  if (!isRequest) return session.isolation
  return executor.isWholeStep && foreign !== null ? 'read committed' : 'serializable'
}

/** M24: a departing replica only finishes its transactions, because it may never learn the outcome of a late write. */
function checkNotDeparting({ host }: ReadDeps, { actor }: StatementCall): void {
  const shard = host.hosts.idOfOwner(actor.owner)
  if (host.shardMap.localState(shard) === 'departing') throw new StatementFailure(absentShard(shard))
}

/** Stale reads and local runs skip M10's wait, so they could meet a replica that lacks the planned definitions. */
function isShardBehind(
  { host }: ReadDeps,
  { transaction, actor }: StatementCall,
  uses: StatementUses,
): boolean {
  if (transaction?.snapshot) return false
  const { group } = host.hosts.ofOwner(actor.owner)
  for (const { relation: table } of uses.relations) {
    if (!isTable(table) || !isOwned(table)) continue
    // The shard learns of a transaction's schema changes only after its commit.
    if (host.hosts.tables.definitions.tableById(table.id) !== table) throw crossGroup(table, SCHEMA_CHANGE)
    if (!isCopyOf(table, group.state.tables.definitions.tableById(table.id))) return true
  }
  return false
}

function isCopyOf(table: TableDefinition, copy: TableDefinition | null): boolean {
  if (copy?.version !== table.version) return false
  return table.indexes.every(
    ({ id, state }) =>
      state !== 'ready' || copy.indexes.some((index) => index.id === id && index.state === state),
  )
}
