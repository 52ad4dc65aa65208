/** Builds the `commit` command of a transaction, sends it and decodes the reply (P11, P20). */

import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteResult } from '../../api/execute.ts'
import { clusterError, type StatementError } from '../../api/sql.ts'
import { localRead } from '../../engine/commands/local-read.ts'
import { discardedKey, discardedRange } from '../../engine/replication/table-log.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { LOCAL_RUN, lostRows } from '../../engine/write-plans/private-context.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { Command } from '../../protocol/commands.ts'
import { type Meter, RECORD_TOKENS } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { keySuffix, kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { encodeSchemaCommit } from '../../sql/schema/schema-commit.ts'
import { encodeHeader } from '../../sql/write-format/codec.ts'
import {
  type CommittedAnswer,
  type CommittedRow,
  type CommittedTable,
  encodeAnswer,
  encodeCommittedTable,
  encodeKeyChanges,
  encodeLayer,
  encodeMessages,
  encodePrivateTable,
  encodeTableReads,
} from '../../sql/write-format/commit-request.ts'
import { encodeNotifications } from '../../sql/write-format/committed-notifications.ts'
import { withoutNote } from '../call.ts'
import { gatewayTimesOf } from '../gateway-times.ts'
import type { QueryHost } from '../host.ts'
import { changeQuotaFailure } from '../privileges/schema-quota.ts'
import { errorOfReply } from '../runtime/write-errors.ts'
import { type HolderCaller, sendWrite } from '../session/session-holder.ts'
import { execute } from '../waits.ts'
import { listMessages, scopeOf } from './state/notifications.ts'
import type { CommitContent } from './state/transaction.ts'
import { inTurn } from './write-turns.ts'

/** Returns false if there was nothing to send. */
export function sendCommit(
  host: QueryHost,
  caller: HolderCaller,
  content: CommitContent,
  stored: CommittedAnswer | null,
): Pauses<boolean> {
  const cost = limits.commandCost * content.state.writeSet.total('commitShare', false)
  return inTurn(host, caller, cost, (own) => sendNow(host, own, content, stored))
}

function* sendNow(
  host: QueryHost,
  caller: HolderCaller,
  content: CommitContent,
  stored: CommittedAnswer | null,
): Pauses<boolean> {
  const { actor, control } = caller
  let command = null as Command | null
  if (content.state.writeSet.total('changedRows', false) <= limits.sqlChangedRows)
    command = commitCommand(host, caller, content, stored)
  else {
    // O16: in a read, the encoding lets heartbeats leave. The read also extends the lease (P18), which no renewal can
    // while the commit is on its way, or while the leader applies it before this node has it.
    const encoding = localRead(LOCAL_RUN, ({ meter }) => {
      meter.requireFullLimit()
      command = commitCommand(host, caller, content, stored, meter)
    })
    yield* execute(host.group, encoding, { ...withoutNote(caller).options, consistency: 'stale' })
  }
  if (command === null) return false
  // The statements did not see what other transactions have added to the schema since.
  const { definitions } = host.group.state.tables
  const failure =
    control.failure ?? (content.schema && changeQuotaFailure(actor, definitions, content.schema.change))
  if (failure !== null) throw new StatementFailure(failure)
  control.isWriting = true
  // The schema section has the audit notes.
  const sender = content.schema === null ? caller : withoutNote(caller)
  const outcome = outcomeOfCommit(host, yield* sendWrite(host, sender, command))
  if (outcome !== 'committed') throw new StatementFailure(outcome)
  return true
}

/** Null if there is nothing to commit. */
export function commitCommand(
  host: QueryHost,
  caller: HolderCaller,
  content: CommitContent,
  stored: CommittedAnswer | null,
  meter?: Meter,
): Command | null {
  const { actor, environment } = caller
  const { writeSet } = content.state
  const changes = [
    ...writeSet.privateIds.map((table) => encodePrivateTable({ table, rows: writeSet.addedRows(table) })),
    ...committedTables(content, actor.owner, meter).map((table) => encodeCommittedTable(table, meter)),
  ]
  const { messages } = content.state.notifications
  if (messages.length > 0) {
    const scope = scopeOf(environment.database, actor)
    changes.push(encodeNotifications({ scope, processId: caller.session.processId, messages }))
  }
  // L14: the positions that a layer reserves must be the last of their transaction.
  if (content.state.messages) changes.push(encodeMessages(listMessages(content.state.messages)))
  if (content.layer) changes.push(encodeLayer(content.layer))
  if (content.keyChanges && changes.length > 0 && environment.clusterVersion >= RELEASE_19_LEVEL)
    changes.push(encodeKeyChanges([...content.keyChanges]))
  if (content.schema !== null) changes.unshift(encodeSchemaCommit(content.schema))
  // A transaction that only reads is serializable at its snapshot.
  const reads = changes.length === 0 ? [] : content.reads.map(encodeTableReads)
  const answer = stored === null ? [] : [encodeAnswer(stored)]
  if (changes.length + answer.length === 0) return null
  const isPostgres = environment.dialect === 'postgres'
  const { user, owner } = actor
  const header = encodeHeader({
    rowsFor: 0,
    nowMs: 0,
    isKept: true,
    isPostgres,
    user,
    owner,
    times: gatewayTimesOf(host),
  })
  const args = [header, ...answer, ...reads, ...changes]
  return { spec: writePlanCommands.commit, database: 0, args }
}

export function outcomeOfCommit(
  host: QueryHost,
  result: ExecuteResult | StatementError,
): 'committed' | StatementError {
  if ('kind' in result) return result
  if (result.error !== null) return clusterError(result.error)
  if (result.reply.equals(OK_REPLY)) return 'committed'
  const error = errorOfReply(result.reply)
  if (error.kind === 'sql' && error.failure.code === 'COMMIT_OUTDATED') host.onBug(error.failure)
  return error
}

/** The net changes of the tables that are not private. */
function committedTables(
  { state: { writeSet, draft }, tables }: Pick<CommitContent, 'state' | 'tables'>,
  owner: string,
  meter?: Meter,
): CommittedTable[] {
  const committed: CommittedTable[] = []
  for (const id of writeSet.tableIds) {
    if (writeSet.isPrivate(id)) continue
    const table = tables.definitions.tableById(id)
    // If the table is gone, its lock was lost, and apply must refuse the commit.
    if (table === null) {
      committed.push({ table: id, rows: [], lost: [] })
      continue
    }
    const keyspace = TableKeyspace.visibleTo(owner, table)
    const { from, to } = keyspace.range(kinds.row)
    const rows: CommittedRow[] = []
    for (const { key, value } of writeSet.range(from, to)) {
      const { replacedSeq, bytes } = value
      meter?.progress?.(RECORD_TOKENS)
      if (bytes !== null || replacedSeq > 0) rows.push({ key: keySuffix(key), replacedSeq, bytes })
    }
    const lost = draft.isEmpty ? [] : lostRows(writeSet, keyspace)
    const range = discardedRange(keyspace)
    const discarded = [...writeSet.range(range.from, range.to)].map(({ key, value }) => ({
      key: discardedKey(keyspace, key),
      bytes: value.bytes as Buffer,
    }))
    if (rows.length + lost.length + discarded.length > 0) committed.push({ table: id, rows, lost, discarded })
  }
  return committed
}
