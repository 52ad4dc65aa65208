/** Tunnel opener (M26): finds a node that accepts one request. */
import { missingActorCode } from '../../api/actor.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import type { ShardMap } from '../../api/shard-map.ts'
import type { TunnelError, TunnelRequest } from '../../api/shard-tunnels.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import type { PeerTunnels } from '../../transport/types.ts'
import { encodePreamble } from './preamble.ts'

export interface TunnelOpenerHost {
  readonly meta: Group
  readonly clock: Clock
  readonly shardMap: ShardMap
  readonly peers: PeerTunnels
}

/** While a replica moves or a node restarts, all known nodes may refuse for a moment. They are asked again. */
const RETRY_MS = 50
const RETRY_FOR_MS = 1_000
/** The target answers by the deadline. Its answer may take this long to arrive. */
export const GRACE_MS = 1_000
/** The longest wait for a target that neither accepts nor refuses. */
const ANSWER_MS_MAX = 60_000

export class TunnelOpener {
  readonly #host: TunnelOpenerHost
  readonly #request: TunnelRequest
  readonly #options: ExecuteOptions
  readonly #done: (opened: Tunnel | TunnelError) => void
  readonly #beganMs: number
  #tried: PeerId[] = []
  #refusal: ErrorCode = 'NOT_READY'

  constructor(
    host: TunnelOpenerHost,
    request: TunnelRequest,
    options: ExecuteOptions,
    done: (opened: Tunnel | TunnelError) => void,
  ) {
    this.#host = host
    this.#request = request
    this.#options = options
    this.#done = done
    this.#beganMs = host.clock.monotonicMs()
  }

  tryNext(): void {
    const { clock, shardMap } = this.#host
    const { shard, node } = this.#request
    const { principal, session, deadlineMs } = this.#options
    if (principal.account?.now === null) return this.#fail(missingActorCode(principal), '')
    const nowMs = clock.monotonicMs()
    const targets = node === undefined ? shardMap.gateways(shard) : [node]
    const target = targets.find((one) => !this.#tried.includes(one))
    const isWanted = !session.closed && nowMs < deadlineMs
    if (isWanted && target !== undefined) return this.#ask(target, deadlineMs - nowMs)
    if (!isWanted || node !== undefined || targets.length === 0 || nowMs - this.#beganMs >= RETRY_FOR_MS)
      return this.#fail(this.#refusal, `no node that serves shard ${shard} is available`)
    this.#tried = []
    clock.setTimer(RETRY_MS, () => this.tryNext())
  }

  #ask(target: PeerId, leftMs: number): void {
    const { clock, peers, shardMap } = this.#host
    const { shard, node, payload, isRepeatable, mayAbandon } = this.#request
    this.#tried.push(target)
    const tunnel = peers.open(target)
    let wait: Timer | null = clock.setTimer(Math.min(leftMs + GRACE_MS, ANSWER_MS_MAX), () =>
      tunnel.destroy(),
    )
    tunnel.onMessage((answer) => {
      wait?.cancel()
      wait = null
      tunnel.onMessage(() => {})
      if (answer.length === 0) return this.#done(tunnel)
      this.#refusal = answer.toString() as ErrorCode
      if (this.#refusal === 'UNAUTHENTICATED') this.#fail(this.#refusal, '')
      else this.tryNext()
    })
    tunnel.onSilence(() => {
      const isMovable = mayAbandon?.() ?? (isRepeatable && wait !== null && this.#tried.length === 1)
      if (isMovable && node === undefined && (shardMap.gateways(shard)[0] ?? target) !== target)
        tunnel.destroy()
    })
    tunnel.onClose((end) => {
      if (wait === null) return
      wait.cancel()
      if (isRepeatable || end === 'unreachable') this.tryNext()
      else this.#fail('UNKNOWN_OUTCOME', `the connection to a node of shard ${shard} was lost`)
    })
    tunnel.send([this.#preamble(leftMs), ...payload])
  }

  #preamble(leftMs: number): Buffer {
    const { service, shard, node } = this.#request
    const { principal, consistency, minRevision = 0 } = this.#options
    const { account } = principal
    return encodePreamble({
      service,
      shard,
      isContinued: node !== undefined,
      catalogVersion: this.#host.meta.state.sharding.version,
      account: account?.name ?? '',
      incarnation: account?.now?.incarnation ?? 0,
      verifier: account?.verifier ?? null,
      isConnection: account?.isConnection === true,
      token: account?.token,
      consistency,
      minRevision,
      leftMs,
    })
  }

  #fail(code: ErrorCode, detail: string): void {
    this.#host.clock.defer(() => this.#done({ kind: 'cluster', code, detail }))
  }
}
