/** Tests of what `kvorum check` prints. The server is a fake, because no statement can damage a real one. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { exitCodes } from '../../remote/cli-error.ts'
import { runCli } from '../../testing/processes/run-cli.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'

async function checkOnTerminal(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const env = { NODE_OPTIONS: '--import=data:text/javascript,process.stderr.isTTY=true' }
  return withTemporaryFolder('check', (cwd) => runCli(['-u', url, 'check'], { cwd, env })).finally(() =>
    server.close(),
  )
}

test('check shows its progress, prints each problem with its remedy, and fails', async () => {
  const answer = (row: readonly string[]): string => JSON.stringify({ results: [{ rows: [row] }] })
  const responses: ServerResponse[] = []
  const { status, stdout, stderr } = await checkOnTerminal((_request, response) => {
    const count = responses.push(response)
    if (count === 2) response.end(answer(['25', '100']))
    if (count === 3) responses[0]?.end(answer(['view', 'default.v', 'It is broken', 'Drop it.']))
  })
  assert.deepEqual([status, stdout], [exitCodes.failed, 'default.v: It is broken\n  fix: Drop it.\n'])
  assert.match(stderr, /25% of 100 rows.*Found 1 problem on /s)
})

test('a check that gets no answer is not reported as a write with an unknown outcome', async () => {
  const { status, stderr } = await checkOnTerminal(({ socket }) => socket.destroy())
  assert.equal(status, exitCodes.unreachable)
  assert.match(stderr, /The check did not finish/)
})
