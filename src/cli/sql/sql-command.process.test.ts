/** Tests of `kvorum sql` and `kalam-cli` as processes: their requests, output and exit statuses. */

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { column, FakeSql, found } from '../../testing/frontends/fake-sql.ts'
import { eventually, type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { type CliOptions, type CliResult, runCli, startCli } from '../../testing/processes/run-cli.ts'
import { testDirectory } from '../../testing/test-directory.ts'

const ID = column('id', { kind: 'bigint' })
const NAME = column('name', { kind: 'text' })

describe('SQL on the command line', () => {
  const sql = new FakeSql()
  const home = testDirectory()
  let fixture: FrontendFixture
  let url = ''

  before(async () => {
    fixture = await openFixture({ password: 'secret' }, Object.assign(new FakeExecutor(), { sql }))
    url = `http://127.0.0.1:${fixture.frontends.httpPort}`
    fixture.executor.overrides = { httpAddress: `127.0.0.1:${fixture.frontends.httpPort}` }
  })
  after(() => fixture.close())
  beforeEach(() => {
    sql.seen.length = 0
    sql.respond = (request) => ({
      results: [
        found(
          request,
          [ID, NAME],
          [
            [1, 'a"\u001b'],
            [2, null],
          ],
        ),
      ],
    })
  })

  const options = (more: Partial<CliOptions> = {}): CliOptions => ({
    cwd: home,
    ...more,
    env: { HOME: home, KVORUM_PASSWORD: 'secret', ...more.env },
  })
  const run = (args: readonly string[], more: Partial<CliOptions> = {}): Promise<CliResult> =>
    runCli(['sql', '-u', url, ...args], options(more))
  const texts = (): string[] => sql.seen.map(({ request }) => request.text)

  test('a statement is sent as it is, and its rows are a table', async () => {
    const { status, stdout } = await run(['SELECT 1'])
    assert.deepEqual(texts(), ['SELECT 1'])
    assert.equal(status, 0)
    assert.equal(
      stdout,
      [
        '┌────┬────────┐',
        '│ id │ name   │',
        '├────┼────────┤',
        '│  1 │ a"\\x1b │',
        '│  2 │ NULL   │',
        '└────┴────────┘',
        '(2 rows)',
        '',
      ].join('\n'),
    )
  })

  test('P1: the dialect is classic unless a flag, a variable or \\dialect selects postgres', async () => {
    const path = join(home, 'dialects.sql')
    writeFileSync(path, 'A;\n\\dialect postgres\nB;\n\\database "a b"\nC;\n\\dialect classic\nD;\n')
    await run(['-f', path])
    await run(['--dialect', 'postgres', '--database', 'shop', 'E'])
    await run(['F'], { env: { KVORUM_SQL_DIALECT: 'postgres' } })
    assert.deepEqual(
      sql.seen.map(({ request }) => request.dialect && `${request.dialect} ${request.database}`),
      [undefined, 'postgres kvorum', 'postgres a b', undefined, 'postgres shop', 'postgres kvorum'],
    )
  })

  test('programs get CSV, or the answer as it came', async () => {
    assert.equal((await run(['--csv', 'x'])).stdout, 'id,name\n1,"a""\u001b"\n2,\n')
    const { results } = JSON.parse((await run(['--json', 'x'])).stdout) as { results: [{ rows: unknown }] }
    assert.deepEqual(results[0].rows, [
      ['1', 'a"\u001b'],
      ['2', null],
    ])
  })

  test('a file runs up to the first statement that fails, which is shown with its place', async () => {
    sql.respond = ({ text }) =>
      text.startsWith('B') ? { error: { kind: 'sql', failure: new SqlFailure('SYNTAX', ['x', ''], 1) } } : {}
    const path = join(home, 'script.sql')
    writeFileSync(path, 'A;\n\nB\n  x y;\nC;\n')
    const { status, stderr } = await run(['-f', path])
    assert.deepEqual(texts(), ['A;', 'B\n  x y;'])
    assert.equal(status, 1)
    assert.match(stderr, /^ERROR INVALID_SQL: .*\nLINE 4: {3}x y;\n {10}\^\n$/)
    assert.equal((await run(['-f', join(home, 'none')])).status, 2)
  })

  test('a file may be saved in UTF-16; one that is in no certain encoding is refused', async () => {
    const path = join(home, 'saved.sql')
    writeFileSync(path, Buffer.from("\ufeffSELECT 'é',\r\n 'Ċ';\r\nB", 'utf16le'))
    assert.equal((await run(['-f', path])).status, 0)
    assert.deepEqual(texts(), ["SELECT 'é',\r\n 'Ċ';", 'B'])
    writeFileSync(path, Buffer.from("A;\nINSERT 'é';\n", 'latin1'))
    const { status, stderr } = await run(['-f', path])
    assert.equal(status, 2)
    assert.match(stderr, /saved\.sql: line 2 is not UTF-8/)
    assert.equal(sql.seen.length, 2)
  })

  test('standard input may hold backslash commands, and USE holds until the next one', async () => {
    sql.respond = ({ text }) => ({
      results: text.startsWith('USE')
        ? [{ kind: 'done', message: "Namespace switched to 'app'", count: 0 }]
        : [],
      statements: 1,
    })
    const { status } = await run([], { input: '\\use app\n\\d "a;b"\nSELECT 1' })
    assert.equal(status, 0)
    assert.deepEqual(texts(), ['USE app', 'DESCRIBE TABLE "a;b"', 'SELECT 1'])
    assert.deepEqual(
      sql.seen.map(({ request }) => request.namespace),
      ['default', 'app', 'app'],
    )
    assert.equal((await run(['\\dt'])).status, 0)
    assert.equal(texts().pop(), 'SHOW TABLES')
    sql.seen.pop()
    const { stderr } = await run(['\\pause'])
    assert.match(stderr, /^error: \\pause is not supported: a live query ends with its connection\n {2}try: /)
    const refused = await run([], { input: '\\d t; DROP TABLE t' })
    assert.deepEqual([refused.status, sql.seen.length], [2, 3])
  })

  test('texts of a file keep the ends of their lines, and lone semicolons are nothing', async () => {
    await run([], { input: "SELECT 'a\r\nb\rc';;\r\n\\dn\r\n;SELECT 2;\r\n" })
    assert.deepEqual(texts(), ["SELECT 'a\r\nb\rc';", 'SHOW NAMESPACES', 'SELECT 2;'])
  })

  test('backslash commands tell of the node and of the shell itself', async () => {
    const { status, stdout } = await run([], { input: '\\health\n\\config\n\\history\n\\refresh-tables\n' })
    assert.equal(status, 0)
    assert.match(stdout, /^\[\+\]node ok\n[\s\S]*readyz check passed\nformat table; no client timeout\n$/)
  })

  test('what a node says of its health cannot move the cursor', async () => {
    const { overrides } = fixture.executor
    fixture.executor.overrides = { ...overrides, checks: [{ name: 'log', failure: '\u001b[2Jfull' }] }
    try {
      const { status, stdout } = await run(['\\health'])
      assert.equal(status, 7)
      assert.match(stdout, /^\[\+\]node ok\n\[-\]log failed: \\x1b\[2Jfull\n/)
    } finally {
      fixture.executor.overrides = overrides
    }
  })

  test('backslash commands show the columns that say most', async () => {
    sql.respond = (request) => ({
      results: [
        found(
          request,
          [column('column_id', { kind: 'int' }), column('column_name', { kind: 'text' })],
          [[1, 'a']],
        ),
      ],
    })
    assert.equal((await run(['--csv'], { input: '\\d t' })).stdout, 'column_name\na\n')
  })

  test('a Redis URL leads to the HTTP port', async () => {
    const redis = `redis://127.0.0.1:${fixture.frontends.redisPort}`
    assert.equal((await runCli(['sql', '-u', redis, 'SELECT 1'], options())).status, 0)
    const noPassword = options({ env: { KVORUM_PASSWORD: '' } })
    const named = redis.replace('//', '//:secret@')
    assert.equal((await runCli(['sql', '-u', named, 'SELECT 1'], noPassword)).status, 0)
    assert.equal(
      (await runCli(['sql', '-u', redis, '--password', 'secret', 'SELECT 1'], noPassword)).status,
      0,
    )
  })

  test('exit statuses are those of every command', async () => {
    assert.equal((await run(['x'], { env: { KVORUM_PASSWORD: 'wrong' } })).status, 5)
    const nobody = `http://127.0.0.1:${await freePorts(1)}`
    assert.equal((await runCli(['sql', '-u', nobody, 'x'], options())).status, 6)
    sql.respond = () => ({ error: { kind: 'cluster', code: 'NO_QUORUM', detail: '' } })
    assert.equal((await run(['x'])).status, 7)
    sql.respond = () => ({ error: { kind: 'cluster', code: 'UNKNOWN_OUTCOME', detail: '' } })
    assert.equal((await run(['x'])).status, 8)
    sql.respond = null
    assert.equal((await run(['--timeout', '300', 'x'])).status, 8)
  })

  test('Ctrl-C ends the query at the server', async () => {
    sql.respond = null
    const child = startCli(['sql', '-u', url, 'SELECT 1'], options())
    await eventually(() => sql.seen.length === 1)
    const open = fixture.executor.openSessions
    child.kill('SIGINT')
    await eventually(() => fixture.executor.openSessions === open - 1)
  })

  test('kalam-cli takes the flags of KalamDB and tells what it did', async () => {
    sql.respond = () => ({ results: [{ kind: 'changed', verb: 'insert', count: 2, returned: null }] })
    const address = ['-H', '127.0.0.1', '-p', `${fixture.frontends.httpPort}`, '--username', 'root']
    const args = [...address, '--password', 'secret', '--no-color', '--timeout', '30', '-c', 'INSERT']
    const { status, stdout } = await runCli(
      args,
      options({ program: 'kalam-cli', env: { KVORUM_PASSWORD: '' } }),
    )
    assert.equal(status, 0)
    assert.match(stdout, /^Inserted 2 row\(s\)\nQuery OK, 2 rows affected\n\nAs: root\nTook: [\d.]+ ms\n$/)
  })
})
