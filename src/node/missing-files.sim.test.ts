/** Tests of R8 and R10: startup names a missing part of the data directory, and never rejects a crashed node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import type { FoundGroup } from '../storage/wal/types.ts'
import { DATA_DIRECTORY, type Machine } from '../testing/node-sim/machine.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { missingPart } from './missing-files.ts'

/** A single node that was killed with some data, with its log either complete or partly compacted. */
class KilledNode {
  readonly cluster = new SmallCluster({ names: ['n1'] })
  readonly machine: Machine = must(this.cluster.machines[0], 'machine')

  constructor(life: 'young' | 'old') {
    const value = 'x'.repeat(1_000)
    for (let i = 0; !this.#isOf(life); i++) this.cluster.run(this.machine, ['set', `k${i % 20}`, value + i])
    this.cluster.run(this.machine, ['set', 'last', 'one'])
    this.cluster.pass(1_000)
    this.machine.kill()
  }

  #isOf(life: 'young' | 'old'): boolean {
    const { log, store } = must(this.machine.node, 'node').storage
    return (
      life === 'young' ||
      (log.group(0).firstIndex() > 1 && store.status().tables > 0 && log.status().segments > 3)
    )
  }

  /** The matching paths in the data directory, oldest first. */
  paths(pattern: RegExp): string[] {
    const { folders } = this.machine.sim.disk
    return folders
      .paths()
      .filter((path) => pattern.test(path))
      .sort()
  }

  /** Removes files. The returned function restores them. */
  lose(paths: readonly string[]): () => void {
    const { disk } = this.machine.sim
    assert.notEqual(paths.length, 0)
    const lost = paths.map((path) => ({ path, bytes: must(disk.peek(path), path) }))
    for (const path of paths) disk.folders.remove(path)
    return () => {
      for (const { path, bytes } of lost) {
        if (disk.folders.find(path) === null) disk.folders.create(path)
        disk.damage(path, 0, bytes)
      }
    }
  }

  /** The error message with which startup fails. */
  refusal(): string {
    let message = ''
    assert.throws(
      () => this.cluster.startAll(),
      (error: Error) => {
        message = error.message
        return true
      },
    )
    this.machine.kill()
    return message
  }

  last(): string {
    this.cluster.startAll()
    return this.cluster.run(this.machine, ['get', 'last'])
  }
}

const SEGMENTS = /\/log\/.*\.seg$/
const losses: readonly (readonly ['young' | 'old', string, (node: KilledNode) => string[], RegExp])[] = [
  ['young', 'the first segment', (node) => node.paths(SEGMENTS).slice(0, 1), /log-\d+\.seg|\/data\/log: /],
  ['young', 'the whole log', (node) => node.paths(SEGMENTS), /\/data\/log: this node is a cluster member/],
  ['young', 'the formation file', (node) => node.paths(/formation$/), /\/data\/formation: /],
  ['young', 'the identity', (node) => node.paths(/IDENTITY$/), /IDENTITY is missing/],
  ['old', 'the oldest segment', (node) => node.paths(SEGMENTS).slice(0, 1), /log-\d+\.seg|\/data\/log: /],
  ['old', 'the whole log', (node) => node.paths(SEGMENTS), /\/data\/log: /],
  ['old', 'the manifest', (node) => node.paths(/manifest$/), /\/data\/store\/manifest: the log starts at/],
  ['old', 'the whole store', (node) => node.paths(/\/store\//), /\/data\/store\/manifest: /],
]

for (const [life, part, choose, message] of losses)
  test(`a node with a ${life} log that lost ${part} is refused until it is back`, () => {
    const node = new KilledNode(life)
    const putBack = node.lose(choose(node))
    for (let i = 0; i < 2; i++) assert.match(node.refusal(), message)
    putBack()
    assert.match(node.last(), /one/)
  })

test('a lost store is made again from a log that holds everything', () => {
  const node = new KilledNode('young')
  node.machine.sim.disk.folders.makeFolder(`${DATA_DIRECTORY}/store`)
  assert.match(node.last(), /one/)
})

test('a node that loses power at any step of its first start is never refused', () => {
  for (let steps = 0; steps < 400; steps += 3) {
    const cluster = new SmallCluster({
      names: ['n1'],
      before: ([machine]) => {
        machine?.start()
        for (let i = 0; i < steps; i++) step(machine)
        machine?.crash()
      },
    })
    assert.match(cluster.run(must(cluster.machines[0], 'machine'), ['set', 'a', '1']), /OK/)
  }
})

function step(machine: Machine | undefined): void {
  machine?.sim.world.step()
}

test('what the parts say of each other', () => {
  const hardState = { term: 3, votedFor: 0, commitIndex: 0 }
  const whole: FoundGroup = {
    hasBegun: true,
    replica: null,
    hardState,
    install: null,
    firstIndex: 5,
    lastIndex: 9,
    lastTerm: 3,
  }
  const formation = { state: 'formed', clusterId: 'c', members: [] } as const
  const validate = (log: Partial<FoundGroup>, index: number, term = 3): string | null =>
    missingPart({ bootstrap: formation, stored: { index, term }, log: { ...whole, ...log } })
  assert.equal(validate({}, 4), null)
  assert.equal(validate({}, 9), null)
  assert.match(validate({}, 3) ?? '', /^store\/manifest: /)
  assert.match(validate({}, 10) ?? '', /^log: the log ends at entry 9/)
  assert.match(validate({}, 9, 4) ?? '', /^log: the log records term 3/)
  assert.match(validate({ lastTerm: 4 }, 9) ?? '', /^log: the log records term 3/)
  const install = { index: 4, term: 3, manifest: Buffer.alloc(0) }
  assert.equal(validate({ install }, 0, 0), null, 'an install is redone')
  const log = { ...whole, firstIndex: 1, lastIndex: 0, lastTerm: 0, hasBegun: false }
  const young = { ...log, hardState: { ...hardState, term: 0 } }
  const stored = { index: 0, term: 0 }
  assert.equal(missingPart({ bootstrap: null, stored, log: young }), null)
  assert.equal(missingPart({ bootstrap: { state: 'accepted', members: [] }, stored, log: young }), null)
  assert.match(
    missingPart({ bootstrap: null, stored, log: { ...log, hasBegun: true } }) ?? '',
    /^formation: /,
  )
})
