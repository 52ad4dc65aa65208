/** Tests of `kvorum backup` against real frontends over a store that does not change. */

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import { type BackupVerification, verifyBackups } from '../../storage/backup/verify-backups.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { type CliResult, runCli, startCli } from '../../testing/processes/run-cli.ts'
import { until } from '../../testing/processes/wait.ts'
import { TEST_HEAD } from '../../testing/storage/backup-fixture.ts'
import { STORE_DIRECTORY, StoreFixture } from '../../testing/storage/store-fixture.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { fromCallback } from '../from-callback.ts'
import { openForReading } from './open-destination.ts'

const ENTRIES = 40

/** Builds a fixed state of several SSTables. */
function makeState(): Pick<BackupSource, 'head' | 'manifest'> & {
  readonly tables: ReadonlyMap<string, Buffer>
} {
  const fixture = new StoreFixture({ tableBytes: 16 * 1024 })
  const store = fixture.open()
  for (let index = 1; index <= ENTRIES; index++) {
    fixture.entry(index, { [`key-${String(index).padStart(2, '0')}`]: `${index}`.repeat(2_000) })
  }
  fixture.flush(ENTRIES, 'meta')
  const { manifest, files, index, term } = store.snapshot()
  const tables = files.map(
    ({ name }) => [name, must(fixture.disk.peek(`${STORE_DIRECTORY}/${name}`), name)] as const,
  )
  // The timestamp in a backup's name stays close to this time.
  return { head: { ...TEST_HEAD, index, term, timeMs: Date.now() }, manifest, tables: new Map(tables) }
}

const state = makeState()
/** Called before each chunk is served. */
let onRead: (count: number) => void = () => {}
/** The cluster whose state is served. */
let clusterId = TEST_HEAD.clusterId
/** Reads of chunks block while this is true. */
let isHanging = false
const folder = testDirectory()
let fixture: FrontendFixture

before(async () => {
  const executor = new FakeExecutor()
  let reads = 0
  const read: BackupSource['read'] = (table, offset, length, done) => {
    onRead(++reads)
    const bytes = must(state.tables.get(table), table).subarray(offset, offset + length)
    if (!isHanging) setImmediate(() => done(null, bytes))
  }
  executor.backups = {
    open: (_options, done) =>
      done(null, { ...state, head: { ...state.head, clusterId }, read, release() {} }),
  }
  fixture = await openFixture({ password: 'secret' }, executor)
})
after(() => fixture.close())

const env = { KVORUM_PASSWORD: 'secret' }
const url = (port: number): string => `redis://127.0.0.1:${port}`

function backup(...args: readonly string[]): Promise<CliResult> {
  return runCli(['-u', url(fixture.frontends.redisPort), 'backup', ...args], { cwd: folder, env })
}

async function verified(destination: string): Promise<BackupVerification> {
  const { target } = await openForReading(destination, null)
  return fromCallback<BackupVerification>((done) => verifyBackups({ target, id: null }, done))
}

const secondNow = (): number => Math.floor(Date.now() / 1_000)

function filesIn(destination: string): string[] {
  return readdirSync(join(folder, destination), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
}

test('a backup is one line, files that nobody else reads, and copies only what is new', async () => {
  const first = await backup('--to', './my backups/')
  assert.deepEqual([first.status, first.stderr], [0, ''])
  assert.match(
    first.stdout,
    /my backups\/\w+-40-01234567-[0-9a-f]{8}\.backup: revision 7, 3 keys, 2 rows; \S+ kB in total, \S+ kB copied\n$/,
  )
  assert.ok(state.tables.size > 1)
  for (const file of filesIn('my backups')) assert.equal(statSync(file).mode & 0o777, 0o600, file)
  // Backups of the same state within one second count as the same backup.
  const madeAt = secondNow()
  await until('the next second', () => secondNow() > madeAt)
  const again = await backup('--to', join(folder, 'my backups'), '--keep', '1', '--json')
  const { copiedTables, tables, removed, head } = JSON.parse(again.stdout)
  assert.deepEqual([copiedTables, tables, removed.length, head], [0, state.tables.size, 1, state.head])
  const { backups, damages } = await verified(join(folder, 'my backups'))
  assert.deepEqual([backups.length, damages], [1, []])
})

test('what a former cluster has goes when somebody says so, and nothing of the one that runs', async (t) => {
  t.after(() => {
    clusterId = TEST_HEAD.clusterId
    fixture.executor.overrides = {}
  })
  const log = join(folder, 'former', 'log', clusterId.slice(0, 16))
  await backup('--to', 'former')
  mkdirSync(log, { recursive: true })
  writeFileSync(join(log, '0000000000000041-0000000000000042.log'), 'log')
  clusterId = 'fedcba9876543210'
  fixture.executor.overrides = { clusterId }
  await backup('--to', 'former')
  const remove = (...args: readonly string[]): Promise<CliResult> => backup('remove', 'former', ...args)
  for (const [args, message] of [
    [[], /--cluster must be the first 8 hexadecimal digits/],
    [['--cluster', 'fedcba98'], /backups of fedcba98: it is the running cluster/],
    [['--cluster', '0123abcd'], /former has no backups or archived log of cluster 0123abcd/],
    [
      ['--cluster', '01234567'],
      /1 backup \(the newest is from 2.*\n.*cluster is fedcba9876543210 .*\n.*add --yes/s,
    ],
  ] as const) {
    const { status, stderr } = await remove(...args)
    assert.notEqual(status, 0)
    assert.match(stderr, message)
  }
  assert.equal((await verified(join(folder, 'former'))).backups.length, 2)
  const { status, stdout, stderr } = await remove('--cluster', '01234567', '--yes')
  assert.deepEqual([status, stdout, stderr], [0, 'Removed 1 backup of cluster 01234567\n', ''])
  const { backups, damages } = await verified(join(folder, 'former'))
  assert.deepEqual([backups.length, damages, readdirSync(log)], [1, [], []])
})

test('a node that goes away in the middle is named, and another one gives the backup', async (t) => {
  const sockets: Socket[] = []
  // A proxy to the node, whose connections will be cut.
  const port = await listen(t, (socket) => {
    const there = connect(fixture.frontends.redisPort, '127.0.0.1')
    sockets.push(socket, there)
    for (const one of [socket, there]) one.on('error', () => {})
    socket.pipe(there).pipe(socket)
  })
  let reads = 0
  onRead = () => {
    if (++reads === 3) for (const socket of sockets) socket.destroy()
  }
  const args = ['-u', url(port), '-u', url(fixture.frontends.redisPort), 'backup', '--to', 'broken']
  const result = await runCli(args, { cwd: folder, env })
  onRead = () => {}
  assert.equal(result.status, 0, result.stderr)
  assert.match(
    result.stderr,
    new RegExp(`^Backup from redis://127.0.0.1:${port} failed: .*\\nTrying another node\\n$`),
  )
  const { backups, damages } = await verified(join(folder, 'broken'))
  assert.deepEqual([backups.length, damages], [1, []])
})

test('Ctrl-C leaves no backup, and nothing that is half written', async () => {
  isHanging = true
  let isReading = false
  onRead = () => {
    isReading = true
  }
  const child = startCli(['-u', url(fixture.frontends.redisPort), 'backup', '--to', 'ended'], {
    cwd: folder,
    env,
  })
  const ended = new Promise((resolve) => child.on('close', resolve))
  await until('the first read', () => isReading)
  child.kill('SIGINT')
  assert.equal(await ended, 130)
  isHanging = false
  onRead = () => {}
  assert.deepEqual(filesIn('ended'), [])
})

/** Listens on a free port and passes each connection to `use`. */
async function listen(t: TestContext, use: (socket: Socket) => void): Promise<number> {
  const server = createServer(use)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => server.close())
  return (server.address() as { port: number }).port
}

test('what is wrong is named, and nothing is made there', async (t) => {
  writeFileSync(join(folder, 'file'), 'text')
  for (const [args, status, said] of [
    [['--to', 'file'], 2, /Cannot use .*\/file: the path is not a directory/],
    [['--to', 'file/below'], 2, /Cannot use .*\/file\/below: the path is not a directory/],
    [['--to', ''], 2, /No backup destination was given\n {2}try: kvorum backup --to DIR/],
    [[], 2, /No backup destination was given/],
    [['--to', 'none', '--key-file', 'missing'], 2, /Cannot use the key file missing: /],
    [['--to', 'none', '--keep', '0'], 2, /Expected an integer from 1/],
  ] as const) {
    const result = await backup(...args)
    assert.match(result.stderr, said)
    assert.deepEqual([result.status, result.stdout], [status, ''], args.join(' '))
  }
  const server = ['-u', url(fixture.frontends.redisPort), 'backup', '--to', 'none']
  const unauthorized = await runCli(server, { cwd: folder, env: { KVORUM_PASSWORD: 'wrong' } })
  assert.equal(unauthorized.status, 5, unauthorized.stderr)
  const port = await listen(t, (socket) => socket.destroy())
  const nobody = await runCli(['-u', url(port), 'backup', '--to', 'none'], { cwd: folder, env })
  assert.equal(nobody.status, 6, nobody.stderr)
  assert.equal(existsSync(join(folder, 'none')), false)
})
