/** PUBLISH, SPUBLISH and PUBSUB. Subscriber counts are those of this node, or in PUBSUB those of a shard's port. */
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { globMatches } from '../../protocol/glob.ts'
import { limits } from '../../protocol/limits.ts'
import { arrayReply, bulkReply, integerReply, isErrorReply, simpleReply } from '../../protocol/reply.ts'
import { type LocalCommand, localCommand, type RedisClient, type RemotePart } from '../local-command.ts'
import { type Audiences, subscribersAt } from '../push/pubsub/subscriptions.ts'
import { wrongSubcommand } from '../resp/errors.ts'
import { metered } from './metered.ts'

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
const EVERYTHING = Buffer.from('*')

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
      return channelsLike(client, frontend.pushes.pubsub.subscriptions[kind], args[0] ?? EVERYTHING)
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
      const audiences = frontend.pushes.pubsub.subscriptions[kind]
      const count = (channel: Buffer): number =>
        subscribersAt(audiences.get(toByteString(channel)), client.session.shard)
      return arrayReply(args.flatMap((channel) => [bulkReply(channel), integerReply(count(channel))]))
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
    listing('channels', 'channel', '2.8.0', 'Lists the channels that have subscribers on this node.'),
    counting('numsub', 'channel', '2.8.0', 'Returns the number of subscribers to each channel on this node.'),
    localCommand('pubsub|numpat', {
      ...row,
      since: '2.8.0',
      summary: 'Returns the number of patterns that have subscribers on this node.',
      run: (client, _args, frontend) =>
        integerReply(namesAt(client, frontend.pushes.pubsub.subscriptions.pattern).length),
    }),
    listing(
      'shardchannels',
      'shard',
      '7.0.0',
      'Lists the shard channels that have subscribers on this node.',
    ),
    counting(
      'shardnumsub',
      'shard',
      '7.0.0',
      'Returns the number of subscribers to each shard channel on this node.',
    ),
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

function namesAt({ session }: RedisClient, audiences: Audiences): Buffer[] {
  return [...audiences.values()]
    .filter((audience) => subscribersAt(audience, session.shard) > 0)
    .map(({ name }) => name)
}

function channelsLike(client: RedisClient, audiences: Audiences, pattern: Buffer): Buffer {
  const names = namesAt(client, audiences)
  return metered((meter) =>
    arrayReply(names.filter((name) => globMatches(pattern, name, meter)).map(bulkReply)),
  )
}
