/** Tests of flushes on simulated nodes that crash at any step. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { TableJob } from '../engine/tables/maintenance/definitions.ts'
import { must } from '../lib/assert.ts'
import type { Value } from '../sql/types/value.ts'
import {
  exportedRows,
  exportFileBytes,
  exportFilesIn,
  settleFlushes,
} from '../testing/node-sim/export-files.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { runSql } from '../testing/node-sim/sql-client.ts'

const TABLE = 'app/items'

function filesOf(machine: Machine, folder = TABLE): string[] {
  return exportFilesIn(machine, folder)
}

function bytesOf(machine: Machine, name: string): Buffer {
  return exportFileBytes(machine, `${TABLE}/${name}`)
}

const rowsInFiles = (machine: Machine) => exportedRows(machine, TABLE, 'name')

class Flushing {
  readonly cluster: SmallCluster

  constructor(seed: number) {
    this.cluster = new SmallCluster({ seed })
    this.run('CREATE NAMESPACE app')
    this.run("CREATE TABLE items (id BIGINT PRIMARY KEY, name TEXT) WITH (FLUSH_POLICY = 'interval:86399')")
  }

  run(text: string, machine = this.cluster.follower): readonly Value[][] | string {
    return runSql(this.cluster, machine, text)
  }

  insert(from: number, count: number): void {
    const rows = Array.from({ length: count }, (_, i) => `(${from + i}, 'row ${from + i}')`)
    this.run(`INSERT INTO items (id, name) VALUES ${rows.join(', ')}`)
  }

  get rows(): [number, string][] {
    return this.run('SELECT id, name FROM items ORDER BY id') as [number, string][]
  }

  get lastJob(): TableJob {
    const { engine } = must(this.cluster.leader.node, 'node')
    return must(engine.tables.maintenance.jobs.at(-1) ?? null, 'job')
  }

  /** Waits until no job is running and every node has the same files. */
  settle(): void {
    settleFlushes(this.cluster, stateOf)
    assert.notEqual(stateOf(must(this.cluster.machines[0], 'machine')), '')
  }
}

/** A machine's files in the directory, or the machine's name if they do not match its manifest. */
function stateOf(machine: Machine): string {
  const files = filesOf(machine)
  if (!files.includes('manifest.json')) return machine.name
  const manifest = bytesOf(machine, 'manifest.json').toString()
  const { segments, last_sequence_number } = JSON.parse(manifest)
  const isWhole = last_sequence_number === machine.node?.engine.tables.maintenance.directory(TABLE)?.seq
  return isWhole && files.length === segments.length + 1 ? `${files.join()} ${manifest}` : machine.name
}

describe('a flush', () => {
  test('brings what has changed to every node, once', async () => {
    const flushing = new Flushing(11)
    flushing.insert(1, 40)
    const started = flushing.run('STORAGE FLUSH TABLE items') as string
    assert.match(started, /^Storage flush started for table 'app\.items'\. Job ID: FL-[0-9a-f]{12}$/)
    flushing.settle()
    for (const machine of flushing.cluster.machines)
      assert.deepEqual(await rowsInFiles(machine), flushing.rows)
    const before = filesOf(flushing.cluster.leader)
    const skipped = "Storage flush skipped: no pending writes for table 'app.items'"
    assert.equal(flushing.run('FLUSH TABLE app.items'), skipped)
    flushing.run("DELETE FROM items WHERE id = 7; UPDATE items SET name = 'new' WHERE id = 8")
    assert.match(
      flushing.run('FLUSH ALL TABLES IN app') as string,
      /^Flush started for 1 table\(s\) in namespace 'app'\./,
    )
    flushing.settle()
    assert.equal(flushing.run('STORAGE FLUSH ALL'), 'Storage flush skipped: no pending writes')
    assert.equal(filesOf(flushing.cluster.leader).length, before.length + 1)
    for (const machine of flushing.cluster.machines)
      assert.deepEqual(await rowsInFiles(machine), flushing.rows)
  })

  test('Q17: whoever dies at whatever step, files and rows are right afterwards', async () => {
    for (let at = 0; at < 16; at++) {
      const flushing = new Flushing(100 + at)
      const { cluster } = flushing
      flushing.insert(1, 40)
      flushing.run('FLUSH TABLE items')
      if (at % 3 === 0) flushing.settle()
      // Makes the flush that the crash interrupts a full rewrite.
      for (let i = 0; i < 3 && at % 3 === 0; i++) {
        flushing.run(`UPDATE items SET name = 'version ${i}' WHERE id > 0; FLUSH TABLE items`)
        flushing.settle()
      }
      flushing.run('DELETE FROM items WHERE id < 5')
      flushing.insert(100, 30)
      const rows = flushing.rows
      flushing.run('FLUSH TABLE items')
      cluster.pass(1 + at * 6)
      const victim = at % 4 === 3 ? cluster.follower : cluster.leader
      if (at % 2 === 0) victim.kill()
      else victim.crash()
      cluster.pass(at % 5 === 0 ? 2_000 : 1)
      cluster.startAll()
      flushing.settle()
      assert.deepEqual(flushing.rows, rows)
      flushing.run('FLUSH TABLE items')
      flushing.settle()
      for (const machine of cluster.machines) assert.deepEqual(await rowsInFiles(machine), rows, `step ${at}`)
    }
  })

  test('ends with its reason on a full or broken disk, and harms nothing else', async () => {
    for (const [operation, code] of [
      ['write', 'ENOSPC'],
      ['sync', 'EIO'],
      ['rename', 'EIO'],
      ['read', 'EIO'],
    ] as const) {
      const flushing = new Flushing(31)
      flushing.insert(1, 40)
      const { leader } = flushing.cluster
      leader.sim.disk.faults.failNext({ operation, code, path: 'batch-1.parquet' })
      flushing.run('FLUSH TABLE items')
      flushing.settle()
      const { state, message } = flushing.lastJob
      assert.equal(state, 'failed')
      assert.match(message, new RegExp(`^${code}`))
      const { rows } = flushing
      assert.equal(rows.length, 40)
      assert.equal(flushing.cluster.leader, leader)
      flushing.run('FLUSH TABLE items')
      flushing.settle()
      for (const machine of flushing.cluster.machines) assert.deepEqual(await rowsInFiles(machine), rows)
    }
  })

  test('brings files later to a node that could not take them', async () => {
    const flushing = new Flushing(32)
    const { follower, machines } = flushing.cluster
    flushing.insert(1, 40)
    follower.sim.disk.faults.failNext({ operation: 'write', code: 'EIO', path: '.parquet', count: 3 })
    flushing.run('FLUSH TABLE items', follower)
    flushing.settle()
    for (const machine of machines) assert.deepEqual(await rowsInFiles(machine), flushing.rows)
  })

  test('is killed by KILL JOB, and leaves nothing behind', () => {
    const flushing = new Flushing(33)
    flushing.insert(1, 40)
    const [id = ''] = /FL-\w+/.exec(flushing.run('FLUSH TABLE items') as string) ?? []
    assert.equal(flushing.run(`KILL JOB '${id}'`), `Job ${id} killed: cancelled`)
    assert.throws(() => flushing.run(`KILL JOB '${id}'`), { code: 'JOB_OVER' })
    assert.throws(() => flushing.run("KILL JOB 'FL-1'"), { code: 'JOB_NOT_FOUND' })
    flushing.cluster.pass(1_000)
    assert.equal(flushing.lastJob.state, 'cancelled')
    flushing.run('FLUSH TABLE items')
    flushing.settle()
  })

  test('is begun by the policy of the table', () => {
    const flushing = new Flushing(34)
    flushing.run("CREATE TABLE few (id BIGINT PRIMARY KEY) WITH (FLUSH_POLICY = 'rows:5')")
    flushing.run("CREATE TABLE late (id BIGINT PRIMARY KEY) WITH (FLUSH_POLICY = 'interval:3')")
    flushing.run('INSERT INTO few (id) VALUES (1), (2), (3), (4); INSERT INTO late (id) VALUES (1)')
    const { leader } = flushing.cluster
    flushing.cluster.pass(1_500)
    assert.deepEqual([filesOf(leader, 'app/few'), filesOf(leader, 'app/late')], [[], []])
    flushing.run('INSERT INTO few (id) VALUES (5)')
    flushing.cluster.until('both files', () =>
      ['app/few', 'app/late'].every((folder) => filesOf(leader, folder).includes('batch-0.parquet')),
    )
  })
})

test('what is written while a table is flushed is in its files or in the next ones', async () => {
  const flushing = new Flushing(37)
  flushing.insert(0, 60)
  for (let i = 0; i < 40; i++) {
    if (i % 8 === 0) flushing.run('FLUSH TABLE items')
    flushing.run(`DELETE FROM items WHERE id = ${i * 3}`)
    flushing.run(`UPDATE items SET name = 'changed ${i}' WHERE id = ${i * 5}`)
    flushing.insert(i * 3, 1)
    flushing.insert(1_000 + i, 1)
  }
  flushing.settle()
  flushing.run('FLUSH TABLE items')
  flushing.settle()
  for (const machine of flushing.cluster.machines) assert.deepEqual(await rowsInFiles(machine), flushing.rows)
})

test('rows that come under a flush are in files when the job of the next FLUSH is completed', async () => {
  const flushing = new Flushing(41)
  const flush = (): string =>
    /FL-\w+/.exec(flushing.run('FLUSH TABLE items', flushing.cluster.leader) as string)?.[0] ?? ''
  flushing.insert(1, 2)
  const first = flush()
  flushing.cluster.until('the flush to be under way', () => flushing.lastJob.state === 'running')
  flushing.insert(3, 1)
  const second = flush()
  assert.notEqual(second, first)
  const seen = (): string => {
    const select = `SELECT status FROM system.jobs WHERE job_id = '${second}'`
    return String((flushing.run(select, flushing.cluster.leader) as Value[][])[0]?.[0])
  }
  flushing.cluster.until('the first job to be over', () => flushing.lastJob.state !== 'queued')
  while (seen() !== 'completed') flushing.cluster.pass(1)
  const state = 'SELECT sync_state FROM system.manifest'
  assert.deepEqual(flushing.run(state, flushing.cluster.leader), [['in_sync']])
  assert.deepEqual(await rowsInFiles(flushing.cluster.leader), flushing.rows)
})

test('files that hold little of what lives, or are many, are written anew as few', async () => {
  const flushing = new Flushing(38)
  flushing.insert(0, 20)
  let most = 0
  for (let i = 0; i < 40; i++) {
    flushing.run(`UPDATE items SET name = 'changed ${i}' WHERE id < 8`)
    flushing.run(`DELETE FROM items WHERE id = ${100 + i - 1}`)
    flushing.insert(100 + i, 1)
    flushing.run('FLUSH TABLE items')
    flushing.settle()
    most = Math.max(most, filesOf(flushing.cluster.leader).length)
    if (i % 5 === 4) {
      for (const machine of flushing.cluster.machines)
        assert.deepEqual(await rowsInFiles(machine), flushing.rows)
    }
  }
  assert.ok(most < 12, `${most} files`)
})

test('a policy rests after a flush that failed', () => {
  const flushing = new Flushing(36)
  const { leader } = flushing.cluster
  leader.sim.disk.faults.failNext({ operation: 'write', code: 'ENOSPC', path: '.parquet', count: 50 })
  flushing.run("CREATE TABLE few (id BIGINT PRIMARY KEY) WITH (FLUSH_POLICY = 'rows:1')")
  flushing.run('INSERT INTO few (id) VALUES (1)')
  flushing.cluster.pass(10_000)
  const states = must(leader.node, 'node').engine.tables.maintenance.jobs.map(({ state }) => state)
  assert.deepEqual(states, ['failed'])
  leader.sim.disk.faults.clear()
  flushing.cluster.pass(30_000)
  assert.equal(flushing.lastJob.state, 'completed')
})

describe('files of a table', () => {
  test('go with its rows, with it, and from a node that was away meanwhile', () => {
    const flushing = new Flushing(35)
    const { cluster } = flushing
    const { follower, machines } = cluster
    const flush = (): void => {
      flushing.run('FLUSH TABLE items', cluster.leader)
      flushing.settle()
    }
    flushing.insert(1, 20)
    flush()
    flushing.run('DELETE FROM items WHERE id > 0')
    flush()
    for (const machine of machines) assert.deepEqual(filesOf(machine), ['manifest.json'])
    flushing.insert(1, 20)
    flush()
    follower.kill()
    flushing.run('DROP TABLE items', cluster.leader)
    cluster.until('the others to have no files', () =>
      machines.every((machine) => machine === follower || filesOf(machine).length === 0),
    )
    assert.notEqual(filesOf(follower).length, 0)
    cluster.startAll()
    cluster.until('the third to have none', () => filesOf(follower).length === 0)
    cluster.until('the job to say so', () => flushing.lastJob.state === 'completed')
    flushing.run('CREATE TABLE items (id BIGINT PRIMARY KEY, name TEXT)')
    flushing.insert(1, 3)
    flush()
    assert.deepEqual(filesOf(follower), ['batch-5.parquet', 'manifest.json'])
  })
})
