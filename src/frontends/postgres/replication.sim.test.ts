/** Replication streams in a cluster whose leader dies, or whose streaming node falls behind (D5, D7). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { MANY_SNAPSHOTS } from '../../testing/node-sim/params.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { StreamDecoder, startReplication, statusUpdate } from '../../testing/postgres/replication.ts'
import { SimWireClient } from '../../testing/postgres/sim-wire-client.ts'

/** A follower streams a slot. */
class StreamingCluster {
  readonly cluster = new SmallCluster({ params: MANY_SNAPSHOTS })
  readonly machine = this.cluster.follower
  readonly client = new SimWireClient(this.cluster, this.machine, ROOT, undefined, true)
  readonly decoder = new StreamDecoder()
  readonly #ids: number[] = []
  #inserted = 0

  constructor() {
    this.client.run('CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION everything FOR TABLE t')
    this.client.run('CREATE_REPLICATION_SLOT s LOGICAL pgoutput NOEXPORT_SNAPSHOT')
    this.client.send(startReplication('s'))
  }

  get confirmed(): number {
    return must(this.cluster.leader.node?.group.state.replication.slot('s'), 'slot').confirmed
  }

  insert(count: number): void {
    const writer = new SimWireClient(this.cluster, this.cluster.leader)
    while (count-- > 0) writer.run(`INSERT INTO t VALUES (${this.#inserted++}, repeat('x', 2000))`)
  }

  /** Each row must arrive once, and in order. */
  receiveAll(): void {
    this.cluster.until('all rows have arrived', () => {
      for (const message of this.client.takeMessages()) {
        const text = this.decoder.decode(message) ?? ''
        assert.doesNotMatch(text, /^E/)
        if (text.startsWith('I')) this.#ids.push(Number(/\d+/.exec(text)))
      }
      return this.#ids.length >= this.#inserted
    })
    assert.deepEqual(this.#ids, [...Array(this.#inserted).keys()])
  }
}

test('D5: a stream and its confirmation survive the death of the leader', () => {
  const streaming = new StreamingCluster()
  const { cluster, client, decoder } = streaming
  streaming.insert(3)
  streaming.receiveAll()
  cluster.leader.kill()
  client.send(statusUpdate(decoder.position))
  cluster.startAll()
  cluster.until('the position is stored', () => streaming.confirmed === decoder.position)
  streaming.insert(3)
  streaming.receiveAll()
})

test('D5: a stream survives a Raft snapshot', () => {
  const streaming = new StreamingCluster()
  const { cluster, machine } = streaming
  streaming.insert(3)
  streaming.receiveAll()
  cluster.network.isolate(machine.name)
  streaming.insert(60)
  cluster.pass(2_000)
  cluster.network.resetConnections(machine.name, cluster.leader.name)
  cluster.network.heal()
  streaming.receiveAll()
  assert.ok(cluster.notes.some((note) => note.includes('snapshot_installed')))
})

test('D7: confirmations are stored at most once a second', () => {
  const streaming = new StreamingCluster()
  const { cluster, client, decoder } = streaming
  const stored = new Set([streaming.confirmed])
  const beganMs = streaming.machine.nowMs()
  for (let round = 0; round < 30; round++) {
    streaming.insert(1)
    streaming.receiveAll()
    client.send(statusUpdate(decoder.position))
    cluster.pass(100)
    stored.add(streaming.confirmed)
  }
  const seconds = (streaming.machine.nowMs() - beganMs) / 1000
  assert.ok(stored.size >= 4 && stored.size <= seconds + 3, `${stored.size} positions in ${seconds} s`)
  cluster.until('the last is stored', () => streaming.confirmed === decoder.position)
})
