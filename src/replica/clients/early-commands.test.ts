/** Tests of commands that arrive before a node is a member: how long they wait, and their order. */
import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import { type ExecuteOptions, ROOT, type Session } from '../../api/execute.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'
import { EarlyCommands } from './early-commands.ts'

const GET: Command = { spec: must(commandTable.get('get'), 'get'), database: 0, args: [Buffer.from('k')] }

let clock: ManualClock
let early: EarlyCommands
let answers: string[]

beforeEach(() => {
  clock = new ManualClock()
  early = new EarlyCommands(clock, 5_000, () => 'n2 has not answered')
  answers = []
})

function take(
  name: string,
  deadlineMs = 10_000,
  session: Session = { id: 1, closed: false, lastWrite: 0 },
): void {
  const options: ExecuteOptions = {
    session,
    consistency: 'linearizable',
    deadlineMs: clock.monotonicMs() + deadlineMs,
    principal: ROOT,
  }
  early.take(GET, options, ({ error, reply }) => answers.push(`${name} ${error} ${reply}`))
}

test('they go on in their order as soon as the node is a member', () => {
  take('a')
  take('b')
  clock.pass(1_000)
  assert.deepEqual(answers, [])
  early.release((_command, _options, done) => {
    done({ reply: Buffer.from('+OK'), error: null })
  })
  assert.deepEqual(answers, ['a null +OK', 'b null +OK'])
})

test('none waits beyond its deadline, nor beyond the first seconds of the node', () => {
  take('short', 1_000)
  take('long')
  clock.pass(1_100)
  assert.match(answers.join(), /^short NOT_READY -LOADING .*: n2 has not answered\r\n$/)
  clock.pass(4_000)
  assert.match(answers[1] as string, /^long NOT_READY/)
  take('late')
  assert.match(answers[2] as string, /^late NOT_READY/)
})

test('those of clients that are gone are dropped, and a node that stops refuses all', () => {
  const session = { id: 2, closed: false, lastWrite: 0 }
  take('gone', 10_000, session)
  take('here')
  session.closed = true
  clock.pass(100)
  assert.equal(answers.length, 1)
  early.close()
  assert.equal(answers.length, 2)
  take('behind')
  assert.equal(answers.length, 3)
})
