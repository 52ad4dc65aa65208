/**
 * Tests of DNS discovery with real nodes, on loopback addresses that share one port, as pods do. Nodes appear in DNS
 * one by one and restart at other addresses, using both A records and SRV records.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { httpRequest } from '../clients/http-client.ts'
import { DnsServer } from '../dns/dns-server.ts'
import { extendedTest } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { TestCluster } from '../processes/cluster.ts'
import { NodeProcess } from '../processes/node-process.ts'
import { makeTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'

const NAMES = ['kv-0', 'kv-1', 'kv-2']
let dns: DnsServer
let port: number

before(async () => {
  dns = await DnsServer.start()
  port = await freePorts(3)
})
after(() => dns.close())

/** Creates nodes on the hosts from 127.0.0.FIRST on, without starting them. */
async function prepare(name: string, first: number): Promise<TestCluster> {
  const folder = await makeTemporaryFolder('discovery')
  const flags = { cluster: `dns:${name}`, expect: 3, 'dns-servers': dns.address }
  const ports = { redisPort: port, httpPort: port + 1, peerPort: port + 2 }
  const nodes = NAMES.map((node, i) => {
    return new NodeProcess({
      name: node,
      host: `127.0.0.${first + i}`,
      ...ports,
      data: join(folder, node),
      flags,
    })
  })
  return new TestCluster(nodes, folder, flags)
}

const hostsOf = (cluster: TestCluster): string[] => cluster.nodes.map(({ options }) => options.host)

/** Kills all nodes and restarts each on its own data directory at a different address. */
async function moveAll(cluster: TestCluster, first: number): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.kill()))
  cluster.nodes.forEach((node, i) => {
    cluster.nodes[i] = new NodeProcess({ ...node.options, host: `127.0.0.${first + i}` })
    cluster.node(i).start()
  })
}

async function readiness(node: NodeProcess): Promise<string> {
  const { host, httpPort } = node.options
  return (await httpRequest(httpPort, '/readyz', { host })).text
}

function addresses(status: Awaited<ReturnType<NodeProcess['status']>>): string[] {
  return status.peers.map(({ member }) => `${member.name}=${member.peerAddress}`).sort()
}

test('R8: nodes that DNS names one by one form a cluster, and find each other when all have moved', async () => {
  const cluster = await prepare('kv.test', 41)
  try {
    const [first, second, third] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess]
    const hosts = hostsOf(cluster)
    first.start()
    await until('the missing record to be told', async (saw) => {
      const text = await readiness(first)
      saw(text)
      return (
        text.includes('found 1 of 3 nodes at kv.test (kv-0)') && text.includes('no record for kv.test yet')
      )
    })
    dns.set('kv.test', { hosts: hosts.slice(0, 2) })
    second.start()
    await until('one more', async (saw) => {
      const text = await readiness(first)
      saw(text)
      return text.includes('found 2 of 3 nodes at kv.test (kv-0, kv-1); start the others')
    })
    third.start()
    dns.set('kv.test', { hosts })
    await cluster.ready()
    assert.equal(replyText(await second.command('SET', 'greeting', 'hello')), 'OK')
    const { clusterId } = await first.status()

    await moveAll(cluster, 51)
    dns.set('kv.test', { hosts: hostsOf(cluster) })
    await cluster.ready()
    assert.equal(replyText(await cluster.node(2).command('GET', 'greeting')), 'hello')
    const expected = NAMES.map((name, i) => `${name}=127.0.0.${51 + i}:${port + 2}`)
    await until('the cluster to know the new addresses', async (saw) => {
      const status = await cluster.node(0).status()
      saw(addresses(status))
      assert.equal(status.clusterId, clusterId)
      return addresses(status).join() === expected.join()
    })
  } finally {
    await cluster.close()
  }
})

extendedTest('R8: members that a service names keep these names wherever they are', async () => {
  const cluster = await prepare('pods.test', 61)
  const publish = (): void => {
    for (const { name, options } of cluster.nodes) dns.set(`${name}.pods.test`, { hosts: [options.host] })
  }
  try {
    dns.set('_peer._tcp.pods.test', {
      services: NAMES.map((name) => ({ host: `${name}.pods.test`, port: port + 2 })),
    })
    publish()
    await cluster.start()
    const expected = NAMES.map((name) => `${name}=${name}.pods.test:${port + 2}`)
    assert.deepEqual(addresses(await cluster.node(0).status()), expected)
    await moveAll(cluster, 71)
    publish()
    await cluster.ready()
    assert.equal(replyText(await cluster.node(1).command('SET', 'moved', 'yes')), 'OK')
    assert.deepEqual(addresses(await cluster.node(1).status()), expected)
  } finally {
    await cluster.close()
  }
})
