/** SLOWLOG: the commands that were slow to execute on this node. */
import type { Principal } from '../../api/execute.ts'
import { nameWords } from '../../protocol/commands.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { arrayReply, bulkReply, errorReply, integerReply, OK_REPLY, textReply } from '../../protocol/reply.ts'
import { maySeeCommand } from '../gate/authorization.ts'
import { localCommand } from '../local-command.ts'
import { outlineOfSql } from '../security/redaction.ts'
import type { SlowEntry } from '../stats/slow-log.ts'
import { helpOf } from './help.ts'

const row = {
  group: 'server',
  since: '2.2.12',
  flags: ['admin', 'loading', 'stale'],
  categories: ['@admin', '@slow', '@dangerous'],
}
const DEFAULT_COUNT = 10

const get = localCommand('slowlog|get', {
  ...row,
  syntax: '[count:integer]',
  summary: 'Returns the latest slow log entries. The default count is 10, and -1 returns all entries.',
  note: 'Records the execution time on this node, which excludes queueing and replication, but includes waits for SQL locks.',
  run: ({ principal, session }, args, frontend) => {
    const count = args.length === 0 ? DEFAULT_COUNT : parseInteger(args[0] as Buffer)
    if (count === null || count < -1 || args.length > 1) {
      return errorReply('ERR count should be greater than or equal to -1')
    }
    const entries = frontend.slow.log.entriesAt(session.shard).filter((entry) => mayBeSeen(entry, principal))
    const newest = entries.slice(0, count < 0 ? entries.length : Number(count))
    return arrayReply(newest.map((entry) => entryReply(entry, principal.name)))
  },
})

const len = localCommand('slowlog|len', {
  ...row,
  summary: 'Returns the number of entries in the slow log.',
  run: ({ session }, _args, frontend) => integerReply(frontend.slow.log.entriesAt(session.shard).length),
})

const reset = localCommand('slowlog|reset', {
  ...row,
  summary: 'Clears the slow log.',
  run: ({ session }, _args, frontend) => {
    frontend.slow.log.clear(session.shard)
    return OK_REPLY
  },
})

export const slowlog = localCommand('slowlog', {
  ...row,
  flags: [],
  categories: ['@slow'],
  summary: 'A container for slow log commands.',
  subcommands: [get, len, reset, helpOf('slowlog', '6.2.0')],
})

/** As with MONITOR, a user sees only commands that they may run. Other users' SQL is shown in outline. */
function mayBeSeen({ spec, words }: SlowEntry, principal: Principal): boolean {
  return spec === null || maySeeCommand(principal, spec, words.slice(nameWords(spec.name)))
}

function entryReply(entry: SlowEntry, viewer: string): Buffer {
  const isOthers = entry.spec === null && entry.user !== viewer
  const words = isOthers ? outlineOfSql(entry.words) : entry.words
  return arrayReply([
    integerReply(entry.id),
    integerReply(entry.atSeconds),
    integerReply(entry.micros),
    arrayReply(words.map(bulkReply)),
    textReply(entry.peer),
    bulkReply(Buffer.from(entry.clientName, 'latin1')),
  ])
}
