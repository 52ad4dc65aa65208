/** The ShardTunnels of a node (M26). It admits the tunnels of other nodes, and hands each to the service it names. */
import { type Accounts, throughToken, throughVerifier } from '../../api/accounts.ts'
import { type ExecuteOptions, type Principal, ROOT } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type {
  AcceptedTunnel,
  ShardTunnels,
  TunnelAnswer,
  TunnelError,
  TunnelRequest,
} from '../../api/shard-tunnels.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import { decodePreamble, type TunnelPreamble } from './preamble.ts'
import { GRACE_MS, TunnelOpener, type TunnelOpenerHost } from './tunnel-opener.ts'

export interface TunnelServiceOptions extends TunnelOpenerHost {
  readonly accounts: Accounts
  readonly sessions: Pick<Executor, 'openSession' | 'closeSession'>
}

/** A node that lags for longer refuses, so that the sender tries another. */
const CATALOG_WAIT_MS = 500

/** A closure would let the account's set of holders retain the request until a full GC. */
const ignoreChange = (): void => {}

export class TunnelService implements ShardTunnels {
  /** R17: the node is shutting down, and takes no new work. */
  isLeaving = false
  readonly #options: TunnelServiceOptions
  readonly #services = new Map<string, { accept(accepted: AcceptedTunnel): void; isFull(): boolean }>()

  constructor(options: TunnelServiceOptions) {
    this.#options = options
    options.peers.serve((tunnel) => tunnel.onMessage((message) => this.#admit(tunnel, message)))
  }

  get count(): number {
    return this.#options.peers.count
  }

  open(request: TunnelRequest, options: ExecuteOptions, done: (opened: Tunnel | TunnelError) => void): void {
    new TunnelOpener(this.#options, request, options, done).tryNext()
  }

  call(
    request: TunnelRequest,
    options: ExecuteOptions,
    done: (answer: TunnelAnswer | TunnelError) => void,
    mayRepeat = request.isRepeatable,
  ): void {
    const { clock } = this.#options
    let isAnswered = false
    this.open({ ...request, mayAbandon: () => mayRepeat && !isAnswered }, options, (tunnel) => {
      if ('kind' in tunnel) return done(tunnel)
      const leftMs = Math.max(0, options.deadlineMs - clock.monotonicMs())
      const timer = clock.setTimer(leftMs + GRACE_MS, () => tunnel.destroy())
      tunnel.onMessage((message) => {
        isAnswered = true
        timer.cancel()
        done({ message, tunnel })
      })
      tunnel.onClose(() => {
        timer.cancel()
        if (isAnswered) return
        if (mayRepeat) return this.call(request, options, done, false)
        const code = request.isRepeatable ? 'NOT_READY' : 'UNKNOWN_OUTCOME'
        done({ kind: 'cluster', code, detail: 'the connection to the shard was lost' })
      })
    })
  }

  serve(service: string, accept: (accepted: AcceptedTunnel) => void, isFull = () => false): void {
    this.#services.set(service, { accept, isFull })
  }

  #admit(tunnel: Tunnel, message: Buffer): void {
    const { clock, sessions } = this.#options
    const preamble = decodePreamble(message)
    const { shard, payload, consistency, minRevision } = preamble
    const deadlineMs = clock.monotonicMs() + preamble.leftMs
    const service = this.#services.get(preamble.service)
    const refuse = (code: ErrorCode): void => {
      tunnel.send([Buffer.from(code)])
      tunnel.end()
    }
    tunnel.onMessage(() => {})
    if (service === undefined) return refuse('NOT_READY')
    if (this.count > limits.tunnels) return refuse('OVERLOADED')
    const session = sessions.openSession()
    tunnel.onClose(() => sessions.closeSession(session))
    this.#awaitCatalog(preamble.catalogVersion, (isReached) => {
      if (!isReached) return refuse('NOT_READY')
      this.#identify(preamble, (principal) => {
        if (typeof principal === 'string') return refuse(principal)
        if (session.closed || !this.#serves(preamble)) return refuse('NOT_READY')
        if (service.isFull()) return refuse('OVERLOADED')
        if (principal.account !== null) tunnel.onClose(principal.account.hold(ignoreChange))
        tunnel.send([])
        service.accept({
          tunnel,
          shard,
          payload,
          options: { session, principal, consistency, minRevision, deadlineMs },
        })
      })
    })
  }

  #serves({ shard, isContinued }: TunnelPreamble): boolean {
    const state = this.#options.shardMap.localState(shard)
    return isContinued ? state !== 'absent' : state === 'serving' && !this.isLeaving
  }

  #awaitCatalog(version: number, done: (isReached: boolean) => void): void {
    const { clock, meta } = this.#options
    const { sharding } = meta.state
    if (sharding.version >= version) return done(true)
    const end = (): void => {
      timer.cancel()
      stopListening()
      clock.defer(() => done(sharding.version >= version))
    }
    const timer = clock.setTimer(CATALOG_WAIT_MS, end)
    const stopListening = sharding.onChange(() => {
      if (sharding.version >= version) end()
    })
  }

  /** This node's accounts are at least as new as the sender's, because every change to one is a catalog record. */
  #identify(
    { account: name, incarnation, verifier, isConnection, token }: TunnelPreamble,
    done: (principal: Principal | ErrorCode) => void,
  ): void {
    const { accounts, meta } = this.#options
    if (name === '') return done(ROOT)
    accounts.find(name, meta.ownReadOptions('stale'), (found, error) => {
      if (error !== null) return done('NOT_READY')
      let account = found
      if (found !== null && token !== undefined) account = throughToken(found, token)
      else if (found !== null && verifier !== null) account = throughVerifier(found, verifier, isConnection)
      done(account?.now?.incarnation === incarnation ? { name, account } : 'UNAUTHENTICATED')
    })
  }
}
