/** Tests of DNS search domains. The conformance suite covers the rest. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { searchedNames } from './real-resolver.ts'

const KUBERNETES = `nameserver 10.96.0.10
search default.svc.cluster.local svc.cluster.local cluster.local
options ndots:5
`

test('a service is searched for in the domains of the machine, as its hosts are', () => {
  const name = '_peer._tcp.kv'
  const longer = ['default.svc.cluster.local', 'svc.cluster.local', 'cluster.local'].map(
    (one) => `${name}.${one}`,
  )
  assert.deepEqual(searchedNames(name, KUBERNETES), [...longer, name])
  assert.deepEqual(searchedNames(name, 'domain example.com\r\n'), [name, `${name}.example.com`])
  assert.deepEqual(searchedNames(name, ''), [name])
})

test('a name with a dot at its end is whole, and a root domain adds nothing', () => {
  assert.deepEqual(searchedNames('_peer._tcp.kv.example.com.', KUBERNETES), ['_peer._tcp.kv.example.com.'])
  assert.deepEqual(searchedNames('_peer._tcp.kv', 'search .\noptions ndots:99 rotate'), ['_peer._tcp.kv'])
})
