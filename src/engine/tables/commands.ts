/** Internal commands that change the SQL schema, read rows, and manage Parquet export. */

import { decodeIdempotency } from '../../protocol/once.ts'
import { bulkReply, integerReply, OK_REPLY } from '../../protocol/reply.ts'
import { decodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { SCHEMA_LIMITS } from '../../sql/schema/schema-usage.ts'
import { internalCommand } from '../commands/command.ts'
import { SQL_LEVEL, TRANSACTIONS_LEVEL } from '../history/versions.ts'
import { replyToRepeat } from '../kv/once.ts'
import { changeSchema as applyChange, DEFINITION_BYTE_COST } from './change-schema.ts'
import { changedSince } from './changed-since.ts'
import { exportCommands } from './maintenance/commands.ts'
import { jobId } from './maintenance/definitions.ts'
import { readRows } from './read-rows.ts'
import { reserveSchemaIds } from './reserve-schema-ids.ts'

/**
 * Replies 1 when the change is complete, and the id of its job when it is pending (Q18). Otherwise nothing has changed:
 * 0 means that the schema is not the one that the change was planned with (Q5), and 2 or more names a limit.
 * From cluster version 10 on, a change that is made stores its reply under the idempotency key, if one is given (R13).
 */
const changeSchema = internalCommand(32, 'internal|schema', {
  syntax: 'change:string [idempotency:string]',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Changes the schema of tables.',
  execute: (context, args) => {
    const [bytes, key] = args as [Buffer, Buffer?]
    const idempotency = key && decodeIdempotency(key)
    const repeated = idempotency && replyToRepeat(context, idempotency)
    if (repeated) return repeated
    context.meter.charge(bytes.length * DEFINITION_BYTE_COST)
    const outcome = applyChange(context, decodeSchemaChange(bytes))
    if (typeof outcome === 'string') {
      return integerReply(outcome === 'again' ? 0 : 2 + SCHEMA_LIMITS.indexOf(outcome))
    }
    const reply = outcome === null ? integerReply(1) : bulkReply(Buffer.from(jobId(outcome)))
    if (idempotency) context.idempotency.remember(context, idempotency, reply, reply)
    return reply
  },
})

/**
 * P21: a schema change of index backfill. Writers do not notice it, so it only needs a shared lock. With an exclusive
 * one it would starve on a table that always has an open transaction.
 */
const endBackfill = internalCommand(66, 'internal|endbackfill', {
  syntax: 'change:string',
  does: 'write',
  level: TRANSACTIONS_LEVEL,
  summary: 'Records that an index has been removed.',
  execute: (context, args) => {
    const [bytes] = args as [Buffer]
    context.meter.charge(bytes.length * DEFINITION_BYTE_COST)
    applyChange(context, decodeSchemaChange(bytes), 'shared')
    context.catalog.sparesHolders = true
    return OK_REPLY
  },
})

export const schemaCommands = {
  changeSchema,
  endBackfill,
  reserveSchemaIds,
  readRows,
  changedSince,
  ...exportCommands,
}
