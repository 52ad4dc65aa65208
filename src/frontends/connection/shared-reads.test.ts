/** Tests of the shared read buffer: this Node.js supports it, and connections copy what they keep. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type DoorFixture, encodeWords, openFixture } from '../../testing/frontends/door-fixture.ts'
import { spoiledReads } from '../../testing/frontends/spoiled-reads.ts'

describe('connections that read into one buffer', () => {
  let fixture: DoorFixture
  before(async () => {
    fixture = await openFixture()
  })
  after(() => fixture.close())

  test('this Node.js can: without it every read costs a sixth more', async () => {
    const client = await fixture.client()
    const before = spoiledReads
    for (let i = 0; i < 3; i++) {
      client.command('PING')
      await client.takeUntil('+PONG\r\n')
    }
    // The first bytes of a connection are read before its protocol is known.
    assert.equal(spoiledReads - before, 2)
  })

  test('commands of many connections, cut anywhere, stay apart', async () => {
    const clients = await Promise.all(Array.from({ length: 8 }, () => fixture.client()))
    const streams = clients.map((_, i) => {
      const value = Buffer.alloc(30_000 * (i % 3) + i, `${i}`)
      return Buffer.concat([
        encodeWords(['SET', `key-${i}`, value]),
        encodeWords(['MULTI']),
        encodeWords(['APPEND', `key-${i}`, `end-${i}`]),
        encodeWords(['GET', `key-${i}`]),
        encodeWords(['EXEC']),
        encodeWords(['CLIENT', 'SETNAME', `name-${i}`]),
        encodeWords(['CLIENT', 'GETNAME']),
      ])
    })
    for (let at = 0; at < 100_000; at += 997) {
      for (const [i, client] of clients.entries()) {
        const piece = (streams[i] as Buffer).subarray(at, at + 997)
        if (piece.length > 0) client.send(piece)
      }
      await new Promise(setImmediate)
    }
    for (const [i, client] of clients.entries()) {
      const reply = await client.takeUntil(`name-${i}\r\n`)
      const value = `${`${i}`.repeat(30_000 * (i % 3) + i)}end-${i}`
      assert.ok(reply.includes(`$${value.length}\r\n${value}\r\n`), `client ${i}`)
    }
  })
})
