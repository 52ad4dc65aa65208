/** Tests of `kalam-cli --consume` and `\consume` against a node. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { runCli } from '../../testing/processes/run-cli.ts'
import { testDirectory } from '../../testing/test-directory.ts'

const home = testDirectory()

test('a group continues after the last message that was printed', async (t) => {
  const fixture = await fixtureFor(t, {}, new FakeExecutor({ clock: realClock }))
  await fixture.sql(`CREATE TABLE t (id INT PRIMARY KEY); CREATE TOPIC x;
    ALTER TOPIC x ADD SOURCE t ON INSERT; INSERT INTO t VALUES (1), (2), (3)`)
  const run = (...args: string[]) =>
    runCli(['-u', `http://127.0.0.1:${fixture.frontends.httpPort}`, ...args], {
      cwd: home,
      program: 'kalam-cli',
      env: { HOME: home },
    })
  const first = await run(...'--consume --topic x --group g --from earliest --consume-limit 2'.split(' '))
  assert.match(first.stdout, /^\[\S+Z\] 0:0 INSERT \{.*"id":1.*\}\n\[\S+Z\] 0:1 INSERT \{.*\}\n$/)
  const rest = await run('--json', '-c', '\\consume x --group g --timeout 1')
  const { offset, payload } = JSON.parse(rest.stdout)
  assert.deepEqual([first.status, rest.status, offset, payload.id], [0, 0, 2, 3])
  const missing = await run('--consume', '--topic', 'none')
  assert.equal(missing.status, 1)
  assert.match(missing.stderr, /Topic 'default.none' does not exist/)
})
