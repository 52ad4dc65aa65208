/**
 * Tests of address changes, as with containers and leased addresses: one member, all at once, members swapping
 * addresses, and IPv6. The members find each other and the cluster records the new addresses.
 */
import assert from 'node:assert/strict'
import { after, before } from 'node:test'
import { replyText } from '../client/reply.ts'
import { formatHostPort } from '../lib/host-port.ts'
import { httpRequest } from '../testing/clients/http-client.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { openCluster, TestCluster } from '../testing/processes/cluster.ts'
import { NodeProcess } from '../testing/processes/node-process.ts'
import { runCli } from '../testing/processes/run-cli.ts'
import { until } from '../testing/processes/wait.ts'

let cluster: TestCluster

before(async () => {
  const hosts = ['127.0.0.11', '127.0.0.12', '127.0.0.13'].map((host) => ({ host, prefix: [] }))
  cluster = await openCluster({ hosts })
})
after(() => cluster.close())

/** Restarts the nodes on these hosts. Each gets a peer list in which only its own address has changed. */
async function move(hosts: Readonly<Record<string, string>>): Promise<void> {
  const moving = cluster.nodes.filter(({ name }) => hosts[name] !== undefined)
  await Promise.all(moving.map((node) => node.kill()))
  const at = cluster.nodes.map((node) => {
    const host = hosts[node.name]
    return host === undefined ? node : new NodeProcess({ ...node.options, host })
  })
  const list = TestCluster.members(at)
  cluster.nodes.forEach((node, i) => {
    if (at[i] === node) return
    const { options } = at[i] as NodeProcess
    cluster.nodes[i] = new NodeProcess({ ...options, flags: { ...options.flags, cluster: list } })
    cluster.node(i).start()
  })
  await cluster.ready()
}

/** Waits until every node knows the current peer and client addresses of every member. */
async function isKnown(): Promise<void> {
  const expected = cluster.nodes.map(({ options: { name, host, peerPort, redisPort, httpPort } }) => {
    return [name, ...[peerPort, redisPort, httpPort].map((port) => formatHostPort(host, port))].join(' ')
  })
  await until('all addresses to be known', async (saw) => {
    const views = await Promise.all(cluster.nodes.map((node) => node.status()))
    const known = views.map(({ peers }) =>
      peers
        .map((peer) =>
          [peer.member.name, peer.member.peerAddress, peer.redisAddress, peer.httpAddress].join(' '),
        )
        .sort(),
    )
    saw(known)
    return known.every((view) => view.join() === expected.join())
  })
}

async function isWritable(key: string): Promise<void> {
  for (const node of cluster.nodes) {
    assert.equal(replyText(await node.command('SET', `${key}-${node.name}`, 'x')), 'OK')
  }
}

test('one member comes back at another address; the others were told nothing', async () => {
  await move({ n2: '127.0.0.22' })
  await isKnown()
  await isWritable('one')
  const { output } = cluster.node(0)
  assert.match(output, /n2 does not respond at 127\.0\.0\.12:\d+ but was found at 127\.0\.0\.22:/)
})

test('each member comes back at the address that another had', async () => {
  await move({ n1: '127.0.0.22', n2: '127.0.0.13', n3: '127.0.0.11' })
  await isKnown()
  await isWritable('turned')
})

test('all members come back over IPv6 at once, and tell clients addresses that these can use', async () => {
  await move({ n1: '::1', n2: '::1', n3: '::1' })
  await isKnown()
  const leader = await cluster.leader()
  const [follower] = cluster.others(leader) as [NodeProcess]
  const info = replyText(await follower.command('INFO', 'replication')) ?? ''
  assert.ok(info.includes(`master_host:::1\r\nmaster_port:${leader.options.redisPort}\r\n`), info)
  const { redisPort, httpPort } = follower.options
  const write = { host: '::1', method: 'PUT', body: { value: 'eA==' } }
  // A node that was leader recently executes the write instead of redirecting.
  const redirect = await until('a redirect', async () => {
    const answer = await httpRequest(httpPort, '/kv/a2V5', write)
    return answer.status === 307 ? answer.headers.location : null
  })
  assert.equal(redirect, `http://[::1]:${leader.options.httpPort}/kv/a2V5`)

  const env = { KVORUM_HOST: '::1', KVORUM_HTTP_PORT: `${httpPort}`, KVORUM_REDIS_PORT: `${redisPort}` }
  const health = await runCli(['health'], { cwd: cluster.folder, env })
  assert.deepEqual([health.status, health.stderr], [0, ''])
  const list = await runCli(['node', 'list'], { cwd: cluster.folder, env })
  assert.ok(list.stdout.includes(`[::1]:${leader.options.peerPort}`), list.stdout + list.stderr)
})

test('without a leader node list says so, and who cannot be reached', async () => {
  const [n1, n2, n3] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess]
  await Promise.all([n2.kill(), n3.kill()])
  const env = { KVORUM_URL: `redis://${formatHostPort(n1.options.host, n1.options.redisPort)}` }
  const seen = await until('no leader', async (saw) => {
    const list = await runCli(['node', 'list'], { cwd: cluster.folder, env })
    saw(list)
    return list.stderr.startsWith('no leader: ') ? list : null
  })
  assert.match(seen.stdout, /n1 +follower +up .*\nn2 +follower +down .*\nn3 +follower +down /)
  assert.match(seen.stderr, /no leader is known/)
  await until('a line that says what to do', () =>
    Promise.resolve(
      /n2 does not respond at \[::1\]:\d+\. Start it if it is down\. If member addresses have changed/.test(
        n1.output,
      ),
    ),
  )
})
