/** Tunneled logins (M26): how a client that has logged in is handed to a node that serves its account's shard. */
import type { Socket } from 'node:net'
import { actorOf } from '../../api/actor.ts'
import type { Principal } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { AcceptedTunnel } from '../../api/shard-tunnels.ts'
import { groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import type { FrontendContext } from '../context.ts'
import { MessageReader } from './message-reader.ts'
import type { LoggedIn } from './startup.ts'
import { TunnelSocket } from './tunnel-socket.ts'

export const POSTGRES_SERVICE = 'postgres'
/** After this long without a target, the client is served locally. */
const OPEN_MS = 3_000

type LoginPayload = Pick<LoggedIn, 'database' | 'origin'> & { readonly settings: [string, string][] }

/** The group of the account's rows in USER and STREAM tables. */
export function groupOfAccount({ shardCount }: Executor, principal: Principal): number {
  const actor = shardCount === 0 ? null : actorOf(principal)
  return actor === null ? META_GROUP : groupOfOwner(actor.owner, shardCount)
}

/** `done` gets null if this node serves the account's shard, or if no other accepts. `isFull` says why none has. */
export function openLoginTunnel(
  { executor, clock }: FrontendContext,
  { identity: { principal }, database, origin, settings, isReplication }: LoggedIn,
  done: (tunnel: Tunnel | null, isFull?: boolean) => void,
): void {
  const shard = groupOfAccount(executor, principal)
  // Slots and published tables are in the meta group, which every node has.
  if (isReplication || executor.shardMap.localState(shard) === 'serving') return done(null)
  const login: LoginPayload = { database, origin, settings: [...settings] }
  const session = executor.openSession()
  const releaseAccount = principal.account?.hold(() => {})
  executor.tunnels.open(
    { shard, service: POSTGRES_SERVICE, payload: [Buffer.from(JSON.stringify(login))], isRepeatable: true },
    { session, principal, consistency: 'linearizable', deadlineMs: clock.monotonicMs() + OPEN_MS },
    (opened) => {
      executor.closeSession(session)
      if ('code' in opened) done(null, opened.code === 'OVERLOADED')
      else done(opened)
      releaseAccount?.()
    },
  )
}

export function loginOfTunnel({ tunnel, payload, options: { principal } }: AcceptedTunnel): LoggedIn {
  const login = JSON.parse(payload.toString()) as LoginPayload
  const [, remoteAddress, port] = /^\[?(.*?)\]?:(\d+)$/.exec(login.origin.peer) ?? []
  const tunneled = new TunnelSocket(tunnel)
  // A connection uses only the stream of its socket, and its address for the log.
  const socket = Object.assign(tunneled.stream, { remoteAddress, remotePort: Number(port) })
  return {
    ...login,
    tunneled,
    settings: new Map(login.settings),
    socket: socket as unknown as Socket,
    input: new MessageReader(),
    identity: { principal, verifier: principal.account?.verifier ?? 0 },
  }
}
