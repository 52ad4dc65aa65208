/** Tests of the poll extension, mostly with real sockets and the real clock. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { type TestContext, test } from 'node:test'
import { createTcpServer } from '../../frontends/connection/tcp-server.ts'
import { EXTENSION_MS, POLL_BURST, POLLS_PER_SECOND, PollExtension } from './poll-extension.ts'
import { RealClock } from './real-clock.ts'

const CLIENTS = 50

/** Clients that connect at once to a port. Time passes only when the test advances it. */
class Burst {
  readonly clock = new RealClock()
  nowMs = 0
  accepted = 0

  /** `onAccept` runs in the I/O callback of each connection. Returns once the deferred calls have run. */
  async run(t: TestContext, onAccept: () => void) {
    t.mock.method(performance, 'now', () => this.nowMs)
    const server = createTcpServer(this.clock, (socket) => {
      socket.destroy()
      if (++this.accepted === CLIENTS) server.close()
      onAccept()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    await Promise.all(Array.from({ length: CLIENTS }, () => once(connect(port, '127.0.0.1'), 'close')))
    await new Promise<void>((resolve) => this.clock.defer(resolve))
  }

  /** Sets a timer that the event loop finds due before its next poll. */
  dueTimer(fn: () => void) {
    const timer = this.clock.setTimer(0, fn)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3)
    return timer
  }
}

test('all waiting connections are accepted before deferred calls run, which keep their order', async (t) => {
  const burst = new Burst()
  const calls: number[][] = []
  await burst.run(t, () => {
    const { accepted } = burst
    burst.clock.defer(() => calls.push([accepted, burst.accepted]))
  })
  assert.deepEqual(
    calls,
    Array.from({ length: CLIENTS }, (_, at) => [at + 1, CLIENTS]),
  )
})

test('a timer waits too, and can be cancelled meanwhile', async (t) => {
  const burst = new Burst()
  const fired: number[] = []
  let cancel = () => {}
  await burst.run(t, () => {
    if (burst.accepted === 10) cancel()
    if (burst.accepted > 2) return
    const timer = burst.dueTimer(() => fired.push(burst.accepted))
    cancel = () => timer.cancel()
  })
  assert.deepEqual(fired, [CLIENTS])
})

test('a flood of connections holds a deferred call only for a limited time', async (t) => {
  const burst = new Burst()
  let calledMs = 0
  await burst.run(t, () => {
    if (burst.nowMs++ === 0) burst.clock.defer(() => (calledMs = burst.nowMs))
  })
  assert.equal(calledMs, EXTENSION_MS)
})

test('a timer that a long poll has made late does not wait for another poll', async (t) => {
  const burst = new Burst()
  let acceptedBefore = 0
  await burst.run(t, () => {
    if (burst.accepted > 1) return
    // The timer was due long before the extension began.
    burst.nowMs -= EXTENSION_MS
    burst.dueTimer(() => (acceptedBefore = burst.accepted))
    burst.nowMs += EXTENSION_MS
  })
  assert.equal(acceptedBefore, 1)
})

test('connections that keep arriving get extra polls only at a limited rate', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const extension = new PollExtension()
  const countExtensions = async (requests: number) => {
    let count = 0
    for (let n = 0; n < requests; n++) {
      let isHeld = true
      extension.request()
      extension.run(() => (isHeld = false))
      if (isHeld) count++
      await new Promise<void>((resolve) => extension.run(resolve))
    }
    return count
  }
  assert.equal(await countExtensions(2 * POLL_BURST), POLL_BURST)
  nowMs += 1_000
  assert.equal(await countExtensions(POLL_BURST), POLLS_PER_SECOND)
})
