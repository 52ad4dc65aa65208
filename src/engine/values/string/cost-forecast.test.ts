/** Tests of C13: a transaction of string commands ends early only if it cannot stay within the cost limit. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { FIXES_17_LEVEL } from '../../history/versions.ts'
import { Work } from '../../state/work.ts'

const { commandCost } = limits
before(() => Object.assign(limits, { commandCost: 10_000_000 }))
after(() => Object.assign(limits, { commandCost }))

type Call = (index: number) => TestArgument[]

const EXPENSIVE: readonly Call[] = [
  () => ['APPEND', 'long', 'x'],
  () => ['SETRANGE', 'new', 100_000, 'x'],
  (index) => ['SETBIT', 'long', index, 1],
  () => ['BITCOUNT', 'long'],
  () => ['LCS', 'short', 'short', 'LEN'],
]
const CHEAP: readonly Call[] = [
  () => ['SETBIT', 'long', 0, 1],
  () => ['SETBIT', 'new', 800_000, 2],
  () => ['SETRANGE', 'new', 100_000, ''],
  () => ['SETRANGE', 'list', 100_000, 'x'],
  () => ['SETRANGE', 'new', limits.valueBytes, 'x'],
  () => ['BITCOUNT', 'long', 0, 1],
  () => ['LCS', 'short', 'short', 'LEN', 'IDX'],
  () => ['LCS', 'long', 'long'],
  () => ['DEL', 'long', 'short'],
]

function run(commands: TestArgument[][], level = FIXES_17_LEVEL): string {
  const client = new EngineClient(undefined, undefined, level)
  client.run('MSET', 'long', Buffer.alloc(100_000), 'short', 'a'.repeat(150))
  client.run('RPUSH', 'list', 'a')
  return client.transaction(commands)
}

const repeated = (length: number, call: Call): TestArgument[][] =>
  Array.from({ length }, (_, index) => call(index))

test('a transaction that is certain to exceed the limit ends after its first commands', (t) => {
  const { mock } = t.mock.method(Work.prototype, 'endInner')
  for (const call of EXPENSIVE) {
    mock.resetCalls()
    assert.match(run(repeated(200, call)), /CPU time/)
    assert.ok(mock.callCount() <= 2, `${call(0)}: ${mock.callCount()}`)
  }
})

test('the forecast changes no answer', () => {
  const random = new SeededRandom(1)
  for (const cheap of CHEAP) {
    for (const call of EXPENSIVE) {
      const commands = [
        ['APPEND', 'long', ''],
        ...repeated(150, cheap),
        ...repeated([5, 200][random.below(2)] as number, call),
      ]
      assert.equal(run(commands), run(commands, FIXES_17_LEVEL - 1), `${cheap(0)}; ${call(0)}`)
    }
  }
})
