/** Tests of the order of initialization files. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../testing/test-directory.ts'
import { listScripts } from './sql-script.ts'

const folder = testDirectory()

test('files run in the order that glibc gives them in en_US.UTF-8', async () => {
  const stems = '01_a 01-b 10_a 1-1 1_1 11 1_a 1 a-b a.b a_b ab a_c B schema2 schema_a schema schema_views _z'
  const names = stems.split(' ').map((stem) => `${stem}.sql`)
  for (const name of names) writeFileSync(join(folder, name), '')
  assert.deepEqual(await listScripts(folder, assert.fail), names)
})
