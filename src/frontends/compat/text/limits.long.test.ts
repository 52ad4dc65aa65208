/** Tests of the limits of text connections (R20). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { extendedTest } from '../../../testing/extended.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { eventually, fixtureFor, type RawClient } from '../../../testing/frontends/frontend-fixture.ts'
import { ask } from '../../../testing/frontends/text-request.ts'

const MiB = 1024 * 1024

describe('R20: limits', () => {
  test('senders of large halves are refused together, and those who leave make room', async (t) => {
    const fixture = await fixtureFor(t, { inline: 'plain' })
    const half = Buffer.alloc(15 * MiB, 'x')
    const count = Math.floor(limits.textUnfinishedBytes / half.length) + 1
    const senders = await Promise.all(Array.from({ length: count }, () => fixture.client()))
    for (const sender of senders) sender.send(half)
    const refused = (): RawClient[] => senders.filter(({ received }) => received.startsWith('Error: '))
    await eventually(() => refused().length > 0)
    assert.ok(refused().length < count / 2, `${refused().length} of ${count} were refused`)
    const witness = await fixture.client()
    assert.equal(await ask(witness, 'SET w 1'), 'OK\n')
    for (const sender of senders) sender.destroy()
    await eventually(() => fixture.frontends.frontend.gate.lines.bytes === 0)
    assert.equal(await ask(witness, `SET w ${'y'.repeat(100_000)}`), 'OK\n')
  })

  extendedTest('a client that takes no replies is not read any further', async (t) => {
    const executor = new FakeExecutor()
    const fixture = await fixtureFor(t, { inline: 'plain' }, executor)
    const stalled = await fixture.client()
    assert.equal(await ask(stalled, `SET large ${'x'.repeat(MiB)}`), 'OK\n')
    stalled.socket.pause()
    executor.isRecording = true
    const expected = 400
    for (let i = 0; i < expected; i++) stalled.send('GET large\n')
    await eventually(() => executor.seen.length > 0)
    const witness = await fixture.client()
    for (let i = 0; i < 50; i++) await ask(witness, 'GET none')
    const taken = executor.seen.length - 50
    // Only the queued replies and the kernel's buffers were produced, not all that was requested.
    assert.ok(taken * MiB < limits.replyQueueBytesMax + 32 * MiB, `${taken} replies were made`)
    stalled.socket.resume()
    await stalled.until(() => stalled.received.length === expected * (MiB + 1) || stalled.isClosed)
    assert.ok(stalled.isClosed || stalled.received.length === expected * (MiB + 1))
  })
})
