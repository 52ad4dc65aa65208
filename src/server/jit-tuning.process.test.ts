/** Tests that V8 honors the flags that jit-tuning.ts sets at run time. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'

const CALLS = 40

function inlinedCalls(setUp: string): number {
  const script = `
    const { tuneCompilers } = await import(${JSON.stringify(new URL('./jit-tuning.ts', import.meta.url).href)})
    ${setUp}
    const step = (x) => ((x + 1) ^ (x + 2) ^ (x + 3) ^ (x + 4) ^ (x + 5) ^ (x + 6)) & 255
    const request = (x) => ${'step('.repeat(CALLS)}x${')'.repeat(CALLS)};
    %PrepareFunctionForOptimization(step);
    %PrepareFunctionForOptimization(request);
    request(1);
    %OptimizeFunctionOnNextCall(request);
    request(2)`
  const flags = ['--allow-natives-syntax', '--trace-turbo-inlining', '--input-type=module', '--eval', script]
  const { stdout, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' })
  assert.equal(stderr, '')
  return stdout.match(/^Inlining .*step.* into .*request/gm)?.length ?? 0
}

test('small functions are inlined, however many a request calls', () => {
  assert.ok(inlinedCalls('') < CALLS)
  assert.equal(inlinedCalls('tuneCompilers()'), CALLS)
})

function callsUntilOptimized(tier: string, setUp: string): number {
  const script = `
    const { tuneCompilers } = await import(${JSON.stringify(new URL('./jit-tuning.ts', import.meta.url).href)})
    ${setUp}
    const step = (x) => ((x + 1) ^ (x + 2) ^ (x + 3) ^ (x + 4) ^ (x + 5) ^ (x + 6)) & 255
    function count() {
      let calls = 0
      while (!%ActiveTierIs${tier}(step) && calls < 100_000) step(calls++)
      return calls
    }
    %NeverOptimizeFunction(count)
    console.log(count())`
  const flags = ['--allow-natives-syntax', '--no-concurrent-recompilation', '--input-type=module']
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '--eval', script], { encoding: 'utf8' })
  assert.equal(stderr, '')
  return Number.parseInt(stdout, 10)
}

test('a function is optimized after fewer than half as many calls', () => {
  for (const tier of ['Maglev', 'Turbofan']) {
    const [usual, tuned] = [callsUntilOptimized(tier, ''), callsUntilOptimized(tier, 'tuneCompilers()')]
    assert.ok(tuned < usual / 2, `${tier}: ${tuned} calls instead of ${usual}`)
  }
})

/** The state of an inline cache that has seen eight shapes. */
function cacheState(setUp: string): string | undefined {
  const script = `
    const { tuneCompilers } = await import(${JSON.stringify(new URL('./jit-tuning.ts', import.meta.url).href)})
    ${setUp}
    const read = (object) => object.probed;
    %PrepareFunctionForOptimization(read)
    for (const name of 'abcdefgh') read({ [name]: 0, probed: 1 });
    %DebugPrint(read)`
  const flags = ['--allow-natives-syntax', '--input-type=module', '--eval', script]
  const { stdout } = spawnSync(process.execPath, flags, { encoding: 'utf8' })
  return stdout.match(/slot #0 LoadProperty (\w+)/)?.[1]
}

test('a property access stays specialized for eight shapes', () => {
  assert.deepEqual([cacheState(''), cacheState('tuneCompilers()')], ['MEGAMORPHIC', 'POLYMORPHIC'])
})

function shrinksWhenIdle(setUp: string, ms: number): boolean {
  const script = `
    const { keepCodeThroughPauses } = await import(${JSON.stringify(new URL('./jit-tuning.ts', import.meta.url).href)})
    const { getHeapStatistics } = await import('node:v8')
    ${setUp}
    let kept = Array.from({ length: 2_000_000 }, (_, at) => ({ at }))
    gc()
    const full = getHeapStatistics().used_heap_size
    kept = null
    setInterval(() => getHeapStatistics().used_heap_size < full / 2 && process.exit(0), 20)
    setTimeout(() => process.exit(2), ${ms})`
  const soon = [
    '--memory-reducer-delay-ms=100',
    '--gc-memory-reducer-start-delay-ms=100',
    '--optimize-for-size',
  ]
  const flags = [...soon, '--expose-gc', '--input-type=module', '--eval', script]
  const { status, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' })
  assert.ok(status === 0 || status === 2, stderr)
  return status === 0
}

test('a short pause does not make V8 shrink the heap', () => {
  assert.ok(shrinksWhenIdle('', 20_000))
  assert.ok(!shrinksWhenIdle('keepCodeThroughPauses()', 2_000))
})
