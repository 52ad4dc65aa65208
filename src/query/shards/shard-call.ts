/**
 * Shard calls (M26): the part of a statement that runs on a replica of one shard, here or through a tunnel. Requests
 * and answers are JSON. The calling node has authorized the statement.
 */

import { errorOf } from '../../api/command-error.ts'
import type { AcceptedTunnel } from '../../api/shard-tunnels.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import { linearizableInShard, type QueryHost } from '../host.ts'
import { fromCallback } from '../runtime/bridges.ts'
import { drive, resultOf } from '../runtime/driver.ts'
import { type FailedOutcome, failed, refusedWith } from '../runtime/outcome.ts'
import type { QueryCaller } from '../scans/query-task.ts'

/** `bytes` is the size in which it has come from another node. */
export type ShardOutcome<Answer> =
  | { readonly kind: 'answer'; readonly answer: Answer; readonly bytes?: number }
  | FailedOutcome

export interface ShardCaller extends QueryCaller {
  /** Is given a function that returns how much of the work is done. */
  readonly trackProgress?: (progress: () => number) => void
}

export interface ShardCall<Request, Answer> {
  readonly name: string
  /** It is neither repeated nor canceled once it may have arrived. */
  readonly isChange?: true
  /** A read barrier of the caller's consistency precedes it. Otherwise it needs no quorum. */
  readonly needsBarrier?: true
  /** One that never waits is a plain function. */
  run?(host: QueryHost, request: Request, caller: ShardCaller): Pauses<Answer> | Answer
  /** It either throws, or calls `done` once. */
  runCallback?(
    host: QueryHost,
    request: Request,
    caller: ShardCaller,
    done: (outcome: ShardOutcome<Answer>) => void,
  ): void
}

type CallMessage<Answer> = ShardOutcome<Answer> | { readonly kind: 'progress'; readonly progress: number }

/** How often progress is sent, and a caller is checked for cancellation. */
const POLL_MS = 100
const ATTEMPTS = 3

/** `group` may be the meta group. Throws StatementFailure. */
export function* callShard<Request, Answer>(
  host: QueryHost,
  group: number,
  call: ShardCall<Request, Answer>,
  request: Request,
  caller: ShardCaller,
): Pauses<Answer> {
  type Answered = Extract<ShardOutcome<Answer>, { kind: 'answer' }>
  return (yield* fromCallback<Answered>((done) =>
    callShardCallback(host, group, call, request, caller, done),
  )).answer
}

/** Calls all shards at once, and throws the first failure when all have answered. The cluster must have shards. */
export function* callEveryShard<Request, Answer>(
  host: QueryHost,
  call: ShardCall<Request, Answer>,
  request: Request,
  caller: ShardCaller,
): Pauses<Answer[]> {
  type Answered = Extract<ShardOutcome<Answer[]>, { kind: 'answer' }>
  return (yield* fromCallback<Answered>((done) => callEveryShardCallback(host, call, request, caller, done)))
    .answer
}

export function callShardCallback<Request, Answer>(
  { hosts, shardMap, clock, tunnels }: QueryHost,
  group: number,
  call: ShardCall<Request, Answer>,
  request: Request,
  caller: ShardCaller,
  done: (outcome: ShardOutcome<Answer>) => void,
): void {
  const { options, control } = caller
  let attempts = 0
  const attempt = (): void => {
    attempts++
    const host = shardMap.localState(group) === 'serving' ? hosts.get(group) : undefined
    if (host === undefined) return callRemote()
    runCall(host, call, request, caller, (outcome) => {
      if (outcome.kind === 'answer') done(outcome)
      // The deletion of a replica is known only after the event in which it has refused its work.
      else clock.defer(() => (hosts.get(group) === host ? done(outcome) : retry(outcome)))
    })
  }
  const retry = (outcome: FailedOutcome): void =>
    call.isChange || attempts === ATTEMPTS ? done(outcome) : attempt()
  const lost = (): FailedOutcome =>
    refusedWith(call.isChange ? 'UNKNOWN_OUTCOME' : 'NOT_READY', `a node of shard ${group} did not answer`)

  const callRemote = (): void => {
    let tunnel: Tunnel | undefined
    let isOver = false
    let progress = 0
    const end = (then: () => void): void => {
      if (isOver) return
      isOver = true
      timer.cancel()
      tunnel?.destroy()
      then()
    }
    const poll = (): void => {
      const failure = options.session.closed ? new SqlFailure('CANCELED') : control?.failure
      if (failure && !call.isChange) end(() => done(failed(failure)))
      else if (clock.monotonicMs() > options.deadlineMs + POLL_MS) end(() => done(lost()))
      else timer = clock.setTimer(POLL_MS, poll)
    }
    let timer = clock.setTimer(POLL_MS, poll)
    const receive = (bytes: Buffer): void => {
      const message = decodeMessage<Answer>(bytes)
      if (message.kind === 'progress') progress = message.progress
      else end(() => done(message))
    }
    caller.trackProgress?.(() => progress)
    const payload = [Buffer.from(JSON.stringify(request))]
    tunnels.open(
      { shard: group, service: call.name, payload, isRepeatable: !call.isChange },
      options,
      (opened) => {
        if ('code' in opened) return end(() => done({ kind: 'error', error: opened }))
        if (isOver) return opened.destroy()
        tunnel = opened
        opened.onMessage(receive)
        opened.onClose(() => end(() => retry(lost())))
      },
    )
  }
  attempt()
}

/** Calls all shards at once. `done` gets their answers, or else the first failure. The cluster must have shards. */
export function callEveryShardCallback<Request, Answer>(
  host: QueryHost,
  call: ShardCall<Request, Answer>,
  request: Request,
  caller: ShardCaller,
  done: (outcome: ShardOutcome<Answer[]>) => void,
): void {
  const { count } = host.group.state.sharding
  const answers: Answer[] = []
  let failure: FailedOutcome | undefined
  let left = count
  for (let shard = 1; shard <= count; shard++)
    callShardCallback(host, shard, call, request, caller, (outcome) => {
      if (outcome.kind === 'answer') answers[shard - 1] = outcome.answer
      else failure ??= outcome
      if (--left === 0) done(failure ?? { kind: 'answer', answer: answers })
    })
}

/** The session closes with the tunnel, which ends the work of a caller that has given up. */
export function serveShardCall(
  { hosts, clock }: QueryHost,
  call: ShardCall<unknown, unknown>,
  { tunnel, shard, payload, options }: AcceptedTunnel,
): void {
  const send = (message: CallMessage<unknown>): void => tunnel.send([Buffer.from(JSON.stringify(message))])
  const trackProgress = (progress: () => number): void => {
    if (options.session.closed) return
    if (tunnel.hasRoom) send({ kind: 'progress', progress: progress() })
    clock.setTimer(POLL_MS, () => trackProgress(progress))
  }
  const host = hosts.require(shard)
  runCall(
    host,
    call,
    JSON.parse(payload.toString()),
    { options, worked: () => {}, trackProgress },
    (outcome) =>
      clock.defer(() => {
        // If the replica or the node is going away, the caller gets no error and tries another.
        if (outcome.kind === 'answer' || (hosts.get(shard) === host && !host.holders.isLeaving)) send(outcome)
        tunnel.end()
      }),
  )
}

function decodeMessage<Answer>(bytes: Buffer): CallMessage<Answer> {
  const message = JSON.parse(bytes.toString()) as CallMessage<Answer>
  if (message.kind === 'answer') return { ...message, bytes: bytes.length }
  if (message.kind === 'progress' || message.error.kind !== 'sql') return message
  const { code, values, at } = message.error.failure
  return failed(new SqlFailure(code, values, at))
}

function runCall<Request, Answer>(
  host: QueryHost,
  call: ShardCall<Request, Answer>,
  request: Request,
  caller: ShardCaller,
  done: (outcome: ShardOutcome<Answer>) => void,
): void {
  const { options } = caller
  const isShard = host !== host.hosts.meta
  const own = isShard && options.minRevision ? { ...caller, options: linearizableInShard(options) } : caller
  const run = (): void => {
    let isDone = false
    try {
      if (call.run !== undefined) {
        const work = resultOf(call.run(host, request, own))
        isDone = true
        return drive(
          host.scheduler,
          work,
          (answer) => done({ kind: 'answer', answer }),
          (thrown) => done({ kind: 'error', error: errorOf(host, thrown) }),
        )
      }
      call.runCallback?.(host, request, own, (outcome) => {
        isDone = true
        done(outcome)
      })
    } catch (error) {
      if (isDone) throw error
      done({ kind: 'error', error: errorOf(host, error) })
    }
  }
  // A statement takes the meta group's barrier itself.
  if (call.needsBarrier && isShard)
    host.group.readBarrier(own.options, (code) => (code === null ? run() : done(refusedWith(code))))
  else run()
}
