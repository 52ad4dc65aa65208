/** Queries take turns of the loop with everybody else, and with each other. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from './clock.ts'
import { Scheduler, type Task } from './scheduler.ts'
import type { Slice } from './slice.ts'

/** A loop whose time passes only where a test says so. */
class Loop implements Clock {
  nowMs = 1_000
  readonly #deferred: (() => void)[] = []
  /** How long each turn of queries took. */
  readonly turns: number[] = []

  monotonicMs(): number {
    return this.nowMs
  }

  wallMs(): number {
    return this.nowMs
  }

  uptimeMs(): number {
    return this.nowMs
  }

  setTimer(): never {
    throw new Error('No timer is wanted')
  }

  defer(fn: () => void): void {
    this.#deferred.push(fn)
  }

  /** Runs turns while there are any; others take `otherMs` between them. */
  run(otherMs: number, turns = Number.POSITIVE_INFINITY): void {
    for (let left = turns; left > 0; left--) {
      const next = this.#deferred.shift()
      if (next === undefined) return
      const beganMs = this.nowMs
      next()
      this.turns.push(this.nowMs - beganMs)
      this.nowMs += otherMs
    }
  }
}

/** So many steps of so many ms. */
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
      if (!slice.goesOn()) return 'again'
      this.left--
      this.#loop.nowMs += this.#stepMs
    }
    return 'done'
  }
}

test('Q11: queries take 3 ms of a turn while nobody else has work, and 0.5 ms when others have', () => {
  for (const [otherMs, mostMs] of [
    [0.01, 3],
    [1, 0.5],
  ] as const) {
    const loop = new Loop()
    const scheduler = new Scheduler(loop)
    const tasks = Array.from({ length: 3 }, () => new Steps(loop, 20_000, 0.001))
    for (const task of tasks) scheduler.wake(task)
    loop.run(otherMs)
    assert(tasks.every(({ left }) => left === 0))
    const longest = Math.max(...loop.turns.slice(1))
    assert(longest <= mostMs + 0.2 && longest > mostMs / 2, `${longest} ms`)
  }
})

test('Q11: steps that suddenly take long end the turn nearly as soon as others', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  const [cheap, dear] = [new Steps(loop, 100_000, 0.0001), new Steps(loop, 500, 0.1)]
  scheduler.wake(cheap)
  scheduler.wake(dear)
  loop.run(0.01)
  assert.deepEqual([cheap.left, dear.left], [0, 0])
  assert(Math.max(...loop.turns) < 4.5, `${Math.max(...loop.turns)} ms`)
})

test('Q11: large rows count as many', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  let left = 3_000
  scheduler.wake({
    step: (slice) => {
      while (slice.goesOn()) {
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
  assert(Math.max(...loop.turns) < 3.5, `${Math.max(...loop.turns)} ms`)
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

test('a turn ends even where time stands still', () => {
  const loop = new Loop()
  const scheduler = new Scheduler(loop)
  const task = new Steps(loop, 1_000_000, 0)
  scheduler.wake(task)
  loop.run(0, 1)
  assert(task.left > 0 && task.left < 1_000_000)
  loop.run(0)
  assert.equal(task.left, 0)
})
