/** The origins of the members, which are the only ones that the console's page may reach. */
import type { NodeMetrics, NodeStatus } from '../../api/execute.ts'
import type { MemberOrigin } from '../../console/wire.ts'
import { connectableAddress, isWildcardHost, parseHostPort } from '../../lib/host-port.ts'
import { hostOf } from '../../transport/address.ts'
import type { HttpCall } from '../http/call.ts'
import { asSeenFrom } from '../replication.ts'

/** The hosts that a policy can name: no IPv6 address, and nothing that would end a directive. */
const POLICY_HOST = /^[a-z\d-]+(\.[a-z\d-]+)*$/i

/** A member that is down has the origin that it advertised last. All are assumed to use TLS if this node does. */
export function memberOrigins(
  { request }: HttpCall,
  status: NodeStatus,
  measured: NodeMetrics,
): MemberOrigin[] {
  return asSeenFrom(request.raw.socket.localAddress, status).peers.flatMap(({ member, httpAddress }) => {
    const last = measured.peers.find(({ name }) => name === member.name)?.httpAddress ?? ''
    const known = httpAddress || connectableAddress(last, hostOf(member.peerAddress))
    const address = parseHostPort(known)
    if (address === null || isWildcardHost(address.host) || !POLICY_HOST.test(address.host)) return []
    return [{ name: member.name, origin: `${request.protocol}://${known}` }]
  })
}
