/** Tests of R15: a client that half-closes gets all its replies, in every protocol and however long they take. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import type { FrontendConfig } from '../settings/config.ts'

const PONG = '{"status": "OK", "message": "PONG"}\n'
const cases: readonly (readonly [string, FrontendConfig['inline'], string, RegExp])[] = [
  ['inline commands', 'resp', 'SET a 1\r\nGET a\r\n', /^\+OK\r\n\$1\r\n1\r\n$/],
  ['a command that takes its time', 'resp', 'DEBUG SLEEP 0.05\r\nPING\r\n', /^\+OK\r\n\+PONG\r\n$/],
  [
    'a command that is held back',
    'resp',
    'CLIENT PAUSE 50 ALL\r\nSET a 1\r\nPING\r\n',
    /^\+OK\r\n\+OK\r\n\+PONG\r\n$/,
  ],
  ['a subscription, which ends with the connection', 'resp', 'SUBSCRIBE a\r\n', /^\*3\r\n.*:1\r\n$/s],
  ['MONITOR, which ends with the connection', 'resp', 'MONITOR\r\n', /^\+OK\r\n$/],
  ['plain lines, the last one without an end', 'plain', 'SET a 1\nGET a', /^OK\n1\n$/],
  ['JSON lines, whose replies leave apart', 'json', 'PING\nPING\nPING', new RegExp(`^${PONG.repeat(3)}$`)],
]

for (const [what, inline, sent, expected] of cases) {
  test(what, async (t) => {
    const fixture = await fixtureFor(t, { inline })
    const client = await fixture.client()
    client.socket.end(sent)
    assert.match(await client.rest(), expected)
    await client.until(() => client.isClosed)
  })
}
