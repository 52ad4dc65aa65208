/** Test driver for a lock table without an engine, and a plain check of the table's invariants (P13, P16). */

import assert from 'node:assert/strict'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { LockOrder, LockRelease } from '../../engine/locks/lock-codec.ts'
import { type LockRequest, modesConflict } from '../../engine/locks/lock-request.ts'
import { CLAIM_BYTES, HOLDER_BYTES, type StoredHolder } from '../../engine/locks/lock-store.ts'
import { LockTable } from '../../engine/locks/lock-table.ts'
import type { HolderClient, HolderRecord, LockResult, LocksView } from '../../engine/locks/lock-view.ts'
import { Rows } from '../../engine/state/rows.ts'
import { Work } from '../../engine/state/work.ts'
import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { MapStore } from '../storage/map-store.ts'

type DriverOptions = Partial<Pick<LockOrder, 'scope' | 'policy' | 'wanted'> & HolderClient>

/** A holder's number is also its process id. Holders belong to three node sessions. */
export class LockTableDriver {
  readonly meter = new CostMeter()
  /** The numbers of the holders that were reported as effects. */
  readonly woken: number[] = []
  clusterVersion: number = ENGINE_LEVEL
  growthRefused = false
  readonly records = new MapStore()
  readonly rows = new Rows(this.records, new Work(this.meter), this.meter)
  readonly table: LockTable = new LockTable(
    this.meter,
    { holder: ({ number }) => this.woken.push(number) },
    () => this.clusterVersion,
    this,
  )

  constructor() {
    this.rows.begin(true)
  }

  find(number: number): StoredHolder | null {
    return this.table.holder(number % 3, number)
  }

  holder(number: number): StoredHolder {
    return must(this.find(number), 'holder')
  }

  /** Creates the holder if necessary. Returns null if there is no room for it. */
  lock(number: number, requests: readonly LockRequest[], options: DriverOptions = {}): LockResult | null {
    const { scope = 'transaction', policy = 'wait', wanted = requests.length } = options
    const client = {
      processId: number,
      account: options.account ?? '',
      isLimited: options.isLimited ?? false,
    }
    const holder = this.find(number) ?? this.table.create({ session: number % 3, number }, 1, client)
    if (holder === null) return null
    const command = holder.result.command + 1
    this.table.lock(holder, { holder: number, command, client, scope, policy, wanted, requests }, command)
    return holder.result
  }

  release(number: number, release: LockRelease = { kind: 'end' }): void {
    const holder = this.holder(number)
    this.table.release(holder, holder.result.command + 1, release)
  }

  commit(): void {
    this.rows.commit()
    this.table.commit()
  }

  rollBack(): void {
    this.rows.rollBack()
    this.table.rollBack()
  }

  save(): Buffer {
    const writer = new ByteWriter()
    this.table.store.save(writer)
    return writer.finish()
  }

  load(state: Buffer): void {
    this.table.store.load(new ByteReader(state))
  }
}

export function checkLockTable(locks: LocksView): void {
  const holders = locks.holders()
  const grants = holders.flatMap((holder) => holder.grants.map((grant) => ({ holder, grant })))
  for (const a of grants) {
    const others = grants.filter((b) => b.holder !== a.holder && b.grant.name === a.grant.name)
    assert.ok(!others.some((b) => modesConflict(a.grant.mode, b.grant.mode)), 'conflicting grants')
  }
  const waiters = holders.filter(({ waiting }) => waiting !== null)
  for (const waiter of waiters) {
    assert.ok(locks.blockers(waiter).length > 0, 'a request waits for nothing')
    const reached = new Set<HolderRecord>(locks.blockers(waiter))
    for (const holder of reached) for (const next of locks.blockers(holder)) reached.add(next)
    assert.ok(!reached.has(waiter), 'an undetected deadlock')
  }
  const claims = holders.flatMap(({ grants, waiting }) => (waiting === null ? grants : [...grants, waiting]))
  const bytes = claims.reduce(
    (sum, { name }) => sum + CLAIM_BYTES + name.length,
    holders.length * HOLDER_BYTES,
  )
  const { deadlocks, ...stats } = locks.stats
  assert.deepEqual(stats, { holders: holders.length, grants: grants.length, waiters: waiters.length, bytes })
}
