/**
 * CREATE DATABASE … TEMPLATE (P3): a transaction that drafts the template's definitions (P21), and stages its records
 * in private tables (P23). It reads one snapshot and locks nothing in the template, so copies and writers never wait
 * for each other. No other session can name a part of the copy, so the lock on its name protects them all.
 */

import type { Actor } from '../../api/actor.ts'
import { nameLock, privateTableLock } from '../../engine/locks/lock-request.ts'
import { StageWriter } from '../../engine/write-plans/stage.ts'
import { WriteSet } from '../../engine/write-plans/write-set.ts'
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { DatabaseTemplate, refuseCopy } from '../../sql/ddl/database-template.ts'
import { type IdBlock, SchemaDraft } from '../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { foldName } from '../../sql/names/name-match.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import { OWNERSHIP } from '../../sql/privileges/role-privileges.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kindAt, kinds, TableKeyspace, tableAt } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { canonicalDatabase, hasDatabase } from '../../sql/schema/namespace-names.ts'
import type { DatabaseDefinition } from '../../sql/schema/objects.ts'
import { TABLE_OIDS } from '../../sql/schema/oids.ts'
import { sequenceOf } from '../../sql/schema/sequence-counter.ts'
import { storedFileIn } from '../../sql/types/file-ref.ts'
import type { BorrowedRow, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { authorizedChange } from '../authorize-change.ts'
import type { TransactionCall } from '../call.ts'
import { databaseDenial } from '../privileges/denials.ts'
import { allows, isAdministrator, refreshed } from '../privileges/holders.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { holderOf } from '../session/session-holder.ts'
import { sendStages } from '../transaction/private-tables.ts'
import { type TransactionWork, workOf } from '../transaction/work.ts'
import { lock, succeed } from '../waits.ts'

/** `call` has a transaction of its own, which has just begun. */
export function* copyDatabase(call: TransactionCall, template: Name, database: DatabaseDefinition): Pauses {
  const run = workOf(call)
  const { host, reads } = run
  const { options } = run.call
  const { transaction } = call
  const holder = holderOf(host, call.session)
  if (transaction.snapshot === null)
    yield* succeed((done) => transaction.start('repeatable read', options, done))
  const state = readTemplate(call, template)
  yield* lock(holder, run.call, [nameLock('', foldName(database.name))])
  // A draft keeps room for one more table. The block is not returned after a failure, as its ids may have records.
  const needed = { oids: state.source.oidCount + TABLE_OIDS.count, tableIds: state.source.tables.length }
  const block = yield* reads.schemaIds.borrow(needed, options)
  let copies: Copies = new Map()
  const step = (): 'done' => {
    copies = draftCopy(call, database, state, block)
    return 'done'
  }
  // The draft is made in a time slice. In the callback of a command, concurrent drafts would together hold up the log.
  yield* reads.run(run.call, () => ({ step }))
  yield* lock(holder, run.call, transaction.state.writeSet.privateIds.map(privateTableLock))
  yield* copyRecords(run, copies)
}

/** The applied state must still be that of the snapshot, which has no counters of its own. Throws SqlFailure. */
function readTemplate({ transaction, actor, environment }: TransactionCall, template: Name): TemplateState {
  const applied = transaction.host.group.state.tables
  const { definitions } = applied
  if (!hasDatabase(definitions, template.text))
    throw new SqlFailure('UNKNOWN_DATABASE', [template.text], template.at)
  authorizeTemplate(refreshed(actor, definitions), canonicalDatabase(template.text))
  const source = new DatabaseTemplate(definitions, { ...environment, database: template.text }, (id) =>
    applied.rowsOf(id),
  )
  const counters = new Map(
    source.objects.flatMap((each) =>
      each.kind === 'sequence' ? [[each.oid, applied.sequences.counterOf(each)]] : [],
    ),
  )
  return { source, counters }
}

/** F27: the copy has all that the template has, whatever its access level. Throws SqlFailure. */
function authorizeTemplate(actor: Actor, template: string): void {
  if (!allows(actor, isAdministrator, (privileges) => (privileges.onDatabase(template) & OWNERSHIP) !== 0))
    throw databaseDenial(actor.user, template, OWNERSHIP)
}

/** The template at the snapshot. */
interface TemplateState {
  readonly source: DatabaseTemplate
  /** By OID. */
  readonly counters: ReadonlyMap<number, SequenceCounter>
}

/** The copies of the tables that have rows, by the ids of the template's tables. */
type Copies = ReadonlyMap<number, TableDefinition>

/** Drafts the definitions. Throws SqlFailure. */
function draftCopy(
  call: TransactionCall,
  database: DatabaseDefinition,
  { source, counters }: TemplateState,
  block: IdBlock,
): Copies {
  const { transaction } = call
  const { group } = transaction.host
  const { definitions } = group.state.tables
  const { firstOid } = block
  const { name } = database
  if (definitions.database(name) !== null) throw new SqlFailure('DATABASE_EXISTS', [name])
  const draft = SchemaDraft.EMPTY.withBlock(definitions, block).with(
    definitions,
    authorizedChange({ ...call, definitions }, source.copy(database, firstOid), null),
    call.options.note,
    Math.floor(group.logTimeMs()),
  )
  assert(draft instanceof SchemaDraft, 'The copy of a database has too few ids')
  const schema = draft.over(definitions)
  source.checkViews(schema, firstOid, new QueryMeter())
  for (const [oid, counter] of counters)
    transaction.schema.setCounter(sequenceOf(schema, source.oidInCopy(oid, firstOid)), counter)
  const { rowCounts } = must(transaction.snapshot, 'snapshot of a template')
  const rowsOf = (id: number): number => rowCounts.get(id) ?? 0
  const copies = new Map(
    source.tables
      .filter(({ id }) => rowsOf(id) > 0)
      .map(({ id, oid = 0 }) => [
        id,
        must(schema.tableByOid(source.oidInCopy(oid, firstOid)), 'copy of a table'),
      ]),
  )
  const writeSet = WriteSet.ofPrivateTables([...copies].map(([id, copy]) => [copy.id, rowsOf(id)]))
  transaction.isExactCopy = true
  transaction.update({ draft, writeSet })
  return copies
}

/** Stages rows and index entries, one command at a time. */
function* copyRecords(run: TransactionWork, copies: Copies): Pauses {
  const all = [...copies]
    .flatMap(([table, { indexes }]) => {
      const keyspace = TableKeyspace.ofRecord(table, '')
      return [
        keyspace.range(kinds.row),
        ...indexes.map(({ id }) => ({ from: keyspace.index(id), to: keyspace.index(id + 1) })),
      ]
    })
    .sort((a, b) => (a.from < b.from ? -1 : 1))
  for (let next: ByteString | null = ''; next !== null;) {
    const start: ByteString = next
    const ranges = all
      .filter(({ to }) => to > start)
      .map(({ from, to }) => ({ from: from > start ? from : start, to, reverse: false }))
    const writer = new StageWriter(0)
    const visit: VisitBorrowedRow = (record) => {
      const { key, bytes } = record
      const [kind, copy] = [kindAt(key), must(copies.get(tableAt(key)), 'copy of a table')]
      if (kind === kinds.row) refuseUploadedFiles(copy, record)
      writer.switchTo(copy.id)
      writer.add(kind, keySuffix(key), bytes.subarray(record.start, record.end))
      if (writer.hasCommand) next = `${key}\0`
      return !writer.hasCommand
    }
    next = null
    yield* run.reads.pinnedStep(run.call, (state, ready) => new RangeScan(state, ranges, visit, ready))
    yield* sendStages(run, writer.finish())
  }
}

/** Replicas store staged rows unread, so nothing would link their files. */
function refuseUploadedFiles(table: TableDefinition, record: BorrowedRow): void {
  for (const { id, name } of fileColumnsOf(table)) {
    const cell = new StoredRow().read(table, record).at(id)
    if (typeof cell === 'string' && storedFileIn(cell) !== null)
      refuseCopy(table, `has uploaded files in column "${name}"`)
  }
}
