/** Tests of `kalam-cli` with the less common flags of KalamDB's CLI, and with its config file. */

import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { after, afterEach, before, describe, test } from 'node:test'
import { freePorts } from '../../testing/free-ports.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { column, FakeSql, found } from '../../testing/frontends/fake-sql.ts'
import { type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { type CliResult, runCli } from '../../testing/processes/run-cli.ts'
import { testDirectory } from '../../testing/test-directory.ts'

describe('kalam-cli', () => {
  const sql = new FakeSql()
  const home = testDirectory()
  const settings = join(home, '.kalam', 'config.toml')
  let fixture: FrontendFixture
  let url = ''

  before(async () => {
    mkdirSync(join(home, '.kalam'))
    fixture = await openFixture({ password: 'secret' }, Object.assign(new FakeExecutor(), { sql }))
    url = `http://127.0.0.1:${fixture.frontends.httpPort}`
    sql.respond = (request) => ({ results: [found(request, [column('id', { kind: 'int' })], [[7]])] })
  })
  after(() => fixture.close())
  afterEach(() => rmSync(settings, { force: true }))

  const run = (args: readonly string[], env: NodeJS.ProcessEnv = { KVORUM_PASSWORD: 'secret' }) =>
    runCli([...args, '-c', 'SELECT 7'], { cwd: home, program: 'kalam-cli', env: { HOME: home, ...env } })

  test('what serves nothing here is refused by its name, with what does', async () => {
    const refused = async (...args: string[]): Promise<CliResult> => {
      const result = await run(['-u', url, ...args])
      assert.deepEqual([result.status, result.stdout], [2, ''], args.join(' '))
      return result
    }
    assert.match(
      (await refused('--save-credentials')).stderr,
      /--save-credentials is not supported.*\n {2}try: use KVORUM_PASS/,
    )
    assert.match((await refused('--topic', 'a.t')).stderr, /requires both --consume and --topic/)
    assert.match((await refused('--instance', 'prod')).stderr, /Unknown instance 'prod'/)
    assert.match((await refused('--fast-timeouts', '--relaxed-timeouts')).stderr, /cannot be used with/)
  })

  test('what it takes for granted, or for live queries, changes nothing', async () => {
    const args = ['--instance', 'local', '--auth-timeout', '5', '--initial-data-timeout', '30', '--no-color']
    const { status, stdout } = await run(['-u', url, ...args, '--csv'])
    assert.deepEqual([status, stdout], [0, 'id\n7\n'])
  })

  test('-v tells which server was asked, and no password', async () => {
    const { stderr } = await run(['-v', '-u', url.replace('//', '//root:secret@')], {})
    assert.match(stderr, /^127\.0\.0\.1:\d+: status 200 after \d+ ms\n$/)
  })

  test('its file names the server, the token and the format; flags and variables win', async () => {
    const server = `[server]\nurl = "${url}"\nhttp_version = "http2"\n`
    writeFileSync(settings, `${server}[auth]\njwt_token = "secret"\n[ui]\nformat = "csv"\n`)
    const { status, stdout, stderr } = await run(['-v'], {})
    assert.deepEqual([status, stdout], [0, 'id\n7\n'])
    assert.match(stderr, /^Using settings from \S+config\.toml \(ignored: server\.http_version\)\n/)
    assert.match((await run(['--json'], {})).stdout, /^\{"status"/)
    assert.equal((await run(['--password', 'wrong'], {})).status, 5)
    const nobody = `http://127.0.0.1:${await freePorts(1)}`
    assert.equal((await run(['-u', nobody], {})).status, 6)
    const sameByAnotherName = ['-u', url.replace('127.0.0.1', 'localhost')]
    assert.equal((await run(sameByAnotherName, {})).status, 5, 'the token is for the server of the file')
    assert.equal((await run([], { KVORUM_URL: nobody })).status, 6)
  })

  test('a token without a server in its file goes to none', async () => {
    writeFileSync(settings, '[auth]\njwt_token = "secret"\n')
    assert.equal((await run(['-u', url], {})).status, 5)
    assert.equal((await run(['-H', '127.0.0.1', '-p', `${fixture.frontends.httpPort}`], {})).status, 5)
    assert.equal((await run([], { KVORUM_URL: url })).status, 5)
  })

  test('KVORUM_NODE wins over the server of the file', async () => {
    writeFileSync(settings, `[server]\nurl = "${url}"\n`)
    const { status, stderr } = await run([], { KVORUM_PASSWORD: 'secret', KVORUM_NODE: 'unknown' })
    assert.equal(status, 2)
    assert.match(stderr, /no local cluster with a node 'unknown'/)
  })

  test('what is wrong with a file that nobody named is told, and left out', async () => {
    writeFileSync(settings, `[server]\nurl = "${url}"\n[ui]\nformat = "vertical"\n`)
    const partly = await run(['--csv'])
    assert.deepEqual([partly.status, partly.stdout], [0, 'id\n7\n'])
    assert.equal(partly.stderr, `warning: Invalid value for ui.format in ${settings}; ignoring it\n`)
    writeFileSync(settings, '[server\n')
    const { status, stdout, stderr } = await run(['-u', url, '--csv'])
    assert.deepEqual([status, stdout], [0, 'id\n7\n'])
    assert.match(stderr, /^warning: Cannot read \S+config\.toml: .*; ignoring it\n$/)
    assert.equal((await run(['-u', url, '--config', settings])).status, 2)
    for (const text of ['[server\n', '[server]\nurl = 5\n']) {
      writeFileSync(settings, text)
      const unknown = await run([])
      assert.equal(unknown.status, 2, 'statements must not reach another server than the file means')
      assert.match(
        unknown.stderr,
        /Cannot determine the server, because the configuration file is unreadable or invalid/,
      )
    }
  })

  test('a file that cannot be used is named without what it says', async () => {
    assert.match(
      (await run(['--config', join(home, 'none')])).stderr,
      /Cannot read \S+none: the file does not exist/,
    )
    writeFileSync(settings, '[auth]\njwt_token = 12345\n')
    const { status, stderr } = await run(['--config', '~/.kalam/config.toml'])
    assert.deepEqual([status, stderr], [2, `error: Invalid value for auth.jwt_token in ${settings}\n`])
  })

  test('a server that does not agree to a connection, or falls silent, is given up', async () => {
    const silent = createServer((socket) => socket.on('error', () => {}))
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
    const { port } = silent.address() as AddressInfo
    try {
      const late = await run(['-u', `https://127.0.0.1:${port}`, '--connection-timeout', '1'])
      assert.equal(late.status, 6)
      assert.match(late.stderr, /no connection within 1000 ms/)
      const mute = await run(['-u', `http://127.0.0.1:${port}`, '--receive-timeout', '1'])
      assert.equal(mute.status, 8)
      assert.match(mute.stderr, /No response within 1000 ms/)
    } finally {
      silent.close()
    }
  })
})
