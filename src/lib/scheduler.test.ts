/** The scheduler's time budget and fairness. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Scheduler, type Task } from './scheduler.ts'
import type { Slice } from './slice.ts'

/** An event loop whose time advances only when the test advances it. */
class Loop {
  nowMs = 1_000
  readonly #deferred: (() => void)[] = []
  /** The duration of each iteration of the scheduler. */
  readonly iterations: number[] = []

  monotonicMs(): number {
    return this.nowMs
  }

  defer(fn: () => void): void {
    this.#deferred.push(fn)
  }

  /** Runs until nothing is scheduled. Other work takes `otherMs` between two iterations. */
  run(otherMs: number, count = Number.POSITIVE_INFINITY): void {
    for (let left = count; left > 0; left--) {
      const next = this.#deferred.shift()
      if (next === undefined) return
      const beganMs = this.nowMs
      next()
      this.iterations.push(this.nowMs - beganMs)
      this.nowMs += otherMs
    }
  }
}

/** A task with a fixed number of steps of equal duration. */
class Steps implements Task {
  readonly #loop: Loop
  readonly #stepMs: number
  left: number

  constructor(loop: Loop, steps: number, stepMs: number) {
    this.#loop = loop
    this.left = steps
    this.#stepMs = stepMs
  }

  step(slice: Slice): 'again' | 'done' {
    while (this.left > 0) {
      if (!slice.shouldContinue()) return 'again'
      this.left--
      this.#loop.nowMs += this.#stepMs
    }
    return 'done'
  }
}

test('Q11: queries take 3 ms of an iteration while the event loop is idle, and 0.5 ms while it is busy', () => {
  for (const [otherMs, mostMs] of [
    [0.01, 3],
    [1, 0.5],
  ] as const) {
    const loop = new Loop()
    const scheduler = new Scheduler(loop)
    const tasks = Array.from({ length: 3 }, () => new Steps(loop, 20_000, 0.001))
    for (const task of tasks) scheduler.wake(task, 'low')
    loop.run(otherMs)
    assert(tasks.every(({ left }) => left === 0))
    const longest = Math.max(...loop.iterations.slice(1))
    assert(longest <= mostMs + 0.2 && longest > mostMs / 2, `${longest} ms`)
  }
})

test('Q11: steps that suddenly take long overrun the budget only slightly', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  const [cheap, expensive] = [new Steps(loop, 100_000, 0.0001), new Steps(loop, 500, 0.1)]
  scheduler.wake(cheap)
  scheduler.wake(expensive)
  loop.run(0.01)
  assert.deepEqual([cheap.left, expensive.left], [0, 0])
  assert(Math.max(...loop.iterations) < 4.5, `${Math.max(...loop.iterations)} ms`)
})

test('Q11: large rows count as many steps', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  let left = 3_000
  scheduler.wake({
    step: (slice) => {
      while (slice.shouldContinue()) {
        if (left-- === 0) return 'done'
        const isLarge = left < 1_000
        if (isLarge) slice.weigh?.(32_768)
        loop.nowMs += isLarge ? 0.2 : 0.0001
      }
      return 'again'
    },
  })
  loop.run(0.01)
  assert.equal(left, -1)
  assert(Math.max(...loop.iterations) < 3.5, `${Math.max(...loop.iterations)} ms`)
})

test('Q11: a short query does not wait for the end of a long one', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  const long = new Steps(loop, 1_000_000, 0.001)
  scheduler.wake(long)
  loop.run(0.01, 10)
  const short = new Steps(loop, 100, 0.001)
  scheduler.wake(short)
  loop.run(0.01, 2)
  assert.equal(short.left, 0)
  assert(long.left > 900_000)
})

test('an iteration ends even if the clock does not advance', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  const task = new Steps(loop, 1_000_000, 0)
  scheduler.wake(task)
  loop.run(0, 1)
  assert(task.left > 0 && task.left < 1_000_000)
  loop.run(0)
  assert.equal(task.left, 0)
})

test('Q11: callbacks and tasks of different priorities share one budget, and none of them starves', () => {
  for (const otherMs of [0.01, 1]) {
    const loop = new Loop()
    const scheduler = new Scheduler(loop)
    const high = Array.from({ length: 4 }, () => new Steps(loop, 100_000, 0.001))
    const low = Array.from({ length: 4 }, () => new Steps(loop, 100_000, 0.001))
    for (const task of high) scheduler.wake(task, 'high')
    for (const task of low) scheduler.wake(task, 'low')
    for (let i = 0; i < 100; i++) scheduler.enqueue(() => (loop.nowMs += 0.5))
    loop.run(otherMs, 40)
    assert(Math.max(...loop.iterations) < 3.3, `${Math.max(...loop.iterations)} ms`)
    // Four tasks share 40 iterations: 2 ms of each at high priority, and 0.5 ms at low priority.
    for (const { left } of high) assert(100_000 - left > 17_000, `${left} steps left`)
    for (const { left } of low) assert(100_000 - left > 4_500, `${left} steps left`)
  }
})

test('Q11: steps that overrun the budget do not starve the other priority', () => {
  for (const [slow, other] of [
    ['high', 'low'],
    ['low', 'high'],
    ['normal', 'low'],
    ['low', 'normal'],
  ] as const) {
    const loop = new Loop()
    const scheduler = new Scheduler(loop)
    const task = new Steps(loop, 4_000, 0.001)
    scheduler.wake(new Steps(loop, 1_000, 10), slow)
    scheduler.wake(task, other)
    loop.run(1, 10)
    assert.equal(task.left, 0)
  }
})

test('Q11: the progress of a scan does not depend on the number of queries, and all stay within the budget', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  for (let i = 0; i < 1_000; i++) scheduler.wake(new Steps(loop, 1_000_000, 0.001), 'low')
  scheduler.wake(new Steps(loop, 1_000_000, 0.001), 'high')
  const scan = new Steps(loop, 4_000, 0.001)
  scheduler.wake(scan)
  loop.run(1, 10)
  assert.equal(scan.left, 0)
  assert(Math.max(...loop.iterations) < 3.4, `${Math.max(...loop.iterations)} ms`)
})

test('callbacks run in order, one per iteration', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  const ran: string[] = []
  scheduler.enqueue(() => {
    ran.push('a')
    scheduler.enqueue(() => ran.push('c'))
  })
  scheduler.enqueue(() => ran.push('b'))
  for (const expected of ['a', 'ab', 'abc']) {
    loop.run(0, 1)
    assert.equal(ran.join(''), expected)
  }
})

test('wake() queues a task once, and is not lost while the task runs', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  let steps = 0
  const task: Task = {
    step: () => {
      if (++steps === 1) scheduler.wake(task)
      return 'waiting'
    },
  }
  for (let i = 0; i < 3; i++) scheduler.wake(task)
  assert.equal(steps, 0)
  loop.run(0)
  assert.equal(steps, 2)
})
