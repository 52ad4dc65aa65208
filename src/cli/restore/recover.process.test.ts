/** Tests of unsafe recovery after quorum loss, with real processes and the commands that an operator types. */

import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { test } from 'node:test'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { NO_REFUSALS, SMALL_STORAGE, withCluster } from '../../testing/processes/cluster.ts'
import { peerAddress, runKvorum, urlOf } from '../../testing/processes/kvorum.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { until } from '../../testing/processes/wait.ts'
import { KeyWriter } from '../../testing/processes/writer.ts'

/** Writes before the failure: more than one memtable holds. */
const WRITES = 3_000

test('two of three are lost under load: the third goes on with every write that was acknowledged there', () =>
  withCluster({ flags: { ...SMALL_STORAGE, ...NO_REFUSALS } }, async (cluster) => {
    const leader = await cluster.leader()
    const [survivor, other] = cluster.others(leader) as [NodeProcess, NodeProcess]
    const writer = new KeyWriter({ prefix: 'key', count: Number.POSITIVE_INFINITY, valueBytes: 200 })
    writer.start(await survivor.connect())
    await until('some writes', () => writer.acknowledged > WRITES)
    const { revision } = await survivor.status()
    await Promise.all(cluster.nodes.map((node) => node.kill()))
    await writer.done()

    const data = ['--data', survivor.options.data]
    const unsure = await runKvorum(['recover', ...data])
    assert.equal(unsure.status, 2, unsure.stderr)
    assert.match(
      unsure.stderr,
      /n\d is a voting member\. The cluster is \w+, and its other members are n\d and n\d\.(.|\n)*try: add --yes/,
    )
    const { status, stdout, stderr } = await runKvorum(['recover', ...data, '--yes'])
    assert.equal(status, 0, stderr)
    assert.match(stdout, /Recovered n\d as the new cluster \w+, with all data up to entry \d+/)
    // Restart with the old flags, including the list of three members.
    await survivor.restart()
    await writer.verify(survivor)
    const { host, httpPort } = survivor.options
    const resumed = await httpRequest(httpPort, `/v1/watch?after=${revision}`, { host })
    assert.deepEqual([resumed.status, resumed.json().code], [410, 'COMPACTED'], resumed.text)
    assert.match(survivor.output, /--cluster lists n\d, n\d, which are not members/)

    for (const node of [leader, other]) node.start()
    await until('the old members to be told', () =>
      /different cluster: /.test(survivor.output + other.output),
    )
    await cluster.leader([leader, other])
    const { peers, clusterId } = await survivor.status()
    assert.equal(peers.length, 1)
    assert.notEqual((await other.status()).clusterId, clusterId)

    for (const node of [leader, other]) {
      await node.kill()
      await rm(node.options.data, { recursive: true })
      node.start()
      const added = await runKvorum(['-u', urlOf(survivor), 'node', 'add', node.name, peerAddress(node)])
      assert.equal(added.status, 0, added.stderr)
      await node.ready()
      await writer.verify(node)
    }
  }))
