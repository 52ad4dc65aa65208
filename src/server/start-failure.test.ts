/** Tests of startup errors: real system errors, reported with the setting that caused them. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../testing/test-directory.ts'
import { RealDisk } from './seams/real-disk.ts'
import { type FailingConfig, startFailure } from './start-failure.ts'

const usual: FailingConfig = {
  host: '127.0.0.1',
  redisPort: 6379,
  httpPort: 8080,
  peerPort: 9090,
  onePort: false,
  hasPeerPort: true,
  data: './kvorum-data',
}

function listen(host: string, port: number): Promise<Error> {
  const server = createServer()
  return new Promise((resolve, reject) => {
    server.once('error', resolve)
    server.listen({ host, port }, () => server.close(() => reject(new Error('it listens'))))
  })
}

test('a port in use is reported with its setting and the way out', async (t) => {
  const holder = createServer()
  await new Promise<void>((resolve) => holder.listen(0, '127.0.0.1', resolve))
  t.after(() => holder.close())
  const { port } = holder.address() as AddressInfo
  const error = await listen('127.0.0.1', port)
  const text = (config: Partial<FailingConfig>): string => startFailure(error, { ...usual, ...config })
  const inUse = `the port is in use by another process; stop that process, or choose another port (EADDRINUSE)`
  assert.equal(text({ redisPort: port }), `Cannot listen on 127.0.0.1:${port} (--redis-port): ${inUse}`)
  assert.equal(text({ httpPort: port }), `Cannot listen on 127.0.0.1:${port} (--http-port): ${inUse}`)
  assert.equal(text({ peerPort: port }), `Cannot listen on 127.0.0.1:${port} (--peer-port): ${inUse}`)
  assert.match(text({ httpPort: port, onePort: true }), /\(--addr\)/)
})

test('an address that is not of this machine is reported as --host', async () => {
  // 192.0.2.0/24 is reserved for documentation (RFC 5737), so no machine has this address.
  const error = await listen('192.0.2.1', 0)
  assert.match(
    startFailure(error, { ...usual, host: '192.0.2.1' }),
    /^Cannot listen on 192.0.2.1.* \(--host\): the address does not belong/,
  )
})

test('a data folder that cannot be made is reported with what is in its way', async () => {
  const folder = testDirectory()
  writeFileSync(join(folder, 'file'), '')
  for (const data of [join(folder, 'file'), join(folder, 'file', 'deep')]) {
    const text = startFailure(await makeFolder(data), { ...usual, data })
    assert.ok(text.startsWith(`Cannot use ${data} (--data): the path is not a directory (`), text)
  }
})

test('below a folder that takes no folders, making one ends', {
  skip: process.platform !== 'linux',
}, async () => {
  const data = '/proc/kvorum/data'
  const text = startFailure(await makeFolder(data), { ...usual, data })
  assert.match(text, /^Cannot use \/proc\/kvorum\/data \(--data\): it does not exist and cannot be created/)
})

test('an IPv6 address has its brackets', () => {
  const error = Object.assign(new Error('x'), { code: 'EADDRINUSE', syscall: 'listen', port: 1 })
  assert.match(startFailure(error, { ...usual, host: '::1' }), /^Cannot listen on \[::1\]:1 /)
})

test('any other error is told in its own words', () => {
  assert.equal(
    startFailure(new Error('LOCKED: data folder x is in use'), usual),
    'LOCKED: data folder x is in use',
  )
})

function makeFolder(folder: string): Promise<Error> {
  const disk = new RealDisk()
  return new Promise((resolve, reject) => {
    disk.makeFolder(folder, (error) => {
      disk.close()
      if (error === null) reject(new Error(`${folder} was made`))
      else resolve(error)
    })
  })
}
