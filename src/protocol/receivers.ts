/**
 * Subscriber counts for PUBLISH in scripts. PUBLISH returns the number of subscribers on the gateway node, but a script
 * runs on every node and must give the same result on each. A transaction therefore carries the counts as its first
 * command, with these arguments:
 *
 *   0   '1' if all channels that are not listed have no subscribers, else '0'
 *   …   for each channel its key (channelKey) and the count, in decimal
 *
 * A script that publishes to a channel without a count aborts the transaction with an error that names the channel. The
 * frontend then counts its subscribers and resends the transaction.
 */
import { errorReply } from './reply.ts'

export const RECEIVERS_CODE = 21

const MISSING_PREFIX = '-RECEIVERS '

export interface ReceiverCounts {
  readonly isWhole: boolean
  readonly counts: ReadonlyMap<string, number>
}

/** Identifies a channel. SUBSCRIBE and SSUBSCRIBE have separate namespaces. */
export function channelKey(channel: Buffer, isSharded: boolean): string {
  return `${isSharded ? 's' : 'c'}${channel.toString('latin1')}`
}

export function parseChannelKey(key: string): { readonly channel: Buffer; readonly isSharded: boolean } {
  return { channel: Buffer.from(key.slice(1), 'latin1'), isSharded: key.startsWith('s') }
}

export function encodeReceivers({ isWhole, counts }: ReceiverCounts): Buffer[] {
  const pairs = [...counts].flatMap(([key, count]) => [
    Buffer.from(key, 'latin1'),
    Buffer.from(String(count)),
  ])
  return [Buffer.from(isWhole ? '1' : '0'), ...pairs]
}

export function decodeReceivers([whole, ...pairs]: readonly Buffer[]): ReceiverCounts {
  const counts = new Map<string, number>()
  for (let i = 0; i + 1 < pairs.length; i += 2) {
    counts.set((pairs[i] as Buffer).toString('latin1'), Number(pairs[i + 1]))
  }
  return { isWhole: whole?.toString() === '1', counts }
}

/** The error that names the missing channels. A script cannot forge it: its replies are inside EXEC's array. */
export function missingChannelsReply(keys: readonly string[]): Buffer {
  return errorReply(`RECEIVERS ${keys.map((key) => Buffer.from(key, 'latin1').toString('hex')).join(' ')}`)
}

/** The channels whose counts EXEC's reply asks for, or null for any other reply. */
export function missingChannels(reply: Buffer): string[] | null {
  if (reply.toString('latin1', 0, MISSING_PREFIX.length) !== MISSING_PREFIX) return null
  const words = reply.toString('latin1', MISSING_PREFIX.length).trimEnd().split(' ')
  return words.map((word) => Buffer.from(word, 'hex').toString('latin1'))
}
