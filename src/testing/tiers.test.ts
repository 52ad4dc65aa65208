/** Tests that each test file's suffix matches its tier (scripts/test.mjs). */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { localImports, readSources } from './source-tree.ts'

const sources = readSources(join(import.meta.dirname, '..', '..'))
const byPath = new Map(sources.map((file) => [file.path, file]))
const tests = sources.filter((file) => file.isTest).map((file) => file.path)

/** Whether a test file, or a test helper that it loads, imports node:child_process or the embedded server. */
function spawnsProcesses(path: string): boolean {
  const loaded = new Set([path])
  for (const next of loaded) {
    const file = byPath.get(next)
    if (file === undefined) continue
    if (file.imports.some(({ from, typeOnly }) => from === 'node:child_process' && !typeOnly)) return true
    for (const entry of localImports(file)) {
      if (!entry.typeOnly && entry.path === 'src/embedded/index.ts') return true
      if (!entry.typeOnly && /\/(testing|tools)\//.test(entry.path)) loaded.add(entry.path)
    }
  }
  return false
}

test('a test file is named .process, .docs or .smoke exactly when it can spawn processes', () => {
  assert.deepEqual(
    tests.filter((path) => spawnsProcesses(path) !== /\.(process|docs|smoke)\.test\.ts$/.test(path)),
    [],
  )
})

test('only one file of npm test spawns processes', () => {
  assert.equal(tests.filter((path) => path.endsWith('.smoke.test.ts')).length, 1)
})

test('no file of npm test has extended tests, because the gate runs that command as it is', () => {
  const fast = sources.filter(
    (file) => file.isTest && !/\.(long|sim|process|docs|timing)\.test\.ts$/.test(file.path),
  )
  const extended = fast.filter((file) =>
    localImports(file).some(({ path }) => path === 'src/testing/extended.ts'),
  )
  assert.deepEqual(
    extended.map(({ path }) => path),
    [],
  )
})
