/** The web console's page and its Content Security Policy, which allows only its own files and cluster members. */
import type { BootData, MemberOrigin } from '../../console/wire.ts'
import { isWildcardHost, parseHostPort } from '../../lib/host-port.ts'
import type { HttpCall } from '../http/call.ts'
import { asSeenFrom } from '../replication.ts'

/** The hosts that a policy can name: no IPv6 address, and nothing that would end a directive. */
const POLICY_HOST = /^[a-z\d-]+(\.[a-z\d-]+)*$/i

/** `carried` is the state handed over by the page at another member. */
export function sendPage(call: HttpCall, template: string, carried: string | null): void {
  const members = memberOrigins(call)
  const boot: BootData = { node: call.frontend.executor.position().node, members, carried }
  const page = Buffer.from(template.replace('%boot%', () => asAttribute(JSON.stringify(boot))))
  // After escaping, it may be several times as large as the submitted form.
  if (carried !== null) call.count(page, true)
  call.reply
    .header('content-security-policy', policyOf(members.map(({ origin }) => origin)))
    .header('x-frame-options', 'DENY')
    // With a stricter policy, the browser would send no origin to the member that it moves to.
    .header('referrer-policy', 'strict-origin')
    .type('text/html; charset=utf-8')
    .send(page)
}

/** The members' advertised origins. They are assumed to use TLS if this node does. */
function memberOrigins({ frontend, request }: HttpCall): MemberOrigin[] {
  const { peers } = asSeenFrom(request.raw.socket.localAddress, frontend.executor.status())
  return peers.flatMap(({ member, httpAddress }) => {
    const address = parseHostPort(httpAddress)
    if (address === null || isWildcardHost(address.host) || !POLICY_HOST.test(address.host)) return []
    return [{ name: member.name, origin: `${request.protocol}://${httpAddress}` }]
  })
}

function policyOf(origins: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    ["connect-src 'self'", ...origins].join(' '),
    ["form-action 'self'", ...origins].join(' '),
    "base-uri 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ')
}

function asAttribute(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('"', '&quot;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
}
