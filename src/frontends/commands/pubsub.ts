/** PUBLISH, SPUBLISH and PUBSUB. The first two count the subscribers of this node, and PUBSUB those of the cluster. */
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { LongWork } from '../../lib/long-work.ts'
import { mapKey } from '../../lib/string-map.ts'
import { limits } from '../../protocol/limits.ts'
import { arrayReply, bulkReply, integerReply, isErrorReply, simpleReply } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import {
  blockUntilReply,
  type LocalCommand,
  localCommand,
  type RedisClient,
  type RemotePart,
} from '../local-command.ts'
import { type CensusMerge, type CensusQuestion, STEP_NAMES } from '../push/pubsub/census.ts'
import { wrongSubcommand } from '../resp/errors.ts'

const HELP = [
  'PUBSUB <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CHANNELS [<pattern>]',
  "    Return the currently active channels matching a <pattern> (default: '*').",
  'NUMPAT',
  '    Return number of subscriptions to patterns.',
  'NUMSUB [<channel> ...]',
  '    Return the number of subscribers for the specified channels, excluding',
  '    pattern subscriptions(default: no channels).',
  'SHARDCHANNELS [<pattern>]',
  "    Return the currently active shard level channels matching a <pattern> (default: '*').",
  'SHARDNUMSUB [<shardchannel> ...]',
  '    Return the number of subscribers for the specified shard level channel(s)',
  'HELP',
  '    Prints this help.',
]

/**
 * The executor's reply is the same on every node, so it is replaced by the number of local subscribers that got the
 * message. The reply directly follows the delivery (replica/applier.ts), so the count belongs to this message.
 * A shard's PUBLISH is delivered by another log, so its reply has the current count. That many `calls` share a budget.
 */
function withReceivers(calls: number): RemotePart['finish'] {
  return (reply, { session }, { spec, args }, { pushes: { pubsub } }) => {
    if (isErrorReply(reply)) return reply
    const isRelayed = session.shard !== undefined && spec.name === 'publish'
    return integerReply(
      isRelayed ? pubsub.countReceivers(args[0] as Buffer, false, calls) : pubsub.takeReceivers(),
    )
  }
}

function publishing(name: 'publish' | 'spublish'): LocalCommand {
  const spec = must(commandTable.get(name), name)
  const finish = withReceivers(1)
  return {
    ...localCommand(name, {
      summary: spec.summary,
      remote: { spec, finish: withReceivers(limits.multiCommands) },
    }),
    spec,
    run: (client, args, frontend) => {
      const answer = client.deferReply()
      const command = { spec, database: client.database, args: [...args] }
      client.ask(command, (reply) => answer.answer(finish(reply, client, command, frontend)))
      return null
    },
  }
}

export const publish = publishing('publish')
export const spublish = publishing('spublish')

const row = {
  group: 'pubsub',
  flags: ['pubsub', 'loading', 'stale'],
  categories: ['@pubsub', '@slow'],
}

function listing(name: string, kind: 'channel' | 'shard', since: string, summary: string): LocalCommand {
  return localCommand(`pubsub|${name}`, {
    ...row,
    syntax: '[pattern:pattern]',
    since,
    summary,
    run: (client, args, frontend) => {
      if (args.length > 1) return wrongSubcommand('pubsub', name)
      return survey(client, frontend, { action: 'list', kind, args }, nameList)
    },
  })
}

function counting(name: string, kind: 'channel' | 'shard', since: string, summary: string): LocalCommand {
  return localCommand(`pubsub|${name}`, {
    ...row,
    syntax: `[${kind === 'shard' ? 'shardchannel' : 'channel'}:string]...`,
    since,
    summary,
    run: (client, args, frontend) => {
      const { length } = args
      return survey(client, frontend, { action: 'count', kind, args }, (answers, channels) =>
        totals(length, answers, channels),
      )
    },
  })
}

export const pubsub = localCommand('pubsub', {
  since: '2.8.0',
  group: 'pubsub',
  flags: [],
  categories: ['@slow'],
  summary: 'A container for Pub/Sub commands.',
  subcommands: [
    listing('channels', 'channel', '2.8.0', 'Lists the channels that have subscribers.'),
    counting('numsub', 'channel', '2.8.0', 'Returns the number of subscribers to each channel.'),
    localCommand('pubsub|numpat', {
      ...row,
      since: '2.8.0',
      summary: 'Returns the number of patterns that have subscribers.',
      run: (client, _args, frontend) =>
        survey(client, frontend, { action: 'list', kind: 'pattern', args: [] }, nameCount),
    }),
    listing('shardchannels', 'shard', '7.0.0', 'Lists the shard channels that have subscribers.'),
    counting('shardnumsub', 'shard', '7.0.0', 'Returns the number of subscribers to each shard channel.'),
    localCommand('pubsub|help', {
      ...row,
      since: '6.2.0',
      flags: ['loading', 'stale'],
      categories: ['@slow'],
      summary: 'Lists the subcommands of PUBSUB.',
      run: () => arrayReply(HELP.map(simpleReply)),
    }),
  ],
})

function survey(
  client: RedisClient,
  { pushes: { census } }: FrontendContext,
  question: CensusQuestion,
  merge: CensusMerge,
): null {
  void census.ask(question, client.session.shard, merge).then(blockUntilReply(client))
  return null
}

function* totals(count: number, answers: readonly ByteReader[], channels: ByteReader): LongWork<Buffer> {
  const reply = new ByteWriter()
  reply.raw(Buffer.from(`*${2 * count}\r\n`))
  for (let done = 1; done <= count; done++) {
    reply.raw(bulkReply(channels.bytes()))
    reply.raw(integerReply(answers.reduce((sum, answer) => sum + answer.u32(), 0)))
    if (done % STEP_NAMES === 0) yield
  }
  return reply.finish()
}

/** Returns the number of distinct names, and their bulk strings. */
function* distinct(answers: readonly ByteReader[]): LongWork<[count: number, names: Buffer]> {
  const [seen, names] = [new Set<string>(), new ByteWriter()]
  for (const answer of answers)
    for (let done = 1; !answer.isAtEnd; done++) {
      const name = answer.bytes()
      const { size } = seen
      if (seen.add(mapKey(name)).size > size) names.raw(bulkReply(name))
      if (done % STEP_NAMES === 0) yield
    }
  return [seen.size, names.finish()]
}

function* nameList(answers: readonly ByteReader[]): LongWork<Buffer> {
  const [count, names] = yield* distinct(answers)
  return Buffer.concat([Buffer.from(`*${count}\r\n`), names])
}

function* nameCount(answers: readonly ByteReader[]): LongWork<Buffer> {
  const [count] = yield* distinct(answers)
  return integerReply(count)
}
