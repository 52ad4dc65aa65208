/** Id reservation for schema changes in transactions (P21), which number their new objects before they commit. */

import { arrayReply, integerReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { LAST_OID } from '../../sql/schema/oids.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import { internalCommand } from '../commands/command.ts'
import { TRANSACTIONS_LEVEL } from '../history/versions.ts'
import { checkMetaGroup } from '../shards/own-rows.ts'
import { CommandAborted } from '../state/abort.ts'

/** Meter charge for each table id. */
const ID_COST = 10

/** Replies with the first OID and the first table id. */
export const reserveSchemaIds = internalCommand(67, 'internal|reserveschemaids', {
  syntax: 'oids:string tableids:string',
  does: 'write',
  level: TRANSACTIONS_LEVEL,
  summary: 'Reserves OIDs and table IDs for a node.',
  execute: (context, args) => {
    const { tables, databases, meter } = context
    checkMetaGroup(context.sharding, 'the ids of schema objects')
    const [oids, tableIds] = args.map((count) => Number(count.toString('latin1'))) as [number, number]
    meter.charge(ID_COST * tableIds)
    const firstTableId = databases.takeId()
    if (tables.definitions.nextOid + oids > LAST_OID || firstTableId + tableIds > databases.maxId)
      throw new CommandAborted(failedReply(new SqlFailure('IDS_EXHAUSTED'), 0))
    for (let taken = 1; taken < tableIds; taken++) databases.takeId()
    context.touch()
    return arrayReply([integerReply(tables.takeOids(oids)), integerReply(firstTableId)])
  },
})
