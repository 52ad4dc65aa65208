/** Tests of the budget for Redis commands that are still arriving. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { ArrivingCommands, type CommandSender, SILENT_CHECKS } from './arriving-commands.ts'

test('once there is room again, a command does not wait for a silent sender, which stays connected', () => {
  const events: string[] = []
  const sender = (name: string): CommandSender => ({
    principal: ROOT,
    resume: () => events.push(`resume ${name}`),
    destroy: () => events.push(`destroy ${name}`),
  })
  const arriving = new ArrivingCommands(100)
  const large = sender('large')
  arriving.hold(large, 100)
  assert.equal(arriving.hold(sender('silent'), 10), true)
  assert.equal(arriving.hold(sender('waiting'), 10), false)
  arriving.release(large)
  for (let count = 0; count < SILENT_CHECKS; count++) arriving.check()
  assert.deepEqual(events, ['resume waiting'])
})
