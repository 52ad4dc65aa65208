/** Bull's operations on a whole queue, with JOBS jobs in it. REDIS_URL names the server. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { copyJob, JOBS } from './copies.mjs'
import { library, url } from './server.mjs'

const Queue = library('bull')
/** One transaction adds them all. */
const BULK = JOBS / 10
const DATA = { to: 'ada@example.com', text: 'x'.repeat(200) }

/** Adds a job and brings it into this state. */
async function addJob(queue, state, options = {}) {
  await queue.add(DATA, options)
  if (state === 'wait') return
  const job = await queue.getNextJob()
  if (state === 'completed') await job.moveToCompleted('sent', false, true)
  else await job.moveToFailed(new Error('bounced'))
}

async function filled(t, state) {
  const queue = new Queue('emails', url)
  t.after(() => queue.close())
  await queue.client.flushall()
  await addJob(queue, state)
  await copyJob(queue.client, queue.toKey(''), state, 1)
  return queue
}

describe(`Bull with ${JOBS} jobs in a queue`, () => {
  test('removeOnComplete by count', async (t) => {
    const queue = await filled(t, 'completed')
    await addJob(queue, 'completed', { removeOnComplete: 1_000 })
    assert.equal(await queue.getCompletedCount(), 1_000)
  })

  for (const state of ['wait', 'completed']) {
    test(`clean() of ${state} jobs`, async (t) => {
      const queue = await filled(t, state)
      assert.equal((await queue.clean(0, state)).length, JOBS)
    })
  }

  for (const operation of ['empty', 'obliterate']) {
    test(`${operation}()`, async (t) => {
      const queue = await filled(t, 'wait')
      await queue[operation]()
      assert.equal(await queue.count(), 0)
    })
  }

  test('retryJobs()', async (t) => {
    const queue = await filled(t, 'failed')
    await queue.retryJobs()
    assert.equal(await queue.getWaitingCount(), JOBS)
  })

  test(`addBulk() of ${BULK}`, async (t) => {
    const queue = await filled(t, 'wait')
    await queue.addBulk(Array.from({ length: BULK }, () => ({ data: DATA })))
    assert.equal(await queue.getWaitingCount(), JOBS + BULK)
  })
})
