/** PUBLISH, SPUBLISH and PUBSUB. The first two count the subscribers of this node, and PUBSUB those of the cluster. */
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { mapKey } from '../../lib/string-map.ts'
import { limits } from '../../protocol/limits.ts'
import { arrayReply, bulkReply, integerReply, isErrorReply, simpleReply } from '../../protocol/reply.ts'
import { arrayElements, integerOf } from '../../protocol/reply-elements.ts'
import type { FrontendContext } from '../context.ts'
import {
  blockUntilReply,
  type LocalCommand,
  localCommand,
  type RedisClient,
  type RemotePart,
} from '../local-command.ts'
import type { CensusQuestion } from '../push/pubsub/census.ts'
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
      return survey(client, frontend, { action: 'list', kind, args }, (lists) => arrayReply(distinct(lists)))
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
      const channels = args.map(bulkReply)
      return survey(client, frontend, { action: 'count', kind, args }, (counts) => {
        const total = (at: number): number =>
          counts.reduce((sum, own) => sum + integerOf(own[at] as Buffer), 0)
        return arrayReply(channels.flatMap((channel, at) => [channel, integerReply(total(at))]))
      })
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
        survey(client, frontend, { action: 'list', kind: 'pattern', args: [] }, (lists) =>
          integerReply(distinct(lists).length),
        ),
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

/** Clients add up the replies of the shards' ports, so those report only their own subscribers (M17). */
function survey(
  client: RedisClient,
  { pushes: { census } }: FrontendContext,
  question: CensusQuestion,
  merge: (answers: readonly (readonly Buffer[])[]) => Buffer,
): Buffer | null {
  const replyOf = (answers: readonly Buffer[]): Buffer =>
    answers.find(isErrorReply) ?? merge(answers.map((answer) => must(arrayElements(answer), 'census')))
  const { shard } = client.session
  const nodes = shard === undefined ? census.otherNodes : []
  if (nodes.length === 0) return replyOf([census.answerHere(question, shard)])
  const answer = blockUntilReply(client)
  census.ask(question, nodes, (answers) => answer(replyOf(answers)))
  return null
}

function distinct(lists: readonly (readonly Buffer[])[]): readonly Buffer[] {
  return [...new Map(lists.flat().map((name) => [mapKey(name), name])).values()]
}
