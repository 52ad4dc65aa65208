/**
 * Peer addresses as text: 'host:port', with brackets around an IPv6 host, or 'http://host:port' if the peer is reached
 * through its HTTP port.
 */
import { formatHostPort, isWildcardHost, parseHostPort, plainHost, splitHostPort } from '../lib/host-port.ts'
import type { Address } from './network.ts'

const HTTP = 'http://'

/** Returns null unless `text` is an address with a port from 1 to 65535. */
export function parseAddress(text: string): Address | null {
  if (!text.startsWith(HTTP)) return parseHostPort(text)
  const address = parseHostPort(text.slice(HTTP.length))
  return address === null ? null : { ...address, isHttp: true }
}

/** The host of an address without brackets, used as a key for per-machine state. */
export function hostOf(text: string): string {
  return plainHost(splitHostPort(text.startsWith(HTTP) ? text.slice(HTTP.length) : text).host)
}

/** The same address with its host replaced by `host`. */
export function atHost(text: string, host: string): string {
  const prefix = text.startsWith(HTTP) ? HTTP : ''
  return `${prefix}${formatHostPort(host, splitHostPort(text).port)}`
}

/** Whether it is a valid address whose host is not a wildcard. */
export function isConnectable(address: string): boolean {
  const parsed = parseAddress(address)
  return parsed !== null && !isWildcardHost(parsed.host)
}
