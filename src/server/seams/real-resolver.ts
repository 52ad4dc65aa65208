/**
 * DNS resolution. Hosts are looked up by the system resolver, with its hosts file and search domains. It has no call
 * for SRV records, so those are queried here, under the names that the system would try. If name servers are
 * configured, all names are sent to them unchanged.
 */
import { type LookupAllOptions, type LookupOptions, lookup, Resolver } from 'node:dns'
import { readFile } from 'node:fs'
import type { LookupFunction } from 'node:net'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Address } from '../../transport/network.ts'

const RESOLV_CONF = '/etc/resolv.conf'
/** Two attempts per server, each with this timeout. */
const RESOLVER_OPTIONS = { timeout: 2_000, tries: 2 } as const
const ALL: LookupAllOptions = { all: true }
/** The usual resolver limits on search domains and on ndots. */
const DOMAINS_MAX = 6
const DOTS_MAX = 15
/** The name exists, but has no records of the requested type. */
const NO_DATA = 'ENODATA'
const NOT_FOUND = 'ENOTFOUND'

type Answer<T> = (error: Error | null, found: readonly T[]) => void

export class RealResolver {
  readonly #servers: readonly string[]

  /** `servers` are IP addresses with optional ports. If empty, the system's servers are used. */
  constructor(servers: readonly string[] = []) {
    this.#servers = servers
  }

  /** For sockets that are given a host name. */
  readonly lookup: LookupFunction = (name, options, done) => {
    if (this.#servers.length === 0) return lookup(name, options as LookupOptions, done)
    this.findHosts(name, (error, hosts) => {
      const found = (error === null ? hosts : []).map((address) => ({ address, family: familyOf(address) }))
      if (options.all === true) return done(error, found)
      done(error, found[0]?.address ?? '', found[0]?.family ?? 0)
    })
  }

  findHosts(name: string, done: Callback<readonly string[]>): void {
    const finish = finisher(name, done)
    if (this.#servers.length === 0) {
      lookup(name, ALL, (error, found) =>
        finish(error, error === null ? found.map(({ address }) => address) : []),
      )
      return
    }
    const resolver = this.#resolver()
    resolver.resolve4(name, (error4, found4) => {
      resolver.resolve6(name, (error6, found6) => {
        const found = [...(error4 === null ? found4 : []), ...(error6 === null ? found6 : [])]
        finish(isAbsence(error4) ? error6 : error4, found)
      })
    })
  }

  findService(name: string, done: Callback<readonly Address[]>): void {
    const finish = finisher(name, done)
    if (this.#servers.length > 0) return this.#findServiceAt([name], finish)
    readFile(RESOLV_CONF, 'utf8', (error, text) => {
      this.#findServiceAt(searchedNames(name, error === null ? text : ''), finish)
    })
  }

  /** Uses the first name that has records. A failed query ends the search. */
  #findServiceAt([name, ...others]: readonly string[], finish: Answer<Address>): void {
    this.#resolver().resolveSrv(name ?? '', (error, records) => {
      if (isAbsence(error) && others.length > 0) return this.#findServiceAt(others, finish)
      finish(error, error === null ? records.map(({ name: host, port }) => ({ host, port })) : [])
    })
  }

  /** A new resolver picks up the system's current settings. */
  #resolver(): Resolver {
    const resolver = new Resolver(RESOLVER_OPTIONS)
    if (this.#servers.length > 0) resolver.setServers(this.#servers)
    return resolver
  }
}

/** Returns the names that a resolver with these settings queries, in order. */
export function searchedNames(name: string, settings: string): readonly string[] {
  if (name.endsWith('.')) return [name]
  let domains: readonly string[] = []
  let dots = 1
  for (const line of settings.split('\n')) {
    const [word, ...values] = line.trim().split(/\s+/)
    if (word === 'search' || word === 'domain') domains = values.filter((value) => value !== '.')
    if (word !== 'options') continue
    for (const value of values) {
      const match = /^ndots:(\d+)$/.exec(value)
      if (match !== null) dots = Math.min(DOTS_MAX, Number(match[1]))
    }
  }
  const longer = domains.slice(0, DOMAINS_MAX).map((domain) => `${name}.${domain}`)
  return name.split('.').length > dots ? [name, ...longer] : [...longer, name]
}

/** Any result counts as success, and all kinds of absence map to one error code. */
function finisher<T>(name: string, done: Callback<readonly T[]>): Answer<T> {
  return (error, found) => {
    if (found.length > 0) done(null, found)
    else if (error === null || isAbsence(error)) done(codedError(NOT_FOUND, name), [])
    else done(codedError(errorCode(error) || 'EIO', name), [])
  }
}

function isAbsence(error: Error | null): boolean {
  const code = errorCode(error)
  return code === NO_DATA || code === NOT_FOUND
}

function familyOf(address: string): 4 | 6 {
  return address.includes(':') ? 6 : 4
}
