/** Tests that V8 honours the flags that gc-tuning.ts sets at run time, and of forced GC near the limit. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { STAMP_MS } from '../replica/time/wall-clocks.ts'
import { GcTrigger, waitMs } from './gc-tuning.ts'

const TUNING = JSON.stringify(new URL('./gc-tuning.ts', import.meta.url).href)
const METER = JSON.stringify(new URL('../protocol/cost-meter.ts', import.meta.url).href)

/** V8 adds the size of the young generation to the limit. */
const YOUNG_KB = 16 * 1024

test('the heap may grow to three times its size before the next full collection', () => {
  const script = `
    const { letHeapGrow } = await import(${TUNING})
    letHeapGrow()
    const kept = Array.from({ length: 500_000 }, (_, i) => ({ i }))
    gc()
    console.log(kept.length)`
  const flags = ['--expose-gc', '--trace-gc-verbose', '--input-type=module', '--eval', script]
  const output = execFileSync(process.execPath, flags, { encoding: 'utf8' })
  const [, size, limit] = [...output.matchAll(/old size: (\d+) KB, new limit: (\d+) KB/g)].at(-1) ?? []
  const growth = (Number(limit) - YOUNG_KB) / Number(size)
  assert.ok(Math.abs(growth - 3) < 0.05, `it may grow to ${growth} times its size`)
})

test('the heap shrinks after each half hour without work, and so between the stamps of an idle leader', () => {
  const script = `
    const { mock } = await import('node:test')
    const { getHeapStatistics } = await import('node:v8')
    const { shrinkWhenIdle } = await import(${TUNING})
    mock.timers.enable({ apis: ['setInterval'] })
    let work = 0
    shrinkWhenIdle(() => work)
    const shrinksIn = (minutes) => {
      globalThis.kept = Array.from({ length: 500_000 }, (_, i) => ({ i }))
      gc()
      globalThis.kept = null
      const before = getHeapStatistics().total_physical_size
      for (let i = 0; i < minutes; i++) mock.timers.tick(60_000)
      return getHeapStatistics().total_physical_size < before / 2
    }
    const results = [shrinksIn(29)]
    work++
    results.push(shrinksIn(30), shrinksIn(1), shrinksIn(29), shrinksIn(1))
    work++
    console.log(...results, shrinksIn(${STAMP_MS / 60_000}))`
  const flags = ['--expose-gc', '--no-warnings', '--input-type=module', '--eval', script]
  const output = execFileSync(process.execPath, flags, { encoding: 'utf8' })
  assert.equal(output.trim(), 'false false true false true true')
})

test('objects are allocated in the young generation, however many of their kind have survived', () => {
  const isYoungAfter = (setUp: string): string => {
    const script = `
      const { allocateYoung } = await import(${TUNING})
      ${setUp}
      const kept = []
      const add = (i) => kept.push({ i })
      for (let i = 0; i < 2_000_000; i++) add(i)
      console.log(%InYoungGeneration(kept.at(-1)))`
    const flags = [
      '--allow-natives-syntax',
      // V8 pretenures only once the young generation has its full size.
      '--min-semi-space-size=2',
      '--max-semi-space-size=2',
      '--no-concurrent-recompilation',
      '--input-type=module',
      '--eval',
      script,
    ]
    return execFileSync(process.execPath, flags, { encoding: 'utf8' }).trim()
  }
  assert.deepEqual([isYoungAfter(''), isYoungAfter('allocateYoung()')], ['false', 'true'])
})

const MiB = 1024 * 1024
const MEMORY = 1024 * MiB

test('with little memory, the young generation grows, but not beyond 32 MiB', () => {
  const script = `
    const tuning = await import(${TUNING})
    const { getHeapSpaceStatistics } = await import('node:v8')
    tuning.allocateYoung()
    tuning.collectWithin(${MEMORY / 2})
    const kept = []
    let peak = 0
    for (let i = 0; i < 2_000; i++) {
      kept[i % 300] = new Array(10_000).fill(i)
      await new Promise(setImmediate)
      peak = Math.max(peak, getHeapSpaceStatistics().find((it) => it.space_name === 'new_space').space_size)
    }
    console.log(peak)`
  const flags = ['--input-type=module', '--eval', script]
  const peak = Number(execFileSync(process.execPath, flags, { encoding: 'utf8' })) / MiB
  assert.ok(peak > 4 && peak <= 32, `${peak} MiB`)
})

for (const [what, first, copy] of [
  ['buffers', 'Buffer.alloc(2 ** 24, 1)', 'Buffer.from(value)'],
  ['strings', "'x'.repeat(2 ** 24)", 'at % 2 === 0 ? value.toUpperCase() : value.toLowerCase()'],
]) {
  test(`near the limit, large ${what} force a collection during a long command, although no timer runs`, () => {
    const script = `
      const { collectWithin } = await import(${TUNING})
      const { CostMeter } = await import(${METER})
      const { constants } = await import('node:perf_hooks')
      const forcedAt = []
      new PerformanceObserver((list) => {
        for (const { detail, startTime } of list.getEntries())
          if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) forcedAt.push(startTime)
      }).observe({ type: 'gc' })
      collectWithin(${128 * MiB})
      const meter = new CostMeter()
      meter.begin(true)
      const values = [${first}]
      for (let at = 0; at < 12; at++) {
        const value = values[at]
        meter.charge(value.length)
        values.push(${copy})
      }
      const endMs = performance.now()
      process.on('exit', () => console.log(forcedAt.some((ms) => ms < endMs)))
      setImmediate(() => setImmediate(() => {}))`
    const flags = ['--input-type=module', '--eval', script]
    assert.equal(execFileSync(process.execPath, flags, { encoding: 'utf8' }).trim(), 'true')
  })
}

test('a command does not fail because the process has no file descriptor to measure its memory', () => {
  const script = `
    const { budgetCheck, collectWithin } = await import(${TUNING})
    const { CostMeter } = await import(${METER})
    const { openSync } = await import('node:fs')
    const { stdout } = process
    collectWithin(${128 * MiB})
    try {
      for (;;) openSync('/dev/null')
    } catch {}
    const meter = new CostMeter()
    for (const endMs = performance.now() + 30; performance.now() < endMs; meter.charge(20_000_000)) meter.begin(true)
    setTimeout(() => stdout.write(String(budgetCheck(${MEMORY})())), 50)`
  const words = ['-c', 'ulimit -n 64 && exec "$0" --input-type=module --eval "$1"', process.execPath, script]
  assert.equal(execFileSync('sh', words, { encoding: 'utf8' }), 'false')
})

test('a heap that is nearly full counts as over the budget', () => {
  const script = `
    const { budgetCheck } = await import(${TUNING})
    console.log(budgetCheck(${MEMORY})())
    globalThis.kept = Array.from({ length: 1_000 }, () => new Array(10_000).fill(0))
    console.log(budgetCheck(${MEMORY})())`
  const flags = [
    '--max-old-space-size=100',
    '--max-semi-space-size=1',
    '--input-type=module',
    '--eval',
    script,
  ]
  assert.equal(execFileSync(process.execPath, flags, { encoding: 'utf8' }), 'false\ntrue\n')
})

test('only data in use puts a process over its budget, and garbage or freed memory does not', () => {
  const script = `
    const { budgetCheck } = await import(${TUNING})
    const memory = ${192 * MiB}
    const report = () => console.log(process.memoryUsage.rss() > memory, budgetCheck(memory)())
    report()
    let kept = Array.from({ length: 12_000 }, () => Buffer.alloc(16_384, 1))
    report()
    // The survivors keep the allocator from returning the space between them.
    kept = kept.filter((_, at) => at % 100 === 99)
    report()`
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', script], {
    encoding: 'utf8',
  })
  assert.deepEqual(output.trim().split('\n'), ['false false', 'true true', 'true false'])
})

test('garbage is collected near the bound, where buffers came since the last time', () => {
  const need = new GcTrigger(MEMORY)
  assert.equal(need.isDue(900 * MiB, 400 * MiB), false, 'there is room')
  assert.equal(need.isDue(930 * MiB, 420 * MiB), true)
  need.collected(400 * MiB)
  assert.equal(need.isDue(940 * MiB, 420 * MiB), false, 'too little may be garbage')
  assert.equal(need.isDue(950 * MiB, 440 * MiB), true)
  need.collected(100 * MiB)
  assert.equal(need.isDue(950 * MiB, 300 * MiB), false, 'they lie where others were')
  assert.equal(need.isDue(950 * MiB, 420 * MiB), true)
})

test('a process that has grown smaller may grow again', () => {
  const need = new GcTrigger(MEMORY)
  assert.equal(need.isDue(930 * MiB, 300 * MiB), true)
  need.collected(100 * MiB)
  assert.equal(need.isDue(500 * MiB, 100 * MiB), false)
  assert.ok(need.headroom(500 * MiB) > 400 * MiB)
  assert.equal(need.isDue(900 * MiB, 400 * MiB), false)
  assert.equal(need.isDue(930 * MiB, 410 * MiB), true)
})

test('the next collection waits for as long as the last one took', () => {
  assert.deepEqual([waitMs(300 * MiB, 0), waitMs(-MiB, 0)], [150, 10])
  assert.deepEqual([waitMs(-MiB, 4), waitMs(-MiB, 250)], [10, 250])
})
