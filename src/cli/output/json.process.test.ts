/** Tests of `--json`: every subcommand accepts it, and those that change local state print only JSON. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Command } from 'commander'
import { freePorts } from '../../testing/free-ports.ts'
import { runCli } from '../../testing/processes/run-cli.ts'
import { buildProgram } from '../program.ts'
import { withCallSubcommand } from '../redis/call-command.ts'

/** The argument path of every runnable subcommand. */
function pathsBelow(command: Command): string[][] {
  return command.commands.flatMap((child) => {
    const isGroup = child.commands.length > 0 && child.options.length === 0
    return [...(isGroup ? [] : [[]]), ...pathsBelow(child)].map((path) => [child.name(), ...path])
  })
}

test('every verb says what it prints with --json, and gets it from before and from behind', async () => {
  const paths = pathsBelow(buildProgram())
  assert.ok(paths.length > 35)
  for (const path of paths) {
    const program = buildProgram()
    const command = path.reduce(
      (parent, name) => parent.commands.find((one) => one.name() === name) as Command,
      program,
    )
    assert.ok(
      command.options.some(({ long }) => long === '--json'),
      path.join(' '),
    )
    for (const option of command.options) option.makeOptionMandatory(false)
    const got: unknown[] = []
    command.action(() => void got.push(command.opts().json))
    const words = [...path, ...command.registeredArguments.map(({ argChoices }) => argChoices?.[0] ?? 'word')]
    for (const line of [
      ['--json', ...words],
      [...words, '--json'],
    ])
      await program.parseAsync(line, { from: 'user' })
    assert.deepEqual(got, [true, true], path.join(' '))
  }
})

test('behind -- a verb with its arguments stays that verb, and all else is a command of Redis', () => {
  const program = buildProgram()
  const isCall = (line: string): boolean =>
    withCallSubcommand(['node', 'kvorum', ...line.split(' ')], program).includes('call')
  for (const line of [
    '-- get x',
    '-- set k -v',
    'set -- -k v',
    '-- del a b',
    '-- cluster stop',
    '-- status',
    '--',
  ])
    assert.ok(!isCall(line), line)
  for (const line of [
    '-- GET x',
    '-n 2 -- set k v EX 9',
    '-- config get port',
    '-- scan 0',
    '--json -- ping',
  ])
    assert.ok(isCall(line), line)
})

test('the life of a local cluster prints nothing but JSON', { timeout: 300_000 }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'kvorum-json-'))
  const port = await freePorts(3)
  const env = { KVORUM_URL: `redis://127.0.0.1:${port}` }
  const run = async (line: string, input = '') => {
    const { status, stdout, stderr } = await runCli(['--json', ...line.split(' ')], { cwd, env, input })
    assert.equal(status, 0, `${line}: ${stderr}`)
    return stdout
      .trimEnd()
      .split('\n')
      .map((text) => JSON.parse(text))
  }
  try {
    const [started] = await run(
      `cluster start --nodes 1 --redis-port ${port} --http-port ${port + 1} --peer-port ${port + 2} --postgres-port off`,
    )
    assert.deepEqual([started.leader, started.console], ['node1', `http://127.0.0.1:${port + 1}/console`])
    assert.deepEqual(await run('shell', 'SET a "\\xff"\nGET a\n'), [
      { type: 'status', result: 'OK' },
      { type: 'string', result: { base64: '/w==' } },
    ])
    assert.deepEqual(await run('get a'), [{ key: 'a', value_base64: '/w==' }])
    assert.equal((await runCli(['backup', '--to', 'saved'], { cwd, env })).status, 0)
    assert.equal((await runCli(['--user', 'nobody', 'del', 'a'], { cwd, env })).status, 5)
    assert.deepEqual(await run('del a b'), [{ deleted: 1 }])
    assert.ok(
      (await run('cluster logs')).some(({ message }) => message === `Web console: ${started.console}`),
    )
    assert.deepEqual(await run('cluster stop'), [{ stopped: ['node1'] }])
    assert.equal((await run('restore saved --data again'))[0].keys, 1)
    assert.match((await run('cert ca'))[0].cert, /ca\.crt$/)
    for (const [words, code, status] of [
      [['get', 'a'], 'UNREACHABLE', 6],
      [['get'], 'USAGE', 2],
    ] as const) {
      const failed = await runCli([...words, '--json'], { cwd, env })
      const { error } = JSON.parse(failed.stderr)
      assert.deepEqual(
        [failed.stdout, failed.status, error.code, error.exit_status],
        ['', status, code, status],
      )
    }
  } finally {
    await runCli(['cluster', 'stop'], { cwd })
    rmSync(cwd, { recursive: true, force: true })
  }
})
