/**
 * Index backfill: the leader's job that validates existing rows for schema changes and removes the entries of dropped
 * indexes. It scans its own store and proposes the keys in batches, one table after another in rotation. When all
 * passes have succeeded or a row has failed one, it proposes the end of the change (Q18). A new leader starts the
 * passes again.
 */

import type { ExecuteDone } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeStep } from '../../engine/tables/parquet/job-steps.ts'
import type { Engine } from '../../engine/types.ts'
import { encodeFill, type TableWork, workOf } from '../../engine/write-plans/fill.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { errorCodeOf } from '../../protocol/kv-reply.ts'
import { isErrorReply, OK_REPLY } from '../../protocol/reply.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import {
  indexAt,
  kindAt,
  kinds,
  ownPart,
  type PlaceRange,
  placeInTable,
  TablePlaces,
  tableRange,
} from '../../sql/rows/places.ts'
import { type Catalogue, isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { readOutcome } from '../../sql/write-plan/outcome.ts'
import type { Row, Store } from '../../storage/store/types.ts'

/** Rows that are proposed together at most, each some microseconds of every replica's time. */
const SLICE_ROWS = 1_000
/** A batch that was too large is halved; after each success it grows by this factor. */
const BATCH_GROWTH = 1.25
/** Before what failed is tried again. */
const INTERVAL_MS = 200

export interface TableFillerOptions {
  readonly engine: Engine
  readonly store: Pick<Store, 'fetchRange'>
  readonly leads: () => boolean
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

interface Job {
  readonly table: TableDefinition
  /** The passes that remain, the current one first. */
  readonly passes: Pass[]
  batchRows: number
}

interface Pass {
  readonly work: TableWork
  /** What has not been processed yet. */
  range: PlaceRange
  /** Where rows have owners, others lie between those that it is about. */
  readonly isMeant: (place: ByteString) => boolean
  /** What the command calls a row. */
  readonly nameOf: (place: ByteString) => ByteString
}

export class TableFiller {
  readonly #options: TableFillerOptions
  #isBusy = false
  #nowMs = 0
  #nextMs = 0
  /** By table id, in the order of their next batches. */
  readonly #jobs = new Map<number, Job>()
  /** The schema that the jobs were derived from. */
  #catalogue: Catalogue | null = null

  constructor(options: TableFillerOptions) {
    this.#options = options
  }

  /** Called every 10 ms while something is under way. */
  tick(nowMs: number): void {
    this.#nowMs = nowMs
    if (!this.#isBusy && nowMs >= this.#nextMs) this.#next()
  }

  #next(): void {
    this.#isBusy = false
    if (!this.#options.leads()) return
    this.#updateJobs()
    if (this.#jobs.size === 0) return
    const job = this.#jobs.values().next().value as Job
    this.#jobs.delete(job.table.id)
    this.#jobs.set(job.table.id, job)
    this.#isBusy = true
    const pass = job.passes[0] as Pass
    const take = (error: Error | null, rows: readonly Row[]): void => {
      if (error !== null) return this.#pause()
      if (rows.length > 0) return this.#propose(job, pass, rows)
      if (job.passes.length === 1) return this.#end(job.table, pass.work, '')
      job.passes.shift()
      this.#next()
    }
    this.#options.store.fetchRange(pass.range.from, pass.range.to, job.batchRows, take, 1)
  }

  #updateJobs(): void {
    const { catalogue } = this.#options.engine.tables
    if (catalogue === this.#catalogue) return
    this.#catalogue = catalogue
    for (const [id, { table }] of this.#jobs) if (catalogue.tableById(id) !== table) this.#jobs.delete(id)
    for (const table of catalogue.tables) {
      if (this.#jobs.has(table.id)) continue
      const passes = workOf(table).map((work) => passOf(table, work))
      if (passes.length > 0) this.#jobs.set(table.id, { table, passes, batchRows: SLICE_ROWS })
    }
  }

  #propose(job: Job, pass: Pass, rows: readonly Row[]): void {
    const scanned = rows.map(({ key }) => key)
    const keys = scanned.filter(pass.isMeant)
    const continueAfter = (key: ByteString | undefined): void => {
      pass.range = { from: `${must(key, 'last key of a batch')}\0`, to: pass.range.to }
      job.batchRows = Math.min(SLICE_ROWS, Math.ceil(job.batchRows * BATCH_GROWTH))
      this.#next()
    }
    if (keys.length === 0) return continueAfter(scanned.at(-1))
    const args = encodeFill(job.table, pass.work, keys.map(pass.nameOf))
    this.#options.submit({ code: internalCommands.fillIndexes.code, args }, ({ error, reply }) => {
      if (error !== null) return this.#pause()
      if (reply.equals(OK_REPLY)) return continueAfter(scanned.at(-1))
      if (!isErrorReply(reply)) {
        const last = keys[Number(reply.toString('latin1', 1)) - 1]
        job.batchRows = scanned.indexOf(last as ByteString) + 1
        return continueAfter(last)
      }
      const failure = failureOf(reply)
      if (failure === null) return this.#pause()
      if (!failure.isOfBatch || keys.length === 1) return this.#end(job.table, pass.work, failure.problem)
      job.batchRows = rows.length >> 1
      this.#next()
    })
  }

  /** Proposes the outcome of the passes: `problem` is '' if all rows have passed. */
  #end(table: TableDefinition, work: TableWork, problem: string): void {
    const { engine, submit } = this.#options
    const isCurrent = (): boolean => engine.tables.catalogue.tableById(table.id) === table
    if (!isCurrent()) return this.#next()
    const job = engine.tables.cold.schemaJobOf(table.id)
    const command = job === null ? endInDefinition(table, work, problem) : endOfJob(job.number, work, problem)
    submit(command, () => (isCurrent() ? this.#pause() : this.#next()))
  }

  #pause(): void {
    this.#isBusy = false
    this.#nextMs = this.#nowMs + INTERVAL_MS
  }
}

/** Why a batch failed, and whether a smaller one may succeed; null if the same batch can be retried. */
function failureOf(reply: Buffer): { readonly problem: string; readonly isOfBatch: boolean } | null {
  const outcome = readOutcome(reply)
  if (outcome?.kind === 'failed') {
    return { problem: outcome.failure.message, isOfBatch: outcome.failure.form.isOfStatement === true }
  }
  if (errorCodeOf(reply.toString('utf8', 1)) !== 'TOO_LARGE') return null
  return { problem: 'validating one row exceeds the cost limit of a command', isOfBatch: true }
}

function passOf(table: TableDefinition, work: TableWork): Pass {
  const index = work.kind === 'drop' ? must(table.indexes[work.place], 'dropped index').id : null
  if (isOwned(table)) {
    const isMeant = (place: ByteString): boolean =>
      index === null ? kindAt(place) === kinds.row : indexAt(place) === index
    return { work, range: tableRange(table.id), isMeant, nameOf: placeInTable }
  }
  const places = TablePlaces.of(table, '')
  const isMeant = (): boolean => true
  if (index === null) return { work, range: places.range(kinds.row), isMeant, nameOf: ownPart }
  const range = { from: places.index(index), to: places.index(index + 1) }
  return { work, range, isMeant, nameOf: (place) => place.slice(range.from.length) }
}

/** Commits or rolls back a pending change. The message of a failure starts with its SQLSTATE. */
function endOfJob(job: number, { kind }: TableWork, problem: string): OwnCommand {
  const state = problem === '' ? 'completed' : 'failed'
  const message = problem === '' ? '' : `${kind === 'fill' ? '23505' : '23514'}: ${problem}`
  const step = encodeStep({ kind: 'end', job, file: -1, state, message })
  return { code: internalCommands.stepJob.code, args: [step] }
}

/** Ends the removal of an index, or a validation that began at cluster version 9. */
function endInDefinition(table: TableDefinition, work: TableWork, problem: string): OwnCommand {
  const change = { id: table.id, before: table.version, after: endedTable(table, work, problem) }
  const tables = [{ ...change, isEmptied: false, isEmpty: false }]
  return { code: internalCommands.changeSchema.code, args: [encodeSchemaChange({ namespaces: [], tables })] }
}

function endedTable(table: TableDefinition, { kind, place }: TableWork, problem: string): TableDefinition {
  const state = problem === '' ? 'ready' : 'failed'
  const ended = <T extends object>(items: readonly T[]): T[] =>
    items.map((item, i) => (i === place ? { ...item, state, problem } : item))
  const after = { ...table, version: table.version + 1 }
  if (kind === 'check') return { ...after, checks: ended(table.checks) }
  if (kind === 'fill') return { ...after, indexes: ended(table.indexes) }
  return { ...after, indexes: table.indexes.filter((_index, i) => i !== place) }
}
