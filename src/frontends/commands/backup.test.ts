/** Tests of KVORUM BACKUP: who may read a backup, and when its lease ends. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import type { BackupHeader, BackupSource } from '../../storage/backup/types.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { type FrontendFixture, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { until } from '../../testing/processes/wait.ts'
import type { FrontendConfig } from '../settings/config.ts'

const HEAD = { clusterId: 'c1', revision: 7, keys: 2, rows: 0 } as BackupHeader
const HEAD_TEXT = JSON.stringify(HEAD)
const BEGUN = `$${HEAD_TEXT.length}\r\n${HEAD_TEXT}\r\n$8\r\nmanifest\r\n`
const TABLE = Buffer.from('0123456789')

/** A node with one SSTable 't' that counts its open backups. */
class Backups extends FakeExecutor {
  open = 0
  isDamaged = false

  constructor() {
    super()
    this.backups = { open: (_options, done) => setImmediate(() => done(null, this.#source())) }
  }

  #source(): BackupSource {
    this.open++
    let isHeld = true
    return {
      head: HEAD,
      manifest: Buffer.from('manifest'),
      read: (table, offset, length, done) => {
        const error = this.isDamaged
          ? new CorruptError(`/secret/path/${table}`, offset, 'block checksum')
          : null
        setImmediate(() => done(error, TABLE.subarray(offset, offset + length)))
      },
      release: () => {
        if (isHeld) this.open--
        isHeld = false
      },
    }
  }
}

async function open(
  t: TestContext,
  config: Partial<FrontendConfig> = {},
): Promise<{ node: Backups; fixture: FrontendFixture }> {
  const node = new Backups()
  const fixture = await fixtureFor(t, config, node)
  return { node, fixture }
}

test('a backup is begun, read and ended in the order of the commands', async (t) => {
  const { node, fixture } = await open(t)
  const client = await fixture.client()
  client.send('KVORUM BACKUP BEGIN\r\nKVORUM BACKUP READ 1 t 2 3\r\nkvorum backup read 1 t 8 100\r\nPING\r\n')
  const expected = `*3\r\n:1\r\n${BEGUN}$3\r\n234\r\n$2\r\n89\r\n+PONG\r\n`
  await client.expect(expected)
  assert.equal(node.open, 1)
  client.send('KVORUM BACKUP END 1\r\nKVORUM BACKUP READ 1 t 0 1\r\n')
  assert.match(
    await client.takeUntil('ended\r\n'),
    /^\+OK\r\n-ERR backup 1 does not exist on this connection/,
  )
  assert.equal(node.open, 0)
  const messages = fixture.logs.map(({ message }) => message)
  assert.deepEqual(
    messages.filter((message) => message.includes('backup')),
    ['Client started a backup', 'Client backup ended'],
  )
})

test('a backup belongs to its connection, and ends with it', async (t) => {
  const { node, fixture } = await open(t)
  const [owner, other] = [await fixture.client(), await fixture.client()]
  owner.send('KVORUM BACKUP BEGIN\r\n')
  await owner.takeUntil('manifest\r\n')
  other.send('KVORUM BACKUP READ 1 t 0 1\r\nKVORUM BACKUP END 1\r\nPING\r\n')
  assert.equal((await other.takeUntil('PONG\r\n')).match(/-ERR backup 1 does not exist/g)?.length, 2)
  assert.equal(node.open, 1)
  owner.destroy()
  await until('it is released', () => node.open === 0)
})

test('a client that is gone when its backup is open holds none', async (t) => {
  const { node, fixture } = await open(t)
  const opened: (() => void)[] = []
  const { open: openNow } = node.backups
  node.backups = { open: (options, done) => opened.push(() => openNow(options, done)) }
  const client = await fixture.client()
  client.send('KVORUM BACKUP BEGIN\r\n')
  await until('it is asked for', () => opened.length === 1)
  client.destroy()
  opened[0]?.()
  await until('it ends', () => fixture.logs.some(({ message }) => message === 'Client backup ended'))
  assert.equal(node.open, 0)
})

test('nobody gets a byte without the password, and none goes out in a transaction or script', async (t) => {
  const { node, fixture } = await open(t, { password: 'secret' })
  const client = await fixture.client()
  client.send('KVORUM BACKUP BEGIN\r\nKVORUM BACKUP READ 1 t 0 1\r\n')
  const refused = '-NOAUTH Authentication required.\r\n'
  assert.equal(await client.take(2 * refused.length), refused + refused)
  client.send('AUTH secret\r\nMULTI\r\nKVORUM BACKUP BEGIN\r\nDISCARD\r\nPING\r\n')
  assert.match(await client.takeUntil('PONG\r\n'), /^\+OK\r\n\+OK\r\n-ERR .*\r\n\+OK\r\n\+PONG\r\n$/)
  client.send(
    '*4\r\n$4\r\nEVAL\r\n$37\r\nreturn redis.call("KVORUM", "BACKUP")\r\n$1\r\n0\r\n$0\r\n\r\nPING\r\n',
  )
  assert.match(await client.takeUntil('PONG\r\n'), /^-/)
  assert.equal(node.open, 0)
})

test('what is not a read of a piece is refused, and damage is told without the path of the folder', async (t) => {
  const { node, fixture } = await open(t)
  const client = await fixture.client()
  const lines = ['BACKUP', 'BACKUP BEGIN now', 'BACKUP READ 1 t x 1', 'BACKUP READ 1 t -1 1', 'BACKUP END x']
  client.send(`${lines.map((line) => `KVORUM ${line}\r\n`).join('')}PING\r\n`)
  const refused = await client.takeUntil('PONG\r\n')
  assert.equal(refused.match(/-ERR wrong number/g)?.length, 1)
  assert.equal(refused.match(/-ERR usage: KVORUM BACKUP BEGIN \|/g)?.length, 4)
  client.send('KVORUM BACKUP BEGIN\r\n')
  await client.takeUntil('manifest\r\n')
  client.send(
    `KVORUM BACKUP READ 1 t 0 ${limits.backupReadBytes + 1}\r\nKVORUM BACKUP READ 1 t 0 0\r\nPING\r\n`,
  )
  assert.equal(
    (await client.takeUntil('PONG\r\n')).match(/-ERR length must be between 1 and 1048576 bytes/g)?.length,
    2,
  )
  node.isDamaged = true
  client.send('KVORUM BACKUP READ 1 t 4 1\r\n')
  const damage = '-ERR stored data is damaged and is not served: t at offset 4: block checksum\r\n'
  await client.expect(damage)
})

test('a single request over HTTP begins none: nobody could read or end it', async (t) => {
  const { node, fixture } = await open(t)
  const body = ['KVORUM', 'BACKUP', 'BEGIN']
  const { text } = await fixture.http('/v1/command', { method: 'POST', body })
  assert.match(text, /KVORUM BACKUP is not available over HTTP/)
  assert.equal(node.open, 0)
})
