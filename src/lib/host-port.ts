/**
 * Parsing and formatting of 'host:port' addresses, with brackets around an IPv6 host. Always use formatHostPort() to
 * join a host and a port.
 */

export interface HostPort {
  /** Without brackets. */
  readonly host: string
  readonly port: number
}

const FORM = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9._-]+)):(\d{1,5})$/
/** Wildcard addresses: a server can listen on them, but remote clients cannot connect to them. */
const WILDCARDS: ReadonlySet<string> = new Set([
  '',
  '0.0.0.0',
  '::',
  '::0',
  '0:0:0:0:0:0:0:0',
  '::ffff:0.0.0.0',
  '*',
])
const MAPPED = /^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i

/** Returns null unless `text` is a host with a port from 1 to 65535. */
export function parseHostPort(text: string): HostPort | null {
  const match = FORM.exec(text)
  if (match === null) return null
  const port = Number(match[3])
  return port >= 1 && port <= 65_535 ? { host: match[1] ?? (match[2] as string), port } : null
}

/** `host` with or without brackets. */
export function formatHostPort(host: string, port: number | string): string {
  return `${bracketed(bare(host))}:${port}`
}

/** The host as it is written before ':port' and in URLs. */
export function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

/** Splits at the last colon and removes the brackets from the host, without any validation. */
export function splitHostPort(text: string): { readonly host: string; readonly port: string } {
  const colon = text.lastIndexOf(':')
  return colon < 0
    ? { host: bare(text), port: '' }
    : { host: bare(text.slice(0, colon)), port: text.slice(colon + 1) }
}

/** Whether `host` is a wildcard address, which cannot be advertised to others. */
export function isWildcardHost(host: string): boolean {
  return WILDCARDS.has(bare(host))
}

/** The host at which a local client reaches a server that listens on `host`. */
export function hostFromHere(host: string): string {
  if (!isWildcardHost(host)) return bare(host)
  return host.includes(':') ? '::1' : '127.0.0.1'
}

/**
 * Makes `address` usable by a client: a wildcard host is replaced with the first of `hosts` that is not one. An empty
 * address stays empty.
 */
export function connectableAddress(address: string, ...hosts: readonly string[]): string {
  if (address === '') return ''
  const { host, port } = splitHostPort(address)
  return formatHostPort([host, ...hosts].find((one) => !isWildcardHost(one)) ?? host, port)
}

/** Normalizes a socket's address: an IPv4-mapped IPv6 address becomes plain IPv4. */
export function plainHost(address: string): string {
  return address.replace(MAPPED, '')
}

function bare(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1')
}

/** True for names and addresses that only this machine can reach. */
export function isLoopbackHost(host: string): boolean {
  const name = bare(host.toLowerCase())
  if (name === 'localhost' || name.endsWith('.localhost') || name === '::1') return true
  return /^(::ffff:)?127(\.\d{1,3}){3}$/.test(name)
}
