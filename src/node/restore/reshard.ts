/**
 * Resharding (M22): fills the empty groups of a new cluster from the restored groups of the old one. Each old group is
 * read once, in batches of bounded size, so a new group holds nothing that it would have to delete.
 */

import { ACCOUNTS_RANGE } from '../../engine/accounts/account.ts'
import { KeyRecord } from '../../engine/keyspace/records.ts'
import { withoutSecrets } from '../../engine/shards/catalog-parts.ts'
import {
  DISTRIBUTED_RANGES,
  type FollowedRow,
  KeyDistribution,
  predecessorOf,
  type RowGroups,
} from '../../engine/shards/key-distribution.ts'
import { initialHolders } from '../../engine/shards/placement.ts'
import type { GroupCounts } from '../../engine/shards/state-distribution.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Member } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { confOfVoters } from '../../raft/membership.ts'
import { Configuration } from '../../replica/members/configuration.ts'
import { kindAt, kinds, tableAt } from '../../sql/rows/storage-keys.ts'
import type { Callback } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import { type AbortableSteps, attempted } from './abortable-steps.ts'
import { deliverOutboxes } from './deliver-outboxes.ts'
import { mergeLayers } from './merge-layers.ts'
import { eachBatch, OfflineWriter } from './offline-batches.ts'
import type { OfflineState } from './offline-state.ts'

export interface ReshardOptions {
  /** Both are indexed by group. The old groups have passed startNewCluster(), and are changed further. */
  readonly from: readonly OfflineState[]
  readonly to: readonly OfflineState[]
  readonly initialMembers: readonly Member[]
  readonly clock: Clock
  readonly attempt: AbortableSteps
  /** Reports how many more rows were read. */
  readonly onRows: (rows: number) => void
}

/** Calls `done` when the manifests of all new groups are durable. */
export function reshard(options: ReshardOptions, done: Callback): void {
  new Resharding(options).run(done)
}

class Resharding {
  readonly #options: ReshardOptions
  readonly #writer: OfflineWriter
  readonly #count: number
  readonly #counts: readonly GroupCounts[]

  constructor(options: ReshardOptions) {
    const { from, to } = options
    this.#options = options
    this.#writer = new OfflineWriter([...from, ...to], options)
    this.#count = to.length - 1
    this.#counts = to.map(() => ({ keys: 0, expires: 0, tables: new Map() }))
  }

  run(done: Callback): void {
    const { from, to } = this.#options
    const { manifestIndex, manifestTerm } = must(from[META_GROUP], 'meta group').store
    steps(
      [
        (next) => eachInSeries(from, (old, then) => mergeLayers(old, this.#writer, then), next),
        (next) => deliverOutboxes(from, this.#writer, next),
        (next) => eachInSeries(from, (old, then) => this.#distribute(old, then), next),
        (next) => next(attempted(() => this.#beginGroups())),
        (next) => this.#writer.finish(to, manifestIndex, manifestTerm, next),
      ],
      done,
    )
  }

  #distribute(old: OfflineState, done: Callback): void {
    const distribution = new KeyDistribution(old.engine, this.#count)
    const move = (rows: readonly Row[], next: Callback): void => {
      for (const row of rows)
        for (const { key, value } of distribution.collectionNotes(row)) old.store.put(key, value)
      this.#options.onRows(rows.length)
      // This also ends the entry of the batch before.
      this.#writer.endEntry(() => this.#move(old, distribution, rows, next))
    }
    eachInSeries(DISTRIBUTED_RANGES, (range, next) => eachBatch(old.store, range, move, next), done)
  }

  #move(old: OfflineState, distribution: KeyDistribution, rows: readonly Row[], done: Callback): void {
    const following = new Map<ByteString, { readonly followed: FollowedRow; readonly rows: Row[] }>()
    const failure = attempted(() => {
      for (const row of rows) {
        const found = distribution.groupsOf(row)
        if (!('key' in found)) this.#put(distribution, row, found)
        else if (following.has(found.key)) following.get(found.key)?.rows.push(row)
        else following.set(found.key, { followed: found, rows: [row] })
      }
    })
    if (failure !== null || following.size === 0) return done(failure)
    const values: (Buffer | null)[] = []
    const pin = old.store.pin()
    const keep = (value: Buffer | null, at: number): boolean => {
      values[at] = value && Buffer.from(value)
      return true
    }
    const putFollowing = (): void => {
      for (const [at, { followed, rows }] of [...following.values()].entries()) {
        const groups = followed.groupsOf(values[at] ?? null)
        for (const row of rows) this.#put(distribution, row, groups)
      }
    }
    pin.lookUp([...following.keys()], keep, (error) => {
      pin.release()
      done(error ?? attempted(putFollowing))
    })
  }

  #put(distribution: KeyDistribution, { key, value }: Row, groups: RowGroups): void {
    const isAccount = key.startsWith(ACCOUNTS_RANGE.from)
    for (const group of groups) {
      if (!isAccount && !distribution.successors.includes(group))
        throw new CorruptError('backup', 0, `a row of new group ${group} is in the wrong old group`)
      const { store } = this.#options.to[group] as OfflineState
      store.put(key, isAccount && group !== META_GROUP ? withoutSecrets(value) : value)
      if (group === META_GROUP || tableAt(key) === 0) continue
      const counts = this.#counts[group] as GroupCounts
      if (distribution.isClusterKey(key)) {
        counts.keys++
        if (new KeyRecord(value).expiresAt !== 0) counts.expires++
      } else if (distribution.isOfTable(key)) countRecord(counts, key)
    }
  }

  #beginGroups(): void {
    const { from, to } = this.#options
    const engines = from.map(({ engine }) => engine)
    const { sharding, engineLevel } = must(engines[META_GROUP], 'meta group')
    const shared = {
      count: this.#count,
      // Record 1 would hold the whole catalog, which the new shards already have.
      head: sharding.version > 0 ? sharding.head : { ...sharding.head, version: 1, level: engineLevel },
      lastId: Math.max(...engines.map(({ tables }) => tables.lastId)),
      lastJob: Math.max(...engines.map(({ tables }) => tables.maintenance.lastJob)),
    }
    for (const [group, { engine, configuration }] of to.entries()) {
      engine.load(must(engines[predecessorOf(group, this.#count, sharding.count)], 'old group').save())
      engine.becomeGroup({ ...shared, group, counts: must(this.#counts[group], 'counts') })
      const members = initialHolders(this.#options.initialMembers, group)
      if (group === META_GROUP) configuration.replace(must(from[META_GROUP], 'meta group').configuration)
      else
        configuration.replace(new Configuration(confOfVoters(members.map(({ peerId }) => peerId)), members))
    }
  }
}

/** A table with any record counts as changed, or dropping it would not delete them. */
function countRecord({ tables }: GroupCounts, key: ByteString): void {
  const counter = tables.get(tableAt(key)) ?? { rows: 0, changes: 0 }
  const kind = kindAt(key)
  if (kind === kinds.row) counter.rows++
  if (kind === kinds.row || kind === kinds.deleted || counter.changes === 0) counter.changes++
  tables.set(tableAt(key), counter)
}
