/** Tests of DNS discovery: which queries it sends, how often, and which answers count. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { codedError } from '../../lib/coded-error.ts'
import { limits } from '../../protocol/limits.ts'
import { SimNetwork } from '../../testing/sim/network.ts'
import { SimNode } from '../../testing/sim/node.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import type { Network } from '../../transport/network.ts'
import { DnsDiscovery } from './discovery.ts'

const SERVICE = '_peer._tcp.kv'

function fixture() {
  const world = new SimWorld(7)
  const network = new SimNetwork(world)
  const discovery = new DnsDiscovery({ ...new SimNode(network, 'a').start(), name: 'kv', port: 9090 })
  /** Polls every 200 ms, as real callers do, and returns the addresses known at the end. */
  const pass = (ms: number): readonly string[] => {
    for (let passed = 0; passed < ms; passed += 200) {
      discovery.addresses()
      world.runFor(200)
    }
    return discovery.addresses()
  }
  return { names: network.names, discovery, pass, world }
}

test('SRV records count before A and AAAA records, which lack the port', () => {
  const { names, pass } = fixture()
  names.set('kv', { hosts: ['10.0.0.1', 'fd00::1'] })
  assert.deepEqual(pass(200), ['10.0.0.1:9090', '[fd00::1]:9090'])
  names.set(SERVICE, { services: [{ host: 'kv-1.kv.', port: 7000 }] })
  assert.deepEqual(pass(60_000), ['kv-1.kv:7000'])
})

test('while a service cannot be asked for, its hosts do not take its place', () => {
  const { names, pass, discovery } = fixture()
  names.set('kv', { hosts: ['10.0.0.1'] })
  names.set(SERVICE, { services: [{ host: 'kv-1.kv', port: 9090 }] })
  pass(1_000)
  names.failure = 'ETIMEOUT'
  assert.deepEqual(pass(120_000), ['kv-1.kv:9090'], 'a failure is no answer')
  assert.match(discovery.problem, /the DNS lookup of kv failed \(ETIMEOUT\) .*DNS servers/)
  names.failure = ''
  pass(10_000)
  assert.equal(discovery.problem, '')
})

test('an address that is not named any more is kept for a while; a name without records is normal', () => {
  const { names, pass, discovery } = fixture()
  assert.deepEqual(pass(1_000), [])
  assert.match(discovery.problem, /no record for kv yet/)
  names.set('kv', { hosts: ['10.0.0.1', '10.0.0.2'] })
  assert.equal(pass(6_000).length, 2)
  names.set('kv', { hosts: ['10.0.0.3'] })
  assert.equal(pass(10_000).length, 3)
  assert.deepEqual(pass(40_000), ['10.0.0.3:9090'])
  names.set('kv', {})
  assert.deepEqual(pass(60_000), [])
})

test('DNS is asked now and then, more rarely while nothing changes, and not at all when nobody looks', () => {
  const { names, pass, world } = fixture()
  names.set(SERVICE, { services: [{ host: 'kv-1.kv', port: 9090 }] })
  pass(60_000)
  assert.ok(names.questions >= 12 && names.questions <= 16, `${names.questions} questions in a minute`)
  const before = names.questions
  world.runFor(60_000)
  assert.equal(names.questions, before)
})

test('records that are no addresses of a node are left out, and so is what is beyond the limit', () => {
  const { names, pass } = fixture()
  const services = [
    { host: '', port: 9090 },
    { host: 'kv 1\n', port: 9090 },
    { host: 'kv-1', port: 0 },
    { host: 'kv-2', port: 9090 },
  ]
  names.set(SERVICE, { services })
  assert.deepEqual(pass(200), ['kv-2:9090'])
  names.set(SERVICE, {
    services: Array.from({ length: 1_000 }, (_, i) => ({ host: `kv-${i}`, port: 9090 })),
  })
  assert.equal(pass(10_000).length, limits.discoveredAddresses)
})

test('servers that fail when they are asked for services are asked for hosts', () => {
  const world = new SimWorld(8)
  const seams = new SimNode(new SimNetwork(world), 'a').start()
  const network: Network = {
    ...seams.network,
    findService: (name, done) => done(codedError('ESERVFAIL', name), []),
    findHosts: (_, done) => done(null, ['10.0.0.1']),
  }
  const discovery = new DnsDiscovery({ network, clock: seams.clock, name: 'kv', port: 7000 })
  discovery.addresses()
  assert.deepEqual(discovery.addresses(), ['10.0.0.1:7000'])
  assert.equal(discovery.problem, '')
})
