/**
 * Tests of `kvorum config check`: it shows each setting's source and all problems, hides secrets and creates nothing.
 */

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { encodeIdentity, FORMAT_VERSION, IDENTITY } from '../storage/data-directory.ts'
import { type CliResult, runCli } from '../testing/processes/run-cli.ts'
import { testDirectory } from '../testing/test-directory.ts'

const folder = testDirectory()

const check = (words: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<CliResult> =>
  runCli(['config', 'check', ...words], { cwd: folder, env })

test('prints each setting with where it comes from, hides secrets, and makes nothing', async () => {
  writeFileSync(
    join(folder, 'k.toml'),
    '\uFEFFnode_id = "n1"\r\nlog_level = "WARN"\r\npassword = "hunter2"\r\n',
  )
  writeFileSync(join(folder, 'secret'), 'hunter3\n')
  const env = { KVORUM_HTTP_PORT: '0', KVORUM_CLUSTER_SECRET_FILE: 'secret' }
  const words = ['--config', 'k.toml', '-redis-port', '7000']
  const { status, stdout, stderr } = await check(words, env)
  assert.deepEqual([status, stderr], [0, ''])
  const lines = stdout.split('\n').map((line) => line.split(/\s{2,}/))
  const wanted = [
    ['node_id', 'k.toml:1', 'n1'],
    ['redis_port', '--redis-port', '7000'],
    ['http_port', 'KVORUM_HTTP_PORT', '0'],
    ['peer_port', 'default', '9090'],
    ['log_level', 'k.toml:2', 'warn'],
    ['password', 'k.toml:3', '(set)'],
    ['cluster_secret', 'secret', '(set)'],
  ]
  for (const row of wanted)
    assert.ok(
      lines.some((line) => line.join() === row.join()),
      row.join(),
    )
  const json = JSON.parse((await check([...words, '--json'], env)).stdout)
  assert.deepEqual(json.settings.redis_port, { value: 7000, from: '--redis-port' })
  assert.deepEqual([json.settings.password.value, json.problems, json.warnings], ['(set)', [], []])
  assert.doesNotMatch(stdout + JSON.stringify(json), /hunter/)
  assert.deepEqual(readdirSync(folder).sort(), ['k.toml', 'secret'])
})

test('the name of a node is that of its data folder, as at a start', async () => {
  const data = join(folder, 'restored')
  mkdirSync(data)
  const made = { incarnation: 'a', created: 'b', unfinished: null }
  writeFileSync(join(data, IDENTITY), encodeIdentity({ formatVersion: FORMAT_VERSION, node: 'n7', ...made }))
  const { settings } = JSON.parse((await check(['--data', data, '--json'])).stdout)
  assert.deepEqual(settings.node_id, { value: 'n7', from: data })
})

test('names everything that is wrong, as a start would, with exit status 2', async () => {
  writeFileSync(join(folder, 'bad.toml'), 'host = 127.0.0.1\nlog_level: warn\n')
  const broken = await check(['--config', 'bad.toml'])
  assert.equal(broken.status, 2)
  assert.match(broken.stderr, /bad\.toml: line 1, .*TOML requires quotes around strings.*\n.*line 2, /)

  const unread = await check(['--config', '.'], { KVORUM_PASSWORD_FILE: 'nothing' })
  assert.match(unread.stderr, /Cannot read the configuration file \.: it is a directory, not a file/)
  assert.match(unread.stderr, /Cannot read nothing \(KVORUM_PASSWORD_FILE\): the file does not exist/)

  writeFileSync(join(folder, 'file'), '')
  const tls = ['--tls-cert', 'file', '--tls-key', 'nothing', '--tls-peer', 'off']
  const { status, stdout, stderr } = await check([
    '--host',
    '0.0.0.0',
    '--password',
    '',
    '--data',
    'file/x',
    ...tls,
  ])
  assert.equal(status, 2)
  assert.match(stdout, /^host +--host +0\.0\.0\.0$/m, 'what is wrong can be seen')
  assert.match(stderr, /warning: The password is empty/)
  assert.match(stderr, /Refusing to listen on 0\.0\.0\.0 without --password/)
  assert.match(stderr, /No certificate in PEM format found in file \(--tls-cert\): it is empty/)
  assert.match(stderr, /Cannot read nothing \(--tls-key\)/)
  assert.match(stderr, /Cannot use file\/x \(--data\): the path is not a directory/)
})

test('warns of backups that would fail: a start does not', async () => {
  const words = ['--backup-to', 's3://bucket/kvorum', '--backup-key-file', 'nothing']
  const unset = { AWS_REGION: '', AWS_DEFAULT_REGION: '', AWS_ENDPOINT_URL: '', AWS_ENDPOINT_URL_S3: '' }
  const { status, stderr } = await check(words, unset)
  assert.equal(status, 0)
  assert.match(stderr, /warning: Backups will fail: ENOENT.*nothing/)
  assert.match(stderr, /warning: Backups will fail: Cannot use s3:\/\/bucket\/kvorum for backups: /)
  assert.match(
    (await check(['--backup-to', 'new/folder'])).stderr,
    /the directory \S+folder does not exist; create it first/,
  )
})

test('kvorum start warns that --tls does not enable TLS', async () => {
  // The node cannot use this data directory, so it exits after its warnings.
  writeFileSync(join(folder, 'plain-file'), '')
  const start = (...flags: string[]) => runCli(['start', '--data', 'plain-file/x', ...flags], { cwd: folder })
  assert.match((await start('--tls')).stderr, /warning: TLS is OFF.*--tls-cert/)
  assert.doesNotMatch((await start()).stderr, /TLS is OFF/)
})
