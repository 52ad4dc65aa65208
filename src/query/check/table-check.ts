/**
 * TableCheck: verifies one table in one snapshot. It scans the table's records in batches, tests each row's
 * constraints, and compares indexes by checksums. If those differ, a second scan looks up the suspect entries of each
 * row, and counts those that belong to no row. Its memory does not depend on the size of the table. Only what has been
 * validated is checked, and nothing of a pending change (Q18).
 */

import type { Group } from '../../api/group.ts'
import { accountKey, accountOf, decodeAccount, ownerOf } from '../../engine/accounts/account.ts'
import { passesCheck } from '../../engine/write-plans/constraints.ts'
import { splitEntry } from '../../engine/write-plans/deferrable-keys.ts'
import { entriesOf, type IndexEntry } from '../../engine/write-plans/index-entries.ts'
import { KeyLink } from '../../engine/write-plans/key-link.ts'
import { type IndexShape, shapeOf, type TableShape } from '../../engine/write-plans/table-shape.ts'
import { keyNames, valueText } from '../../engine/write-plans/violations.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { type GroupIdentity, groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import { POSTGRES } from '../../sql/environment.ts'
import type { Pauses } from '../../sql/executor/operators/operator-run.ts'
import { StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import {
  indexAt,
  keySuffix,
  kindAt,
  kinds,
  ownerAt,
  TableKeyspace,
  tableRange,
} from '../../sql/rows/storage-keys.ts'
import {
  type ForeignKeyDefinition,
  foreignKeysOf,
  isOwned,
  type TableDefinition,
  withoutPending,
} from '../../sql/schema/definition.ts'
import { isDeferrable } from '../../sql/schema/index-keys.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { unlessFailed } from '../runtime/outcome.ts'
import type { ReadableState } from '../scans/keyspace-guard.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { ScanStepper } from '../scans/scan-stepper.ts'
import { EntryChecksums } from './entry-checksums.ts'
import { type RecomputedColumn, recomputedColumns } from './outdated-definitions.ts'
import * as problems from './problems.ts'

/** A batch ends at this many lookups and violations. Their keys have a few KiB at most. */
const BATCH_ITEMS = 1_000
/** The most rows that a problem names, and the most characters of each of their values. */
const EXAMPLES = 5
const SHOWN_LENGTH = 64

/** A record that the row with the storage key `row` requires. */
type Lookup = { readonly row: ByteString; readonly key: ByteString } & (
  | { readonly link: KeyLink }
  | { readonly entry: IndexEntry; readonly isExpired: boolean }
)

interface Violation {
  readonly row: ByteString
  readonly problem: problems.DatabaseProblem
}

interface Tally {
  readonly problem: problems.DatabaseProblem
  readonly examples: Set<string>
  rows: number
}

export class TableCheck implements QueryExecution {
  /** The rows that the current scan has passed. */
  rows = 0
  /** It is complete once step() has returned 'done'. */
  readonly problems: problems.DatabaseProblem[] = []
  readonly #state: ReadableState
  readonly #ready: () => void
  readonly #context: GatewayContext
  readonly #identity: GroupIdentity
  readonly #shape: TableShape
  readonly #links: KeyLink[] = []
  readonly #recomputed: readonly RecomputedColumn[]
  readonly #storedCount: number
  readonly #expiredSeq: number
  readonly #row: StoredRow
  readonly #checksums = new EntryChecksums()
  /** For the id of each checked index: the suspect entries that were scanned, minus those that a row has claimed. */
  readonly #unclaimed = new Map<number, number>()
  /** By the text of the problem. */
  readonly #tallies = new Map<string, Tally>()
  readonly #stepper = new ScanStepper()
  readonly #steps = this.#run()
  #lookups: Lookup[] = []
  #violations: Violation[] = []
  #isSecondScan = false
  #lastPrefix: ByteString | null = null

  /** The applied state of `group` matches `state` only until the constructor returns. */
  constructor(
    definition: TableDefinition,
    group: Group,
    state: ReadableState,
    ready: () => void,
    context: GatewayContext,
  ) {
    const { tables, stampMs, sharding, engineLevel: clusterVersion } = group.state
    const { indexes, checks } = definition
    const table = {
      ...withoutPending(definition),
      indexes: indexes.filter(isReady),
      checks: checks.filter(isReady),
    }
    this.#state = state
    this.#ready = ready
    this.#identity = sharding
    this.#context = context
    this.#shape = shapeOf(table)
    const environment = { ...POSTGRES, clusterVersion }
    this.#recomputed = recomputedColumns(table, { definitions: tables.definitions, environment })
    this.#storedCount = tables.rowsOf(table.id)
    this.#expiredSeq = tables.expiredSeq(table, stampMs)
    this.#row = new StoredRow(context.meter)
    for (const { id } of table.indexes) this.#unclaimed.set(id, 0)
    for (const key of foreignKeysOf(table)) {
      const parent = tables.definitions.tableByOid(key.parent)
      if (parent === null || !hasReferencedKey(parent, key))
        this.problems.push(problems.danglingKey(key.name))
      else if (isReady(key)) this.#links.push(new KeyLink(table, key, parent))
    }
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' {
    this.#context.beginSlice(slice)
    return this.#stepper.step(this.#steps, slice)
  }

  *#run(): Pauses {
    const { table } = this.#shape
    yield* this.#scan()
    this.#isSecondScan = !this.#checksums.areEqual
    if (this.#isSecondScan) yield* this.#scan()
    for (const { problem, rows, examples } of this.#tallies.values())
      this.problems.push({
        ...problem,
        problem: `${problem.problem}: ${rows}, such as ${[...examples].join(', ')}`,
      })
    for (const index of table.indexes) {
      const count = this.#unclaimed.get(index.id) ?? 0
      if (count > 0) this.problems.push(problems.extraEntries(table, index, count))
    }
    if (this.rows !== this.#storedCount) this.problems.push(problems.wrongCount(this.rows, this.#storedCount))
  }

  *#scan(): Pauses {
    this.rows = 0
    let from: ByteString | null = tableRange(this.#shape.table.id).from
    while (from !== null) {
      from = yield* this.#scanBatch(from)
      yield* this.#lookUp()
      for (const violation of this.#violations.splice(0)) yield* this.#tally(violation)
    }
  }

  /** Returns the key at which the next batch starts, or null after the last one. */
  *#scanBatch(from: ByteString): Pauses<ByteString | null> {
    let next: ByteString | null = null
    const visit = (record: BorrowedRow): boolean => {
      const index = indexAt(record.key)
      if (index !== null) this.#checkEntry(index, record)
      else if (kindAt(record.key) === kinds.row) this.#checkRow(record)
      if (this.#lookups.length + this.#violations.length >= BATCH_ITEMS) next = `${record.key}\0`
      return next === null
    }
    const range = { from, to: tableRange(this.#shape.table.id).to, reverse: false }
    yield* this.#stepper.run(new RangeScan(this.#state, [range], visit, this.#ready))
    return next
  }

  #checkEntry(index: number, { key, bytes, start, end }: BorrowedRow): void {
    if (!this.#unclaimed.has(index)) return
    if (!this.#isSecondScan) this.#checkDistinct(index, key)
    if (!this.#isSecondScan) this.#checksums.add('stored', key, bytes.toString('latin1', start, end))
    else if (this.#checksums.mayDiffer(key)) this.#countEntries(index, 1)
  }

  /** F14: rows that violate a deferrable constraint each have their entry, and those are adjacent. */
  #checkDistinct(id: number, entry: ByteString): void {
    const { table, btrees } = this.#shape
    const index = btrees.find(({ definition }) => definition.id === id && isDeferrable(definition))
    if (index === undefined) return
    const { prefix, rowKey } = splitEntry(index, entry)
    if (prefix !== null && prefix === this.#lastPrefix) {
      const row = this.#keyspaceOf(entry).row(rowKey)
      this.#violations.push({ row, problem: problems.duplicateKeys(table, index.definition) })
    }
    this.#lastPrefix = prefix
  }

  #checkRow(record: BorrowedRow): void {
    const { table, required, checks, indexes } = this.#shape
    const row = record.key
    const values = this.#row.read(table, record)
    const keyspace = this.#keyspaceOf(row)
    // Q15: an expired row may still have index entries, but a later schema change has ignored it.
    const isExpired = seqOf(record.bytes, record.start) <= this.#expiredSeq
    const report = (problem: problems.DatabaseProblem): void => {
      if (!isExpired && !this.#isSecondScan) this.#violations.push({ row, problem })
    }
    this.rows++
    for (const index of indexes) {
      const entries = this.#entriesOf(keyspace, index, values, keySuffix(row))
      if (entries === undefined) report(problems.missingEntries(table, index.definition))
      for (const entry of entries ?? []) {
        if (!this.#isSecondScan) this.#checksums.add('required', entry.key, entry.value)
        else if (this.#checksums.mayDiffer(entry.key))
          this.#lookups.push({ row, key: entry.key, entry, isExpired })
      }
    }
    if (this.#isSecondScan) return
    const { group, count } = this.#identity
    if (count > 0 && group !== (isOwned(table) ? groupOfOwner(ownerAt(row), count) : META_GROUP))
      report(problems.misplacedRows())
    for (const { id, name } of required)
      if (this.#attempt(() => values.at(id)) === null) report(problems.nulls(name))
    for (const check of checks)
      if (!this.#attempt(() => passesCheck(values, check, this.#context)))
        report(problems.failedCheck(check.name))
    for (const { column, isCurrent } of this.#recomputed)
      if (!this.#attempt(() => isCurrent(values, this.#context)))
        report(problems.outdatedValues(table, column))
    for (const link of this.#links) {
      const key = this.#attempt(() => link.parentKeyOf(values, this.#ownerOf(row)))
      if (key === undefined) report(problems.orphans(link.key.name, link.parent))
      else if (key !== null) this.#lookups.push({ row, key, link })
    }
  }

  *#lookUp(): Pauses {
    const { table } = this.#shape
    // Neighboring keys share their blocks.
    const lookups = this.#lookups.splice(0).sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
    const unmatched: { row: ByteString; entry: IndexEntry; holder: ByteString | null }[] = []
    const visit = (value: Buffer | null, at: number): boolean => {
      const lookup = lookups[at] as Lookup
      this.#stepper.slice.weigh?.(value?.length ?? 0)
      if ('link' in lookup) {
        const { row, link } = lookup
        if (value === null)
          this.#violations.push({ row, problem: problems.orphans(link.key.name, link.parent) })
      } else {
        const { row, entry, isExpired } = lookup
        const holder = value && toByteString(value)
        if (holder === entry.value) this.#countEntries(entry.index.definition.id, -1)
        else if (!isExpired) unmatched.push({ row, entry, holder })
      }
      return true
    }
    const keys = lookups.map(({ key }) => key)
    yield* this.#stepper.run(this.#state.get(keys, visit, this.#ready))
    // A row counts once, however many of its entries in a GIN index are missing.
    const distinct = new Map(unmatched.map((each) => [`${each.entry.index.definition.id} ${each.row}`, each]))
    for (const { row, entry, holder } of distinct.values()) {
      const isDuplicate = holder !== null && (yield* this.#hasEntry(this.#keyspaceOf(row), holder, entry))
      const describe = isDuplicate ? problems.duplicateKeys : problems.missingEntries
      this.#violations.push({ row, problem: describe(table, entry.index.definition) })
    }
  }

  /** Whether the row with this primary key exists, and has the same values in the entry's index. */
  *#hasEntry(keyspace: TableKeyspace, key: ByteString, entry: IndexEntry): Pauses<boolean> {
    const bytes = yield* this.#get(keyspace.row(key))
    if (bytes === null) return false
    const values = this.#row.set(this.#shape.table, keyspace.row(key), bytes)
    return this.#entriesOf(keyspace, entry.index, values, key)?.[0]?.key === entry.key
  }

  *#tally({ row, problem }: Violation): Pauses {
    const owner = this.#ownerOf(row)
    if (owner !== '' && (yield* this.#isBeingPurged(owner))) return
    const tally = this.#tallies.get(problem.problem) ?? { problem, examples: new Set(), rows: 0 }
    this.#tallies.set(problem.problem, tally)
    tally.rows++
    // Q12: not even an administrator sees the values of another user.
    if (tally.examples.size < EXAMPLES)
      tally.examples.add(
        owner === '' ? yield* this.#nameOf(row) : `a row of the user ${accountOf(owner).name}`,
      )
  }

  /** A purge removes index entries before their rows, and ignores foreign keys. */
  *#isBeingPurged(owner: string): Pauses<boolean> {
    const { name } = accountOf(owner)
    const bytes = yield* this.#get(accountKey(name))
    const account = bytes && decodeAccount(name, bytes)
    return account !== null && (account.isErased || ownerOf(account) !== owner)
  }

  /** The values by which a statement can find the row. */
  *#nameOf(row: ByteString): Pauses<string> {
    const { table, columns, keyTypes, hasKey } = this.#shape
    const bytes = yield* this.#get(row)
    if (bytes === null) return 'a row that has only its index entry'
    if (!hasKey) return `(_seq)=(${seqOf(bytes)})`
    this.#context.beginRow()
    const values = this.#row.set(table, row, bytes)
    const shown = keyTypes.map((type, at) =>
      valueText(values.at(table.primaryKey[at] as number), type, SHOWN_LENGTH),
    )
    return `(${keyNames({ columns: table.primaryKey }, columns).join(', ')})=(${shown.join(', ')})`
  }

  #entriesOf(
    keyspace: TableKeyspace,
    index: IndexShape,
    values: StoredRow,
    key: ByteString,
  ): readonly IndexEntry[] | undefined {
    return this.#attempt(() => entriesOf(keyspace, index, values, key, this.#context.meter))
  }

  /** Returns undefined if the evaluation fails. Each has its own cost limit, as it had when it was validated. */
  #attempt<T>(evaluate: () => T): T | undefined {
    this.#context.beginRow()
    return unlessFailed(evaluate)
  }

  #countEntries(index: number, count: number): void {
    this.#unclaimed.set(index, (this.#unclaimed.get(index) ?? 0) + count)
  }

  #ownerOf(row: ByteString): string {
    return isOwned(this.#shape.table) ? ownerAt(row) : ''
  }

  #keyspaceOf(row: ByteString): TableKeyspace {
    return TableKeyspace.of(this.#shape.table, this.#ownerOf(row))
  }

  *#get(key: ByteString): Pauses<Buffer | null> {
    let found: Buffer | null = null
    const visit = (value: Buffer | null): boolean => {
      this.#stepper.slice.weigh?.(value?.length ?? 0)
      found = value
      return true
    }
    yield* this.#stepper.run(this.#state.get([key], visit, this.#ready))
    return found
  }
}

function isReady({ state }: { readonly state: string }): boolean {
  return state === 'ready'
}

function hasReferencedKey(
  parent: TableDefinition,
  { parentIndex, parentColumns }: ForeignKeyDefinition,
): boolean {
  const index = parent.indexes.find((each) => each.id === parentIndex && each.isUnique && isReady(each))
  const columns = parentIndex === 0 ? parent.primaryKey : (index?.columns ?? [])
  return columns.length === parentColumns.length && columns.every((id) => parentColumns.includes(id))
}
