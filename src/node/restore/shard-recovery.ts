/**
 * Unsafe recovery of a shard (M23). Each group's log may end at another moment, so the shard is cut back or brought
 * forward to the catalog of the meta group, which has replayed its whole log.
 */

import { accountKey, accountOf } from '../../engine/accounts/account.ts'
import { duePurgesRange, ownerOfPurge } from '../../engine/accounts/user-purge.ts'
import { applyRecordCommand } from '../../engine/shards/commands.ts'
import { type LoggedRecord, recordsIn } from '../../engine/shards/entry-records.ts'
import { CATALOG_LOG, decodeItem, type NumberedItem } from '../../engine/shards/numbered-log.ts'
import { DIGEST_SIZE } from '../../engine/shards/sharding.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { codedError } from '../../lib/coded-error.ts'
import type { CommandCursor } from '../../protocol/command-cursor.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { type CallbackStep, eachInSeries, steps } from '../../storage/steps.ts'
import { eachBatch, executeOffline } from './offline-batches.ts'
import type { OfflineState } from './offline-state.ts'
import { isSkipped } from './skipped-commands.ts'
import { READ_BYTES, type SurveyedShard } from './survey.ts'
import type { SurvivingGroup } from './surviving-group.ts'

export class ShardRecovery {
  readonly #shard: SurvivingGroup
  readonly #meta: OfflineState
  /** The first record that the meta group lacks. The replay ends before it. */
  #cut: LogPosition | null = null

  constructor(shard: SurvivingGroup, meta: OfflineState) {
    this.#shard = shard
    this.#meta = meta
  }

  /** Fails with SHARD_UNFIT if this replica cannot be given the meta group's catalog. */
  run(done: Callback<SurveyedShard>, afterReplay: CallbackStep = (next) => next(null)): void {
    const { id, log, commitIndex, state } = this.#shard
    const { engine } = state
    const lastIndex = log.lastIndex()
    let version = 0
    steps(
      [
        (next) => this.#checkManifest(next),
        (next) => this.#findCut(state.store.manifestIndex + 1, next),
        (next) => this.#replay(next),
        afterReplay,
        (next) => {
          version = engine.sharding.version
          this.#applyMissingRecords(next)
        },
        (next) => next(this.unfinishedTaskError()),
      ],
      (error) => {
        if (error !== null) return done(error, undefined)
        done(null, {
          shard: id,
          source: this.#shard.directory.identity.node,
          lastIndex,
          lastTerm: log.term(lastIndex) ?? 0,
          lastMs: engine.wallTime.toWall(engine.stampMs),
          commitIndex,
          cutIndex: this.#cut?.index ?? 0,
          missingRecords: engine.sharding.version - version,
          lostItems: Math.max(0, engine.sharding.outbox.trimmed - this.#delivered),
        })
      },
    )
  }

  get #delivered(): number {
    return this.#meta.engine.sharding.reportOf(this.#shard.id).delivered
  }

  /** An uncommitted entry or a skipped command can give one number two meanings, so the digests must be equal. */
  metaHasRecord(number: number, digest: Buffer, done: Callback<boolean>): void {
    const { store, engine } = this.#meta
    const { version, deleted } = engine.sharding
    // The deleted records were committed before the meta group's manifest, because the replay deletes none.
    if (number > version || number <= deleted.version) return done(null, number <= version)
    const { from, to } = CATALOG_LOG.range(number - 1, number)
    store.fetchRange(from, to, 1, (error, rows) =>
      done(error, error === null && rows.some(({ value }) => digestOf(decodeItem(value)).equals(digest))),
    )
  }

  #checkManifest(done: Callback): void {
    const { version, digest } = this.#shard.state.engine.sharding.head
    this.metaHasRecord(version, digest, (error, isKnown) => {
      if (error !== null || isKnown) return done(error)
      done(this.#unfit(`has already stored catalog record ${version}, which the meta group would lack`))
    })
  }

  #findCut(low: number, done: Callback): void {
    const { log, toSkip, id } = this.#shard
    if (low > log.lastIndex()) return done(null)
    const compare = (record: LoggedRecord, next: Callback): void => {
      if (this.#cut !== null) return next(null)
      this.metaHasRecord(record.number, digestOf(record), (error, isKnown) => {
        if (!isKnown) this.#cut = { index: record.index, command: record.command }
        if (error !== null || !isKnown || !isSkipped(toSkip, record.index, record.command)) return next(error)
        const what = `Command ${record.command} of entry ${record.index} in shard ${id} cannot be skipped`
        const advice = 'Skip the command of the meta group that stored it, or restore a backup'
        next(codedError('NO_COMMAND', `${what}: it applies catalog record ${record.number}. ${advice}`))
      })
    }
    log.read(low, log.lastIndex() + 1, READ_BYTES, (error, entries) => {
      if (error !== null) return done(error)
      eachInSeries(entries.flatMap(recordsIn), compare, (failure) => {
        if (failure !== null || this.#cut !== null) done(failure)
        else this.#findCut(low + entries.length, done)
      })
    })
  }

  #replay(done: Callback): void {
    const cut = this.#cut
    const omits = ({ index, number }: CommandCursor): boolean => index === cut?.index && number >= cut.command
    this.#shard.replay(cut?.index ?? this.#shard.log.lastIndex(), omits, done)
  }

  #applyMissingRecords(done: Callback): void {
    const { state } = this.#shard
    const { version } = state.engine.sharding
    const meta = this.#meta.engine.sharding
    if (version >= meta.version) return done(null)
    if (version < meta.deleted.version)
      return done(this.#unfit(`lacks catalog record ${version + 1}, which the meta group has deleted`))
    this.purgesWithoutAccount((error, former) => {
      if (error !== null) return done(error)
      const apply = ({ value }: Row, next: Callback): void =>
        steps(
          [
            (then) => executeOffline(state, applyRecordCommand(value), 'apply a catalog record', then),
            (then) => this.#shard.endEntry(then),
            (then) => this.#checkPurges(former, then),
          ],
          next,
        )
      const range = CATALOG_LOG.range(version, meta.version)
      eachBatch(this.#meta.store, range, (rows, next) => eachInSeries(rows, apply, next), done)
    })
  }

  /** The next user of the name would inherit the rows of an account that is removed before its purge has ended. */
  #checkPurges(former: readonly ByteString[], done: Callback): void {
    this.purgesWithoutAccount((error, entries) => {
      if (error !== null) return done(error)
      const entry = entries.find((one) => !former.includes(one))
      if (entry === undefined) return done(null)
      const { name } = accountOf(ownerOfPurge(entry))
      done(this.#unfit(`has not finished the purge of user ${name}, which the meta group has ended`))
    })
  }

  /** The entries of the shard's purge queue whose accounts no longer exist. */
  purgesWithoutAccount(done: Callback<readonly ByteString[]>): void {
    const { store } = this.#shard.state
    const entries: ByteString[] = []
    const look = ({ key }: Row, next: Callback): void => {
      const account = accountKey(accountOf(ownerOfPurge(key)).name)
      store.fetchRange(account, `${account}\0`, 1, (error, rows) => {
        if (error === null && rows.length === 0) entries.push(key)
        next(error)
      })
    }
    const queue = duePurgesRange(Number.MAX_SAFE_INTEGER - 1)
    eachBatch(
      store,
      queue,
      (rows, next) => eachInSeries(rows, look, next),
      (error) => done(error, entries),
    )
  }

  /**
   * A shard lists a task until it has done the work, and no record announces a success. So if the meta group has ended
   * a backfill that the shard still lists, it relies on rows that were validated or indexed only in lost replicas.
   */
  unfinishedTaskError(): Error | null {
    const { tasks } = this.#shard.state.engine.offlineSharding
    const { offlineSharding: sharding, tables } = this.#meta.engine
    const ended = [...tasks.all].filter((task) => sharding.tasks.find(task) === null)
    for (const { kind, tableId } of [...ended, ...tasks.superseded]) {
      const table = tables.definitions.tableById(tableId)
      if (kind !== 'backfill' || table === null) continue
      const change = `an index or constraint change of ${table.namespace}.${table.name}`
      return this.#unfit(`has not finished ${change}, which the meta group has ended`)
    }
    return null
  }

  #unfit(what: string): Error {
    return codedError(
      'SHARD_UNFIT',
      `${this.#shard.directory.identity.node}'s replica of shard ${this.#shard.id} ${what}`,
    )
  }
}

function digestOf({ body }: NumberedItem): Buffer {
  return body.subarray(0, DIGEST_SIZE)
}
