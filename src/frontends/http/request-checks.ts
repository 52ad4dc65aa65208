/**
 * Request checks against DNS rebinding, CSRF and request smuggling (R18), made before any route runs. The Host header
 * must name this node, so that a web page cannot reach it under the page's own name. A page from another site may
 * change nothing.
 */

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { RequestRejection } from '../security/auth-failures.ts'
import { quoted } from './problem.ts'

const SAFE_METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS'])
const LOOPBACK_NAMES = ['localhost', 'localhost.localdomain', 'ip6-localhost']

/** Whether the method is safe, that is, read-only (RFC 9110, 9.2.1). */
export function isSafe(method: string): boolean {
  return SAFE_METHODS.has(method)
}

/**
 * Whether the body is framed by anything other than a length or plain chunking (RFC 9112, 6.1). It would be stored
 * still encoded, and proxies might frame it differently.
 */
export function hasUnsupportedFraming({ headers, httpVersion }: IncomingMessage): boolean {
  const coding = headers['transfer-encoding']
  return coding !== undefined && (coding.toLowerCase() !== 'chunked' || httpVersion === '1.0')
}

export const UNSUPPORTED_FRAMING: RequestRejection = {
  code: 'PROTOCOL',
  detail: 'the only supported Transfer-Encoding is chunked, and it requires HTTP/1.1',
}

/** Host names under which this node may be called, in lower case, without ports. */
export function knownHosts(names: readonly string[]): ReadonlySet<string> {
  const known = new Set(LOOPBACK_NAMES)
  for (const name of names) if (name !== '') known.add(bareHost(name))
  return known
}

/** 'Name:80' -> 'name', '[::1]:80' -> '::1'; a trailing dot is dropped. */
export function bareHost(host: string): string {
  const lower = host.trim().toLowerCase()
  if (lower.startsWith('[')) return lower.slice(1, Math.max(1, lower.indexOf(']')))
  const colon = lower.lastIndexOf(':')
  // The pattern of IPv6 addresses is slow to compile, and most hosts do not need it.
  if (colon !== lower.indexOf(':') && isIP(lower) !== 0) return lower
  const name = colon < 0 ? lower : lower.slice(0, colon)
  return name.endsWith('.') ? name.slice(0, -1) : name
}

/** An IP address cannot be rebound, so it is always accepted. Only HTTP/1.0 lacks Host, and no browser sends that. */
export function isKnownHost(header: string | undefined, known: ReadonlySet<string>): boolean {
  if (header === undefined || header === '') return true
  const host = bareHost(header)
  return isIP(host) !== 0 || known.has(host)
}

/** The error text for an unknown host. Behind a proxy, the proxy's configuration sets the header. */
export function unknownHost(header: string | undefined): string {
  return (
    `the Host header ${quoted(header ?? '')} is not a known name of this node; add the name to ` +
    '--allowed-hosts, or configure your proxy to send an allowed name'
  )
}

/** Node.js keeps only the first Host header, but a proxy may have used another one (RFC 9112, 3.2). */
export function hasTwoHosts(rawHeaders: readonly string[]): boolean {
  let count = 0
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] as string
    if (name.length === 4 && name.toLowerCase() === 'host') count++
  }
  return count > 1
}

/** Normalizes the absolute form 'GET http://host/path', whose host overrides the header (RFC 9112, 3.2.2). */
export function toOriginForm(request: IncomingMessage): void {
  const found = /^https?:\/\/([^/?]*)(.*)$/i.exec(request.url ?? '')
  if (found === null) return
  const [, host = '', rest = ''] = found
  request.headers.host = host
  request.url = rest.startsWith('/') ? rest : `/${rest}`
}

/** Whether this is an unsafe request from a page of another site. */
export function isCrossSiteChange(method: string, headers: IncomingHttpHeaders): boolean {
  if (isSafe(method)) return false
  const site = headers['sec-fetch-site']
  if (typeof site === 'string' && site !== 'same-origin' && site !== 'none') return true
  const origin = headers.origin
  return typeof origin === 'string' && originHost(origin) !== (headers.host ?? '').toLowerCase()
}

/** The host and port of an Origin header, or '' if it is 'null' or malformed. */
function originHost(origin: string): string {
  const at = origin.indexOf('://')
  return at < 0 ? '' : origin.slice(at + 3).toLowerCase()
}
