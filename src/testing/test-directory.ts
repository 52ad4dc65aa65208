/** Test fixture for a temporary directory. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'

/** Creates a directory that is removed after the current test, suite or file. */
export function testDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'kvorum-dir-'))
  after(() => rmSync(path, { recursive: true, force: true }))
  return path
}
