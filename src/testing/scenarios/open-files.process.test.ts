/**
 * Test of a node whose open-file limit (ulimit -n) is below --max-clients: no client is dropped silently, and the store
 * keeps working.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RespTestClient } from '../clients/resp-client.ts'
import { RawClient } from '../frontends/frontend-fixture.ts'
import { withCluster } from '../processes/cluster.ts'

/** More than the number of the binary's modules, which are all open briefly at startup. */
const OPEN_FILES = 400
const LOW_LIMIT = { host: '127.0.0.1', prefix: ['sh', '-c', `ulimit -n ${OPEN_FILES}; exec "$0" "$@"`] }

test('R20: clients beyond the limit on open files are told so, counted and logged', () =>
  withCluster({ size: 1, hosts: [LOW_LIMIT] }, async ({ nodes: [node] }) => {
    const port = node?.options.redisPort as number
    const witness = await RespTestClient.connect(port)
    const [, , , , shown = ''] = (await witness.text('CONFIG', 'GET', 'maxclients')).split('\r\n')
    assert.ok(Number(shown) > 0 && Number(shown) < OPEN_FILES, shown)
    const clients: RawClient[] = []
    for (let i = 0; i < OPEN_FILES + 100; i++) clients.push(await RawClient.open(port))
    let served = 1
    for (const client of clients) {
      client.send('PING\r\n')
      const answer = await client.takeUntil('\r\n')
      if (answer === '+PONG\r\n') served++
      else assert.equal(answer, '-ERR max number of clients reached\r\n')
    }
    assert.equal(served, Number(shown))
    // The store and the log still have the descriptors that they need.
    assert.equal(await witness.text('SET', 'a', 'b'), '+OK\r\n')
    const rejected = clients.length + 1 - served
    assert.match(await witness.text('INFO', 'stats'), new RegExp(`rejected_connections:${rejected}\r`))
    assert.match(await witness.text('INFO', 'clients'), new RegExp(`maxclients:${shown}\r`))
    assert.match(node?.output ?? '', /ulimit -n[\s\S]*Client connection refused/)
    for (const client of clients) client.destroy()
    witness.close()
  }))
