/** Tests of the real clock when the system cannot report its uptime. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'

const MODULE = new URL('./real-clock.ts', import.meta.url).href

test('without a free descriptor the uptime is not known, rather than that of another machine', {
  skip: process.platform !== 'linux',
}, () => {
  const script = `
    import { closeSync, openSync } from 'node:fs'
    import { RealClock } from ${JSON.stringify(MODULE)}
    const clock = new RealClock()
    const results = [clock.uptimeMs() > 0]
    const taken = []
    try {
      for (;;) taken.push(openSync('/dev/null'))
    } catch {
      results.push(clock.uptimeMs() > 0)
    }
    taken.forEach((fd) => closeSync(fd))
    results.push(clock.uptimeMs() > 0)
    process.stdout.write(results.join(' '))`
  const words = ['-c', 'ulimit -n 64; exec "$0" --input-type=module -e "$1"', process.execPath, script]
  const { stdout, stderr } = spawnSync('sh', words, { encoding: 'utf8' })
  assert.equal(stdout, 'true false true', stderr)
})
