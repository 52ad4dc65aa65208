/** Tests of the watchdog for hung reads. Each case runs in its own process. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { siblingModule } from './sibling-module.ts'

/**
 * Returns Node arguments for a script that imports `name` from a module. It avoids --input-type, which threads inherit
 * and which makes them refuse to load a file.
 */
function script(module: URL, name: string, text: string): string[] {
  return ['-e', `import(${JSON.stringify(module.href)}).then(({ ${name} }) => {${text}})`]
}

const readWatch = siblingModule('read-watch', import.meta.url)

test('R4: a read that does not end ends the process; those that end do not', () => {
  const text = `
    const watch = new ReadWatchdog(1_000)
    const wait = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
    for (let i = 0; i < 40; i++) {
      watch.begin()
      wait(100)
      watch.end()
    }
    process.stdout.write(String(watch.isOn))
    watch.begin()
    wait(60_000)
    process.stdout.write(', went on')`
  const { signal, stdout, stderr } = spawnSync(process.execPath, script(readWatch, 'ReadWatchdog', text))
  assert.deepEqual([signal, String(stdout)], ['SIGKILL', 'true'])
  assert.match(String(stderr), /"event":"disk_read_hung".*has not completed for 1 s; exiting/)
})

test('R4: a read that ends after all, when its process is being ended, ends it at once', () => {
  const text = `
    const watch = new ReadWatchdog()
    watch.begin()
    // Takes the number away, as the thread does.
    watch.end()
    watch.end()
    process.stdout.write('went on')`
  const { signal, stdout } = spawnSync(process.execPath, script(readWatch, 'ReadWatchdog', text))
  assert.deepEqual([signal, String(stdout)], ['SIGKILL', ''])
})

test('R4: the watch does not keep a process from its end', () => {
  const words = script(readWatch, 'ReadWatchdog', 'new ReadWatchdog().begin()')
  const { status } = spawnSync(process.execPath, words, { timeout: 20_000 })
  assert.equal(status, 0)
})

const skip = process.platform !== 'linux'

test('R4: others see a process gone whose sockets a thread closed', { skip }, async () => {
  const text = `
    const server = require('node:net').createServer(() => {
      closeSockets()
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)
    })
    server.listen(0, '127.0.0.1', () => console.log(server.address().port))`
  const module = siblingModule('close-sockets', import.meta.url)
  const child = spawn(process.execPath, script(module, 'closeSockets', text), {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  try {
    const [port] = await once(child.stdout, 'data')
    const socket = connect(Number(port), '127.0.0.1')
    socket.on('error', () => {})
    socket.resume()
    await once(socket, 'close')
    assert.equal(child.exitCode, null, 'it still runs')
  } finally {
    child.kill('SIGKILL')
  }
})
