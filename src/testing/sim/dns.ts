/**
 * Simulated DNS. Its addresses are host names of the simulated network. Records may change at any time, and may differ
 * by querying host.
 */
import { codedError } from '../../lib/coded-error.ts'
import type { Address } from '../../transport/network.ts'

export interface SimDnsRecords {
  /** A and AAAA. */
  readonly hosts?: readonly string[]
  /** SRV. */
  readonly services?: readonly Address[]
}

export class SimDns {
  readonly #records = new Map<string, SimDnsRecords>()
  /** If not '', every query fails with this error code. */
  failure = ''
  /** The number of queries so far. */
  questions = 0

  /** Sets the records that host `asker` sees, or with '' the default for all other hosts. */
  set(name: string, records: SimDnsRecords, asker = ''): void {
    this.#records.set(keyOf(name, asker), records)
  }

  /** Returns the records, or throws the error that `asker` gets. */
  ask<Kind extends keyof SimDnsRecords>(
    name: string,
    kind: Kind,
    asker: string,
  ): NonNullable<SimDnsRecords[Kind]> {
    this.questions++
    if (this.failure !== '') throw codedError(this.failure, name)
    const found = this.#find(name, asker)?.[kind]
    if (found === undefined || found.length === 0) throw codedError('ENOTFOUND', name)
    return found
  }

  /** Resolves a name to a host. A name without records resolves to itself. */
  hostOf(name: string, asker: string): string {
    return this.#find(name, asker)?.hosts?.[0] ?? name
  }

  #find(name: string, asker: string): SimDnsRecords | undefined {
    return this.#records.get(keyOf(name, asker)) ?? this.#records.get(keyOf(name, ''))
  }
}

function keyOf(name: string, asker: string): string {
  return `${name} ${asker}`
}
