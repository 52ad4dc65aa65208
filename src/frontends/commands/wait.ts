/**
 * WAIT and WAITAOF: count the other members that have all of this connection's writes. An acknowledged write is already
 * on the disks of a majority, so they seldom wait. While they do, later commands wait too, as in Redis.
 */

import { NOT_AN_INTEGER } from '../../protocol/arguments.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { arrayReply, errorReply, integerReply } from '../../protocol/reply.ts'
import { type Answer, type Client, type LocalCommand, localCommand } from '../client.ts'
import type { Door } from '../door.ts'

/** How often the count is polled while it is too small. */
const POLL_MS = 5

const BAD_TIMEOUT = errorReply('ERR timeout is not an integer or out of range')
const BAD_LOCAL = errorReply('ERR value is out of range, must be between 0 and 1')
const UNBLOCKED = errorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK')
const ONE = integerReply(1)
const NEGATIVE_TIMEOUT = errorReply('ERR timeout is negative')

export const wait = localCommand('wait', {
  syntax: 'numreplicas:integer timeout:integer',
  flags: ['blocking'],
  group: 'generic',
  since: '3.0.0',
  categories: ['@slow', '@blocking', '@connection'],
  summary: 'The number of other members that hold everything this connection wrote.',
  note: 'other members that surely hold the writes; a majority does before it is even asked',
  ...waiting((args) => {
    const replicas = parseInteger(args[0] as Buffer)
    const timeoutMs = parseInteger(args[1] as Buffer)
    if (replicas === null) return NOT_AN_INTEGER
    return { replicas, timeoutMs, reply: integerReply }
  }),
})

export const waitaof = localCommand('waitaof', {
  syntax: 'numlocal:integer numreplicas:integer timeout:integer',
  flags: ['blocking'],
  group: 'generic',
  since: '7.2.0',
  categories: ['@slow', '@blocking', '@connection'],
  summary: 'Like WAIT; the local count is 1, since what was acknowledged is on the disks of a majority.',
  note: 'local is always 1: what was acknowledged is on the disks of a majority',
  ...waiting((args) => {
    const [local, replicas, timeoutMs] = args.map(parseInteger) as (number | bigint | null)[]
    if (local === null || local === undefined || local < 0 || local > 1) return BAD_LOCAL
    if (replicas === null || replicas === undefined || replicas < 0) return NOT_AN_INTEGER
    const reply = (holding: number): Buffer => arrayReply([ONE, integerReply(holding)])
    return { replicas, timeoutMs: timeoutMs ?? null, reply }
  }),
})

interface Wish {
  readonly replicas: number | bigint
  readonly timeoutMs: number | bigint | null
  /** Builds the reply from the number of members that have the writes. */
  readonly reply: (holding: number) => Buffer
}

interface Wait {
  readonly client: Client
  readonly door: Door
  readonly wish: Wish
  readonly untilMs: number
  readonly answer: Answer
  isEnded: boolean
}

/** Builds the command from its argument parser. Inside a transaction it does not wait, as in Redis. */
function waiting(parse: (args: readonly Buffer[]) => Wish | Buffer): Pick<LocalCommand, 'run' | 'runAtRead'> {
  const wishOf = (args: readonly Buffer[]): Wish | Buffer => {
    const wish = parse(args)
    if (Buffer.isBuffer(wish)) return wish
    if (wish.timeoutMs === null) return BAD_TIMEOUT
    return wish.timeoutMs < 0 ? NEGATIVE_TIMEOUT : wish
  }
  return {
    run: (client, args, door) => {
      const wish = wishOf(args)
      return Buffer.isBuffer(wish) ? wish : begin(client, door, wish)
    },
    runAtRead: (client, args, door) => {
      const wish = wishOf(args)
      return Buffer.isBuffer(wish) ? wish : wish.reply(door.executor.replicasHolding(client.session))
    },
  }
}

function begin(client: Client, door: Door, wish: Wish): null {
  const timeoutMs = wish.timeoutMs ?? 0
  const untilMs = timeoutMs === 0 ? Number.POSITIVE_INFINITY : door.clock.monotonicMs() + Number(timeoutMs)
  const begun: Wait = { client, door, wish, untilMs, answer: client.promise(), isEnded: false }
  client.block()
  client.unblocker = (withError) => end(begun, withError ? UNBLOCKED : wish.reply(holdingNow(begun)))
  poll(begun)
  return null
}

/** True once WAIT is the only pending command. Earlier writes must be answered before they can be counted. */
function isSettled({ client }: Wait): boolean {
  return client.pendingCommands <= 1
}

function holdingNow(waiting: Wait): number {
  return isSettled(waiting) ? waiting.door.executor.replicasHolding(waiting.client.session) : 0
}

function poll(waiting: Wait): void {
  if (waiting.isEnded) return
  const { client, door, wish, untilMs } = waiting
  const holding = holdingNow(waiting)
  const isOver = door.clock.monotonicMs() >= untilMs || client.session.closed || door.isClosing
  if ((isSettled(waiting) && holding >= wish.replicas) || isOver) end(waiting, wish.reply(holding))
  else door.clock.setTimer(POLL_MS, () => poll(waiting))
}

function end(waiting: Wait, reply: Buffer): void {
  const { client, answer } = waiting
  waiting.isEnded = true
  client.unblocker = null
  answer.answer(reply)
  client.unblock()
}
