/** The executable's check of the Node.js version. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'

const EXECUTABLE = fileURLToPath(new URL('../../bin/kvorum.js', import.meta.url))

test('the executable names the versions of Node.js that it requires, if this one cannot load it', () => {
  const isRefused = (version: string): boolean => {
    const pretend = `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`
    const { stderr } = spawnSync(process.execPath, ['--import', pretend, EXECUTABLE, '--version'])
    return stderr.includes('requires Node.js')
  }
  const versions = ['20.18.0', '20.19.0', '21.7.0', '22.1.0', '22.2.0', '24.0.0']
  assert.deepEqual(versions.filter(isRefused), ['20.18.0', '21.7.0', '22.1.0'])
})
