/**
 * PUBLISH and SPUBLISH: send a message to the subscribers of every node, in log order. They change no state and take no
 * revision. The deterministic reply is 0, which the client's frontend replaces with the number of receivers on its
 * node. Scripts get the counts that their transaction carries (protocol/receivers.ts). A shard passes PUBLISH on to the
 * meta group (M17), so that all subscribers see one order.
 */
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { integerReply } from '../../protocol/reply.ts'
import { command } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { addToOutbox, OutboxKind } from '../shards/outbox.ts'

const row = {
  group: 'pubsub',
  does: 'write',
  flags: ['pubsub', 'loading', 'stale', 'fast'],
  categories: ['@pubsub', '@fast'],
} as const

const NO_RECEIVERS = integerReply(0)
/** The memory of a message besides its bytes, while it is staged and while it is delivered. */
const MESSAGE_BYTES = 600

export const publish = command(980, 'publish', {
  ...row,
  syntax: 'channel:string message:string',
  since: '2.0.0',
  summary: 'Publishes a message to the subscribers of a channel on all nodes.',
  execute: (context, args) => send(context, args, false),
})

export const spublish = command(981, 'spublish', {
  ...row,
  syntax: 'shardchannel:channel message:string',
  since: '7.0.0',
  summary: 'Publishes a message to the subscribers of a shard channel.',
  execute: (context, args) => send(context, args, true),
})

function send(context: CommandContext, args: readonly Buffer[], isSharded: boolean): Buffer {
  const { effects, meter, scripts, sharding } = context
  const [channel, payload] = args as [Buffer, Buffer]
  // A node with listeners keeps the message until the whole transaction or script has ended.
  meter.hold(MESSAGE_BYTES + channel.length + payload.length)
  if (isSharded || !sharding.isShard) effects.message(channel, payload, isSharded)
  else {
    const writer = new ByteWriter()
    writer.bytes(channel)
    addToOutbox(context, OutboxKind.published, writer.finish(), payload)
  }
  return effects.isScripted ? integerReply(scripts.receiversOf(channel, isSharded)) : NO_RECEIVERS
}

/** In the meta group: publishes an item of a shard's outbox. */
export function receivePublished({ effects }: CommandContext, content: Buffer): void {
  const channel = new ByteReader(content).bytes()
  effects.message(channel, content.subarray(4 + channel.length), false)
}
