/** graphile-worker, a job queue with functions, composite types and row security: its migrations and its runner. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Logger, run } from 'graphile-worker'
import { failoverStep, psql } from './service.mjs'
import { finish, step, url } from './steps.mjs'

const WAIT_MS = 120_000
let runner

const taskList = {
  store: ({ name }, { query }) => query('INSERT INTO done (name) VALUES ($1)', [name]),
  retry: async (payload, helpers) => {
    if (helpers.job.attempts === 1) throw new Error('the first attempt fails')
    await taskList.store(payload, helpers)
  },
}

async function drained() {
  const deadline = Date.now() + WAIT_MS
  while (psql('SELECT id FROM graphile_worker.jobs LIMIT 1').length > 0) {
    assert.ok(Date.now() < deadline, 'jobs are left')
    await sleep(200)
  }
}

await step('migrate and start', async () => {
  psql('CREATE TABLE done (id serial PRIMARY KEY, name text)')
  const logger = new Logger(() => () => {})
  runner = await run({ connectionString: url, concurrency: 4, noHandleSignals: true, logger, taskList })
})

await step('queues, job keys and retries', async () => {
  psql(`SELECT graphile_worker.add_job('store', json_build_object('name', 'queued' || n), 'serial')
    FROM generate_series(1, 3) n`)
  await runner.addJob('store', { name: 'replaced' }, { jobKey: 'key', runAt: new Date(Date.now() + WAIT_MS) })
  await runner.addJob('store', { name: 'keyed' }, { jobKey: 'key' })
  await runner.addJob('retry', { name: 'retried' })
  await drained()
  assert.deepEqual(psql('SELECT name FROM done ORDER BY 1'), [
    'keyed',
    'queued1',
    'queued2',
    'queued3',
    'retried',
  ])
})

const added = []
await failoverStep({
  request: async (name) => {
    await runner.addJob('store', { name })
    added.push(name)
    await sleep(100)
  },
  stored: null,
})

await step('complete every job once', async () => {
  await drained()
  await runner.stop()
  assert.deepEqual(psql("SELECT name FROM done WHERE name LIKE 'load%'").sort(), added.sort())
})

finish()
