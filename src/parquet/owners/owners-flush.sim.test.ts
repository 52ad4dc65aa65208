/** Tests of the export of USER tables on simulated nodes, with crashes and obstructed directories. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parquetReadObjects } from 'hyparquet'
import type { TableJob } from '../../engine/tables/maintenance/definitions.ts'
import { must } from '../../lib/assert.ts'
import type { Value } from '../../sql/types/value.ts'
import {
  exportedRows,
  exportFileBytes,
  exportFilesIn,
  STORAGE,
  settleFlushes,
} from '../../testing/node-sim/export-files.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

const TABLE = 'app/notes'
const USERS = ['Ann', 'bob', 'carla', 'dave', 'eve', 'root', 'x/../y']

type Rows = readonly [number, string][]

class UserFiles {
  readonly cluster: SmallCluster

  constructor(seed: number, policy = 'interval:86399') {
    this.cluster = new SmallCluster({ seed })
    this.run('CREATE NAMESPACE app')
    this.run(`CREATE USER TABLE notes (id BIGINT PRIMARY KEY, text TEXT) WITH (FLUSH_POLICY = '${policy}')`)
  }

  run(text: string, machine = this.cluster.follower): readonly Value[][] | string {
    return runSql(this.cluster, machine, text)
  }

  runAs(user: string, text: string): readonly Value[][] | string {
    return this.run(user === 'root' ? text : `EXECUTE AS USER '${user}' (${text})`)
  }

  insert(user: string, from: number, count: number): void {
    const rows = Array.from({ length: count }, (_, i) => `(${from + i}, '${user} ${from + i}')`)
    this.runAs(user, `INSERT INTO notes (id, text) VALUES ${rows.join(', ')}`)
  }

  rowsOf(user: string): Rows {
    return this.runAs(user, 'SELECT id, text FROM notes ORDER BY id') as [number, string][]
  }

  flush(): void {
    this.run('STORAGE FLUSH TABLE notes')
    this.settle()
  }

  get jobs(): readonly TableJob[] {
    return must(this.cluster.leader.node, 'node').engine.tables.maintenance.jobs
  }

  /** Waits until no job is running and every node has reconciled its directories. */
  settle(): void {
    settleFlushes(this.cluster, stateOf)
  }

  async check(): Promise<void> {
    const expected = Object.fromEntries(USERS.map((user) => [user, this.rowsOf(user)]))
    for (const machine of this.cluster.machines) {
      const found = Object.fromEntries(
        await Promise.all(USERS.map(async (user) => [user, await rowsInFiles(machine, user)])),
      )
      assert.deepEqual(found, expected, machine.name)
    }
  }
}

function pathsOf(machine: Machine, folder = TABLE): string[] {
  return exportFilesIn(machine, folder)
}

function bytesOf(machine: Machine, path: string): Buffer {
  return exportFileBytes(machine, `${TABLE}/${path}`)
}

/** A machine's files and manifests, or the machine's name while a manifest does not match its files. */
function stateOf(machine: Machine): string {
  const paths = pathsOf(machine)
  const manifests = paths.filter((path) => path.endsWith('manifest.json'))
  const texts = manifests.map((path) => bytesOf(machine, path).toString())
  const files = texts.reduce((sum, text) => sum + JSON.parse(text).segments.length, 0)
  return files + manifests.length === paths.length ? `${paths.join()} ${texts.join()}` : machine.name
}

function folderOf(user: string): string {
  return { Ann: '%41nn', 'x/../y': 'x%2F%2E%2E%2Fy' }[user] ?? user
}

/** A user's rows as external readers see them. */
async function rowsInFiles(machine: Machine, user: string): Promise<Rows> {
  const folder = folderOf(user)
  if (!pathsOf(machine).includes(`${folder}/manifest.json`)) return []
  const manifest = JSON.parse(bytesOf(machine, `${folder}/manifest.json`).toString())
  assert.equal(manifest.user_id, user)
  return exportedRows(machine, `${TABLE}/${folder}`, 'text')
}

describe('a flush of a USER table', () => {
  test('gives each owner a folder with his rows alone, and writes what has changed', async () => {
    const files = new UserFiles(51)
    for (const [i, user] of USERS.entries()) files.insert(user, 1, 1 + i * 6)
    files.flush()
    await files.check()
    assert.equal(files.jobs.at(-1)?.state, 'completed')
    const skipped = "Storage flush skipped: no pending writes for table 'app.notes'"
    assert.equal(files.run('STORAGE FLUSH TABLE notes'), skipped)
    const before = pathsOf(files.cluster.leader).length
    files.runAs('bob', "UPDATE notes SET text = 'new' WHERE id = 2")
    files.runAs('bob', 'DELETE FROM notes WHERE id = 3')
    files.flush()
    assert.equal(pathsOf(files.cluster.leader).length, before + 1)
    await files.check()
  })

  test('Q17: whoever dies at whatever step, files and rows are right afterwards', async () => {
    for (let at = 0; at < 10; at++) {
      const files = new UserFiles(200 + at)
      const { cluster } = files
      for (const user of USERS) files.insert(user, 1, 5 + (at % 3) * 10)
      if (at % 2 === 0) {
        files.flush()
        for (const user of USERS) files.runAs(user, 'DELETE FROM notes WHERE id < 3')
        if (at % 4 === 0) files.run('ALTER TABLE notes ADD COLUMN n INT DEFAULT 5')
      }
      for (const user of USERS) files.insert(user, 100, 3)
      files.run('STORAGE FLUSH TABLE notes')
      cluster.pass(1 + at * 12)
      const victim = at % 4 === 3 ? cluster.follower : cluster.leader
      if (at % 3 === 0) victim.kill()
      else victim.crash()
      cluster.pass(at % 5 === 0 ? 2_000 : 1)
      cluster.startAll()
      files.settle()
      files.flush()
      await files.check()
    }
  })

  test('goes on behind an owner whose folder is in trouble, and says that he is missing', async () => {
    const files = new UserFiles(52)
    const { leader } = files.cluster
    for (const user of USERS) files.insert(user, 1, 4)
    leader.sim.disk.faults.failNext({ operation: 'write', code: 'EIO', path: 'notes/bob/' })
    files.flush()
    const { state, message, rows } = must(files.jobs.at(-1) ?? null, 'job')
    assert.deepEqual([state, rows], ['failed', 4 * (USERS.length - 1)])
    assert.match(message, /^Wrote 24 row\(s\) to 6 file\(s\); the rows of 1 user\(s\) could not be written/)
    assert.equal(pathsOf(leader, `${TABLE}/bob`).length, 0)
    files.flush()
    assert.equal(files.jobs.at(-1)?.state, 'completed')
    await files.check()
  })

  test('waits for each owner until he has what the policy says', () => {
    const files = new UserFiles(53, 'rows:5')
    const { leader } = files.cluster
    files.insert('bob', 1, 4)
    files.insert('carla', 1, 4)
    files.cluster.pass(1_500)
    assert.deepEqual(pathsOf(leader), [])
    files.insert('carla', 5, 1)
    files.cluster.until('her file', () => pathsOf(leader).includes('carla/batch-0.parquet'))
    files.settle()
    files.cluster.pass(1_500)
    assert.deepEqual(pathsOf(leader), ['carla/batch-0.parquet', 'carla/manifest.json'])
    assert.equal(files.jobs.length, 1)
    files.flush()
    assert.ok(pathsOf(leader).includes('bob/batch-1.parquet'))
  })

  test('follows a policy that was altered', () => {
    const files = new UserFiles(57, 'rows:20')
    const { cluster } = files
    const alter = (policy: string): unknown =>
      files.run(`ALTER TABLE notes SET TBLPROPERTIES (FLUSH_POLICY = '${policy}')`)
    files.insert('bob', 1, 4)
    alter('rows:3')
    files.insert('bob', 5, 1)
    cluster.until('his file', () => pathsOf(cluster.leader).includes('bob/batch-0.parquet'))
    files.settle()
    files.insert('carla', 1, 3)
    alter('rows:20')
    cluster.pass(3_000)
    const { length } = files.jobs
    cluster.pass(3_000)
    assert.equal(files.jobs.length, length)
  })

  test('comes to those who write little in time, however much others write', () => {
    const files = new UserFiles(58, 'rows:5,interval:4')
    files.insert('bob', 1, 1)
    for (let i = 0; i < 8; i++) {
      files.insert('carla', 1 + 5 * i, 5)
      files.cluster.pass(1_000)
    }
    assert.ok(pathsOf(files.cluster.leader).includes('bob/manifest.json'))
  })

  test('ends when no folder can be made for anybody', () => {
    const files = new UserFiles(59)
    const { faults } = files.cluster.leader.sim.disk
    for (let i = 0; i < 20; i++) files.insert(`user${i}`, 1, 1)
    faults.failNext({ operation: 'makeFolder', path: 'notes/', count: Number.POSITIVE_INFINITY })
    files.flush()
    const { state, message } = must(files.jobs.at(-1) ?? null, 'job')
    assert.match(`${state}: ${message}`, /^failed: EIO: simulated fault, makeFolder/)
    faults.clear()
    files.flush()
    assert.equal(files.jobs.at(-1)?.rows, 20)
  })

  test('writes all owners anew when their files tell of other columns', async () => {
    const files = new UserFiles(54)
    for (const user of USERS) files.insert(user, 1, 20)
    files.flush()
    files.run('ALTER TABLE notes RENAME COLUMN text TO line')
    files.flush()
    const { leader } = files.cluster
    for (const user of USERS) {
      const folder = folderOf(user)
      const names = pathsOf(leader, `${TABLE}/${folder}`).filter((name) => name.endsWith('.parquet'))
      assert.equal(names.length, 2, user)
      const file = new Uint8Array(bytesOf(leader, `${folder}/${names[0]}`)).buffer
      const [row] = await parquetReadObjects({ file })
      assert.ok(row !== undefined && 'line' in row && !('text' in row))
    }
  })
})

describe('files of a USER table', () => {
  test("go with an owner's rows and with the table, also from a node that was away meanwhile", () => {
    const files = new UserFiles(55)
    const { cluster } = files
    const { follower, leader, machines } = cluster
    const hasFolder = (machine: Machine, user: string): boolean =>
      machine.sim.disk.folders.isFolder(`${STORAGE}${TABLE}/${user}`)
    for (const user of USERS) files.insert(user, 1, 4)
    files.flush()
    files.runAs('bob', 'DELETE FROM notes WHERE id > 0')
    files.flush()
    cluster.until('his folders to go', () => machines.every((machine) => !hasFolder(machine, 'bob')))
    assert.ok(hasFolder(leader, 'carla'))
    follower.kill()
    files.run('TRUNCATE TABLE notes', leader)
    cluster.until('the others to have no files', () =>
      machines.every((machine) => machine === follower || pathsOf(machine).length === 0),
    )
    assert.notEqual(pathsOf(follower).length, 0)
    cluster.startAll()
    cluster.until('the third to have none', () => machines.every((machine) => !hasFolder(machine, 'carla')))
    cluster.until('the job to say so', () => files.jobs.at(-1)?.state === 'completed')
    files.insert('dave', 1, 1)
    files.flush()
    const [first = ''] = pathsOf(follower)
    assert.match(first, /^dave\/batch-[1-9]\d*\.parquet$/)
  })

  test('go from other tables when those of one cannot be looked through', () => {
    const files = new UserFiles(60)
    const { cluster } = files
    const { follower, leader } = cluster
    const flushOther = (): void => {
      files.run('STORAGE FLUSH TABLE other', leader)
      cluster.until('the flush', () => files.jobs.at(-1)?.state === 'completed')
    }
    files.run('CREATE USER TABLE other (id INT PRIMARY KEY)')
    files.runAs('bob', 'INSERT INTO other VALUES (1)')
    files.insert('bob', 1, 1)
    files.flush()
    flushOther()
    follower.kill()
    follower.sim.disk.faults.failNext({
      operation: 'list',
      path: TABLE,
      count: Number.POSITIVE_INFINITY,
    })
    files.run("EXECUTE AS USER 'bob' (DELETE FROM other WHERE id = 1)", leader)
    flushOther()
    cluster.startAll()
    cluster.until('his folder to go', () => !follower.sim.disk.folders.isFolder(`${STORAGE}app/other/bob`))
  })

  test('go with their table, also those that come later, and what is not ours stays', () => {
    const files = new UserFiles(61)
    const { cluster } = files
    const { leader, machines } = cluster
    files.insert('bob', 1, 1)
    files.flush()
    for (const { sim } of machines) sim.disk.folders.create(`${STORAGE}${TABLE}/readme`)
    files.run('DROP TABLE notes')
    cluster.until('the job to end', () => files.jobs.at(-1)?.state === 'completed')
    for (const machine of machines) {
      cluster.until('its files to go', () => pathsOf(machine).join() === 'readme')
    }
    // Imitates a file that was offered earlier and arrives late.
    const { folders } = leader.sim.disk
    folders.makeFolder(`${STORAGE}${TABLE}/bob`)
    folders.create(`${STORAGE}${TABLE}/bob/batch-0.parquet`)
    must(leader.node?.files, 'files').markDirty(`${TABLE}/bob`)
    cluster.until('it to go', () => !folders.isFolder(`${STORAGE}${TABLE}/bob`))
    assert.deepEqual(pathsOf(leader), ['readme'])
  })

  test("take an owner's name along, wherever it stands", () => {
    const files = new UserFiles(70)
    const { cluster } = files
    const { folders } = cluster.leader.sim.disk
    files.run("CREATE STORAGE own TYPE 'filesystem' PATH 'own' USER_TABLES_TEMPLATE '{userId}/{tableName}'")
    files.run("CREATE USER TABLE a (id INT PRIMARY KEY) WITH (STORAGE_ID = 'own')")
    const flushed = (text: string): void => {
      files.runAs('bob', text)
      files.run('STORAGE FLUSH TABLE a')
      cluster.until('the flush', () => files.jobs.at(-1)?.state === 'completed')
    }
    flushed('INSERT INTO a VALUES (1)')
    assert.ok(folders.isFolder(`${STORAGE}own/bob/a`))
    flushed('DELETE FROM a WHERE id = 1')
    cluster.until('his folders to go', () => !folders.isFolder(`${STORAGE}own/bob`))
  })

  test('lie where the template of their storage says, and never where others do', () => {
    const files = new UserFiles(56)
    const { leader } = files.cluster
    files.run(
      `CREATE STORAGE own TYPE 'filesystem' PATH 'own' USER_TABLES_TEMPLATE 'of/{userId}'
        SHARED_TABLES_TEMPLATE 'of/{tableName}'`,
    )
    files.run("CREATE USER TABLE a (id INT PRIMARY KEY) WITH (STORAGE_ID = 'own')")
    files.run("CREATE USER TABLE b (id INT PRIMARY KEY) WITH (STORAGE_ID = 'own')")
    files.run("CREATE TABLE root (id INT PRIMARY KEY) WITH (STORAGE_ID = 'own')")
    for (const table of ['a', 'b', 'root']) {
      files.run(`INSERT INTO ${table} (id) VALUES (1)`)
      files.run(`STORAGE FLUSH TABLE ${table}`, leader)
      files.cluster.until('the flush', () => files.jobs.at(-1)?.state === 'completed')
    }
    const paths = pathsOf(leader, 'own/of').filter((path) => path.endsWith('manifest.json'))
    assert.equal(paths.length, 3)
    assert.ok(paths.includes('root/manifest.json'), paths.join())
  })
})
