/**
 * BullMQ in the uses that its guide shows, each on queues of its own, all at the same time. REDIS_URL names the server.
 * On a Redis Cluster, the prefix of the keys is a hash tag.
 */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { clusterNodes, library, next, until, url } from './server.mjs'

const { DelayedError, FlowProducer, Queue, QueueEvents, UnrecoverableError, WaitingChildrenError, Worker } =
  library('bullmq')
const { Cluster, Redis } = library('ioredis')
const cluster = clusterNodes && new Cluster(clusterNodes)
after(() => cluster?.disconnect())
const prefix = cluster ? '{bull}' : 'bull'
const server = { connection: cluster ?? { url }, prefix }
/** Workers look for what others lost as often as this, and hold a job as long, instead of 30 s. */
const SOON_MS = 500

/** A queue, its events and whatever else a test opens, all closed behind it. */
async function open(t, name, options = {}) {
  const queue = new Queue(name, { ...server, ...options })
  const events = new QueueEvents(name, { ...server, lastEventId: '0' })
  // A queue emits what its connection reports: without a listener an error would end the program.
  for (const one of [queue, events]) one.on('error', () => {})
  await events.waitUntilReady()
  const opened = [queue, events]
  t.after(() => Promise.all(opened.map((one) => one.close())))
  const work = (processor, further = {}) => {
    const worker = new Worker(name, processor, { ...server, ...further })
    worker.on('error', () => {})
    opened.unshift(worker)
    return worker
  }
  return { queue, events, work }
}

/** A processor that notes what it was given, and the notes. */
function recorder() {
  const seen = []
  return { seen, record: async (job) => seen.push(job.data) }
}

// On a cluster, each worker connects to every node. So many at once would exceed ioredis' timeouts on a busy machine.
describe('BullMQ', { concurrency: !cluster, timeout: 200_000 }, () => {
  test('a job goes to a worker; its result, progress, log and events come back', async (t) => {
    const { queue, events, work } = await open(t, 'paint')
    const heard = []
    for (const event of ['added', 'waiting', 'active', 'progress', 'completed']) {
      events.on(event, () => heard.push(event))
    }
    work(async (job) => {
      await job.updateProgress(42)
      await job.log('painting')
      await job.updateData({ ...job.data, painted: true })
      return { color: job.data.color }
    })
    const job = await queue.add('cars', { color: 'blue' })
    assert.deepEqual(await job.waitUntilFinished(events), { color: 'blue' })
    const stored = await queue.getJob(job.id)
    assert.deepEqual([stored.progress, stored.data], [42, { color: 'blue', painted: true }])
    assert.deepEqual(await queue.getJobLogs(job.id), { logs: ['painting'], count: 1 })
    assert.equal(await stored.getState(), 'completed')
    await until('the last event', () => heard.includes('completed'))
    assert.deepEqual(heard, ['added', 'waiting', 'active', 'progress', 'completed'])
  })

  test('many jobs at once, several workers, each job once; a job of 100 KB', async (t) => {
    const { queue, work } = await open(t, 'many')
    const { seen, record } = recorder()
    await queue.addBulk(Array.from({ length: 200 }, (_, data) => ({ name: 'one', data })))
    const large = 'x'.repeat(100_000)
    await queue.add('large', large)
    assert.equal(await queue.getWaitingCount(), 201)
    assert.deepEqual(
      (await queue.getWaiting(0, 2)).map((job) => job.data),
      [0, 1, 2],
    )
    for (let i = 0; i < 3; i++) work(record, { concurrency: 10 })
    await until('all jobs', async () => (await queue.getCompletedCount()) === 201)
    assert.ok(seen.includes(large))
    assert.deepEqual(
      seen.filter((data) => data !== large).sort((a, b) => a - b),
      Array.from({ length: 200 }, (_, i) => i),
    )
  })

  test('delayed jobs run when their time comes, or when they are promoted', async (t) => {
    const { queue, work } = await open(t, 'delayed')
    const seen = []
    const started = Date.now()
    work(async ({ data }) => {
      seen.push(data)
      assert.ok(Date.now() - started >= data, `${data} after ${Date.now() - started} ms`)
    })
    await queue.add('later', 400, { delay: 400 })
    const far = await queue.add('far', 0, { delay: 3_600_000 })
    const moved = await queue.add('moved', 200, { delay: 3_600_000 })
    await queue.add('farther', 1, { delay: 7_200_000 })
    await moved.changeDelay(200)
    await far.promote()
    await until('three jobs', async () => (await queue.getCompletedCount()) === 3)
    assert.deepEqual(seen.sort(), [0, 200, 400])
    await queue.promoteJobs()
    await until('the last job', async () => (await queue.getCompletedCount()) === 4)
    assert.equal(await queue.getDelayedCount(), 0)
  })

  test('priorities and last in, first out', async (t) => {
    const { queue, work } = await open(t, 'priorities')
    const { seen, record } = recorder()
    await queue.add('a', 'third', { priority: 10 })
    await queue.add('b', 'second', { priority: 5 })
    const changed = await queue.add('c', 'fourth', { priority: 1 })
    await changed.changePriority({ priority: 100 })
    await queue.add('d', 'first')
    await queue.add('e', 'before the first', { lifo: true })
    assert.deepEqual(await queue.getCountsPerPriority([0, 5, 10, 100]), { 0: 2, 5: 1, 10: 1, 100: 1 })
    work(record)
    await until('all jobs', () => seen.length === 5)
    assert.deepEqual(seen, ['before the first', 'first', 'second', 'third', 'fourth'])
  })

  test('what fails is tried again, with its back-off, until its attempts are used up', async (t) => {
    const { queue, events, work } = await open(t, 'retries')
    const tries = []
    work(
      async (job) => {
        tries.push(job.name)
        if (job.name === 'never') throw new UnrecoverableError('no use')
        if (job.attemptsMade < 2 || job.name === 'always') throw new Error(`failed ${job.attemptsMade}`)
        return 'at last'
      },
      { settings: { backoffStrategy: (attempts) => attempts * 10 } },
    )
    const exponential = await queue.add('twice', 0, {
      attempts: 3,
      backoff: { type: 'exponential', delay: 20 },
    })
    assert.equal(await exponential.waitUntilFinished(events), 'at last')
    const always = await queue.add('always', 0, { attempts: 2, backoff: { type: 'custom' } })
    await assert.rejects(always.waitUntilFinished(events), /failed 1/)
    const never = await queue.add('never', 0, { attempts: 5 })
    await assert.rejects(never.waitUntilFinished(events), /no use/)
    assert.deepEqual(tries, ['twice', 'twice', 'twice', 'always', 'always', 'never'])
    const [last, first] = await queue.getFailed()
    assert.deepEqual([last.id, first.failedReason, first.stacktrace.length], [never.id, 'failed 1', 2])
    await first.retry()
    await until('one to fail again', async () => tries.length === 7 && (await queue.getFailedCount()) === 2)
    await queue.retryJobs()
    await until('both to fail again', async () => tries.length === 9 && (await queue.getFailedCount()) === 2)
  })

  test('rate limits: of a worker, by hand, of the queue', async (t) => {
    const { queue, work } = await open(t, 'limits')
    const times = []
    const worker = work(async () => times.push(performance.now()), { limiter: { max: 2, duration: 1_000 } })
    const started = performance.now()
    await queue.addBulk(Array.from({ length: 6 }, () => ({ name: 'limited', data: 0 })))
    await until('six jobs', () => times.length === 6)
    // A job may reach its worker any time after it was let through: only how early is known.
    assert.ok(times[2] - started > 950 && times[4] - started > 1_950, `${started}: ${times}`)
    await worker.close()

    const byHand = await open(t, 'limits-by-hand')
    let calls = 0
    const limited = byHand.work(
      async () => {
        if (calls++ > 0) return
        await limited.rateLimit(300)
        throw Worker.RateLimitError()
      },
      { limiter: { max: 1, duration: 300 } },
    )
    const job = await byHand.queue.add('limited', 0)
    await job.waitUntilFinished(byHand.events)
    assert.equal(calls, 2)
    await byHand.queue.setGlobalRateLimit(1, 60_000)
    assert.deepEqual(await byHand.queue.getGlobalRateLimit(), { max: 1, duration: 60_000 })
    await byHand.queue.removeGlobalRateLimit()
  })

  test('pause and resume, of the queue and of one worker', async (t) => {
    const { queue, events, work } = await open(t, 'pauses')
    const { seen, record } = recorder()
    const worker = work(record)
    await worker.waitUntilReady()
    const paused = next(events, 'paused')
    await queue.pause()
    await paused
    await queue.add('waits', 1)
    assert.equal(await queue.isPaused(), true)
    const { paused: inPause = 0, waiting = 0 } = await queue.getJobCounts('paused', 'waiting')
    assert.equal(inPause + waiting, 1)
    assert.deepEqual(seen, [])
    await queue.resume()
    await until('the job', () => seen.length === 1)
    // On any Redis Cluster, pause() can hang while it reconnects if a job has not ended yet.
    if (cluster) return
    await worker.pause()
    const job = await queue.add('waits again', 2)
    assert.equal(await job.getState(), 'waiting')
    worker.resume()
    await until('the second job', () => seen.length === 2)
  })

  test('flows: a parent runs after its children and has their results', async (t) => {
    const { queue, events, work } = await open(t, 'parents')
    const children = await open(t, 'children')
    const flow = new FlowProducer(server)
    t.after(() => flow.close())
    children.work(async (job) => {
      if (job.data === 'fails') throw new Error('a child failed')
      return job.data * 2
    })
    work(async (job) => {
      const values = Object.values(await job.getChildrenValues())
      return { values: values.sort(), ignored: Object.values(await job.getIgnoredChildrenFailures()) }
    })
    const child = (data, opts) => ({ name: 'child', queueName: 'children', data, opts })
    const tree = await flow.add({
      name: 'root',
      queueName: 'parents',
      children: [
        child(1),
        { ...child(2), children: [child(3)] },
        child('fails', { ignoreDependencyOnFailure: true }),
      ],
    })
    assert.deepEqual(await tree.job.waitUntilFinished(events), {
      values: [2, 4],
      ignored: ['a child failed'],
    })
    const found = await flow.getFlow({ id: tree.job.id, queueName: 'parents' })
    assert.equal(found.children.length, 3)
    const failing = await flow.add({
      name: 'root',
      queueName: 'parents',
      children: [child('fails', { failParentOnFailure: true })],
    })
    await assert.rejects(failing.job.waitUntilFinished(events), /child .* failed/)
    await queue.remove(tree.job.id)
    assert.equal(await queue.getJob(tree.job.id), undefined)
  })

  test('schedulers: every so often, by a cron pattern, listed and removed', async (t) => {
    const { queue, work } = await open(t, 'schedules')
    const { seen, record } = recorder()
    work(record)
    await queue.upsertJobScheduler('often', { every: 200, limit: 3 }, { name: 'tick', data: 'often' })
    await queue.upsertJobScheduler('each second', { pattern: '* * * * * *' }, { name: 'tick', data: 'cron' })
    await queue.upsertJobScheduler('yearly', { pattern: '0 0 1 1 *', tz: 'UTC' }, { data: 'never here' })
    assert.deepEqual((await queue.getJobSchedulers()).map(({ key }) => key).sort(), [
      'each second',
      'often',
      'yearly',
    ])
    const count = (name) => seen.filter((data) => data === name).length
    await until('runs of both', () => count('often') === 3 && count('cron') >= 2)
    assert.equal(await queue.removeJobScheduler('each second'), true)
    assert.equal(await queue.removeJobScheduler('yearly'), true)
    assert.equal(await queue.getDelayedCount(), 0)
  })

  test('deduplication: while a job waits, and for a time', async (t) => {
    const { queue, events, work } = await open(t, 'duplicates')
    const heard = next(events, 'deduplicated')
    const first = await queue.add('one', 1, { deduplication: { id: 'simple' } })
    const second = await queue.add('one', 2, { deduplication: { id: 'simple' } })
    assert.equal(second.id, first.id)
    assert.equal((await heard)[0].deduplicationId, 'simple')
    const hour = { id: 'hour', ttl: 3_600_000 }
    await queue.add('hour', 3, { deduplication: hour })
    await queue.add('hour', 4, { deduplication: hour })
    assert.equal(await queue.getDeduplicationJobId('simple'), first.id)
    const { seen, record } = recorder()
    work(record)
    await until('two jobs', () => seen.length === 2)
    await queue.removeDeduplicationKey('hour')
    await queue.add('hour', 5, { deduplication: { id: 'hour', ttl: 50 } })
    await until('the time to pass', async () => (await queue.getDeduplicationJobId('hour')) === null)
    await queue.add('hour', 6, { deduplication: hour })
    await until('four jobs', () => seen.length === 4)
    assert.deepEqual(seen, [1, 3, 5, 6])
    await queue.add('same id', 7, { jobId: 'mine' })
    await queue.add('same id', 8, { jobId: 'mine' })
    await until('five jobs', async () => (await queue.getCompletedCount()) === 5)
    assert.deepEqual([seen.slice(4), await queue.getWaitingCount()], [[7], 0])
  })

  test('drain, clean, remove, trimmed events, obliterate', async (t) => {
    const { queue, events, work } = await open(t, 'cleared')
    await queue.addBulk(Array.from({ length: 50 }, (_, data) => ({ name: 'waits', data })))
    const far = await queue.add('far', 0, { delay: 3_600_000 })
    await queue.drain()
    assert.deepEqual(await queue.getJobCounts('waiting', 'delayed'), { waiting: 0, delayed: 1 })
    await far.remove()
    const worker = work(async ({ data }) => {
      if (data % 2 === 1) throw new Error('odd')
    })
    await queue.addBulk(Array.from({ length: 20 }, (_, data) => ({ name: 'runs', data })))
    await until('all to end', async () => (await queue.getJobCountByTypes('completed', 'failed')) === 20)
    const cleaned = next(events, 'cleaned')
    assert.equal((await queue.clean(0, 4, 'completed')).length, 4)
    assert.equal((await cleaned)[0].count, '4')
    assert.equal((await queue.clean(0, 0, 'failed')).length, 10)
    assert.equal(await queue.getCompletedCount(), 6)
    assert.ok((await queue.trimEvents(5)) > 0)
    await worker.close()
    await queue.obliterate()
    const clients = cluster?.nodes('master') ?? [new Redis(url)]
    t.after(() => cluster ?? clients[0].disconnect())
    for (const client of clients) assert.deepEqual(await client.keys(`${prefix}:cleared:*`), [])
  })

  test('a job whose worker stopped holding it goes to another one', async (t) => {
    const { queue, events, work } = await open(t, 'stalled')
    const short = { lockDuration: SOON_MS, stalledInterval: SOON_MS, maxStalledCount: 1_000 }
    const lost = new Worker('stalled', () => new Promise(() => {}), {
      ...short,
      ...server,
      skipLockRenewal: true,
      skipStalledCheck: true,
    })
    t.after(() => lost.close(true))
    const [job] = await Promise.all([queue.add('held', 0), next(lost, 'active')])
    await lost.pause(true)
    const stalled = next(events, 'stalled')
    work(async () => 'done by another', short)
    assert.equal((await stalled)[0].jobId, job.id)
    assert.equal(await job.waitUntilFinished(events), 'done by another')
  })

  test('jobs that are fetched and ended by hand, wait again, or for children that they add', async (t) => {
    const { queue, events, work } = await open(t, 'by-hand')
    const token = 'mine'
    const worker = work(null)
    await queue.addBulk([1, 2, 3].map((data) => ({ name: 'by hand', data })))
    const first = await worker.getNextJob(token)
    await first.extendLock(token, 30_000)
    const [data, id] = await first.moveToCompleted('result', token)
    const second = worker.nextJobFromJobData(data, id, token)
    assert.equal((await second).data, 2)
    await (await second).moveToFailed(new Error('by hand'), token, false)
    const third = await worker.getNextJob(token)
    await third.moveToDelayed(Date.now() + 100, token)
    assert.deepEqual(await queue.getJobCounts('completed', 'failed', 'delayed'), {
      completed: 1,
      failed: 1,
      delayed: 1,
    })
    await worker.close()

    work(async (job, own) => {
      if (job.name === 'child') return 'of the child'
      if (job.data === 3) return 'now'
      if (job.data.step === undefined) {
        await job.updateData({ step: 'children' })
        await job.moveToDelayed(Date.now() + 50, own)
        throw new DelayedError()
      }
      if (job.data.step === 'children') {
        await queue.add('child', 0, { parent: { id: job.id, queue: job.queueQualifiedName } })
        await job.updateData({ step: 'end' })
        if (await job.moveToWaitingChildren(own)) throw new WaitingChildrenError()
      }
      return Object.values(await job.getChildrenValues())
    })
    assert.equal(await (await queue.getJob(third.id)).waitUntilFinished(events), 'now')
    const steps = await queue.add('steps', {})
    assert.deepEqual(await steps.waitUntilFinished(events), ['of the child'])
  })

  test('finished jobs that are not kept, metrics, workers, a limit of jobs at a time', async (t) => {
    const { queue, work } = await open(t, 'kept', { defaultJobOptions: { removeOnComplete: { count: 3 } } })
    await queue.setGlobalConcurrency(1)
    let [now, most] = [0, 0]
    const processor = async () => {
      most = Math.max(most, ++now)
      await new Promise((resolve) => setTimeout(resolve, 5))
      now--
    }
    const options = { concurrency: 5, name: 'one', metrics: { maxDataPoints: 60 } }
    const worker = work(processor, options)
    await worker.waitUntilReady()
    await queue.addBulk(Array.from({ length: 10 }, () => ({ name: 'brief', data: 0 })))
    await until('all to end', async () => (await queue.getMetrics('completed')).meta.count === 10)
    assert.deepEqual([most, await queue.getCompletedCount()], [1, 3])
    assert.deepEqual(
      (await queue.getWorkers()).map(({ rawname }) => rawname),
      [`${prefix}:a2VwdA==:w:one`],
    )
    assert.match(
      await queue.exportPrometheusMetrics(),
      /bullmq_job_count\{queue="kept", state="completed"\} 3/,
    )
  })
})
