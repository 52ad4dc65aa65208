/** Bull 4 in the uses that its reference shows, each on a queue of its own. REDIS_URL names the server. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { library, next, until, url } from './server.mjs'

const Queue = library('bull')

function open(t, name, options = {}) {
  const queue = new Queue(name, url, options)
  queue.on('error', () => {})
  t.after(() => queue.close())
  return queue
}

describe('Bull', { concurrency: true, timeout: 200_000 }, () => {
  test('a job, its progress, its log, its result and the events of all', async (t) => {
    const queue = open(t, 'video')
    const listener = open(t, 'video')
    const heard = []
    for (const event of ['waiting', 'active', 'progress', 'completed']) {
      listener.on(`global:${event}`, () => heard.push(event))
    }
    await listener.isReady()
    queue.process(async (job) => {
      await job.progress(42)
      await job.log('transcoding')
      return { from: job.data.video }
    })
    const job = await queue.add({ video: 'a' })
    assert.deepEqual(await job.finished(), { from: 'a' })
    const stored = await queue.getJob(job.id)
    assert.deepEqual([stored.progress(), await stored.getState()], [42, 'completed'])
    assert.deepEqual((await queue.getJobLogs(job.id)).logs, ['transcoding'])
    // A listener is told only of what happens once it has subscribed, and does not say when it has.
    await until('all events', async () => {
      await (await queue.add({ video: 'b' })).finished()
      return new Set(heard).size === 4
    })
  })

  test('many at once, priorities, last in first out', async (t) => {
    const queue = open(t, 'orders')
    const seen = []
    await queue.pause()
    await queue.addBulk([1, 2].map((n) => ({ name: 'plain', data: n, opts: { priority: 10 } })))
    await queue.add('plain', 'urgent', { priority: 1 })
    await queue.add('plain', 'last in', { lifo: true })
    queue.process('plain', 1, async ({ data }) => seen.push(data))
    await queue.resume()
    await until('all', () => seen.length === 4)
    assert.deepEqual(seen, ['last in', 'urgent', 1, 2])
  })

  test('named processors, concurrency, delays', async (t) => {
    const queue = open(t, 'delayed')
    const added = Date.now()
    await queue.add('late', 'delayed', { delay: 300 })
    const far = await queue.add('late', 'promoted', { delay: 3_600_000 })
    assert.equal((await queue.getJobCounts()).delayed, 2)
    const seen = []
    queue.process('late', 5, async ({ data }) => seen.push([data, Date.now() - added >= 300]))
    queue.process('other', 5, async ({ data }) => seen.push([data, true]))
    await until('the delayed one', () => seen.length === 1)
    await far.promote()
    await until('both', () => seen.length === 2)
    await queue.add('other', 'named')
    await until('all three', () => seen.length === 3)
    assert.deepEqual(seen, [
      ['delayed', true],
      ['promoted', true],
      ['named', true],
    ])
  })

  test('retries with back-off, what failed for good, and trying it again', async (t) => {
    const queue = open(t, 'failures')
    let tries = 0
    queue.process(async (job) => {
      tries++
      if (job.data.always || job.attemptsMade < 2) throw new Error('failed')
      return 'at last'
    })
    const backoff = { type: 'exponential', delay: 20 }
    assert.equal(await (await queue.add({}, { attempts: 3, backoff })).finished(), 'at last')
    const always = await queue.add({ always: true }, { attempts: 2 })
    await assert.rejects(always.finished(), /failed/)
    assert.equal(tries, 5)
    const [failed] = await queue.getFailed()
    assert.deepEqual([failed.id, failed.failedReason, failed.stacktrace.length], [always.id, 'failed', 2])
    const again = next(queue, 'failed')
    await failed.retry()
    await again
    assert.equal(tries, 6)
  })

  test('rate limits', async (t) => {
    const queue = open(t, 'limited', { limiter: { max: 2, duration: 300 } })
    const times = []
    queue.process(async () => times.push(performance.now()))
    await queue.addBulk(Array.from({ length: 5 }, () => ({ data: 0 })))
    await until('five jobs', () => times.length === 5)
    assert.ok(times[4] - times[0] > 500, `${times}`)
  })

  test('repeated jobs, listed and removed', async (t) => {
    const queue = open(t, 'repeated')
    const seen = []
    queue.process(async ({ data }) => seen.push(data))
    await queue.add({ every: 200 }, { repeat: { every: 200, limit: 3 } })
    await queue.add({ cron: true }, { repeat: { cron: '* * * * * *' } })
    await until('some runs', () => seen.length >= 5)
    // A worker that is about to plan the next run may put it back, so it is removed until it stays away.
    await until('it to be removed', async () => {
      const cron = (await queue.getRepeatableJobs()).find((job) => job.cron !== null)
      if (cron !== undefined) await queue.removeRepeatableByKey(cron.key)
      return cron === undefined
    })
  })

  test('a job whose worker stopped holding it goes to another one', async (t) => {
    // Bull activates a job and locks it in two requests. If two checks fall between them, that is a stall too.
    const settings = { stalledInterval: 300, maxStalledCount: 100 }
    const lost = new Queue('stalled', url, {
      settings: { ...settings, lockDuration: 500, lockRenewTime: 100_000 },
    })
    lost.on('error', () => {})
    t.after(() => lost.close(true))
    let isLost = false
    lost.process(async () => {
      isLost = true
      return new Promise(() => {})
    })
    const queue = open(t, 'stalled', { settings })
    const job = await queue.add({})
    await until('the first worker', () => isLost)
    queue.process(async () => 'done by another')
    assert.equal(await job.finished(), 'done by another')
  })

  test('pause, empty, clean, remove, obliterate', async (t) => {
    const queue = open(t, 'cleared')
    await queue.pause()
    await queue.addBulk(Array.from({ length: 50 }, (_, data) => ({ data })))
    assert.deepEqual([await queue.isPaused(), await queue.count()], [true, 50])
    await queue.empty()
    assert.equal(await queue.count(), 0)
    await (await queue.add({}, { jobId: 'mine' })).remove()
    assert.equal(await queue.getJob('mine'), null)
    await queue.resume()
    queue.process(async ({ data }) => {
      if (data % 2 === 1) throw new Error('odd')
    })
    await queue.addBulk(Array.from({ length: 20 }, (_, data) => ({ data })))
    await until('all to end', async () => {
      const { completed, failed } = await queue.getJobCounts()
      return completed === 10 && failed === 10
    })
    assert.equal((await queue.clean(0, 'completed', 4)).length, 4)
    assert.equal((await queue.clean(0, 'failed')).length, 10)
    assert.equal(await queue.getCompletedCount(), 6)
    await queue.obliterate({ force: true })
    assert.deepEqual(await queue.client.keys('bull:cleared:*'), [])
  })
})
