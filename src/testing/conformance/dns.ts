/** Conformance suite for the DNS lookups of Network, run against the real and the simulated implementation. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Address, Connection, Network, NetworkListener } from '../../transport/network.ts'
import type { SimDnsRecords } from '../sim/dns.ts'
import { type ConditionWaiter, settle } from './harness.ts'

const CONNECT_MS = 60_000

export interface DnsFixture extends ConditionWaiter {
  readonly network: Network
  /** A host that `network` can listen on, in the form used in DNS records. */
  readonly host: string
  /** Sets the DNS records of `name`. */
  setRecords(name: string, records: SimDnsRecords): void
  /** Makes the DNS servers fail from now on. */
  fail(): void
  close(): Promise<void>
}

/** Registers the suite; `make` is called once per test. */
export function dnsConformance(name: string, make: () => Promise<DnsFixture>): void {
  const withDns = (title: string, body: (fixture: DnsFixture) => Promise<void>): void => {
    test(title, async () => {
      const fixture = await make()
      try {
        await body(fixture)
      } finally {
        await fixture.close()
      }
    })
  }
  const hostsOf = (on: DnsFixture, host: string): Promise<readonly string[]> =>
    settle(on, (done) => on.network.findHosts(host, done))
  const serviceOf = (on: DnsFixture, service: string): Promise<readonly Address[]> =>
    settle(on, (done) => on.network.findService(service, done))

  describe(`Names conformance: ${name}`, () => {
    withDns('a host has the addresses of both families, as they are now', async (on) => {
      on.setRecords('kv.test', { hosts: ['10.0.0.1', 'fd00::1:2'] })
      assert.deepEqual(await hostsOf(on, 'kv.test'), ['10.0.0.1', 'fd00::1:2'])
      on.setRecords('kv.test', { hosts: ['10.0.0.3'] })
      assert.deepEqual(await hostsOf(on, 'kv.test'), ['10.0.0.3'])
    })

    withDns('a service has hosts with ports', async (on) => {
      const services = [1, 2, 3].map((i) => ({ host: `kv-${i}.kv.test`, port: 9090 + i }))
      on.setRecords('_peer._tcp.kv.test', { services })
      const found = await serviceOf(on, '_peer._tcp.kv.test')
      assert.deepEqual(
        [...found].sort((a, b) => a.port - b.port),
        services,
      )
    })

    withDns('ENOTFOUND says that there is no such name, or nothing of the kind', async (on) => {
      on.setRecords('kv.test', { hosts: ['10.0.0.1'] })
      on.setRecords('_peer._tcp.kv.test', { services: [{ host: 'kv.test', port: 1 }] })
      await assert.rejects(hostsOf(on, 'other.test'), { code: 'ENOTFOUND' })
      await assert.rejects(serviceOf(on, 'other.test'), { code: 'ENOTFOUND' })
      await assert.rejects(hostsOf(on, '_peer._tcp.kv.test'), { code: 'ENOTFOUND' })
      await assert.rejects(serviceOf(on, 'kv.test'), { code: 'ENOTFOUND' })
    })

    withDns('servers that cannot answer do not say that there is nothing', async (on) => {
      on.setRecords('kv.test', { hosts: ['10.0.0.1'] })
      on.fail()
      await assert.rejects(hostsOf(on, 'kv.test'), { code: 'ESERVFAIL' })
      await assert.rejects(serviceOf(on, 'kv.test'), { code: 'ESERVFAIL' })
    })

    withDns('connections find hosts by the same names', async (on) => {
      on.setRecords('kv-1.test', { hosts: [on.host] })
      const accepted: Connection[] = []
      const listener = await settle<NetworkListener>(on, (done) =>
        on.network.listen({ host: on.host, port: 0 }, (connection) => accepted.push(connection), done),
      )
      const address = { host: 'kv-1.test', port: listener.port }
      const connection = await settle<Connection>(on, (done) => on.network.connect(address, CONNECT_MS, done))
      await on.wait(() => accepted.length === 1)
      for (const end of [connection, ...accepted]) end.destroy()
      await settle(on, (done) => listener.close(done))
    })
  })
}
