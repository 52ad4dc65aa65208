/** Tests of EXPORT USER DATA on simulated nodes. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unzipSync } from 'fflate'
import { parquetReadObjects } from 'hyparquet'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { exportFilesIn, STORAGE } from '../../testing/node-sim/export-files.ts'
import type { SmallClusterOptions } from '../../testing/node-sim/small-cluster.ts'
import { FileCluster } from '../../testing/queries/file-cluster.ts'
import { ARCHIVES_FOLDER } from '../paths.ts'

const PASSWORD = "WITH PASSWORD 'a long password'"
const ONE_NODE: SmallClusterOptions = { names: ['n1'] }

class ExportCluster extends FileCluster {
  /** Ann has more notes than fit into one file, and is logged in. */
  static withNotes(options: SmallClusterOptions = {}): ExportCluster {
    const cluster = new ExportCluster(options)
    cluster.rows(`CREATE USER TABLE notes (id INT PRIMARY KEY, text TEXT, scan FILE);
      CREATE TABLE common (id INT PRIMARY KEY); INSERT INTO common VALUES (1);
      CREATE USER ann ${PASSWORD}; CREATE USER bob ${PASSWORD}`)
    cluster.logIn('bob')
    cluster.send(`INSERT INTO notes VALUES (1, 'of bob', FILE("b"))`, { b: 'secret' })
    cluster.logIn('ann')
    cluster.rows(
      `INSERT INTO notes (id, text) VALUES ${Array.from({ length: 20 }, (_, i) => `(${i}, 'of ann')`)}`,
    )
    return cluster
  }

  start(): string {
    const [result] = this.answer('EXPORT USER DATA').results
    const message = result?.kind === 'done' ? result.message : ''
    return must(/^User data export started\. Job ID: (UE-[0-9a-f]{12})$/.exec(message)?.[1], message)
  }

  /** Waits for the newest export, and returns its status, message and URL. */
  outcome(): unknown[] {
    this.nodes.until(
      'the export to end',
      () => this.gateway.node?.engine.tables.maintenance.tasks('user_export').length === 0,
    )
    const [, status, , message, url] = this.rows('SHOW EXPORT')[0] ?? []
    return [status, message, url]
  }

  unzip(user: string, id: string): Record<string, Uint8Array> {
    return unzipSync(Buffer.from(this.read(this.openExport(user, id)), 'latin1'))
  }

  untilArchives(count: number): void {
    this.nodes.until(`${count} archive(s) on each node`, () =>
      this.nodes.machines.every((machine) => exportFilesIn(machine, ARCHIVES_FOLDER).length === count),
    )
  }
}

test("an archive has the caller's live rows and files as of the export, at every node", async () => {
  const cluster = ExportCluster.withNotes()
  const scan = 'x'.repeat(300_000)
  cluster.send('UPDATE notes SET scan = FILE("../..\\a") WHERE id < 2', { '../..\\a': scan })
  cluster.rows('DELETE FROM notes WHERE id = 19')
  const file = cluster.ref('SELECT scan FROM notes WHERE id = 0')
  const id = cluster.start()
  const summary = 'Exported 19 row(s) of 1 table(s), and 1 uploaded file(s)'
  assert.deepEqual(cluster.outcome(), ['completed', summary, `/v1/exports/ann/${id}`])
  cluster.rows('DELETE FROM notes')
  for (const machine of cluster.nodes.machines) {
    cluster.gateway = machine
    cluster.logIn('ann')
    const entries = cluster.unzip('ann', id)
    const names = ['batch-0.parquet', 'batch-1.parquet', `files/${file.id}-_.__._a.txt`]
    assert.deepEqual(
      Object.keys(entries),
      names.map((name) => `default/notes/${name}`),
    )
    const [first, second, uploaded] = Object.values(entries).map((bytes) => new Uint8Array(bytes).buffer)
    const rows = await Promise.all(
      [first, second].map((one) => parquetReadObjects({ file: must(one, 'file') })),
    )
    const ids = rows.flat().map((row) => (row.text === 'of ann' ? row.id : -1))
    assert.deepEqual(
      ids.sort((a, b) => a - b),
      [...Array(19).keys()],
    )
    assert.equal(Buffer.from(must(uploaded, 'file')).toString(), scan)
  }
})

test('entries are private Unix files, so that unzip keeps their UTF-8 names', () => {
  const cluster = ExportCluster.withNotes(ONE_NODE)
  const id = cluster.start()
  cluster.outcome()
  const archive = Buffer.from(cluster.read(cluster.openExport('ann', id)), 'latin1')
  const entry = archive.subarray(archive.lastIndexOf('PK\x01\x02'))
  assert.deepEqual([entry[5], entry.readUInt16LE(40)], [3, 0o100600])
})

test('only its user can list or download an export, and it goes with that user', () => {
  const cluster = ExportCluster.withNotes()
  const id = cluster.start()
  cluster.outcome()
  assert.equal(cluster.openExport('ann', id.replace('UE', 'FL')), 'EXPORT_NOT_FOUND')
  for (const name of ['bob', 'root']) {
    cluster.logIn(name === 'root' ? '' : name)
    assert.deepEqual(cluster.rows('SHOW EXPORT'), [])
    assert.deepEqual(
      [cluster.openExport('ann', id), cluster.openExport(name, id)],
      ['FOREIGN_EXPORT', 'EXPORT_NOT_FOUND'],
    )
  }
  assert.equal(cluster.send("EXECUTE AS USER 'ann' (EXPORT USER DATA)"), 'NOT_SUPPORTED')
  cluster.rows(`DROP USER ann; CREATE USER ann ${PASSWORD}`)
  cluster.logIn('ann')
  assert.deepEqual([cluster.rows('SHOW EXPORT'), cluster.openExport('ann', id)], [[], 'EXPORT_NOT_FOUND'])
  const empty = cluster.start()
  cluster.outcome()
  assert.deepEqual(Object.keys(cluster.unzip('ann', empty)), [])
  cluster.untilArchives(2)
  cluster.logIn('')
  cluster.rows('DROP USER ann PURGE')
  cluster.untilArchives(0)
})

test('an export survives the death of the leader while it runs, and a restart of all nodes', () => {
  const cluster = ExportCluster.withNotes()
  const { leader } = cluster.nodes
  const id = cluster.start()
  cluster.nodes.until('the first attempt', () => exportFilesIn(leader, ARCHIVES_FOLDER).length > 0)
  leader.kill()
  assert.equal(cluster.outcome()[0], 'completed')
  const entries = cluster.unzip('ann', id)
  for (const machine of cluster.nodes.machines) if (machine !== leader) machine.kill()
  cluster.nodes.startAll()
  cluster.gateway = leader
  cluster.logIn('ann')
  assert.deepEqual(cluster.unzip('ann', id), entries)
  cluster.untilArchives(1)
})

test('a damaged copy is fetched again before it is served', () => {
  const cluster = ExportCluster.withNotes()
  const id = cluster.start()
  cluster.outcome()
  cluster.untilArchives(1)
  const [name] = exportFilesIn(cluster.gateway, ARCHIVES_FOLDER)
  const file = cluster.gateway.sim.disk.jobDisk().open(`${STORAGE}${ARCHIVES_FOLDER}/${name}`, 'write')
  const intact = file.read(0, file.size()).toString('latin1')
  file.write(100, Buffer.from('damage'))
  file.close()
  assert.equal(cluster.read(cluster.openExport('ann', id)), intact)
})

test('a user keeps one archive and a few jobs, which expire', (context) => {
  const cluster = ExportCluster.withNotes(ONE_NODE)
  const ids = Array.from({ length: limits.userExports }, () => {
    const id = cluster.start()
    cluster.outcome()
    return id
  })
  assert.equal(cluster.send('EXPORT USER DATA'), 'TOO_MANY_EXPORTS')
  assert.deepEqual(cluster.rows('SHOW EXPORT')[1]?.slice(3), [`Replaced by ${ids.at(-1)}`, ''])
  assert.equal(cluster.openExport('ann', ids[0] as string), 'EXPORT_NOT_FOUND')
  cluster.untilArchives(1)
  const before = { ...limits }
  context.after(() => Object.assign(limits, before))
  Object.assign(limits, { userExportMs: 1_000 })
  cluster.untilArchives(0)
  assert.deepEqual(cluster.rows('SHOW EXPORT'), [])
  for (const limit of ['userExportBytes', 'clusterExportBytes', 'userExportEntries']) {
    Object.assign(limits, before, { [limit]: 1 })
    cluster.start()
    assert.match(cluster.outcome().join(), new RegExp(`^failed,.*limit ${limit}.*,$`))
    cluster.untilArchives(0)
  }
})

test('when space runs out, a small export evicts a large one, and never the reverse', (context) => {
  const cluster = ExportCluster.withNotes(ONE_NODE)
  const before = { ...limits }
  context.after(() => Object.assign(limits, before))
  const large = cluster.start()
  cluster.outcome()
  Object.assign(limits, { clusterExportBytes: cluster.read(cluster.openExport('ann', large)).length })
  cluster.logIn('bob')
  const small = cluster.start()
  assert.equal(cluster.outcome()[0], 'completed')
  cluster.untilArchives(1)
  cluster.logIn('ann')
  assert.match(cluster.outcome().join(), /^completed,Removed early .*,$/)
  cluster.start()
  assert.match(cluster.outcome().join(), /^failed,.*limit clusterExportBytes/)
  cluster.logIn('bob')
  assert.equal(Object.keys(cluster.unzip('bob', small)).length, 2)
})

test('jobs without an archive do not keep other users from exporting', (context) => {
  const cluster = ExportCluster.withNotes(ONE_NODE)
  const before = { ...limits }
  context.after(() => Object.assign(limits, before))
  Object.assign(limits, { clusterExports: 2 })
  for (const user of ['ann', 'ann', 'bob']) {
    cluster.logIn(user)
    cluster.start()
    assert.equal(cluster.outcome()[0], 'completed')
  }
  cluster.untilArchives(2)
  cluster.logIn('')
  assert.equal(cluster.send('EXPORT USER DATA'), 'TOO_MANY_EXPORTS')
})

test('a notice tells PostgreSQL clients the id of a job', () => {
  const cluster = new ExportCluster(ONE_NODE)
  cluster.rows('CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)')
  for (const text of ['EXPORT USER DATA', "BACKUP DATABASE TO 'a'", 'FLUSH TABLE t', 'STORAGE COMPACT ALL']) {
    const [result] = cluster.answer(text).results
    assert.match(result?.kind === 'done' ? `${result.notice?.message}` : '', /Job IDs?: \[?[A-Z]{2}-/, text)
  }
})
