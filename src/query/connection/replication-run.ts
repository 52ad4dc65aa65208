/** ReplicationRun (D7): executes one command of a replication connection. */

import { actorOf, missingActorCode } from '../../api/actor.ts'
import { effectOfError } from '../../api/sql.ts'
import type { RunOutput, StatementRun } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { crc64 } from '../../lib/crc64.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ReplicationCommand } from '../../sql/parser/replication-commands.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { databaseOid } from '../../sql/schema/namespace-names.ts'
import { positionText } from '../../sql/types/kinds/lsn.ts'
import type { Value } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { requireReplication } from '../replication/access.ts'
import { startWithExportedSnapshot } from '../replication/export-snapshot.ts'
import { PgOutput } from '../replication/pgoutput.ts'
import { isOptionOn, optionsByName } from '../replication/pgoutput-options.ts'
import { ReplicationSender } from '../replication/sender.ts'
import { SessionSlots } from '../replication/slots.ts'
import { drive } from '../runtime/driver.ts'
import { outcomeOfThrown, refusal } from '../runtime/outcome.ts'
import { reportOfWrite } from '../runtime/reports.ts'
import { RunControl } from '../runtime/run-control.ts'
import { type ColumnSpec, columnsOf } from '../system/small-answer.ts'
import { Transaction } from '../transaction/state/transaction.ts'
import { readBarrier, succeed } from '../waits.ts'
import { type ConnectionState, innerStatement, type OpenRun } from './connection-state.ts'

type CommandOf<K extends ReplicationCommand['kind']> = ReplicationCommand & { readonly kind: K }

const PLUGIN = 'pgoutput'
/** Every slot survives a failover, whatever that option says. */
const SLOT_OPTIONS = ['snapshot', 'two_phase', 'failover']
const SYSTEM_COLUMNS: ColumnSpec = { systemid: 'text', timeline: 'int', xlogpos: 'text', dbname: 'text' }
const SLOT_COLUMNS: ColumnSpec = {
  slot_name: 'text',
  consistent_point: 'text',
  snapshot_name: 'text?',
  output_plugin: 'text',
}

export class ReplicationRun implements StatementRun, OpenRun {
  /** A slot is being created or dropped. */
  isWriting = false
  readonly #state: ConnectionState
  readonly #output: RunOutput
  readonly #control = new RunControl()
  /** A command is authorized like a query that reads no table. */
  readonly #statement = innerStatement('SELECT', [])

  constructor(state: ConnectionState, output: RunOutput) {
    this.#state = state
    this.#output = output
  }

  get hasUnresolvedWrite(): boolean {
    return this.isWriting && this.#control.onCancel === null
  }

  get mayCommitChanges(): boolean {
    return this.isWriting
  }

  start(command: ReplicationCommand): this {
    const state = this.#state
    state.isolateOthers(this)
    state.runs.push(this)
    const fail = (thrown: unknown): void => {
      const effect = this.isWriting ? effectOfError(outcomeOfThrown(state.host, thrown).error) : 'none'
      this.#finish(reportOfWrite(state.reportOf(thrown), effect), '')
    }
    drive(state.host.scheduler, this.#execute(command), () => this.#finish(null, command.kind), fail)
    return this
  }

  resume(): void {
    this.#control.resume()
  }

  keepSettings(): void {}

  cancel(): void {
    this.#control.cancel(new SqlFailure('CANCELED'))
  }

  drop(): void {
    this.#state.removeRun(this)
    this.#control.isDropped = true
    this.cancel()
  }

  #finish(error: ErrorReport | null, tag: string): void {
    const state = this.#state
    if (this.#control.isDropped) return
    state.removeRun(this)
    if (error === null) this.#output.complete(tag, 0)
    else {
      state.endExport()
      state.block.fail()
    }
    state.block.afterReleases(() => state.isClosed || this.#output.end(error, 0))
  }

  /** Throws SqlFailure. */
  #authorize(control = new RunControl()): StatementCall {
    const { principal } = this.#state.options
    // A Raft snapshot makes the node forget its accounts. The client must then retry, and not take it for a denial.
    if (actorOf(principal) === null) throw refusal(missingActorCode(principal))
    const call = this.#state.executor(control).callOf(this.#statement)
    requireReplication(call)
    return call
  }

  *#execute(command: ReplicationCommand): Pauses {
    const { host, options, environment } = this.#state
    this.#state.checkUsable(this.#statement)
    yield* readBarrier(host.group, options)
    if (this.#control.failure !== null) throw this.#control.failure
    const call = this.#authorize(this.#control)
    const slots = new SessionSlots(host, call)
    const database = databaseOid(host.hosts.tables.definitions, environment.database)
    switch (command.kind) {
      case 'IDENTIFY_SYSTEM': {
        const position = positionText(host.group.state.replication.end)
        const id = systemId(host.status().clusterId)
        return this.#answer(SYSTEM_COLUMNS, [id, 1, position, environment.database])
      }
      case 'CREATE_REPLICATION_SLOT':
        return yield* this.#create(command, call, slots, database)
      case 'DROP_REPLICATION_SLOT':
        this.isWriting = true
        return yield* slots.drop(call.actor, command.slot, command.waits ? 'wait' : 'nowait')
      case 'START_REPLICATION':
        return yield* this.#stream(command, call, slots, database)
    }
  }

  *#create(
    { slot, isTemporary, plugin, options }: CommandOf<'CREATE_REPLICATION_SLOT'>,
    call: StatementCall,
    slots: SessionSlots,
    database: number,
  ): Pauses {
    const given = optionsByName(options, SLOT_OPTIONS, 'option')
    const mode = given.get('snapshot') ?? 'export'
    if (plugin !== PLUGIN) throw notSupported(`the output plugin "${plugin}"`, `use ${PLUGIN}`)
    if (isOptionOn(given, 'two_phase')) throw notSupported('a replication slot with TWO_PHASE')
    isOptionOn(given, 'failover')
    this.#checkSnapshotMode(mode)
    this.isWriting = true
    yield* slots.create(slot, database, isTemporary)
    let start: { readonly logEnd: number; readonly exportedName?: string | undefined }
    try {
      const { replication } = call.host.group.state
      start = mode === 'nothing' ? { logEnd: replication.end } : yield* this.#takeSnapshot(call, mode)
      yield* slots.confirm(slot, start.logEnd)
    } finally {
      yield* slots.release(slot)
    }
    this.#answer(SLOT_COLUMNS, [slot, positionText(start.logEnd), start.exportedName ?? null, plugin])
  }

  /** Throws SqlFailure. */
  #checkSnapshotMode(mode: string): void {
    const { block, session } = this.#state
    const isInBlock = block.status !== 'idle' || session.transaction !== null
    const refuse = (rule: string): never => {
      throw new SqlFailure('SLOT_SNAPSHOT_MISPLACED', [mode, rule])
    }
    if (!['export', 'use', 'nothing'].includes(mode))
      throw new SqlFailure('INVALID_STREAM_OPTION', [
        `unrecognized value for CREATE_REPLICATION_SLOT option "snapshot": "${mode}"`,
      ])
    if (mode === 'export' && isInBlock) refuse('must not be called inside a transaction')
    if (mode !== 'use') return
    if (block.status === 'idle') refuse('must be called inside a transaction')
    if (session.isolation !== 'repeatable read')
      refuse('must be called in REPEATABLE READ isolation mode transaction')
    if (session.hasQueried || session.transaction?.isStarted) refuse('must be called before any query')
    if (session.hasSavepoints) refuse('must not be called in a subtransaction')
  }

  /** D6: the slot exists already, so the log has all that the snapshot lacks. */
  *#takeSnapshot(call: StatementCall, mode: string): Pauses<NonNullable<Transaction['snapshot']>> {
    const state = this.#state
    const { host, services, session, block, options } = state
    if (state.isClosed) throw new SqlFailure('CANCELED')
    if (mode === 'export') {
      const exporter = new Transaction(host, services.reads, session)
      state.exporter = exporter
      yield* startWithExportedSnapshot(call, exporter)
      return must(exporter.snapshot, 'exported snapshot')
    }
    block.openTransaction()
    const transaction = must(session.transaction, 'open transaction')
    transaction.fixHome(services, 'a replication slot')
    session.hasQueried = true
    yield* succeed((done) => transaction.start('repeatable read', options, done))
    return must(transaction.snapshot, 'snapshot of a slot')
  }

  *#stream(
    { slot: name, from, options }: CommandOf<'START_REPLICATION'>,
    call: StatementCall,
    slots: SessionSlots,
    database: number,
  ): Pauses {
    const state = this.#state
    if (state.block.status !== 'idle' || state.session.transaction !== null)
      throw new SqlFailure('BLOCK_FORBIDDEN', ['START_REPLICATION'])
    const slot = yield* slots.acquire(name)
    try {
      if (slot.database !== database) throw new SqlFailure('SLOT_OF_OTHER_DATABASE', [name])
      if (slot.state === 'lost') throw new SqlFailure('SLOT_LOST', [name])
      const control = this.#control
      if (control.failure !== null) throw control.failure
      const encoder = new PgOutput(call, options)
      encoder.checkPublications()
      const sender = new ReplicationSender(
        { authorize: () => this.#authorize(), control, slot, from, encoder },
        (receiver) => must(this.#output.copy?.stream?.(receiver), 'channel of a stream'),
      )
      yield* sender.run()
    } finally {
      yield* slots.release(name)
    }
  }

  #answer(columns: ColumnSpec, row: readonly Value[]): void {
    if (this.#control.isDropped) return
    this.#output.begin(columnsOf(columns), 0)
    this.#output.row(row)
  }
}

/** PostgreSQL's system identifier is a number of 64 bits, which some clients read as a signed one. */
function systemId(clusterId: string): string {
  return `${crc64(Buffer.from(clusterId)).readBigUInt64LE() >> 1n}`
}
