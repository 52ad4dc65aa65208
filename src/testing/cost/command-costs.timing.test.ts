/** Tests of C13: no Redis command may take much longer, or reply with much more, than it was charged for. */
import assert from 'node:assert/strict'
import { commandTable } from '../../engine/commands/command-table.ts'
import { Work } from '../../engine/state/work.ts'
import { extendedTest as test } from '../extended.ts'
import { patch } from '../patch.ts'
import { shapesOf } from './command-cases.ts'
import { type Measurement, measureCommands } from './command-costs.ts'

/** Wide enough for a slow or busy machine. A forgotten charge is off by a factor of a hundred or more. */
const allowedNs = (chargedNs: number): number => 6 * chargedNs + 1_000_000
const isTooSlow = ({ cpuNs, chargedNs }: Measurement): boolean => cpuNs > allowedNs(chargedNs)
const report = ({ call, cpuNs, chargedNs }: Measurement): string =>
  `${call}: ${cpuNs} ns, charged ${chargedNs}`
const SHAPES = shapesOf(1)
const run = { seed: 1, callsPerCommand: 2, allowedNs }

test('C13: every command is charged for its CPU time and for its reply', () => {
  const all = SHAPES.flatMap((shape) => measureCommands({ ...run, shape }, [...commandTable.values()]))
  assert.deepEqual(all.filter(isTooSlow).map(report), [])
  assert.deepEqual(
    all.filter(({ replyBytes, heldBytes }) => replyBytes > heldBytes + 200_000).map(report),
    [],
  )
  const succeeded = new Set(all.filter(({ isError }) => !isError).map(({ command }) => command))
  assert.deepEqual(
    [...commandTable.keys()].filter((name) => !succeeded.has(name)),
    [
      'object|freq',
      'incr',
      'incrby',
      'decr',
      'decrby',
      'evalsha',
      'evalsha_ro',
      'script|kill',
      'function|kill',
    ],
    'The generator makes no valid call of a command: teach it the arguments in command-cases.ts',
  )
})

test('C13: DUMP is charged for each field of a stream', () => {
  const shape = { name: 'wide', count: 200, member: String, text: '', repeats: 1, emptyFields: 200 }
  const rows = [...commandTable.values()].filter(({ name }) => name === 'dump')
  const all = measureCommands({ ...run, callsPerCommand: 14, shape }, rows)
  assert.ok(all.some(({ call }) => call.includes('stream:')))
  assert.deepEqual(all.filter(isTooSlow).map(report), [])
})

test('C13: a command that forgets the meter is found', (t) => {
  t.after(patch(Work.prototype, 'charge', () => () => {}))
  const rows = [...commandTable.values()].filter(({ name }) => name === 'lcs' || name === 'sscan')
  const all = SHAPES.flatMap((shape) => measureCommands({ ...run, callsPerCommand: 12, shape }, rows))
  assert.deepEqual([...new Set(all.filter(isTooSlow).map(({ command }) => command))].sort(), ['lcs', 'sscan'])
})
