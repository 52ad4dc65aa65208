/** Tests that a waiting request releases its resources in every API, however the wait ends. */
import assert from 'node:assert/strict'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'

const LISTINGS = ['/v1/kv', '/kv/range?start=a', '/kv-store/v1/kv/?start=a&end=z']

describe('a listing whose first value is larger than a page', () => {
  const clock = new ManualClock()
  let fixture: FrontendFixture

  before(async () => {
    fixture = await openFixture({}, new FakeExecutor(), null, clock)
    const body = Buffer.alloc(limits.valueBytes, 'x')
    const { status } = await fixture.http('/v1/kv/a', { method: 'PUT', body })
    assert.equal(status, 201)
  })
  after(() => fixture.close())

  /** Runs `use` while the answer to `path` waits for room with a snapshot. */
  async function whileWaiting(
    path: string,
    use: (client: Awaited<ReturnType<FrontendFixture['webClient']>>) => Promise<void>,
  ) {
    const { large } = fixture.frontends.frontend.responseBudget
    const others = large.open(new ServerResponse(new IncomingMessage(new Socket())))
    others.resize(limits.httpReplyBytes)
    const client = await fixture.webClient()
    client.send(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
    await eventually(() => large.waiting === 1)
    assert.equal(fixture.executor.listings.size, 1)
    await use(client)
    await eventually(() => fixture.executor.listings.size === 0)
    others.release()
    client.destroy()
  }

  for (const path of LISTINGS) {
    test(`R20: is refused when no room comes in time, and keeps no snapshot: ${path}`, () =>
      whileWaiting(path, async (client) => {
        clock.pass(fixture.frontends.frontend.config.commandTimeoutMs)
        await client.until(() => client.received.includes('\r\n\r\n'))
        assert.match(client.received, /^HTTP\/1\.1 429 /)
      }))

    test(`R20: keeps no snapshot for a client that leaves: ${path}`, () =>
      whileWaiting(path, async (client) => {
        // A FIN alone would not show that the client has stopped reading.
        client.socket.resetAndDestroy()
      }))
  }
})
