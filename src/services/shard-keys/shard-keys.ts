/**
 * ShardKeys (M26): forwards the commands and listings of HTTP clients to a node that serves their shard. A session
 * forwards one at a time, so its order holds even if the target changes. The sender authorizes them, and the target
 * refuses if the account has changed since.
 */

import { AccountPool } from '../../api/account-pool.ts'
import { actorOf } from '../../api/actor.ts'
import type { ExecuteDone, ExecuteOptions, ExecuteResult, Session } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { Group } from '../../api/group.ts'
import type { Listing, ListingDone, ListingOptions } from '../../api/listing.ts'
import type { AcceptedTunnel } from '../../api/shard-tunnels.ts'
import { commandRow } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Command } from '../../protocol/commands.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import type { Listings } from '../listings.ts'
import { remoteListing, serveListing } from './listing-tunnel.ts'

const SERVICE = 'keys'
/** Takes the place of a command's code. */
const LISTING = 0xffff_ffff
/** The charge for the objects of a command, which also bounds the number of small ones. */
const COMMAND_BYTES = 1024
const NO_NOTE = Buffer.alloc(0)

export interface ShardKeysOptions extends Pick<Executor, 'tunnels' | 'shardMap'> {
  readonly clock: Clock
  readonly clientBytes: number
  readonly listings: Listings
  readonly sessions: Pick<Executor, 'openSession' | 'closeSession'>
  readonly groupOf: (shard: number) => Group
}

export class ShardKeys {
  readonly #options: ShardKeysOptions
  /** The sessions that have forwarded something. The first in each queue is running. */
  readonly #queues = new WeakMap<Session, (() => void)[]>()
  /** The commands that a session had begun on this node before that, and which its queue waits for. */
  readonly #running = new WeakMap<Session, number>()
  readonly #writers = new WeakSet<Session>()
  readonly #inFlight: AccountPool

  constructor(options: ShardKeysOptions) {
    this.#options = options
    this.#inFlight = new AccountPool({
      node: (limits.originBytes / 4) * (options.clientBytes / limits.clientBytes),
    })
    options.tunnels.serve(SERVICE, (accepted) => this.#serve(accepted))
  }

  get hasForwardedWork(): boolean {
    return this.#inFlight.used > 0
  }

  /** Whether work with these options must go through this class. */
  takes({ mayForward }: ExecuteOptions): boolean {
    return mayForward === true
  }

  execute(command: Command, given: ExecuteOptions, done: ExecuteDone): void {
    if (this.#isDirect(given.session)) return this.#executeDirectly(command, given, done)
    const { spec, args } = command
    const revision = revisionOf(given)
    this.#enqueue(given, (options, next) => {
      const { session } = options
      const end: ExecuteDone = (result) => {
        next()
        done(result)
      }
      if (spec.kind !== 'read') this.#writers.add(session)
      if (revisionOf(options) !== revision) end(refusal('ACCOUNT_CHANGED'))
      else if (this.#isLocal(session)) this.#options.groupOf(shardOf(session)).execute(command, options, end)
      else this.#call(spec.code, args, spec.kind === 'read', options, end)
    })
  }

  openListing(given: ListingOptions, done: ListingDone): void {
    const { listings, clock } = this.#options
    if (this.#isDirect(given.session)) return listings.open(given, done)
    this.#enqueue(given, (options, next) => {
      const end: ListingDone = (listing, error) => {
        next()
        done(listing, error)
      }
      if (this.#isLocal(options.session)) return listings.open(options, end)
      this.#call(LISTING, [], true, options, ({ error, reply }, tunnel) =>
        end(
          error === null
            ? remoteListing(must(tunnel, 'tunnel'), clock, JSON.parse(`${reply}`) as Listing)
            : null,
          error,
        ),
      )
    })
  }

  #isDirect(session: Session): boolean {
    return !this.#queues.has(session) && this.#isLocal(session)
  }

  #executeDirectly(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    const { session } = options
    const { groupOf, clock } = this.#options
    const running = this.#running
    running.set(session, (running.get(session) ?? 0) + 1)
    groupOf(shardOf(session)).execute(command, options, (result) => {
      const left = (running.get(session) as number) - 1
      running.set(session, left)
      const first = this.#queues.get(session)?.[0]
      if (left === 0 && first !== undefined) clock.defer(first)
      done(result)
    })
  }

  #isLocal(session: Session): boolean {
    return this.#options.shardMap.localState(shardOf(session)) === 'serving'
  }

  #enqueue<Options extends ExecuteOptions>(
    options: Options,
    run: (options: Options, next: () => void) => void,
  ): void {
    const { session } = options
    const queue = this.#queues.get(session) ?? []
    const next = (): void =>
      this.#options.clock.defer(() => {
        queue.shift()
        queue[0]?.()
      })
    this.#queues.set(session, queue)
    queue.push(() => {
      // A session reads its own writes, which a stale read on another replica could miss.
      const hasWritten = session.lastWrite > 0 || this.#writers.has(session)
      run(hasWritten ? { ...options, consistency: 'linearizable' } : options, next)
    })
    if (queue.length === 1 && !this.#running.get(session)) queue[0]?.()
  }

  #call(
    code: number,
    args: readonly Buffer[],
    isRepeatable: boolean,
    options: ExecuteOptions,
    done: (result: ExecuteResult, tunnel?: Tunnel) => void,
  ): void {
    const writer = new ByteWriter()
    writer.u64(revisionOf(options))
    writer.u32(code)
    writer.list(args, (arg) => writer.bytes(arg))
    writer.bytes(options.note ?? NO_NOTE)
    const request = {
      shard: shardOf(options.session),
      service: SERVICE,
      payload: [writer.finish()],
      isRepeatable,
    }
    this.#options.tunnels.call(request, options, (answer) => {
      if ('kind' in answer) return done(refusal(answer.code, answer.detail))
      const reader = new ByteReader(answer.message)
      done({ error: (reader.text() as ErrorCode) || null, reply: reader.rest() }, answer.tunnel)
    })
  }

  #serve({ tunnel, shard, payload, options: given }: AcceptedTunnel): void {
    const { sessions, listings, groupOf } = this.#options
    const reader = new ByteReader(payload)
    const [revision, code, args, note] = [
      reader.u64(),
      reader.u32(),
      reader.list(() => reader.bytes()),
      reader.bytes(),
    ]
    const session = sessions.openSession(shard)
    const options = { ...given, session, database: 0, ...(note.length > 0 && { note }) }
    const claim = this.#inFlight.open(given.principal)
    const count = (bytes: number): void =>
      claim.add(Math.max(0, Math.min(bytes, this.#inFlight.roomFor(given.principal))))
    const end: ExecuteDone = (result) => {
      if (!session.closed) count(result.reply.length)
      send(tunnel, result)
      tunnel.end()
    }
    const isAuthorized = (): boolean => revisionOf(given) === revision
    tunnel.onClose(() => {
      sessions.closeSession(session)
      claim.release()
    })
    if (!isAuthorized()) return end(refusal('ACCOUNT_CHANGED'))
    if (code === LISTING)
      return listings.open(options, (listing, error) => {
        if (listing === null || session.closed || !isAuthorized()) {
          listing?.release()
          return end(refusal(error ?? 'ACCOUNT_CHANGED'))
        }
        send(tunnel, { error: null, reply: Buffer.from(JSON.stringify(listing, ['revision', 'timeMs'])) })
        serveListing(tunnel, listing)
      })
    count(COMMAND_BYTES + payload.length)
    if (claim.amount === 0) return end(refusal('OVERLOADED'))
    const spec = commandRow(code)
    groupOf(shard).execute({ spec, database: 0, args }, options, (result) =>
      end(spec.kind !== 'read' || isAuthorized() ? result : refusal('ACCOUNT_CHANGED')),
    )
  }
}

function send(tunnel: Tunnel, { error, reply }: ExecuteResult): void {
  const writer = new ByteWriter()
  writer.text(error ?? '')
  tunnel.send([writer.finish(), reply])
}

function shardOf({ shard }: Session): number {
  return must(shard, 'shard of a forwarded session')
}

function revisionOf({ principal }: ExecuteOptions): number {
  return actorOf(principal)?.revision ?? 0
}

function refusal(error: ErrorCode, detail?: string): ExecuteResult {
  return { error, reply: errorCodeReply(error, detail) }
}
