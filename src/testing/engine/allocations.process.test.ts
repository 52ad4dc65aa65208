/** Tests of the memory that commands allocate, measured in a separate process with no GC during a sample. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { extendedTest } from '../extended.ts'
import { runExecutable } from '../processes/executables.ts'

const PROGRAM = fileURLToPath(new URL('./allocations-main.ts', import.meta.url))
/** Compile synchronously and without inlining, whose budget lets unrelated calls change the result. */
const COMPILING = ['--no-concurrent-recompilation', '--no-turbo-inlining']
const FLAGS = ['--expose-gc', '--min-semi-space-size=128', '--max-semi-space-size=128', ...COMPILING]
/** The limit for a SET, in small Buffers: slightly above the actual value, which varies with Node.js. */
const MAX_BUFFERS = 17.8

async function buffersOfSet(...words: string[]): Promise<number> {
  const { status, stdout, stderr } = await runExecutable(process.execPath, [...FLAGS, PROGRAM, ...words])
  assert.equal(status, 0, stderr)
  const buffers = Number(stdout)
  if (process.env.KVORUM_SHOW !== undefined) console.log(`a SET allocates as much as ${buffers} Buffers`)
  return buffers
}

test('a SET allocates no more than it did', async () => {
  const buffers = await buffersOfSet()
  assert.ok(buffers <= MAX_BUFFERS, `as much as ${buffers} Buffers`)
})

extendedTest('the injected bug of two Buffers more is found', async () => {
  const buffers = await buffersOfSet('wasteful')
  assert.ok(buffers > MAX_BUFFERS, `as much as ${buffers} Buffers`)
})
