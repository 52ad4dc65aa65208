/**
 * Parsers for setting values, one per kind. `parse` returns the value, or undefined if the text is invalid. `wanted`
 * completes the sentence "Cannot use --x 'text': wanted ...".
 */
import { isIP, isIPv6 } from 'node:net'
import { canonicalSetting } from '../engine/cluster/settings.ts'
import type { CacheSetting } from '../engine/eviction/limit.ts'
import { readCacheSetting } from '../frontends/settings/cache-parameters.ts'
import { parameterProblem } from '../frontends/settings/config-parameters.ts'
import { parseHostPort } from '../lib/host-port.ts'
import { NODE_NAME } from '../protocol/members.ts'
import { S3_URL } from './s3/s3-settings.ts'

export interface ValueKind<T> {
  /** Stands for the value in help texts, e.g. 'PORT'. */
  readonly placeholder: string
  readonly wanted: string
  parse(text: string): T | undefined
  /** The value as a user would write it. */
  format(value: T): string
}

/** A member of --cluster: its name ('' if only addresses are listed) and its peer address. */
export interface ClusterMember {
  readonly name: string
  readonly address: string
}

const HOST = /^(?:\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+)$/
/** A scheme, a host and an optional port, as browsers send them. '*' and 'null' are not accepted. */
const ORIGIN = /^https?:\/\/(\[[\da-f:.]+\]|[\w.-]+)(:\d{1,5})?$/i

export const nodeName: ValueKind<string> = {
  placeholder: 'NAME',
  wanted: '1 to 64 characters from A-Z a-z 0-9 . _ -',
  parse: (text) => (NODE_NAME.test(text) ? text : undefined),
  format: String,
}

/** It is long enough for any host name. */
export const optionalLabel: ValueKind<string> = {
  placeholder: 'LABEL',
  wanted: 'up to 253 characters from A-Z a-z 0-9 . _ - : /',
  parse: (text) => (/^[\w.:/-]{0,253}$/.test(text) ? text : undefined),
  format: String,
}

export const hostName: ValueKind<string> = {
  placeholder: 'HOST',
  wanted: 'a host name or an IP address, without a port',
  parse(text) {
    const bare = text.replace(/^\[(.*)\]$/, '$1')
    const isHost = bare.includes(':') ? isIPv6(bare) && !bare.includes('%') : HOST.test(bare)
    return isHost ? bare : undefined
  },
  format: String,
}

export const port: ValueKind<number> = {
  placeholder: 'PORT',
  wanted: 'a port from 1 to 65535, or 0 for any free port',
  parse: (text) => integer(text, 0, 65_535),
  format: String,
}

/** A port that is opened only on request; null = off. */
export const optionalPort: ValueKind<number | null> = {
  placeholder: 'PORT',
  wanted: `${port.wanted}, or off`,
  parse: (text) => (text === '' || text.toLowerCase() === 'off' ? null : port.parse(text)),
  format: (value) => String(value ?? 'off'),
}

export const directory: ValueKind<string> = {
  placeholder: 'DIR',
  wanted: 'a directory path',
  parse: (text) => (text === '' || text.includes('\0') ? undefined : text),
  format: String,
}

/** The path of a file, or '' for none. */
export const file: ValueKind<string> = {
  placeholder: 'FILE',
  wanted: 'a path',
  parse: (text) => (text.includes('\0') ? undefined : text),
  format: String,
}

/** The path of a directory, or '' for none. */
export const optionalDirectory: ValueKind<string> = {
  ...file,
  placeholder: 'DIR',
  wanted: 'a directory path',
}

/** The time at which a calendar date starts in UTC, or 0 for none. */
export const date: ValueKind<number> = {
  placeholder: 'DATE',
  wanted: 'a date as YYYY-MM-DD',
  parse(text) {
    const ms = text === '' ? 0 : Date.parse(text)
    return ms >= 0 && date.format(ms) === text ? ms : undefined
  },
  format: (ms) => (ms === 0 ? '' : new Date(ms).toISOString().slice(0, 10)),
}

/** A backup destination, or '' for none. */
export const backupDestination: ValueKind<string> = {
  placeholder: 'DESTINATION',
  wanted: 'a directory path or s3://BUCKET/PREFIX',
  parse: (text) => (/\0|^(?!s3:)[a-z][a-z\d+.-]*:\/\/|^s3:.*@/i.test(text) ? undefined : text),
  format: String,
}

export const s3Prefix: ValueKind<string> = {
  placeholder: 'URL',
  wanted: 's3://BUCKET/PREFIX',
  parse: (text) => (text === '' || S3_URL.test(text) ? text : undefined),
  format: String,
}

/** As Redis' notify-keyspace-events, or '' for none. */
export const keyspaceEvents: ValueKind<string> = {
  placeholder: 'CLASSES',
  wanted: "any of the characters 'Ag$lshzxeKEtmdn'",
  parse: (text) => canonicalSetting('notify-keyspace-events', text) ?? undefined,
  format: String,
}

/** Any text that CONFIG SET accepts for the parameter `name`. */
export function parameter(name: string, placeholder: string): ValueKind<string> {
  return {
    placeholder,
    wanted: `a value that CONFIG SET ${name} accepts`,
    parse: (text) => (parameterProblem(name, text) === null ? text : undefined),
    format: String,
  }
}

/** The canonical form of what CONFIG SET accepts for `name`, or '' if it is not given. */
export function cacheSetting(name: CacheSetting, placeholder: string, wanted: string): ValueKind<string> {
  return {
    placeholder,
    wanted,
    parse: (text) => (text === '' ? '' : (readCacheSetting(name, text) ?? undefined)),
    format: String,
  }
}

export const optionalHostName: ValueKind<string> = {
  ...hostName,
  parse: (text) => (text === '' ? text : hostName.parse(text)),
}

/** 'host:port', or '' for none. */
export const address: ValueKind<string> = {
  placeholder: 'HOST:PORT',
  wanted: 'host:port, e.g. db1.example.com:7000',
  parse: (text) => (text === '' || parseHostPort(text) !== null ? text : undefined),
  format: String,
}

/** Names with addresses, addresses alone, or a DNS name for discovery (dnsNameIn). */
export const members: ValueKind<readonly ClusterMember[]> = {
  placeholder: 'N1=HOST:PORT,...|dns:NAME[:PORT]',
  wanted:
    'name=host:port pairs with unique names and addresses, e.g. n1=10.0.0.1:9090,n2=10.0.0.2:9090, ' +
    'or dns:name[:port]',
  parse: parseMembers,
  format: (value) =>
    value.map(({ name, address }) => (name === '' ? address : `${name}=${address}`)).join(','),
}

export interface DnsName {
  readonly name: string
  /** null if not given. */
  readonly port: number | null
}

/** Returns the DNS name for discovery, or null if nodes are listed. 'dns:9090' is a host named dns. */
export function dnsNameIn(members: readonly ClusterMember[]): DnsName | null {
  const [only] = members
  return members.length === 1 && only?.name === '' ? parseDnsName(only.address) : null
}

function parseDnsName(text: string): DnsName | null {
  const match = /^dns:(?!\d+$)([A-Za-z0-9._-]{1,253})(?::(\d{1,5}))?$/.exec(text)
  if (match === null) return null
  const ownPort = match[2] === undefined ? null : integer(match[2], 1, 65_535)
  return ownPort === undefined ? null : { name: match[1] as string, port: ownPort }
}

/** ':8080' or 'host:8080', or '' for none. */
export const listenAddress: ValueKind<string> = {
  placeholder: '[HOST]:PORT',
  wanted: '[host]:port, e.g. 127.0.0.1:8080',
  parse(text) {
    const colon = text.lastIndexOf(':')
    const isPort = integer(text.slice(colon + 1), 0, 65_535) !== undefined
    const host = text.slice(0, Math.max(0, colon))
    return text === '' || (colon >= 0 && isPort && (host === '' || HOST.test(host))) ? text : undefined
  },
  format: String,
}

/** Returns 'http://host:port' for a peer's URL, ignoring its path, or null if the URL is invalid. */
export function parsePeerUrl(text: string): string | null {
  const url = URL.canParse(text) ? new URL(text) : null
  if (url?.protocol !== 'http:' || url.username !== '') return null
  const address = `${url.hostname}:${url.port === '' ? 80 : url.port}`
  return parseHostPort(address) === null ? null : `http://${address}`
}

export const hostList: ValueKind<readonly string[]> = {
  placeholder: 'HOST,...',
  wanted: 'host names without ports, separated by commas',
  parse(text) {
    const hosts = splitList(text)
    return hosts.every((host) => HOST.test(host)) ? hosts : undefined
  },
  format: (value) => value.join(','),
}

/** IP addresses of servers, with or without ports. */
export const serverList: ValueKind<readonly string[]> = {
  placeholder: 'IP[:PORT],...',
  wanted: 'IP addresses with optional ports, separated by commas, e.g. 10.0.0.53,[fd00::53]:5353',
  parse(text) {
    const servers = splitList(text)
    const isServer = (server: string): boolean =>
      isIP(server) !== 0 || isIP(parseHostPort(server)?.host ?? '') !== 0
    return servers.every(isServer) ? servers : undefined
  },
  format: (value) => value.join(','),
}

export const originList: ValueKind<readonly string[]> = {
  placeholder: 'ORIGIN,...',
  wanted: 'origins such as https://app.example.com, separated by commas',
  parse(text) {
    const origins = splitList(text)
    return origins.every((origin) => ORIGIN.test(origin)) ? origins : undefined
  },
  format: (value) => value.join(','),
}

export function textList(item: string): ValueKind<readonly string[]> {
  return {
    placeholder: `${item},...`,
    wanted: 'values of at most 255 characters, separated by commas',
    parse(text) {
      const items = splitList(text)
      return items.every((one) => one.length <= 255) ? items : undefined
    },
    format: (value) => value.join(','),
  }
}

export const secret: ValueKind<string> = {
  placeholder: 'TEXT',
  wanted: 'one line of text, at most 1024 characters',
  parse: (text) => (text.length <= 1024 && !/[\r\n\0]/.test(text) ? text : undefined),
  format: (value) => (value === '' ? '' : '(set)'),
}

/** A flag without a value is true. */
export const flag: ValueKind<boolean> = {
  placeholder: '',
  wanted: 'true or false',
  parse(text) {
    if (/^(true|yes|on|1)$/i.test(text)) return true
    return /^(false|no|off|0)$/i.test(text) ? false : undefined
  },
  format: String,
}

/** One of `values`, case-insensitive. `others` maps lowercase aliases to them. */
export function choice<const T extends string>(
  values: readonly T[],
  others: Readonly<Record<string, T>> = {},
): ValueKind<T> {
  const meanings = new Map([...Object.entries(others), ...values.map((value) => [value, value] as const)])
  return {
    placeholder: values.join('|'),
    wanted: `one of ${values.join(', ')}`,
    parse: (text) => meanings.get(text.toLowerCase()),
    format: String,
  }
}

/** The TLS mode of a port when the node has a certificate. */
export const tlsPort = choice(['on', 'off', 'both'], { true: 'on', yes: 'on', false: 'off', no: 'off' })

/** Also accepts Redis' level names. */
export const logLevel = choice(['debug', 'info', 'warn', 'error'], {
  verbose: 'info',
  notice: 'info',
  warning: 'warn',
})

export function count(low: number, high: number): ValueKind<number> {
  return {
    placeholder: 'COUNT',
    wanted: `an integer from ${low} to ${high}`,
    parse: (text) => integer(text, low, high),
    format: String,
  }
}

/** A count, or '' for none, which is 0. */
export function countOrNone(high: number): ValueKind<number> {
  return {
    ...count(1, high),
    parse: (text) => (text === '' ? 0 : integer(text, 1, high)),
    format: (value) => (value === 0 ? '' : String(value)),
  }
}

/** Bytes, with an optional unit: 65536, 64kb, 64MiB, 1g (units of 1024). */
export function bytes(low: number, high: number): ValueKind<number> {
  return {
    placeholder: 'BYTES',
    wanted: `a size from ${formatBytes(low)} to ${formatBytes(high)}, e.g. 65536, 64kb, 64mb`,
    parse(text) {
      const match = /^(\d+)\s*(?:([kmgt])i?b?|b)?$/i.exec(text)
      if (match === null) return undefined
      const power = match[2] === undefined ? 0 : 'kmgt'.indexOf(match[2].toLowerCase()) + 1
      return within(Number(match[1]) * 1024 ** power, low, high)
    },
    format: formatBytes,
  }
}

/** Milliseconds, with an optional unit: 150, 150ms, 2s. */
export function milliseconds(low: number, high: number): ValueKind<number> {
  return {
    placeholder: 'MS',
    wanted: `a duration from ${low}ms to ${high}ms, e.g. 150, 150ms, 2s`,
    parse(text) {
      const match = /^(\d+)(ms|s)?$/i.exec(text)
      if (match === null) return undefined
      return within(Number(match[1]) * (match[2]?.toLowerCase() === 's' ? 1000 : 1), low, high)
    },
    format: (value) => `${value}ms`,
  }
}

const UNITS_MS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 } as const

/** A duration such as 90s, 15m, 1h, 1d, or several combined. The value is in milliseconds. */
export function duration(low: number, high: number): ValueKind<number> {
  return {
    placeholder: 'TIME',
    wanted: `a duration from ${formatDuration(low)} to ${formatDuration(high)}, e.g. 90s, 15m, 1h, 1d`,
    parse(text) {
      const parts = text.toLowerCase().replace(/\s/g, '')
      if (!/^(?:\d{1,9}[dhms])+$/.test(parts)) return undefined
      const each = parts.match(/\d+[dhms]/g) ?? []
      const value = each.reduce(
        (sum, part) => sum + Number.parseInt(part, 10) * UNITS_MS[part.at(-1) as keyof typeof UNITS_MS],
        0,
      )
      return within(value, low, high)
    },
    format: formatDuration,
  }
}

function formatDuration(value: number): string {
  const [unit, size] = Object.entries(UNITS_MS).find(([, ms]) => value % ms === 0) ?? ['s', UNITS_MS.s]
  return `${value / size}${unit}`
}

export function formatBytes(value: number): string {
  const units = ['', 'kb', 'mb', 'gb', 'tb']
  let unit = 0
  let rest = value
  while (rest >= 1024 && rest % 1024 === 0 && unit < units.length - 1) {
    rest /= 1024
    unit++
  }
  return `${rest}${units[unit]}`
}

function parseMembers(text: string): readonly ClusterMember[] | undefined {
  const found: ClusterMember[] = []
  const items = splitList(text)
  if (items.length === 1 && parseDnsName(text.trim()) !== null) return [{ name: '', address: text.trim() }]
  const hasNames = items.some((item) => item.includes('='))
  for (const item of items) {
    const equals = item.indexOf('=')
    const member = { name: item.slice(0, Math.max(0, equals)), address: item.slice(equals + 1) }
    const isRepeated = (other: ClusterMember): boolean =>
      other.address === member.address || (hasNames && other.name === member.name)
    if (hasNames && !NODE_NAME.test(member.name)) return undefined
    if (parseHostPort(member.address) === null || found.some(isRepeated)) return undefined
    found.push(member)
  }
  return found
}

function splitList(text: string): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

function integer(text: string, low: number, high: number): number | undefined {
  return /^\d{1,15}$/.test(text) ? within(Number(text), low, high) : undefined
}

function within(value: number, low: number, high: number): number | undefined {
  return value >= low && value <= high ? value : undefined
}
