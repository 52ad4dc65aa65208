/** Tests of the KVORUM command: the admin requests that it makes, and its replies. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import type { AdminRequest } from '../api/execute.ts'
import { learningText } from '../protocol/membership-answers.ts'
import { FakeExecutor } from '../testing/frontends/fake-executor.ts'
import { openFixture } from '../testing/frontends/frontend-fixture.ts'

const requests: AdminRequest[] = []
const executor = new FakeExecutor()
executor.admin = (request, done) => {
  requests.push(request)
  setImmediate(() => done(request.kind === 'removeNode' ? `${request.name} is not a member` : null))
}

const fixture = await openFixture({}, executor)
after(() => fixture.close())

/** The replies to inline lines, as text. */
async function ask(lines: readonly string[], expected: string): Promise<void> {
  const client = await fixture.client()
  await client.exchange(lines, expected)
}

describe('KVORUM', () => {
  test('STATUS is the node as JSON', async () => {
    const client = await fixture.client()
    client.send('KVORUM STATUS\r\nECHO end-of-reply\r\n')
    const reply = await client.takeUntil('end-of-reply\r\n')
    const text = reply.slice(reply.indexOf('\r\n') + 2, reply.lastIndexOf('\r\n$12'))
    assert.equal(JSON.parse(text).leader, 'node1')
  })

  test('a node that listens at all addresses tells the one that the client came to', async () => {
    executor.overrides = { redisAddress: '0.0.0.0:6379', httpAddress: '[::]:8080' }
    const client = await fixture.client()
    client.send('KVORUM STATUS\r\nECHO end-of-reply\r\n')
    const reply = await client.takeUntil('end-of-reply\r\n')
    executor.overrides = {}
    assert.match(reply, /"redisAddress":"127\.0\.0\.1:6379","httpAddress":"127\.0\.0\.1:8080"/)
  })

  test('NODE and LEADER become requests, answered in their order', async () => {
    requests.length = 0
    await ask(
      [
        'KVORUM NODE ADD n4 10.0.0.4:9090',
        'PING',
        'kvorum node replace n2 n5 10.0.0.5:9090',
        'KVORUM NODE REMOVE n9',
        'KVORUM LEADER TRANSFER',
        'KVORUM LEADER TRANSFER n2',
      ],
      '+OK\r\n+PONG\r\n+OK\r\n-ERR n9 is not a member\r\n+OK\r\n+OK\r\n',
    )
    assert.deepEqual(requests, [
      { kind: 'addNode', name: 'n4', peerAddress: '10.0.0.4:9090' },
      { kind: 'replaceNode', old: 'n2', name: 'n5', peerAddress: '10.0.0.5:9090' },
      { kind: 'removeNode', name: 'n9' },
      { kind: 'transferLeader', to: null },
      { kind: 'transferLeader', to: 'n2' },
    ])
  })

  test('a join with WAIT returns its progress as numbers, and one without returns it as an error', async () => {
    const text = learningText('n7', { done: 5, total: 20, unit: 'bytes' })
    const { admin } = executor
    executor.admin = (request, done) => {
      requests.push(request)
      setImmediate(() => done(text))
    }
    requests.length = 0
    await ask(
      ['KVORUM NODE ADD n7 n7:9090 wait 1000', 'KVORUM NODE ADD n7 n7:9090'],
      '*3\r\n+bytes\r\n:5\r\n:20\r\n-ERR n7 is still catching up (5 of 20 bytes) and will finish joining automatically; repeat the request to wait for it\r\n',
    )
    executor.admin = admin
    const request = { kind: 'addNode', name: 'n7', peerAddress: 'n7:9090' }
    assert.deepEqual(requests, [{ ...request, waitMs: 1_000 }, request])
  })

  test('anything else is told what is wanted, and asks nobody', async () => {
    requests.length = 0
    const node =
      '-ERR usage: KVORUM NODE LIST | ADD name host:port [WAIT ms] | REMOVE name [FORCE [ALLOWQUORUMLOSS]] | ' +
      'REPLACE old name host:port [WAIT ms]\r\n'
    const leader = '-ERR usage: KVORUM LEADER TRANSFER [name]\r\n'
    await ask(
      [
        'KVORUM NODE ADD n4',
        'KVORUM NODE ADD n4 n4:9090 WAIT soon',
        'KVORUM NODE REPLACE n2 n4 n4:9090 5',
        'KVORUM NODE RENAME a b',
        'KVORUM LEADER SHOOT',
        'KVORUM NODE LIST',
      ],
      `${node.repeat(4)}${leader}*0\r\n`,
    )
    assert.deepEqual(requests, [])
  })
})
