/** The one page of the console, and the policy under which it runs: its own files, and no host but the members. */
import type { Boot, MemberPlace } from '../../console/wire.ts'
import { isWildcardHost, parseHostPort } from '../../lib/host-port.ts'
import type { Call } from '../http/call.ts'
import { asSeenFrom } from '../replication.ts'

/** What a policy can name: no IPv6 address, and nothing that would end a directive. */
const POLICY_HOST = /^[a-z\d-]+(\.[a-z\d-]+)*$/i

/** `carried`: what the page at another member has sent along. */
export function sendPage(call: Call, template: string, carried: string | null): void {
  const members = placesOf(call)
  const boot: Boot = { node: call.door.executor.position().node, members, carried }
  const page = Buffer.from(template.replace('%boot%', () => asAttribute(JSON.stringify(boot))))
  // Escaped, it may be several times as large as the form that brought it.
  if (carried !== null) call.count(page, true)
  call.reply
    .header('content-security-policy', policyOf(members.map(({ origin }) => origin)))
    .header('x-frame-options', 'DENY')
    // With less a browser would not tell the member that it moves to where it comes from.
    .header('referrer-policy', 'strict-origin')
    .type('text/html; charset=utf-8')
    .send(page)
}

/** As the members advertise themselves. They are taken to speak TLS where this one does. */
function placesOf({ door, request }: Call): MemberPlace[] {
  const { peers } = asSeenFrom(request.raw.socket.localAddress, door.executor.status())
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
