/**
 * WAIT and WAITAOF: count the other members that have all of this connection's writes. An acknowledged write is already
 * on the disks of a majority, so they seldom wait. While they do, later commands wait too, as in Redis.
 */

import { NOT_AN_INTEGER } from '../../protocol/arguments.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { arrayReply, errorReply, integerReply } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { type DeferredReply, type LocalCommand, localCommand, type RedisClient } from '../local-command.ts'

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
  summary: 'Returns the number of other nodes that have stored all writes of this connection.',
  note: 'Counts the other nodes that are known to have the writes. Acknowledged writes are already on a quorum without `WAIT`.',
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
  summary:
    'Works like WAIT. The local count is always 1, because acknowledged writes are already on disk on a quorum.',
  note: 'The local count is always 1, because acknowledged writes are already on disk on a quorum.',
  ...waiting((args) => {
    const [local, replicas, timeoutMs] = args.map(parseInteger) as (number | bigint | null)[]
    if (local === null || local === undefined || local < 0 || local > 1) return BAD_LOCAL
    if (replicas === null || replicas === undefined || replicas < 0) return NOT_AN_INTEGER
    const reply = (holding: number): Buffer => arrayReply([ONE, integerReply(holding)])
    return { replicas, timeoutMs: timeoutMs ?? null, reply }
  }),
})

interface WaitTarget {
  readonly replicas: number | bigint
  readonly timeoutMs: number | bigint | null
  /** Builds the reply from the number of members that have the writes. */
  readonly reply: (holding: number) => Buffer
}

interface Wait {
  readonly client: RedisClient
  readonly frontend: FrontendContext
  readonly target: WaitTarget
  readonly untilMs: number
  readonly answer: DeferredReply
  isEnded: boolean
}

/** Builds the command from its argument parser. Inside a transaction it does not wait, as in Redis. */
function waiting(
  parse: (args: readonly Buffer[]) => WaitTarget | Buffer,
): Pick<LocalCommand, 'run' | 'runAtRead'> {
  const targetOf = (args: readonly Buffer[]): WaitTarget | Buffer => {
    const target = parse(args)
    if (Buffer.isBuffer(target)) return target
    if (target.timeoutMs === null) return BAD_TIMEOUT
    return target.timeoutMs < 0 ? NEGATIVE_TIMEOUT : target
  }
  return {
    run: (client, args, frontend) => {
      const target = targetOf(args)
      return Buffer.isBuffer(target) ? target : begin(client, frontend, target)
    },
    runAtRead: (client, args, frontend) => {
      const target = targetOf(args)
      return Buffer.isBuffer(target)
        ? target
        : target.reply(frontend.executor.replicasHolding(client.session))
    },
  }
}

function begin(client: RedisClient, frontend: FrontendContext, target: WaitTarget): null {
  const timeoutMs = target.timeoutMs ?? 0
  const untilMs =
    timeoutMs === 0 ? Number.POSITIVE_INFINITY : frontend.clock.monotonicMs() + Number(timeoutMs)
  const begun: Wait = { client, frontend, target, untilMs, answer: client.deferReply(), isEnded: false }
  client.block()
  client.unblocker = (withError) => end(begun, withError ? UNBLOCKED : target.reply(holdingNow(begun)))
  poll(begun)
  return null
}

/** True once WAIT is the only pending command. Earlier writes must be answered before they can be counted. */
function isSettled({ client }: Wait): boolean {
  return client.pendingCommands <= 1
}

function holdingNow(waiting: Wait): number {
  return isSettled(waiting) ? waiting.frontend.executor.replicasHolding(waiting.client.session) : 0
}

function poll(waiting: Wait): void {
  if (waiting.isEnded) return
  const { client, frontend, target, untilMs } = waiting
  const holding = holdingNow(waiting)
  const isOver = frontend.clock.monotonicMs() >= untilMs || client.session.closed || frontend.isClosing
  if ((isSettled(waiting) && holding >= target.replicas) || isOver) end(waiting, target.reply(holding))
  else frontend.clock.setTimer(POLL_MS, () => poll(waiting))
}

function end(waiting: Wait, reply: Buffer): void {
  const { client, answer } = waiting
  waiting.isEnded = true
  client.unblocker = null
  answer.answer(reply)
  client.unblock()
}
