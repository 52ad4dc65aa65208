/** Tests of the Parquet export to a simulated bucket that is slow, unreachable, or reached by a deposed leader. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isUnfinished, jobNumber } from '../../engine/tables/maintenance/definitions.ts'
import { must } from '../../lib/assert.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster, type SmallClusterOptions } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'
import { SimBucket } from '../../testing/sim/bucket.ts'

const LOCATION = 's3://lake/exports'
const ITEMS = 'cold/app/items'
const ONE_NODE: SmallClusterOptions = { names: ['n1'] }

class Exporting {
  readonly bucket = new SimBucket()
  readonly cluster: SmallCluster
  location = LOCATION
  gateway: Machine

  constructor(options: SmallClusterOptions = {}) {
    this.cluster = new SmallCluster({
      ...options,
      objects: ({ process }, name) => this.bucket.connect(process, name, this.location),
    })
    this.gateway = this.cluster.machines.length > 1 ? this.cluster.follower : this.cluster.leader
  }

  static withItems(options: SmallClusterOptions = {}): Exporting {
    const exporting = new Exporting(options)
    exporting.run(`CREATE STORAGE cold TYPE 's3' BUCKET 'lake/exports/cold' REGION 'us-west-2'; CREATE NAMESPACE app;
      CREATE TABLE items (id BIGINT PRIMARY KEY) WITH (STORAGE_ID = 'cold'); INSERT INTO items VALUES (1)`)
    return exporting
  }

  run(text: string): readonly Value[][] | string {
    return runSql(this.cluster, this.gateway, text)
  }

  /** Runs statements, the last of which starts a job, and returns the job's id. */
  start(text: string): string {
    return must(/[A-Z]{2}-[0-9a-f]{12}/.exec(String(this.run(text)))?.[0], 'job id')
  }

  statusOf(id: string): string {
    return String(
      this.run(`SELECT status || ': ' || COALESCE(message, '') FROM system.jobs WHERE job_id = '${id}'`),
    )
  }

  outcomeOf(id: string): string {
    const { maintenance } = must(this.gateway.node, 'node').engine.tables
    const hasEnded = (): boolean => !isUnfinished(must(maintenance.job(jobNumber(id)), id))
    this.cluster.world.runUntil(hasEnded, `${id} to end`, { timeoutMs: 50_000 })
    return this.statusOf(id)
  }

  get segments(): string[] {
    const { bytes } = must(this.bucket.objects.get(`${ITEMS}/manifest.json`), 'manifest')
    return JSON.parse(bytes.toString()).segments.map(({ path }: { path: string }) => path)
  }

  /** Cuts the leader off once one of its requests is held. */
  depose(): void {
    const { cluster, bucket } = this
    const { leader } = cluster
    cluster.until('a held request', () => bucket.held.length > 0)
    cluster.network.isolate(leader.name)
    cluster.until('a new leader', () =>
      cluster.machines.some((machine) => machine !== leader && machine.node?.status().role === 'leader'),
    )
  }
}

test('SQL cannot name an endpoint, credentials or anything outside the configured prefix', () => {
  const exporting = new Exporting(ONE_NODE)
  const create = (options: string) => () => exporting.run(`CREATE STORAGE s ${options}`)
  const outside = [
    'other',
    'lake',
    's3://lake/exports2',
    's3://lake/exports/../backups',
    's3://lake/exports/%2e%2e',
  ]
  for (const bucket of [
    ...outside,
    's3://lake/exports//a',
    's3://lake/exports/a?b',
    's3://key:hunter2@lake/exports',
  ])
    assert.throws(
      create(`TYPE 's3' BUCKET '${bucket}'`),
      /^(?!.*hunter2).*must be 's3:\/\/lake\/exports'/,
      bucket,
    )
  const valid = `TYPE 's3' BASE_DIRECTORY '${LOCATION}/'`
  for (const option of ['CREDENTIALS', 'CONFIG'])
    assert.throws(create(`${valid} ${option} '{"secret_key":"hunter2"}'`), /^(?!.*hunter2).*is not supported/)
  assert.throws(create(`${valid} ENDPOINT 'http://elsewhere'`), /unknown option ENDPOINT/)
  assert.throws(create(`${valid} USER_TABLES_TEMPLATE '../{userId}'`), { code: 'INVALID_STORAGE' })
  assert.throws(create(`PATH '${LOCATION}'`), /requires TYPE 's3'/)
  for (const type of ['gcs', 'azure'])
    assert.throws(create(`TYPE '${type}' BASE_DIRECTORY 'x'`), new RegExp(`type '${type}' is not supported`))
  assert.equal(exporting.bucket.objects.size, 0)

  create(`${valid} SHARED_TABLES_TEMPLATE '{namespace}/{tableName}/'`)()
  assert.throws(() => exporting.run("ALTER STORAGE s SET BUCKET 'other'"), /cannot be changed/)
  const shown = exporting.run(
    "SELECT storage_type, base_directory FROM system.storages WHERE storage_id = 's'",
  )
  assert.deepEqual(shown, [['s3', LOCATION]])
  assert.deepEqual([...exporting.bucket.objects.keys()], ['kvorum-storage.json'])
})

test('a node with another prefix does not follow the stored definition', () => {
  const exporting = Exporting.withItems(ONE_NODE)
  exporting.location = 's3://lake/other'
  for (const machine of exporting.cluster.machines) machine.kill()
  exporting.cluster.startAll()
  assert.match(
    exporting.outcomeOf(exporting.start('FLUSH TABLE items')),
    /^failed.*only to s3:\/\/lake\/other/,
  )
  assert.deepEqual([...exporting.bucket.objects.keys()], ['kvorum-storage.json'])
})

test('a prefix that belongs to another cluster is refused', () => {
  const exporting = new Exporting(ONE_NODE)
  exporting.bucket.objects.set('kvorum-storage.json', { bytes: Buffer.from('{"cluster_id":"x"}'), tag: 'a' })
  assert.throws(() => exporting.run(`CREATE STORAGE s TYPE s3 BUCKET '${LOCATION}'`), /belongs to cluster x/)
})

test('a bucket that does not answer delays no table on disk, and its failures fail the job', () => {
  const exporting = Exporting.withItems(ONE_NODE)
  const { bucket } = exporting
  exporting.outcomeOf(exporting.start('FLUSH TABLE items'))
  bucket.fault = () => 'hold'
  const stuck = exporting.start('INSERT INTO items VALUES (2); FLUSH TABLE items')
  const local = exporting.start(
    'CREATE TABLE near (id INT PRIMARY KEY); INSERT INTO near VALUES (1); FLUSH TABLE near',
  )
  assert.match(exporting.outcomeOf(local), /^completed/)
  assert.match(exporting.statusOf(stuck), /^running/)
  bucket.heal()
  assert.match(exporting.outcomeOf(stuck), /^completed/)

  bucket.fault = () => 'fail'
  assert.equal(
    exporting.outcomeOf(exporting.start('INSERT INTO items VALUES (3); FLUSH TABLE items')),
    'failed: No response',
  )
  assert.equal(exporting.run('STORAGE CHECK cold')[0]?.[1], 'unreachable')
  bucket.fault = (request) => (request.includes('swap') ? 'fail' : null)
  assert.match(
    exporting.outcomeOf(exporting.start('FLUSH TABLE items')),
    /^failed.*could not update manifest.json/,
  )
  assert.equal(exporting.segments.length, 2)
  bucket.heal()
  exporting.cluster.until('the manifest', () => exporting.segments.length === 3)
})

test('STORAGE COMPACT rewrites a directory whose only object is lost', () => {
  const exporting = Exporting.withItems(ONE_NODE)
  const { bucket } = exporting
  exporting.run(
    "CREATE USER TABLE notes (id INT PRIMARY KEY) WITH (STORAGE_ID = 'cold'); INSERT INTO notes VALUES (1)",
  )
  for (const [table, folder] of [
    ['items', ITEMS],
    ['notes', 'cold/app/notes/root'],
  ] as const) {
    exporting.outcomeOf(exporting.start(`FLUSH TABLE ${table}`))
    assert.ok(bucket.objects.delete(`${folder}/batch-0.parquet`))
    const outcome = exporting.outcomeOf(exporting.start(`STORAGE COMPACT TABLE ${table}`))
    assert.equal(outcome, 'completed: Compaction completed. Wrote 1 row(s) to 1 file(s)')
    assert.match(bucket.namesIn(folder).join(), /^batch-\d.parquet,manifest.json$/)
  }
})

test("a deposed leader's late manifest does not replace a newer one", () => {
  const exporting = Exporting.withItems()
  const { bucket, cluster } = exporting
  const old = cluster.leader
  bucket.fault = (request) =>
    request === `${old.name} swap ${ITEMS}/manifest.json`
      ? 'hold'
      : request.includes('manifest') && bucket.held.length === 0 && !request.startsWith(old.name)
        ? 'fail'
        : null
  exporting.start('FLUSH TABLE items')
  exporting.depose()
  assert.match(
    exporting.outcomeOf(exporting.start('INSERT INTO items VALUES (2); FLUSH TABLE items')),
    /^completed/,
  )
  const { segments } = exporting
  assert.equal(segments.length, 2)
  bucket.heal()
  cluster.pass(1_000)
  assert.deepEqual(exporting.segments, segments)
  assert.deepEqual(bucket.namesIn(ITEMS), [...segments, 'manifest.json'])
})

test("a deposed leader's late file is never listed, and is removed", () => {
  const exporting = Exporting.withItems()
  const { bucket, cluster } = exporting
  const old = cluster.leader
  bucket.fault = (request) => (request.startsWith(`${old.name} put`) ? 'hold' : null)
  const id = exporting.start('FLUSH TABLE items')
  exporting.depose()
  assert.match(exporting.outcomeOf(id), /^completed/)
  bucket.heal()
  assert.deepEqual(bucket.namesIn(ITEMS), ['batch-0.parquet', 'batch-1.parquet', 'manifest.json'])
  cluster.network.heal()
  cluster.until('the orphan to go', () => bucket.namesIn(ITEMS).length === 2)
  assert.deepEqual(exporting.segments, ['batch-1.parquet'])
})
