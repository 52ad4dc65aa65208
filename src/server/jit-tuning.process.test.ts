/** Tests that V8 honors the flags that jit-tuning.ts sets at run time. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'

const CALLS = 40

function inlinedCalls(setUp: string): number {
  const script = `
    const { optimizeSmallFunctions } = await import(${JSON.stringify(new URL('./jit-tuning.js', import.meta.url).href)})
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
  assert.equal(inlinedCalls('optimizeSmallFunctions()'), CALLS)
})
