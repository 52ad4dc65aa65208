/**
 * Tests of R8 on real nodes whose data directory is shared with another container (here a namespace) or partly lost.
 */
import assert from 'node:assert/strict'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { extendedTest } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { hasNamespaces, VirtualHosts } from '../processes/network-namespaces.ts'
import { NodeProcess } from '../processes/node-process.ts'
import { asSecondProcess, asThirdProcess, inContainer } from '../processes/pid-namespaces.ts'

const skip = !(await hasNamespaces())
const flags = { insecure: 'true' }
let hosts: VirtualHosts

async function textOf(node: NodeProcess, key: string): Promise<string | null> {
  return replyText(await node.command('GET', key))
}

before(async () => {
  if (!skip) hosts = await VirtualHosts.open(2)
})
after(async () => {
  if (!skip) await hosts.close()
})

/** Starts a node that must exit by itself. */
async function refused(node: NodeProcess): Promise<void> {
  node.start()
  const isUp = node.ready().then(
    () => true,
    () => false,
  )
  assert.ok(!(await isUp), `${node.name} started`)
  assert.equal(await node.exited(), 1)
}

extendedTest('two containers with the same process id do not get one data folder', { skip }, async () => {
  const containers = hosts.all.map(inContainer)
  await withCluster({ size: 1, hosts: containers, flags }, async (cluster) => {
    const first = cluster.node(0)
    await first.command('SET', 'a', '1')
    const second = new NodeProcess({ ...first.options, ...containers[1] })
    cluster.nodes.push(second)
    await refused(second)
    const { data } = first.options
    assert.match(
      second.output,
      new RegExp(`data directory ${data} is in use by process 1 on \\S+; stop that node`),
    )
    await first.command('SET', 'b', '2')
    await first.kill()
    await second.restart()
    assert.deepEqual([await textOf(second, 'a'), await textOf(second, 'b')], ['1', '2'])
  })
})

test('a process that got the id of a killed node does not keep its folder', { skip }, async () => {
  const [host] = hosts.all.map(asSecondProcess)
  const [next] = hosts.all.map(asThirdProcess)
  assert.ok(host !== undefined && next !== undefined)
  await withCluster({ size: 1, hosts: [host], flags }, async (cluster) => {
    const first = cluster.node(0)
    await first.command('SET', 'a', '1')
    assert.match(first.output, /"pid":2\b/)
    await first.kill()
    const second = new NodeProcess({ ...first.options, ...next })
    cluster.nodes.push(second)
    await second.restart()
    assert.equal(await textOf(second, 'a'), '1')
  })
})

/** Moves a node's whole log away, including prepared segments. The returned function puts it back. */
async function loseLog({ options }: NodeProcess): Promise<() => Promise<void>> {
  const log = join(options.data, 'log')
  const away = join(options.data, '..', 'away')
  await rename(log, away)
  return async () => {
    await rm(log, { recursive: true, force: true })
    await rename(away, log)
  }
}

extendedTest('a member that lost its log does not vote away what it had acknowledged', async () => {
  await withCluster({ size: 3 }, async (cluster) => {
    const [n1, n2, n3] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    await n1.command('SET', 'before', '1')
    await cluster.settled()
    await n3.kill()
    await n1.command('SET', 'acknowledged', '1')
    await n1.kill()
    await n2.kill()
    await loseLog(n2)
    n3.start()
    await refused(n2)
    assert.match(n2.output, /INCOMPLETE: part of the data directory is missing: \S+\/log: /)
    assert.match(n2.output, /kvorum node replace n2 n2 127\.0\.0\.1:\d+/)
    n1.start()
    await cluster.ready([n1, n3])
    assert.equal(await textOf(n3, 'acknowledged'), '1')
  })
})

test('a single node that lost its log does not begin anew by itself', async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    const node = cluster.node(0)
    assert.match(node.output, /data_directory_created/)
    await node.command('SET', 'a', '1')
    await node.kill()
    const putBack = await loseLog(node)
    for (let i = 0; i < 2; i++) await refused(node)
    assert.match(
      node.output,
      /A single-node cluster can instead start over in an empty directory, without its data/,
    )
    await putBack()
    await node.restart()
    assert.equal(await textOf(node, 'a'), '1')
  })
})
