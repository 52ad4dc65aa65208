/**
 * Tests of uploads whose node dies at each step in turn. Afterwards the row has its whole file on every node, or there
 * is neither a row nor a chunk.
 */

import assert from 'node:assert/strict'
import type { FileReader } from '../../api/files.ts'
import type { RequestEffect, StatementError } from '../../api/sql.ts'
import { CHUNK_BYTES, FILES_RANGE } from '../../engine/files/file-records.ts'
import { must } from '../../lib/assert.ts'
import { parseFileRef } from '../../sql/types/file-ref.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { patternOf } from '../clients/multipart-form.ts'
import { extendedTest as test } from '../extended.ts'
import { orThrow } from '../or-throw.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'
import { runSql } from './sql-client.ts'

/** Longer than the TTL of a staged file and a pass of its GC. */
const CLEANUP_MS = 45_000

type Roles = (cluster: SmallCluster) => readonly [gateway: Machine, victim: Machine]

const ROLES: Readonly<Record<string, Roles>> = {
  'the gateway': ({ follower }) => [follower, follower],
  'the leader': ({ follower, leader }) => [follower, leader],
  'a gateway that leads': ({ leader }) => [leader, leader],
}

/** Large enough that the events of an upload are its own, rather than those of flushes and compactions. */
const PARAMS = {
  segmentBytes: 2 * CHUNK_BYTES,
  memtableBytes: 2 * CHUNK_BYTES,
  memtableLogBytes: 2 * CHUNK_BYTES,
}

/** Full chunks are slow to simulate, so a file that has one takes longer steps. */
const UPLOADS = [
  { size: 100, progress: ({ world }: SmallCluster) => world.eventCount },
  { size: CHUNK_BYTES + 100, progress: (_cluster: SmallCluster, victim: Machine) => entriesOf(victim) },
]

/** Grows when the node appends an entry to its log, and when it applies one. */
function entriesOf({ node }: Machine): number {
  const { lastIndex, appliedIndex } = must(node, 'node').status()
  return lastIndex + appliedIndex
}

/** Does what the HTTP route does. `done` is not called if the gateway dies. */
function upload(machine: Machine, id: number, content: Buffer, done: (effect: RequestEffect) => void): void {
  const node = must(machine.node, 'node')
  const staged = node.fileStore.upload()
  const end = (effect: RequestEffect): void => {
    staged.close()
    done(effect)
  }
  const insert = (): void => {
    const text = `INSERT INTO docs VALUES (${id}, FILE("a"))`
    const request = {
      text,
      parameters: [],
      namespace: 'app',
      idempotency: null,
      rows: () => ({ add: () => 0 }),
    }
    node.sql.run({ ...request, files: staged.files }, optionsOf(machine, node), ({ error, effect }) =>
      end(error === null ? 'applied' : effect),
    )
  }
  const writer = staged.add({ part: 'a', name: 'a.bin', mime: 'application/octet-stream' })
  writer.write(content, (error) =>
    error === null ? writer.end((last) => (last === null ? insert() : end('none'))) : end('none'),
  )
}

function contentOf(cluster: SmallCluster, machine: Machine, id: string): Buffer {
  const file = cluster.ask<FileReader | StatementError>(machine, (node, answer) =>
    node.fileStore.open({ namespace: 'app', table: 'docs', id }, optionsOf(machine, node), answer),
  )
  assert.ok('ref' in file, 'the row has no file')
  const offsets = [0, CHUNK_BYTES].filter((offset) => offset < file.ref.size)
  const chunks = offsets.map((offset) =>
    cluster.ask<unknown>(machine, (_node, answer) => file.read(offset, answer)),
  )
  return Buffer.concat(chunks as Buffer[])
}

function storedRecords(cluster: SmallCluster, machine: Machine): Row[] {
  return cluster.ask<Row[]>(machine, (node, answer) =>
    node.group.readRange(FILES_RANGE, 10_000, orThrow(answer)),
  )
}

for (const [who, rolesIn] of Object.entries(ROLES)) {
  test(`${who} dies at each step of an upload`, (t) => {
    const cluster = new SmallCluster({ params: PARAMS, seed: 12 })
    const { machines } = cluster
    const run = (text: string): readonly Value[][] =>
      runSql(cluster, cluster.leader, text) as readonly Value[][]
    run('CREATE NAMESPACE app; CREATE TABLE app.docs (id INT PRIMARY KEY, att FILE)')
    for (const { size, progress } of UPLOADS) {
      const outcomes = { stored: 0, lost: 0 }
      for (let step = 0, wasAnswered = false; !wasAnswered; step++) {
        const [gateway, victim] = rolesIn(cluster)
        const effects: RequestEffect[] = []
        const content = patternOf(size, step)
        const last = progress(cluster, victim) + step
        gateway.sim.process.schedule(0, 'upload', () =>
          upload(gateway, step, content, (effect) => effects.push(effect)),
        )
        cluster.until('the step', () => progress(cluster, victim) >= last || effects.length > 0)
        wasAnswered = effects.length > 0
        if (step % 2 === 0) victim.crash()
        else victim.kill()
        if (victim !== gateway) cluster.until('the answer', () => effects.length > 0)
        cluster.startAll()

        const [row] = run(`SELECT att FROM app.docs WHERE id = ${step}`)
        const [effect = 'unknown'] = effects
        if (effect !== 'unknown') assert.equal(row !== undefined, effect === 'applied', `step ${step}`)
        outcomes[row === undefined ? 'lost' : 'stored']++
        if (row === undefined) continue
        const { id } = parseFileRef(row[0] as string)
        for (const machine of machines) assert.ok(contentOf(cluster, machine, id).equals(content))
        run('DELETE FROM app.docs')
      }
      t.diagnostic(JSON.stringify(outcomes))
      // A gateway that survives sends its chunks and its statement to the next leader.
      assert.equal(outcomes.lost > 0, who !== 'the leader')
      assert.ok(outcomes.stored > 0)
    }
    cluster.pass(CLEANUP_MS)
    assert.deepEqual(run('SELECT id FROM app.docs'), [])
    for (const machine of machines) assert.equal(storedRecords(cluster, machine).length, 0, machine.name)
  })
}
