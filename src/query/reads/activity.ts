/**
 * The rows of pg_locks, pg_stat_activity and the other views of what is running, and the functions that go with them.
 * All cover the whole cluster. Only administrators and members of pg_monitor see more than their own, and no row
 * shows a key (P13). The locks of shards are shown as a replica has applied them, so that they need no quorum there.
 */

import type { Actor } from '../../api/actor.ts'
import type { BackendListing, IndexProgress, ListedBackend } from '../../api/backends.ts'
import { StatementFailure } from '../../api/command-error.ts'
import { ROOT } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import { bytesOfStatements, type StatementEntry } from '../../api/statement-statistics.ts'
import { accountOf, isAtLeast } from '../../engine/accounts/account.ts'
import { LOCK_KINDS, type LockMode, type LockRequest } from '../../engine/locks/lock-request.ts'
import { type HolderRecord, LAYERS_SESSION } from '../../engine/locks/lock-view.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { InMemoryRows, type RowSource } from '../../sql/executor/operators/row-source.ts'
import type { BackendAccess } from '../../sql/expression/lock-access.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { MONITOR_ROLE } from '../../sql/privileges/role-names.ts'
import { PG_CATALOG_COLUMNS } from '../../sql/schema/catalog-columns.ts'
import { CATALOG_CHANGES } from '../../sql/schema/catalog-versions.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOf, databaseOid } from '../../sql/schema/namespace-names.ts'
import { readInet } from '../../sql/types/inet.ts'
import { lsnOf } from '../../sql/types/kinds/lsn.ts'
import { hostOf } from '../../transport/address.ts'
import type { StatementCall } from '../call.ts'
import { databasesOf, seesSession } from '../catalogs/objects.ts'
import { accountOid } from '../catalogs/role-directory.ts'
import { catalogTuple } from '../catalogs/rows.ts'
import { advisoryColumns } from '../locks/advisory-names.ts'
import { lockedObject } from '../locks/lock-failures.ts'
import { allows, isAdministrator } from '../privileges/holders.ts'
import { slotRows } from '../replication/slot-rows.ts'
import { wait } from '../runtime/driver.ts'
import type { FailedOutcome } from '../runtime/outcome.ts'
import type { ShardFacts } from '../shards/shard-facts.ts'
import { EXPLAINED_WAITS, HELD_LOCKS, LOCK_WAITS } from '../system/lock-facts.ts'
import type { SystemRow } from '../system/system-row.ts'
import { readBarrier } from '../waits.ts'
import type { SelectRun } from './select-run.ts'

/** PostgreSQL's names for the locks that conflict as ours do. */
const MODE_NAMES: Readonly<Record<LockMode, string>> = {
  'key share': 'AccessShareLock',
  share: 'RowShareLock',
  'no key update': 'ExclusiveLock',
  update: 'AccessExclusiveLock',
  shared: 'RowExclusiveLock',
  exclusive: 'ExclusiveLock',
}
const LOCK_TYPES: Readonly<Record<string, string>> = {
  [LOCK_KINDS.row]: 'tuple',
  [LOCK_KINDS.object]: 'relation',
  [LOCK_KINDS.name]: 'object',
  [LOCK_KINDS.advisory]: 'advisory',
  [LOCK_KINDS.privateTable]: 'extend',
  [LOCK_KINDS.overdraft]: 'overdraft',
  [LOCK_KINDS.layer]: 'layer',
  [LOCK_KINDS.slot]: 'replication slot',
  [LOCK_KINDS.snapshot]: 'exported snapshot',
  [LOCK_KINDS.owner]: 'relation',
}

/** The counters of PostgreSQL's buffers, temporary files and compiler, and those that it tracks only on request. */
const ZERO_COUNTERS = zeros(
  `${PG_CATALOG_COLUMNS.pg_stat_statements}, ${CATALOG_CHANGES[17].pg_stat_statements}`,
  /\w*(?:plan|blk|jit)\w*/g,
)
/** There are no shared buffers, and so nothing that writes them. */
const NO_BUFFER_WRITES = zeros(PG_CATALOG_COLUMNS.pg_stat_bgwriter, /(?:checkpoint|buffers|maxwritten)\w*/g)
const NO_BUILD_COUNTS = zeros(PG_CATALOG_COLUMNS.pg_stat_progress_create_index, /\w+_(?:total|done|pid)/g)
const BUILD_PHASES: Readonly<Record<IndexProgress['phase'], string>> = {
  building: 'building index',
  scanning: 'building index: scanning table',
  sorting: 'building index: sorting live tuples',
  storing: 'building index: loading tuples in tree',
}

function zeros(columns: string, pattern: RegExp): SystemRow {
  return Object.fromEntries((columns.match(pattern) ?? []).map((name) => [name, 0]))
}

type Reader = Pick<
  StatementCall,
  'host' | 'actor' | 'definitions' | 'environment' | 'options' | 'control' | 'session'
>

/** F26: a role of SET ROLE or SECURITY DEFINER is not the account of that name, nor that of the session. */
function actsAsAccount(actor: Actor): boolean {
  return seesSession(actor) && (actor.role !== 'none' || actor.user === accountOf(actor.owner).name)
}

function seesAll(actor: Actor): boolean {
  return allows(actor, isAdministrator, (privileges) => privileges.hasPrivilegesOf(MONITOR_ROLE, ''))
}

function maySeeClient({ actor, session }: Reader, account: string, processId: number): boolean {
  if (seesAll(actor)) return true
  if (actsAsAccount(actor)) return account === actor.user
  return processId !== 0 && processId === session.processId && seesSession(actor)
}

function isVisible(
  reader: Reader,
  { client }: { readonly client: Pick<HolderRecord['client'], 'account' | 'processId'> },
): boolean {
  return maySeeClient(reader, client.account, client.processId)
}

interface GroupHolder {
  readonly group: Group
  readonly holder: HolderRecord
}

function micros(wallMs: number | null): number | null {
  return wallMs === null ? null : Math.round(wallMs * 1000)
}

/** Null for any other system table. */
export function activitySource(
  table: TableDefinition,
  { call, frame }: SelectRun,
  shards: ShardFacts,
): RowSource | null {
  const activity = (): ClusterActivity => frame.context.backends as ClusterActivity
  const views: Readonly<Record<string, () => Iterable<SystemRow>>> = {
    pg_locks: () => lockRows(shards, call),
    pg_replication_slots: () => slotRows(call),
    pg_stat_activity: () => activity().rows(),
    pg_stat_bgwriter: () => [{ ...NO_BUFFER_WRITES, stats_reset: micros(call.host.hosts.startedMs) }],
    pg_stat_database: () => activity().databaseRows(databasesOf(call)),
    pg_stat_progress_copy: () => activity().copyRows(),
    pg_stat_progress_create_index: () => activity().indexRows(),
    pg_stat_progress_write: () => activity().writeRows(),
    pg_stat_replication: () => activity().senderRows(),
    pg_stat_statements: () => activity().statementRows(),
  }
  const rows = views[table.name]
  if (rows === undefined) return null
  return {
    rowCount: 0,
    read: (_request, visit) => new InMemoryRows(rows(), (row) => visit(catalogTuple(table, row))),
  }
}

function* lockRows(shards: ShardFacts, reader: Reader): Generator<SystemRow> {
  const holders = shards
    .all(HELD_LOCKS)
    .flat()
    .filter((holder) => isVisible(reader, holder))
  for (const { client, transaction, grants, waiting, waitingSinceMs } of holders) {
    const identity = { virtualtransaction: transaction, pid: client.processId || null }
    const waitstart = micros(waitingSinceMs)
    // A lock that is held in both scopes has one row.
    const seen = new Set<string>()
    for (const grant of grants) {
      if (seen.size < seen.add(grant.mode + grant.name).size)
        yield { ...lockColumns(grant, reader), ...identity, granted: true }
    }
    if (waiting !== null) yield { ...lockColumns(waiting, reader), ...identity, waitstart }
  }
}

function lockColumns(request: LockRequest, { definitions }: Reader): SystemRow {
  const { name, mode } = request
  const unused = { relation: null, page: null, tuple: null, transactionid: null }
  const row = { ...unused, locktype: LOCK_TYPES[name[0] ?? ''] ?? '', mode: MODE_NAMES[mode] }
  if (name[0] === LOCK_KINDS.advisory)
    return { ...row, ...advisoryColumns(name), ...(mode === 'shared' && { mode: 'ShareLock' }) }
  const object = lockedObject(request, definitions)
  const database = object === null ? null : databaseOid(definitions, databaseOf(object.namespace))
  return { ...row, database, relation: object?.oid ?? null, classid: null, objid: null, objsubid: null }
}

/** The connections of the cluster, as they were when the statement began. */
export class ClusterActivity implements BackendAccess {
  readonly #reader: Reader
  readonly #signaled = new Set<number>()
  readonly #backends: ReadonlyMap<number, ListedBackend>
  readonly #holders = new Map<number, GroupHolder>()
  /** Those in the shards of other nodes, by process id. */
  readonly #remoteWaits = new Map<number, ReturnType<typeof LOCK_WAITS.of>[number]>()
  /** Set if one of those shards has not answered. */
  #unanswered: FailedOutcome | undefined
  readonly #statements: readonly StatementEntry[]

  /** Asks the other nodes for their connections, and then waits for the locks that those have taken. */
  static *gather(reader: Reader, shards: ShardFacts, withStatements: boolean): Pauses<ClusterActivity> {
    const { host, options, control } = reader
    // Each node may answer with megabytes, so many readers at once would stall them all.
    const finished = withStatements
      ? yield* wait<() => void>((done) => host.statementListings.add(done))
      : null
    let listing: BackendListing
    try {
      if (withStatements && (control.failure !== null || host.clock.monotonicMs() >= options.deadlineMs))
        throw control.failure ?? new SqlFailure('QUERY_TIMEOUT')
      listing = yield* wait<BackendListing>((done) =>
        host.backends.list(seesAll(reader.actor) ? ROOT : options.principal, withStatements, done),
      )
      yield* readBarrier(host.group, options)
    } finally {
      finished?.()
    }
    return new ClusterActivity(reader, listing, shards)
  }

  private constructor(reader: Reader, { backends, statements }: BackendListing, shards: ShardFacts) {
    const { host, actor } = reader
    this.#statements = statements.filter(
      ({ identity }) => seesAll(actor) || (identity.owner === actor.owner && actsAsAccount(actor)),
    )
    this.#reader = reader
    this.#backends = new Map(backends.map((backend) => [backend.processId, backend]))
    for (const { group } of host.hosts.all) {
      if (!host.hosts.serving(group.id)) continue
      for (const holder of group.state.locks.holders()) {
        const { processId } = holder.client
        // A committed layer has the process id of its client, which may be waiting for another lock by now.
        if (holder.session === LAYERS_SESSION) continue
        // A forwarded step has a second holder under the process id of its session.
        if (this.#holders.get(processId)?.holder.waiting) continue
        if (processId !== 0 && isVisible(reader, holder)) this.#holders.set(processId, { group, holder })
      }
    }
    for (const outcome of shards.remote(LOCK_WAITS)) {
      if (outcome.kind === 'error') this.#unanswered = outcome
      else
        for (const wait of outcome.answer)
          if (isVisible(reader, wait)) this.#remoteWaits.set(wait.client.processId, wait)
    }
  }

  signal(processId: number, action: 'cancel' | 'terminate'): boolean {
    const { actor, options } = this.#reader
    // F26: the signal is sent in the name of the session's account.
    const isOfOther =
      !isAdministrator(actor.role) && (this.#backends.get(processId)?.user ?? actor.user) !== actor.user
    const outcome =
      !actsAsAccount(actor) || (isOfOther && seesAll(actor))
        ? 'denied'
        : this.#reader.host.backends.signal(processId, action, options.principal)
    if (outcome === 'denied') throw new SqlFailure('SIGNAL_DENIED')
    const isSent = outcome === 'sent' && this.#backends.has(processId)
    if (isSent) this.#signaled.add(processId)
    return isSent
  }

  /** A statement ends only after its signals have arrived, or they could hit a statement that starts after it. */
  *confirmSignals(): Pauses {
    if (this.#signaled.size > 0)
      yield* wait((done) => this.#reader.host.backends.confirmSignals(this.#signaled, done))
  }

  /** A background build has no process id and appears as 0, as a prepared transaction does in PostgreSQL. */
  blockers(processId: number): number[] {
    const found = this.#holders.get(processId)
    const remote = this.#remoteWaits.get(processId)
    if (!found && !remote && this.#unanswered) throw new StatementFailure(this.#unanswered.error)
    if (remote?.blockers === null)
      throw notSupported(
        `pg_blocking_pids() for more than ${EXPLAINED_WAITS} waiters in a shard of another node`,
        'read pg_locks',
      )
    const blockers = remote?.blockers ?? found?.group.state.locks.blockers(found.holder) ?? []
    return blockers
      .filter((blocker) => isVisible(this.#reader, blocker))
      .map(({ client }) => client.processId)
  }

  #visible(): ListedBackend[] {
    return [...this.#backends.values()].filter(({ user, processId }) =>
      maySeeClient(this.#reader, user, processId),
    )
  }

  get statementBytes(): number {
    return bytesOfStatements(this.#statements)
  }

  resetStatements(userId: number, databaseId: number, queryId: string): void {
    const { actor, definitions } = this.#reader
    if (!isAtLeast(actor.role, 'dba')) throw new SqlFailure('ADMIN_ONLY', ['pg_stat_statements_reset()'])
    const match = this.#statements.find(
      ({ identity }) =>
        (queryId === '0' || identity.queryId === queryId) &&
        (userId === 0 || accountOid(definitions, identity.user) === userId) &&
        (databaseId === 0 || databaseOid(definitions, identity.database) === databaseId),
    )
    if (match === undefined) return
    const { user, database } = match.identity
    this.#reader.host.backends.resetStatements({
      ...(userId !== 0 && { user }),
      ...(databaseId !== 0 && { database }),
      ...(queryId !== '0' && { queryId }),
    })
  }

  *statementRows(): Generator<SystemRow> {
    for (const { identity, counters } of this.#statements) {
      const { calls, totalMs } = counters
      yield {
        ...ZERO_COUNTERS,
        userid: accountOid(this.#reader.definitions, identity.user),
        dbid: databaseOid(this.#reader.definitions, identity.database),
        toplevel: true,
        queryid: Number(identity.queryId),
        query: identity.query,
        calls,
        total_exec_time: totalMs,
        min_exec_time: counters.minMs,
        max_exec_time: counters.maxMs,
        mean_exec_time: totalMs / calls,
        stddev_exec_time: Math.sqrt(counters.deviations / calls),
        rows: counters.rows,
        lock_wait_time: counters.lockWaitMs,
        interrupted_calls: counters.interrupted,
      }
    }
  }

  /** What we do not count is NULL. So is the number of connections, for an account that cannot see them all. */
  *databaseRows(databases: ReturnType<typeof databasesOf>): Generator<SystemRow> {
    const { actor, definitions } = this.#reader
    const counts = new Map<number | null, number>()
    for (const { database } of this.#backends.values()) {
      const oid = databaseOid(definitions, database)
      counts.set(oid, (counts.get(oid) ?? 0) + 1)
    }
    for (const { oid, name } of databases) {
      const numbackends = seesAll(actor) ? (counts.get(oid) ?? 0) : null
      yield { datid: oid, datname: name, numbackends, conflicts: 0 }
    }
  }

  *copyRows(): Generator<SystemRow> {
    for (const { processId, database, copy } of this.#visible()) {
      if (copy === undefined) continue
      yield {
        pid: processId,
        ...this.#databaseColumns(database),
        relid: copy.tableOid,
        command: copy.command,
        type: 'PIPE',
        bytes_processed: copy.bytes,
        bytes_total: 0,
        tuples_processed: copy.rows,
        tuples_excluded: 0,
      }
    }
  }

  /** A table has no blocks, so those columns count the rows of the scan. */
  *indexRows(): Generator<SystemRow> {
    for (const { processId, database, index } of this.#visible()) {
      if (index === undefined) continue
      const unit = index.phase === 'scanning' ? 'blocks' : 'tuples'
      yield {
        ...NO_BUILD_COUNTS,
        pid: processId,
        ...this.#databaseColumns(database),
        relid: index.tableOid,
        index_relid: index.indexOid,
        command: index.command,
        phase: BUILD_PHASES[index.phase],
        [`${unit}_total`]: index.total,
        [`${unit}_done`]: index.done,
      }
    }
  }

  *writeRows(): Generator<SystemRow> {
    for (const { processId, database, write } of this.#visible()) {
      if (write === undefined) continue
      yield {
        pid: processId,
        ...this.#databaseColumns(database),
        phase: write.phase,
        tuples_changed: write.changedRows,
        tuples_staged: write.stagedRows,
        blocks_staged: write.stagedBlocks,
        blocks_merged: write.mergedBlocks,
      }
    }
  }

  *senderRows(): Generator<SystemRow> {
    const position = (lsn: number): SystemRow[string] => (lsn === 0 ? null : lsnOf(lsn))
    for (const backend of this.#visible()) {
      const { stream } = backend
      if (stream === undefined) continue
      yield {
        ...this.#clientColumns(backend),
        state: stream.state,
        sent_lsn: position(stream.sent),
        write_lsn: position(stream.written),
        flush_lsn: position(stream.flushed),
        replay_lsn: position(stream.applied),
        sync_priority: 0,
        sync_state: 'async',
        reply_time: micros(stream.replyMs),
        backend_xmin: null,
      }
    }
  }

  /** The default database has two names, and the reader's own must equal its current_database(). */
  #databaseColumns(database: string): SystemRow {
    const { definitions, environment } = this.#reader
    const isOwn = canonicalDatabase(database) === canonicalDatabase(environment.database)
    return { datid: databaseOid(definitions, database), datname: isOwn ? environment.database : database }
  }

  #clientColumns({ processId, user, application, peer, connectedMs }: ListedBackend): SystemRow {
    return {
      pid: processId,
      usesysid: accountOid(this.#reader.definitions, user),
      usename: user,
      application_name: application,
      client_addr: peer === '' ? null : readInet(hostOf(peer)),
      client_port: peer === '' ? null : Number(peer.slice(peer.lastIndexOf(':') + 1)),
      backend_start: micros(connectedMs),
    }
  }

  *rows(): Generator<SystemRow> {
    for (const backend of this.#visible()) {
      const lockKind =
        this.#holders.get(backend.processId)?.holder.waiting?.name[0] ??
        this.#remoteWaits.get(backend.processId)?.lockKind
      const [wait_event_type, wait_event] =
        backend.state !== 'active'
          ? ['Client', 'ClientRead']
          : lockKind === undefined
            ? [null, null]
            : ['Lock', LOCK_TYPES[lockKind] ?? null]
      yield {
        ...this.#databaseColumns(backend.database),
        ...this.#clientColumns(backend),
        xact_start: micros(backend.transactionMs),
        query_start: micros(backend.queryMs),
        state_change: micros(backend.stateMs),
        wait_event_type,
        wait_event,
        state: backend.state,
        query: backend.query,
        backend_type: backend.stream === undefined ? 'client backend' : 'walsender',
        node: backend.node,
        ...{ leader_pid: null, backend_xid: null, backend_xmin: null },
      }
    }
  }
}
