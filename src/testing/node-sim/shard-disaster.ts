/**
 * Disaster fixture (M23): a sharded cluster under load, in which one node's groups drift apart in a seeded way before
 * the other nodes are lost. It checks the cluster that is recovered from that node.
 */
import assert from 'node:assert/strict'
import { ROOT } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import type { RecoverySurvey } from '../../node/restore/survey.ts'
import {
  type UnsafeRecoveryOptions,
  type UnsafeRecoveryResult,
  unsafeRecover,
} from '../../node/restore/unsafe-recovery.ts'
import { groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import type { Callback } from '../../storage/disk.ts'
import { pick } from '../random-choice.ts'
import type { SimSeams } from '../sim/node.ts'
import { stallFrames } from './group-faults.ts'
import { InterruptedRestore } from './interrupted-restore.ts'
import { DATA_DIRECTORY, type Machine, ProcessEnded, SMALL_COLLECTIONS } from './machine.ts'
import type { NodeSimParams } from './params.ts'
import { runOn } from './restore-helpers.ts'
import { unsettledOn } from './shard-helpers.ts'
import { SmallCluster } from './small-cluster.ts'
import { askSql, runSql } from './sql-client.ts'

const SHARDS = [1, 2] as const
/** The account and the Redis Cluster key of shard K are at index K - 1. */
const OWNERS = SHARDS.map((shard) =>
  must(
    ['ann', 'bob', 'eve', 'joe'].find((name) => groupOfOwner(name, SHARDS.length) === shard),
    'owner',
  ),
)
/** So small that a recovery flushes and compacts before it is confirmed. */
const STORE_SIZES = { memtableBytes: 2_048, blockCacheBytes: 4_096 }

export class ShardDisaster {
  readonly cluster: SmallCluster
  readonly random: Random
  /** It leads the meta group at first. */
  readonly survivor: Machine
  readonly others: readonly Machine[]
  /** The shard that the disaster is about, and the other one. */
  readonly shard: number
  readonly otherShard: number
  survey: RecoverySurvey | null = null
  /** The rows that were acknowledged through the survivor. */
  readonly #acknowledged: number[] = []
  #lastId = 0
  #isWriting = true

  constructor(seed: number, params: Partial<NodeSimParams> = {}) {
    this.cluster = new SmallCluster({ seed, params: { ...params, shards: SHARDS.length } })
    this.random = this.cluster.world.random.fork('disaster')
    this.survivor = this.cluster.leader
    this.others = this.cluster.machines.filter((machine) => machine !== this.survivor)
    this.shard = pick(this.random, SHARDS)
    this.otherShard = 3 - this.shard
    this.sql(`CREATE NAMESPACE app; CREATE USER TABLE app.own (id INT PRIMARY KEY, n INT);
      CREATE TOPIC app.changes; ALTER TOPIC app.changes ADD SOURCE app.own ON INSERT`)
    for (const shard of SHARDS) {
      this.sql(`CREATE USER ${this.ownerIn(shard)} WITH PASSWORD 'a long password' ROLE user`)
      this.inShard(shard, 'set', this.ownerIn(shard), 'kept')
      for (const gateway of [this.survivor, pick(this.random, this.others)]) this.#keepWriting(gateway, shard)
    }
    this.cluster.until('some writes', () => this.#acknowledged.length >= 6)
  }

  ownerIn(shard: number): string {
    return must(OWNERS[shard - 1], 'owner')
  }

  sql(text: string, gateway = this.survivor): unknown[][] {
    return runSql(this.cluster, gateway, text) as unknown[][]
  }

  inShard(shard: number, ...words: string[]): string {
    const session = must(this.survivor.node, 'node').openSession(shard)
    return this.cluster.run(this.survivor, words, { session, principal: ROOT })
  }

  /** Sends a statement whose answer may never come, and waits until `gateway` has applied its record. */
  change(text: string, gateway = must(this.others[0], 'gateway')): void {
    const { sharding } = must(gateway.node, 'node').engine
    const { version } = sharding
    askSql(gateway, text, () => {})
    this.cluster.until(text, () => sharding.version > version)
  }

  /** The group's frames no longer reach these machines. The returned function ends that. */
  deafen(group: number, machines: readonly Machine[] = [this.survivor]): () => void {
    return stallFrames(this.cluster.network, this.cluster.machines, machines, group)
  }

  /** Cuts the survivor off in one group, and waits until the others go on without it. */
  lag(group: number): void {
    this.deafen(group)
    const leads = ({ node }: Machine): boolean => node?.groups.get(group)?.replica?.core.role === 'leader'
    this.cluster.until('another leader', () => this.others.some(leads))
    this.pause()
  }

  pause(): void {
    this.cluster.pass(100 + this.random.below(300))
  }

  #insert(shard: number): { readonly id: number; readonly text: string } {
    const id = ++this.#lastId
    return { id, text: this.as(shard, `INSERT INTO app.own (id, n) VALUES (${id}, ${id})`) }
  }

  /** The statement, run by the account in that shard. */
  as(shard: number, text: string): string {
    return `EXECUTE AS USER '${this.ownerIn(shard)}' (${text})`
  }

  #keepWriting(gateway: Machine, shard: number): void {
    if (!this.#isWriting) return
    const { id, text } = this.#insert(shard)
    askSql(gateway, text, ({ error }) => {
      if (error === null && gateway === this.survivor) this.#acknowledged.push(id)
      this.cluster.world.schedule(this.random.below(200), 'write', () => this.#keepWriting(gateway, shard))
    })
  }

  stopWriting(): void {
    this.#isWriting = false
    this.cluster.pass(300)
  }

  /** All nodes stop, and only the survivor's disk is left. */
  strike(): void {
    this.#isWriting = false
    for (const machine of this.cluster.machines.splice(0, 3, this.survivor)) machine.kill()
    this.survivor.deafGroups.clear()
  }

  /** Starts a recovery in a new process. By default it is confirmed. */
  run(seams: SimSeams, changes: Partial<UnsafeRecoveryOptions>, done: Callback<UnsafeRecoveryResult>): void {
    const confirm: UnsafeRecoveryOptions['confirm'] = (survey, answer) => {
      this.survey = survey
      answer(true)
    }
    const options = { folder: DATA_DIRECTORY, collectionShape: SMALL_COLLECTIONS, storeSizes: STORE_SIZES }
    unsafeRecover({ ...options, seams, confirm, ...changes }, done)
  }

  recover(changes: Partial<UnsafeRecoveryOptions> = {}): UnsafeRecoveryResult {
    const result = runOn<UnsafeRecoveryResult>(this.survivor, (seams, done) => this.run(seams, changes, done))
    return must(result, 'result')
  }

  /** Kills the recovery or cuts its power a few times, and repeats it until it ends. */
  recoverThroughCrashes(): void {
    let isDone = false
    new InterruptedRestore({
      machine: this.survivor,
      run: (seams, done) => this.run(seams, {}, done),
      folders: 1,
      doneCode: 'ALONE',
      random: this.random,
      onEnded() {},
      done() {
        isDone = true
      },
    })
    while (!isDone) {
      try {
        this.cluster.until('the recovery', () => isDone)
      } catch (error) {
        // A node was started in between, and has refused the unfinished directory.
        if (!(error instanceof ProcessEnded)) throw error
      }
    }
  }

  /** The files that determine what a node would start with, apart from its log. */
  files(): string[] {
    const { disk } = this.survivor.sim
    const paths = disk.folders.paths().filter((path) => !/\/log\/|applying$|LOCK/.test(path))
    return paths.sort().map((path) => `${path} ${disk.peek(path)?.toString('base64')}`)
  }

  /** Starts the recovered node, and checks the invariants. */
  verify(): void {
    const { cluster, survivor } = this
    cluster.startAll()
    const added = SHARDS.map((shard) => {
      const { id, text } = this.#insert(shard)
      this.sql(text)
      return id
    })
    cluster.until(
      'the groups to settle',
      cluster.world.polled(() => unsettledOn(survivor) === ''),
    )
    const { engines } = must(survivor.node, 'node')
    const catalogs = engines.map(({ tables, sharding }) => [
      // M8: each group computes these two itself.
      tables.definitions.tables.map((table) => ({ ...table, floorSeq: 0, expiredSeq: 0 })),
      sharding.head,
    ])
    for (const shard of SHARDS) assert.deepEqual(catalogs[shard], catalogs[META_GROUP], 'catalogs differ')
    const ids = SHARDS.flatMap((shard) => this.#verifyShard(shard))
    for (const id of this.#acknowledged) assert.ok(ids.includes(id), `acknowledged row ${id} is lost`)
    const messages = this.sql('CONSUME FROM app.changes FROM EARLIEST LIMIT 10000').map((row) =>
      Number(must(/"id":"?(\d+)/.exec(row.join(' ')), 'id in a message')[1]),
    )
    assert.equal(new Set(messages).size, messages.length, 'a message is repeated')
    for (const id of added) assert.ok(messages.includes(id), 'a new message is lost')
    const lost = this.survey?.shards.reduce((sum, { lostItems }) => sum + lostItems, 0) ?? 0
    assert.ok(ids.filter((id) => !messages.includes(id)).length <= lost, 'an undelivered message is lost')
  }

  /** Returns the ids of its rows. */
  #verifyShard(shard: number): number[] {
    const idsOf = (text: string): number[] => this.sql(this.as(shard, text)).map(([id]) => Number(id))
    const ids = idsOf('SELECT id FROM app.own')
    const [oldest] = ids
    assert.deepEqual(idsOf(`SELECT id FROM app.own WHERE n = ${oldest}`), [oldest], 'an index lacks a row')
    const { checks } = must(
      this.survivor.node?.engine.tables.definitions.tables.find(({ name }) => name === 'own'),
      'table',
    )
    if (checks.length > 0)
      assert.deepEqual(
        idsOf('SELECT id FROM app.own WHERE n <= 0'),
        [],
        'a row violates a validated constraint',
      )
    assert.match(this.inShard(shard, 'get', this.ownerIn(shard)), /kept/)
    return ids
  }
}
