/** The schema section of the `commit` command (P21). It precedes the rows, which may belong to its new tables. */

import { integerReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { emptied } from '../../sql/schema/definition.ts'
import { limitFailure } from '../../sql/schema/schema-change.ts'
import { decodeSchemaCommit, rebased } from '../../sql/schema/schema-commit.ts'
import { sequenceOf } from '../../sql/schema/sequence-counter.ts'
import { writeAuditRecord } from '../accounts/audit-log.ts'
import type { CommandContext } from '../context.ts'
import { replyToRepeat } from '../kv/once.ts'
import { privateTableLock } from '../locks/lock-request.ts'
import { locksOfSchemaChange } from '../locks/schema-locks.ts'
import { checkNewIds } from '../replication/logged-schema.ts'
import { DEFINITION_BYTE_COST, replaceDefinitions } from './change-schema.ts'

/** What `internal|schema` stores under an idempotency key. */
const CHANGED = integerReply(1)

/** Returns the ids of the tables whose rows in this commit are only copies (D4). Throws SqlFailure. */
export function commitSchema(context: CommandContext, section: Buffer): ReadonlySet<number> {
  const { tables, locks, meter } = context
  const earlier = tables.definitions
  meter.charge(section.length * DEFINITION_BYTE_COST)
  const { change: drafted, counters, notes, idempotency } = decodeSchemaCommit(section)
  // Another copy of the request has committed first. A retry gets its answer.
  if (idempotency !== null && replyToRepeat(context, idempotency) !== null)
    throw new SqlFailure('SCHEMA_CONFLICT')
  // Under a new id, the indexes that the transaction has dropped have no stored entries, unless it staged them.
  const replacements = drafted.tables.map(({ after, ...rest }) => ({
    ...rest,
    after: after && after.id !== rest.id && !locks.holds(privateTableLock(after.id)) ? emptied(after) : after,
  }))
  const change = rebased({ ...drafted, tables: replacements }, tables.definitions)
  if (locks.isChecking)
    for (const request of locksOfSchemaChange(tables.definitions, change)) locks.require(request)
  const refusal = replaceDefinitions(context, change, ({ id }) => id)
  if (refusal !== null)
    throw refusal === 'again' ? new SqlFailure('SCHEMA_CONFLICT') : limitFailure(refusal, tables.definitions)
  checkNewIds(context, change, earlier)
  for (const [oid, counter] of counters) tables.sequences.put(sequenceOf(tables.definitions, oid), counter)
  for (const note of notes) writeAuditRecord(context, note)
  if (idempotency !== null) context.idempotency.remember(context, idempotency, CHANGED, CHANGED)
  return new Set(change.tables.flatMap(({ rewrite, after }) => (rewrite && after ? after.id : [])))
}
