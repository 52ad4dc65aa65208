/**
 * An offline node: a data directory opened in this process, with no network, and read the way clients read it. Its
 * clock is set to the time of the data, so TTLs expire as they would have then.
 */

import { type ExecuteOptions, ROOT, type Session } from '../../api/execute.ts'
import type { Listing } from '../../api/listing.ts'
import { type Reply, ReplyParser } from '../../client/reply.ts'
import type { Account } from '../../engine/accounts/account.ts'
import { chunksOfFile } from '../../engine/files/file-records.ts'
import { recordKey, recordPrefix } from '../../engine/keyspace/keys.ts'
import { LEASED_KEY_ROWS, parseLeasedKeyRow } from '../../engine/leases/leased-keys.ts'
import type { StorageDefinition } from '../../engine/tables/maintenance/definitions.ts'
import { OwnerRecords, ownerOfRecord, readCounts } from '../../engine/tables/maintenance/owner-records.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { codedError } from '../../lib/coded-error.ts'
import { silentLogger } from '../../lib/logger.ts'
import type { Node } from '../../node/node.ts'
import { openNode } from '../../node/open-node.ts'
import { errorMeaning } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import { DEFAULT_TIMING } from '../../replica/timing.ts'
import { jobCatalogModule } from '../../server/job-catalog.ts'
import { packageVersion } from '../../server/package-file.ts'
import { realPasswordWork } from '../../server/seams/password-work.ts'
import { RealDisk } from '../../server/seams/real-disk.ts'
import { RealJobs } from '../../server/seams/real-jobs.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import { Listings } from '../../services/listings.ts'
import { permanentSchema } from '../../sql/ddl/permanent-schema.ts'
import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { kinds, type StorageKeyRange, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import type { FileRef } from '../../sql/types/file-ref.ts'
import { printValue } from '../../sql/types/print.ts'
import type { Jobs } from '../../storage/jobs.ts'
import type { PinnedState, VisitRow } from '../../storage/lsm/types.ts'
import type { Network } from '../../transport/network.ts'
import { withoutCompaction } from './without-compaction.ts'

/** Generous, because the files may be on a slow disk. */
const REQUEST_TIMEOUT_MS = 600_000

const noNetwork: Network = {
  listen: (_address, _onConnection, done) => setImmediate(() => done(unreachable(), undefined)),
  connect: (_address, _timeoutMs, done) => setImmediate(() => done(unreachable(), undefined)),
  findHosts: (_name, done) => setImmediate(() => done(unreachable(), [])),
  findService: (_name, done) => setImmediate(() => done(unreachable(), [])),
}

function unreachable(): Error {
  return codedError('ENETUNREACH', 'this node has no network')
}

/** An offline node does not export Parquet files. */
const noFiles: Jobs = { run: () => ({ cancel: () => {} }) }

export interface RowOwner {
  /** The owner as encoded in row keys. */
  readonly owner: string
  readonly rows: number
}

export interface RowPage {
  /** The values of each row, as converted by the caller. */
  readonly rows: readonly (readonly (string | null)[])[]
  /** The start of the next page, or null after the last one. */
  readonly next: ByteString | null
}

/** The keys of one group. */
export interface OfflineKeys {
  command(database: number, name: string, ...args: readonly (string | Buffer)[]): Promise<Reply>
  keys(database: number): Promise<Listing>
  /** Returns a test of whether a key, at the revision of its last change, belongs to a lease. */
  leased(database: number): Promise<IsLeased>
}

type IsLeased = (key: Buffer, modRevision: number) => boolean

export class OfflineNode implements OfflineKeys {
  readonly #node: Node
  readonly #jobs: readonly RealJobs[]
  readonly #options: ExecuteOptions
  readonly #clock: Clock
  /** By group. */
  readonly #pins = new Map<number, PinnedState>()
  /** Rejects when the data can no longer be read. */
  readonly lost: Promise<never>
  /** False if the data had no OIDs yet. This node then assigns some, which may differ from those of the cluster. */
  readonly hasOwnOids: boolean

  private constructor(node: Node, clock: Clock, jobs: readonly RealJobs[], lost: Promise<never>) {
    this.#node = node
    this.#clock = clock
    this.#jobs = jobs
    this.lost = lost
    // The node has loaded its state, and has yet to raise the cluster version.
    this.hasOwnOids = node.engine.tables.definitions.nextOid > 0
    const session = node.openSession()
    this.#options = {
      session,
      consistency: 'linearizable',
      deadlineMs: Number.POSITIVE_INFINITY,
      principal: ROOT,
    }
  }

  /** `clock` must show the time of the data. The directory must belong to a single-node cluster. */
  static async open(folder: string, clock: Clock): Promise<OfflineNode> {
    const jobs = [new RealJobs(jobCatalogModule), new RealJobs(jobCatalogModule)] as const
    let fail: (error: Error) => void = () => {}
    const lost = new Promise<never>((_resolve, reject) => {
      fail = reject
    })
    // If no request is pending, the next one reports the failure.
    lost.catch(() => {})
    const seams = {
      clock,
      random: new RealRandom(),
      disk: new RealDisk(),
      network: noNetwork,
      jobs: withoutCompaction(jobs[0], clock),
      logJobs: jobs[1],
      fileJobs: noFiles,
      passwordWork: realPasswordWork(),
    }
    const opening = new Promise<Node>((resolve, reject) =>
      openNode(
        {
          settings: settingsFor(folder),
          seams,
          logger: silentLogger,
          version: packageVersion(),
          onFatal: fail,
          onDead: () => fail(codedError('EIO', `the disk that holds ${folder} is not responding`)),
          onShutdown: () => {},
        },
        (error, node) => (error === null ? resolve(node) : reject(error)),
      ),
    )
    try {
      const offline = new OfflineNode(await opening, clock, jobs, lost)
      // The first reply arrives once the log has been replayed.
      await offline.command(0, 'DBSIZE')
      for (let shard = 1; shard <= offline.shards; shard++) await offline.shard(shard).command(0, 'DBSIZE')
      return offline
    } catch (error) {
      for (const one of jobs) one.close()
      throw error
    }
  }

  get definitions(): Definitions {
    return permanentSchema(this.#node.engine.tables.definitions)
  }

  get storages(): readonly StorageDefinition[] {
    return this.#node.engine.tables.maintenance.storages
  }

  rowsOf(table: TableDefinition): number {
    return this.#node.engines.reduce((sum, { tables }) => sum + tables.rowsOf(table.id), 0)
  }

  get shards(): number {
    return this.#node.shardCount
  }

  /** The number of Redis Cluster keys. */
  get clusterKeys(): number {
    const databases = this.#node.engines.slice(1).flatMap((engine) => engine.keyspace())
    return databases.reduce((sum, { keys }) => sum + keys, 0)
  }

  /** The Redis Cluster keys of a shard, which are in its database 0. */
  shard(shard: number): OfflineKeys {
    const session = this.#node.openSession(shard)
    return {
      command: (database, name, ...args) => this.#command(session, database, name, args),
      keys: (database) => this.#keys(session, database),
      leased: (database) => this.leased(database, shard),
    }
  }

  counterOf(sequence: SequenceDefinition): SequenceCounter {
    return this.#node.engine.tables.sequences.counterOf(sequence)
  }

  /** The creation time of a table or account, formatted like `created_at` in system.tables. */
  createdAt({ createdMs }: Pick<TableDefinition, 'createdMs'>): string {
    const micros = this.#node.engine.wallTime.pastToWall(createdMs) * 1_000
    return printValue(micros, { kind: 'timestamp' })
  }

  /** The non-empty databases, in order. */
  get keyspace(): readonly { readonly database: number; readonly keys: number }[] {
    return this.#node.engine.keyspace()
  }

  command(database: number, name: string, ...args: readonly (string | Buffer)[]): Promise<Reply> {
    return this.#command(this.#options.session, database, name, args)
  }

  #command(
    session: Session,
    database: number,
    name: string,
    args: readonly (string | Buffer)[],
  ): Promise<Reply> {
    const spec = must(this.#node.commands.get(name.toLowerCase()), name)
    const command = { spec, database, args: args.map((arg) => Buffer.from(arg)) }
    return this.#request((resolve, reject) =>
      this.#node.execute(command, { ...this.#optionsWithDeadline(), session }, ({ reply, error }) => {
        if (error !== null) return reject(codedError(error, errorMeaning(error)))
        new ReplyParser().push(reply, resolve)
      }),
    )
  }

  keys(database: number): Promise<Listing> {
    return this.#keys(this.#options.session, database)
  }

  #keys(session: Session, database: number): Promise<Listing> {
    const listings = new Listings((id) => this.#node.groups.get(id), this.#node.scheduler)
    return this.#request((resolve, reject) =>
      listings.open({ ...this.#optionsWithDeadline(), session, database }, (snapshot, error) => {
        if (snapshot !== null) resolve(snapshot)
        else reject(codedError(error ?? 'INTERNAL', 'the keys cannot be read'))
      }),
    )
  }

  async leased(database: number, group = META_GROUP): Promise<IsLeased> {
    const prefix = recordPrefix(must(this.#node.engines[group], 'engine').physicalDatabase(database))
    const found = new Set<string>()
    await this.#scan(group, LEASED_KEY_ROWS, (row) => {
      const { physicalKey, modRevision } = parseLeasedKeyRow(row)
      if (physicalKey.startsWith(prefix)) found.add(`${modRevision} ${physicalKey}`)
      return true
    })
    return (key, modRevision) => found.size > 0 && found.has(`${modRevision} ${recordKey(prefix, key)}`)
  }

  /** The owners of rows in a user table, with their row counts. */
  async owners(table: TableDefinition): Promise<readonly RowOwner[]> {
    const owners: RowOwner[] = []
    for (const group of this.#node.engines.keys()) {
      await this.#scan(group, new OwnerRecords(table.id).range('counts'), ({ key, value }) => {
        const { rows } = readCounts(value)
        if (rows > 0) owners.push({ owner: ownerOfRecord(key), rows })
        return true
      })
    }
    return owners
  }

  /** Calls `visit` sequentially for every user that is not dropped. */
  async accounts(visit: (account: Account) => Promise<void>): Promise<void> {
    const all: Account[] = []
    await this.#request<void>((resolve, reject) =>
      this.#node.accounts.list(
        (account) => all.push(account) > 0,
        this.#optionsWithDeadline(),
        (error) => (error === null ? resolve() : reject(codedError(error, errorMeaning(error)))),
      ),
    )
    for (const account of all) await visit(account)
  }

  /** Also finds dropped users. Returns null if the name was never used. */
  account(name: string): Promise<Account | null> {
    return this.#request((resolve, reject) =>
      this.#node.accounts.read(name, this.#optionsWithDeadline(), (account, error) =>
        error === null ? resolve(account) : reject(codedError(error, errorMeaning(error))),
      ),
    )
  }

  /** Reads rows in key order: at least one, then as many as fit in `bytes`. `owner` is '' for a shared table. */
  async rows(
    table: TableDefinition,
    owner: string,
    from: ByteString,
    { rows: count, bytes }: { readonly rows: number; readonly bytes: number },
    read: (row: StoredRow) => readonly (string | null)[],
  ): Promise<RowPage> {
    const all = TableKeyspace.of(table, owner).range(kinds.row)
    const rows: (readonly (string | null)[])[] = []
    const stored = new StoredRow()
    let size = 0
    let next: ByteString | null = null
    const group = owner === '' ? META_GROUP : groupOfOwner(owner, this.shards)
    await this.#scan(group, { from: from === '' ? all.from : from, to: all.to }, ({ key, value }) => {
      rows.push(read(stored.set(table, key, value)))
      size += value.length
      if (rows.length < count && size < bytes) return true
      next = `${key}\0`
      return false
    })
    return { rows, next }
  }

  /** The contents of a file in a FILE column, chunk by chunk. Only one group has them. */
  async chunks({ id }: FileRef): Promise<readonly Buffer<ArrayBuffer>[]> {
    const chunks: Buffer<ArrayBuffer>[] = []
    for (let group = META_GROUP; group <= this.shards && chunks.length === 0; group++)
      await this.#scan(group, chunksOfFile(id), ({ value }) => chunks.push(Buffer.from(value)) > 0)
    return chunks
  }

  #scan(group: number, range: StorageKeyRange, visit: VisitRow): Promise<void> {
    const pin = this.#pins.get(group) ?? must(this.#node.groups.get(group), 'group').pin()
    this.#pins.set(group, pin)
    return this.#request((resolve, reject) =>
      pin.scan({ ...range, reverse: false }, visit, (error) => (error === null ? resolve() : reject(error))),
    )
  }

  async close(): Promise<void> {
    for (const pin of this.#pins.values()) pin.release()
    await new Promise<void>((resolve) => this.#node.close(resolve))
    for (const one of this.#jobs) one.close()
  }

  #optionsWithDeadline(): ExecuteOptions {
    return { ...this.#options, deadlineMs: this.#clock.monotonicMs() + REQUEST_TIMEOUT_MS }
  }

  #request<T>(ask: (resolve: (value: T) => void, reject: (error: Error) => void) => void): Promise<T> {
    return Promise.race([new Promise<T>(ask), this.lost])
  }
}

function settingsFor(folder: string): Parameters<typeof openNode>[0]['settings'] {
  return {
    name: '',
    folder,
    storageRoot: `${folder}/storage`,
    peerListen: null,
    peerAddress: '127.0.0.1:1',
    cluster: [],
    redisAddress: '',
    httpAddress: '',
    clusterSecret: '',
    segmentBytes: limits.segmentBytes,
    entryCacheBytes: limits.entryCacheBytes,
    memtableBytes: limits.memtableBytes,
    memtableLogBytes: limits.memtableLogBytes,
    blockCacheBytes: limits.blockCacheBytes,
    trailingLogBytes: limits.trailingLogBytes,
    watchHistoryBytes: 0,
    // No disk reserve, since the data stays until the node is closed. 0 would select the default.
    lowSpaceBytes: 1,
    // The node becomes leader once it has read its log, however long that takes.
    timing: { ...DEFAULT_TIMING, holdMs: REQUEST_TIMEOUT_MS },
  }
}
