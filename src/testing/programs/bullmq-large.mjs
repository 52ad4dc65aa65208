/** BullMQ's operations on a whole queue, with JOBS jobs in it. REDIS_URL names the server. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { copyJob, JOBS } from './copies.mjs'
import { library, next, until, url } from './server.mjs'

const { FlowProducer, Queue, Worker } = library('bullmq')
const Redis = library('ioredis')
const connection = { url }
const client = new Redis(url)
after(() => client.disconnect())

/** One transaction adds a flow, and one script recovers all stalled jobs. */
const CHILDREN = JOBS / 10
const STALLED = JOBS / 10
/** addBulk() pipelines one script for each job, and a node refuses writes that wait too long. */
const BULK = 1_000
const DATA = { to: 'ada@example.com', text: 'x'.repeat(200) }
const OPTIONS = { delayed: { delay: 3_600_000 }, prioritized: { priority: 5 } }

function closing(t, opened) {
  opened.on('error', () => {})
  t.after(() => opened.close())
  return opened
}

/** A queue with `count` jobs in this state. */
async function filled(t, state, count = JOBS) {
  await client.flushall()
  const queue = closing(t, new Queue('emails', { connection }))
  await queue.add('send', DATA, OPTIONS[state])
  if (['active', 'completed', 'failed'].includes(state)) {
    const worker = new Worker(queue.name, null, { connection })
    const job = await worker.getNextJob('token')
    if (state === 'completed') await job.moveToCompleted('sent', 'token', false)
    if (state === 'failed') await job.moveToFailed(new Error('bounced'), 'token', false)
    await worker.close()
  }
  await copyJob(client, queue.toKey(''), state, 1, count)
  assert.equal(await queue.getJobCountByTypes(state), count)
  return queue
}

/** Runs one more job, and checks that it completed at its first attempt. */
async function completeOne(t, queue, options) {
  const worker = closing(t, new Worker(queue.name, async () => 'sent', { connection, ...options }))
  const outcome = Promise.race(['completed', 'failed', 'error'].map((event) => next(worker, event)))
  await queue.add('send', DATA)
  const [job] = await outcome
  assert.equal(job.returnvalue, 'sent', String(job))
  assert.equal(job.attemptsStarted, 1)
}

describe(`BullMQ with ${JOBS} jobs in a queue`, () => {
  test('removeOnComplete by count', async (t) => {
    const queue = await filled(t, 'completed')
    await completeOne(t, queue, { removeOnComplete: { count: 1_000 } })
    assert.equal(await queue.getCompletedCount(), 1_000)
  })

  test('removeOnComplete by age', async (t) => {
    const queue = await filled(t, 'completed')
    await completeOne(t, queue, { removeOnComplete: { age: 0.001, limit: JOBS } })
    assert.equal(await queue.getCompletedCount(), 1)
  })

  for (const state of ['wait', 'delayed', 'prioritized']) {
    test(`drain() of ${state} jobs`, async (t) => {
      const queue = await filled(t, state)
      await queue.drain(true)
      assert.equal(await queue.count(), 0)
    })
  }

  for (const state of ['wait', 'completed']) {
    test(`clean() of ${state} jobs`, async (t) => {
      const queue = await filled(t, state)
      assert.equal((await queue.clean(0, 0, state)).length, JOBS)
    })
  }

  test('obliterate()', async (t) => {
    await (await filled(t, 'delayed')).obliterate()
    assert.equal(await client.dbsize(), 0)
  })

  test('retryJobs()', async (t) => {
    const queue = await filled(t, 'failed')
    await queue.retryJobs()
    assert.equal(await queue.getWaitingCount(), JOBS)
  })

  test('promoteJobs()', async (t) => {
    const queue = await filled(t, 'delayed')
    await queue.promoteJobs()
    assert.equal(await queue.getWaitingCount(), JOBS)
  })

  test('pause(), resume(), and finding and removing the oldest job', async (t) => {
    const queue = await filled(t, 'wait')
    await queue.pause()
    await queue.resume()
    assert.equal(await queue.getJobState('1'), 'waiting')
    assert.equal(await queue.remove('1'), 1)
    assert.equal(await queue.getWaitingCount(), JOBS - 1)
  })

  test(`addBulk() of ${BULK}`, async (t) => {
    const queue = await filled(t, 'wait')
    await queue.addBulk(Array.from({ length: BULK }, () => ({ name: 'send', data: DATA })))
    assert.equal(await queue.getWaitingCount(), JOBS + BULK)
  })

  test(`a flow with ${CHILDREN} children is added and removed`, async (t) => {
    const queue = await filled(t, 'wait', 1)
    const child = { name: 'send', queueName: queue.name, data: DATA }
    const flow = { name: 'report', queueName: queue.name, children: Array(CHILDREN).fill(child) }
    const { job } = await closing(t, new FlowProducer({ connection })).add(flow)
    assert.equal(await queue.getWaitingCount(), 1 + CHILDREN)
    await job.remove()
    assert.equal(await queue.getWaitingCount(), 1)
  })

  test(`${STALLED} stalled jobs wait again`, async (t) => {
    const queue = await filled(t, 'active', STALLED)
    await client.del(queue.toKey('1:lock'))
    const worker = closing(t, new Worker(queue.name, null, { connection, stalledInterval: 500 }))
    const failure = next(worker, 'error').then(([error]) => assert.fail(error))
    await worker.startStalledCheckTimer()
    await Promise.race([failure, until('all', async () => (await queue.getWaitingCount()) === STALLED)])
  })
})
