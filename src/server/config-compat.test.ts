/** Tests of the ports, names and addresses derived from the configuration styles of earlier systems. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ConfigError, type ResolvedConfig, resolveConfig } from './config.ts'
import { ownPeerAddress } from './config-compat.ts'
import { dnsNameIn } from './config-values.ts'

function resolve(flags: Record<string, string>, env: Record<string, string> = {}): ResolvedConfig {
  return resolveConfig({ flags, env, readFile: () => assert.fail('no file is read') })
}

function problem(flags: Record<string, string>, env: Record<string, string> = {}): string {
  try {
    resolve(flags, env)
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    return error.problems.join('\n')
  }
  return assert.fail('the configuration was accepted')
}

const OTHERS = '[{"url":"http://node2:8000/kv-store/v1"},{"url":"http://node3:8000/kv-store/v1"}]'

describe('--addr', () => {
  test('is the one port of all client frontends, and alone no other port opens', () => {
    const { config } = resolve({ addr: '127.0.0.1:8080' })
    assert.deepEqual(
      [config.host, config.httpPort, config.redisPort, config.onePort, config.hasPeerPort],
      ['127.0.0.1', 8080, 8080, true, false],
    )
    assert.equal(ownPeerAddress(config), 'http://127.0.0.1:8080')
    assert.equal(resolve({ addr: '[::1]:80' }).config.host, '::1')
  })

  test('without a host is loopback, and says so', () => {
    const { config, warnings } = resolve({ addr: ':8080' })
    assert.equal(config.host, '127.0.0.1')
    assert.match(warnings.join(), /--addr :8080 has no host, so this node listens on 127\.0\.0\.1 only/)
  })

  test('without a host is all addresses when other nodes are on other machines, with the secrets (R19)', () => {
    for (const [cluster, replicas] of [
      ['10.0.0.1:8081,10.0.0.2:8081,10.0.0.3:8081', ''],
      ['', OTHERS],
    ] as const) {
      const flags = { addr: ':8080', ...(cluster !== '' && { cluster }) }
      assert.match(problem(flags, { REPLICA_NODES: replicas }), /Refusing to listen on 0\.0\.0\.0/)
      const { config, warnings } = resolve({ ...flags, insecure: 'true' }, { REPLICA_NODES: replicas })
      assert.equal(config.host, '0.0.0.0')
      assert.match(warnings.join(), /has remote nodes, so this node listens on all interfaces/)
    }
  })

  test('contradicts host and ports; beyond loopback it wants the secrets (R19)', () => {
    assert.match(problem({ addr: ':8080', 'http-port': '1' }), /cannot be combined with --host/)
    assert.match(problem({ addr: 'nonsense' }), /expected \[host\]:port/)
    assert.match(problem({ addr: '0.0.0.0:8080' }), /Refusing to listen on 0\.0\.0\.0/)
  })
})

describe('addresses without names', () => {
  const cluster = 'localhost:8081,localhost:8083,localhost:8085'

  test('leave the names to be learned, and find this node among them', () => {
    const { config } = resolve({ addr: ':8082', 'node-id': 'node2', 'peer-port': '8083', cluster })
    assert.deepEqual(
      config.cluster.map(({ name }) => name),
      ['', '', ''],
    )
    assert.deepEqual([config.nodeId, config.hasPeerPort, config.peerPort], ['node2', true, 8083])
    assert.equal(ownPeerAddress(config), 'localhost:8083')
  })

  test('the replication port is 8081 unless said, and a node without a name gets one', () => {
    const { config } = resolve({ addr: ':8080', cluster })
    assert.deepEqual([config.peerPort, config.nodeId, ownPeerAddress(config)], [8081, '', 'localhost:8081'])
  })

  test('on a wildcard address the own one is not guessed', () => {
    const flags = { addr: '0.0.0.0:8080', insecure: 'true', cluster: 'a:8081,b:8081' }
    assert.equal(ownPeerAddress(resolve(flags).config), '0.0.0.0:8081')
  })

  test('do not go with names, and come once each', () => {
    assert.match(problem({ cluster: 'node1=a:1,b:2' }), /name=host:port pairs/)
    assert.match(problem({ cluster: 'a:1,a:1' }), /name=host:port pairs/)
  })
})

describe('REPLICA_NODES', () => {
  test('names the HTTP ports of the others, which other nodes use, too', () => {
    const { config, warnings } = resolve({ addr: '127.0.0.1:8000' }, { REPLICA_NODES: OTHERS })
    assert.deepEqual(config.cluster, [
      { name: '', address: 'http://node2:8000' },
      { name: '', address: 'http://node3:8000' },
    ])
    assert.deepEqual([config.hasPeerPort, config.nodeId], [false, ''])
    assert.match(warnings.join(), /listens only on 127\.0\.0\.1, so they cannot reach it/)
    const ports = resolve({ 'http-port': '8000', 'node-id': 'a' }, { REPLICA_NODES: OTHERS }).config
    assert.deepEqual([ports.redisPort, ports.hasPeerPort, ports.nodeId], [6379, false, 'a'])
  })

  test('empty is a node of its own; what cannot be read is refused, not ignored', () => {
    for (const text of ['', ' ', '[]']) {
      const { config } = resolve({}, { REPLICA_NODES: text })
      assert.deepEqual([config.cluster, config.hasPeerPort, config.nodeId], [[], true, 'node1'])
    }
    for (const text of [
      '[',
      '{}',
      '["http://a:1"]',
      '[{"url":"ftp://a:1"}]',
      '[{"url":"https://a:1"}]',
      '[null]',
    ])
      assert.match(
        problem({}, { REPLICA_NODES: text }),
        /for REPLICA_NODES: expected a JSON array of the other nodes/,
      )
    assert.match(problem({ cluster: 'node1=a:1' }, { REPLICA_NODES: OTHERS }), /use only one/)
  })

  test('a URL without a port means port 80', () => {
    const { config } = resolve(
      {},
      { REPLICA_NODES: '[{"url":"http://a/kv-store/v1"},{"url":"http://[::1]:8/"}]' },
    )
    assert.deepEqual(
      config.cluster.map(({ address }) => address),
      ['http://a:80', 'http://[::1]:8'],
    )
  })
})

describe('--cluster dns:NAME', () => {
  const found = { cluster: 'dns:kv-peers', expect: '3', host: '0.0.0.0', insecure: 'true' }

  test('finds nodes at the usual port, each with a name of its own when it is given none', () => {
    const { config, warnings } = resolve(found)
    assert.deepEqual([config.peerPort, config.hasPeerPort, config.nodeId, config.expect], [9090, true, '', 3])
    assert.deepEqual(warnings, [])
    assert.deepEqual(dnsNameIn(config.cluster), { name: 'kv-peers', port: null })
    const other = resolve({ ...found, cluster: 'dns:kv.example.com:7000' }).config
    assert.deepEqual(dnsNameIn(other.cluster), { name: 'kv.example.com', port: 7000 })
  })

  test('wants the number of nodes, best an odd one; with a list the number means nothing', () => {
    const { expect: _, ...without } = found
    assert.match(problem(without), /--cluster dns:… requires --expect/)
    assert.match(
      problem({ ...found, expect: '0' }),
      /Invalid value '0' for --expect: expected an integer from 1/,
    )
    assert.match(
      resolve({ ...found, expect: '4' }).warnings.join(),
      /A cluster of 4 nodes tolerates no more failures/,
    )
    assert.doesNotMatch(resolve({ ...found, expect: '4', shards: '4' }).warnings.join(), /odd number/)
    const listed = { ...found, cluster: 'a:9090,b:9090,c:9090' }
    assert.match(resolve(listed).warnings.join(), /--expect is ignored without --cluster dns:NAME/)
    assert.match(resolve({ ...found, host: '127.0.0.1' }).warnings.join(), /listens only on 127\.0\.0\.1/)
  })

  test('is one name; a host may be called dns', () => {
    for (const cluster of ['dns:', 'dns:a b', 'dns:kv:0', 'dns:kv:70000', 'dns:kv,dns:kw', 'dns:kv,a:9090'])
      assert.match(problem({ ...found, cluster }), /for --cluster: expected .*or dns:name/, cluster)
    assert.equal(dnsNameIn(resolve({ ...found, cluster: 'dns:9090' }).config.cluster), null)
    assert.match(problem({ 'dns-servers': 'ns.example.com' }), /expected IP addresses/)
  })
})
