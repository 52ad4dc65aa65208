/** Tests of the data directory lock (R8): stale locks, races, long paths, no socket support, older versions. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { startFailure } from '../start-failure.ts'
import { lockDirectory, socketAddress } from './directory-lock.ts'

const MODULE = new URL('./directory-lock.ts', import.meta.url).href
const NOBODY = 65_534
const isLinux = process.platform === 'linux'
const isRoot = process.getuid?.() === 0

/** Another process that tries to lock a directory, reports the result, and holds it until it is killed. */
class Rival {
  readonly process: ChildProcess
  /** 'locked', or the code, path and message of the refusal. */
  readonly answer: Promise<string>

  constructor(t: TestContext, folder: string, { uid = 0, title = 'rival', hasSockets = true } = {}) {
    const script = `
      import { lockDirectory } from ${JSON.stringify(MODULE)}
      process.title = ${JSON.stringify(title)}
      process.stdin.resume().on('end', () => process.exit())
      const address = ${hasSockets ? 'undefined' : "() => '/proc/none/socket'"}
      const say = (text) => process.stdout.write(text + '\\n')
      lockDirectory(${JSON.stringify(folder)}, address).then(
        ({ gap }) => say('locked' + gap),
        ({ code, path, message }) => say(JSON.stringify({ code, path, message })),
      )`
    const words = ['--input-type=module', '-e', script]
    const own = uid === 0 ? {} : { uid, gid: uid }
    this.process = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'inherit'], ...own })
    t.after(() => this.kill())
    this.answer = new Promise((resolve) => {
      let text = ''
      this.process.stdout?.setEncoding('utf8').on('data', (part: string) => {
        text += part
        if (text.endsWith('\n')) resolve(text.trimEnd())
      })
      this.process.once('close', () => resolve(`ended: ${text}`))
    })
  }

  async kill(): Promise<void> {
    if (this.process.exitCode !== null || this.process.signalCode !== null) return
    const ended = new Promise((resolve) => this.process.once('close', resolve))
    this.process.kill('SIGKILL')
    await ended
  }
}

function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'kvorum-lock-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

function bootId(): string {
  return isLinux ? readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() : ''
}

test('R8: of processes that start over the lock of a killed one, exactly one gets the folder', async (t) => {
  const folder = temporaryFolder(t)
  for (let round = 0; round < 4; round++) {
    const rivals = Array.from({ length: 4 }, () => new Rival(t, folder))
    const answers = await Promise.all(rivals.map(({ answer }) => answer))
    assert.equal(answers.filter((answer) => answer === 'locked').length, 1, answers.join('\n'))
    for (const answer of answers) assert.match(answer, /^locked$|"LOCKED"/)
    for (const rival of rivals) await rival.kill()
    assert.equal(
      readdirSync(folder).filter((name) => name.endsWith('.sock')).length,
      1,
      'the lock of the dead',
    )
  }
})

test('a process that stands still keeps its folder', async (t) => {
  const folder = temporaryFolder(t)
  const holder = new Rival(t, folder)
  assert.equal(await holder.answer, 'locked')
  holder.process.kill('SIGSTOP')
  await assert.rejects(lockDirectory(folder), { code: 'LOCKED', message: /an unresponsive process/ })
})

test('a folder is released although somebody who asked for it stands still', async (t) => {
  const folder = temporaryFolder(t)
  const lock = await lockDirectory(folder)
  const [name = ''] = readdirSync(folder).filter((one) => one.endsWith('.sock'))
  const asking = connect({ path: join(folder, name), allowHalfOpen: true })
  t.after(() => asking.destroy())
  await new Promise((resolve) => asking.on('data', () => {}).once('end', resolve))
  await new Promise<void>((resolve) => lock.release(resolve))
  assert.deepEqual(readdirSync(folder), [])
})

test('folders whose paths are too long for a socket are distinguished', { skip: !isLinux }, async (t) => {
  const parent = join(temporaryFolder(t), 'long'.repeat(30))
  for (const name of ['a', 'b']) mkdirSync(join(parent, name), { recursive: true })
  const first = await lockDirectory(join(parent, 'a'))
  const second = await lockDirectory(join(parent, 'b'))
  for (const name of ['a', 'b'])
    assert.match(
      await new Rival(t, join(parent, name)).answer,
      new RegExp(`${name} is in use by process ${process.pid}`),
    )
  for (const lock of [first, second]) await new Promise<void>((resolve) => lock.release(resolve))
  for (const name of ['a', 'b']) assert.deepEqual(readdirSync(join(parent, name)), [])
})

test('a socket gets the shortest way to it that needs no cut', () => {
  const below = `${'x'.repeat(50)}/data`
  assert.equal(socketAddress('/data', 's', 7), '/data/s')
  assert.equal(socketAddress(join(process.cwd(), 'x'.repeat(45), below), 's', 7).startsWith('/'), false)
})

test('where there are no sockets, what is not protected is said, and the rest is', async (t) => {
  const folder = temporaryFolder(t)
  const holder = new Rival(t, folder, { hasSockets: false, title: 'kvorum n1' })
  assert.match(
    await holder.answer,
    /^locked.*Cannot create a lock socket .*but not against processes in other containers/,
  )
  const refusal = new RegExp(`${folder} is in use by process ${holder.process.pid};`)
  assert.match(await new Rival(t, folder, { hasSockets: false }).answer, refusal)
  await holder.kill()
  assert.match(await new Rival(t, folder, { hasSockets: false }).answer, /^locked/)
})

test('a node of a program without sockets is respected while it uses the folder', {
  skip: !isLinux,
}, async (t) => {
  const folder = temporaryFolder(t)
  const elsewhere = temporaryFolder(t)
  const logOf = (one: string): string => join(one, 'log', 'log-0000000001.seg')
  for (const one of [folder, elsewhere]) {
    mkdirSync(join(one, 'log'))
    writeFileSync(logOf(one), '')
  }
  /** Imitates such a node, with `path` open and its PID file in `folder`. */
  const older = (path: string, title: string): ChildProcess => {
    const fd = openSync(path, 'r')
    const script = `process.title = '${title}'; process.stdin.resume(); process.stdout.write('up')`
    const child = spawn(process.execPath, ['-e', script], { stdio: ['pipe', 'pipe', 'inherit', fd] })
    closeSync(fd)
    t.after(() => child.kill('SIGKILL'))
    writeFileSync(join(folder, `LOCK-${child.pid}`), `${child.pid} ${bootId()}\n`)
    return child
  }
  const up = (child: ChildProcess): Promise<void> =>
    new Promise((done) => child.stdout?.once('data', () => done()))
  const cases = [
    [logOf(folder), 'kvorum n1', true],
    ['/dev/null', 'kvorum n1', true],
    [folder, 'kvorum n1', true],
    [logOf(elsewhere), 'kvorum n2', false],
    [elsewhere, 'kvorum n2', false],
    [logOf(folder), 'backup', false],
    ['/dev/null', 'sleep', false],
  ] as const
  for (const [path, title, isRefused] of cases) {
    const child = older(path, title)
    await up(child)
    const what = `${title} with ${path} open`
    if (isRefused) {
      const message = new RegExp(`in use by process ${child.pid};`)
      await assert.rejects(lockDirectory(folder), { code: 'LOCKED', message }, what)
    } else {
      const lock = await lockDirectory(folder).catch((error: Error) =>
        assert.fail(`${what}: ${error.message}`),
      )
      await new Promise<void>((resolve) => lock.release(resolve))
    }
    const ended = new Promise((resolve) => child.once('close', resolve))
    child.kill('SIGKILL')
    await ended
  }
  assert.deepEqual(readdirSync(folder), ['log'])
})

test('a claim is there for programs without sockets', async (t) => {
  const folder = temporaryFolder(t)
  const lock = await lockDirectory(folder)
  assert.equal(readFileSync(join(folder, `LOCK-${process.pid}`), 'utf8'), `${process.pid} ${bootId()}\n`)
  await new Promise<void>((resolve) => lock.release(resolve))
  assert.deepEqual(readdirSync(folder), [])
})

test('a folder of another user is reported as such', { skip: !isRoot }, async (t) => {
  const folder = temporaryFolder(t)
  chmodSync(folder, 0o755)
  const config = {
    host: '',
    redisPort: 1,
    httpPort: 2,
    peerPort: 3,
    onePort: false,
    hasPeerPort: true,
    data: folder,
  }
  const failure = async (): Promise<string> => {
    const error = JSON.parse(await new Rival(t, folder, { uid: NOBODY }).answer) as Error
    return startFailure(Object.assign(new Error(error.message), error), config)
  }
  assert.match(await failure(), /^Cannot use .* \(--data\): this user has no read and write permission/)
  // The lock of another user's killed node: there is no way to ask whether it is alive.
  const holder = new Rival(t, folder)
  await holder.answer
  await holder.kill()
  chownSync(folder, NOBODY, NOBODY)
  assert.match(await failure(), /^Cannot use .* \(--data\): this user has no read and write permission/)
})
