/** pg-boss, a job queue on list and range partitions: its installation, its queues, its workers and its maintenance. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { PgBoss } from 'pg-boss'
import { failoverStep, psql } from './service.mjs'
import { finish, step, url } from './steps.mjs'

const WAIT_MS = 120_000
const QUEUES = ['shared', 'own']
const POLLING = { pollingIntervalSeconds: 0.5, batchSize: 20 }
const errors = []
const boss = new PgBoss({
  connectionString: url,
  persistQueueStats: true,
  superviseIntervalSeconds: 1,
  monitorIntervalSeconds: 1,
  maintenanceIntervalSeconds: 1,
})
/** It runs no maintenance, which would fail now and then on the table of a queue that was just deleted. */
const setup = new PgBoss({ connectionString: url, supervise: false })
boss.on('error', (error) => errors.push(error))

async function until(query, expected) {
  const deadline = Date.now() + WAIT_MS
  while (psql(query).join() !== expected) {
    assert.ok(Date.now() < deadline, `${query} returns ${psql(query)}`)
    await sleep(200)
  }
}

const drained = () => until("SELECT count(*) FROM pgboss.job WHERE state < 'completed'", '0')

async function store(jobs) {
  for (const { data, retryCount } of jobs)
    if (retryCount < data.failures) throw new Error('this attempt fails')
  const names = jobs.map(({ data }) => data.name)
  await boss.getDb().executeSql('INSERT INTO done (name) SELECT unnest($1::text[])', [names])
}

await step('install and create queues', async () => {
  psql('CREATE TABLE done (id serial PRIMARY KEY, name text)')
  await setup.start()
  await setup.createQueue('dead', { partition: true })
  await setup.createQueue('shared', { deadLetter: 'dead' })
  await setup.createQueue('own', { deadLetter: 'dead', partition: true })
  assert.deepEqual(psql("SELECT count(*) FROM pg_inherits WHERE inhparent = 'pgboss.job'::regclass"), ['3'])
})

await step('priorities, policies, and deleting a queue', async () => {
  for (const partition of [false, true]) {
    await setup.createQueue('short', { policy: 'short', partition })
    const low = await setup.send('short', {}, { singletonKey: 'a' })
    assert.equal(await setup.send('short', {}, { singletonKey: 'a' }), null)
    const high = await setup.send('short', {}, { singletonKey: 'b', priority: 1 })
    assert.equal((await setup.fetch('short'))[0].id, high)
    await setup.complete('short', high, { isDone: true })
    await setup.cancel('short', low)
    assert.deepEqual(psql("SELECT state FROM pgboss.job WHERE name = 'short' ORDER BY 1"), [
      'completed',
      'cancelled',
    ])
    await setup.deleteQueue('short')
    assert.deepEqual(psql("SELECT id FROM pgboss.job WHERE name = 'short'"), [])
  }
})

await step('retries, dead letters and flows', async () => {
  await setup.stop()
  await boss.start()
  for (const queue of QUEUES) {
    await boss.work(queue, { ...POLLING, includeMetadata: true }, store)
    await boss.send(queue, { name: `retried ${queue}`, failures: 1 })
    await drained()
    await boss.send(queue, { name: `dead ${queue}`, failures: 1 }, { retryLimit: 0 })
    await until("SELECT count(*) FROM pgboss.job WHERE name = 'dead'", '1')
    const [letter] = await boss.fetch('dead')
    assert.equal(letter.data.name, `dead ${queue}`)
    await boss.deleteJob('dead', letter.id)
  }
  await boss.flow([
    { ref: 'first', name: 'shared', data: { name: 'first' } },
    { ref: 'second', name: 'own', data: { name: 'second' }, dependsOn: ['first'] },
  ])
  await drained()
  assert.deepEqual(psql('SELECT name FROM done ORDER BY id'), [
    'retried shared',
    'retried own',
    'first',
    'second',
  ])
})

await step('expire jobs, delete old ones, and rotate the partitions of statistics', async () => {
  psql(`CREATE TABLE pgboss.queue_stats_20200101 PARTITION OF pgboss.queue_stats
    FOR VALUES FROM ('2020-01-01 00:00:00+00') TO ('2020-01-02 00:00:00+00')`)
  await boss.send('dead', {}, { expireInSeconds: 1, retryLimit: 0, deleteAfterSeconds: 1 })
  await boss.fetch('dead')
  await until("SELECT count(*) FROM pgboss.job WHERE name = 'dead'", '0')
  await until("SELECT to_regclass('pgboss.queue_stats_20200101') IS NULL", 't')
  await until("SELECT count(*) > 0 FROM pgboss.queue_stats WHERE name = 'own'", 't')
  assert.ok((await boss.getQueueStats('own')).length > 0)
})

const sent = []
await failoverStep({
  request: async (name) => {
    await boss.send(QUEUES[Number(name.at(-1)) % 2], { name })
    sent.push(name)
    await sleep(100)
  },
  stored: null,
})

await step('complete every job once, without an error', async () => {
  await drained()
  await boss.stop()
  assert.deepEqual(psql("SELECT name FROM done WHERE name LIKE 'load%'").sort(), sent.sort())
  assert.deepEqual(errors, [])
})

finish()
