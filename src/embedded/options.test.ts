/** Tests that the type of open()'s options stays complete. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { projectRoot } from '../testing/project-root.ts'

test('StartSettings has the settings of kvorum start, and no others', () => {
  const read = (path: string): string => readFileSync(join(projectRoot(), path), 'utf8')
  const fieldsIn = (text: string, start: string): string[] => {
    const body = text.slice(text.indexOf(start)).split('\n}')[0] ?? ''
    return [...body.matchAll(/^ {2}(\w+): /gm)].map(([, name = '']) => name)
  }
  const table = fieldsIn(read('src/server/config-settings.ts'), 'export const settings = {')
  const declared = fieldsIn(read('src/embedded/options.ts'), 'export interface StartSettings {')
  assert.deepEqual(declared.sort(), ['config', ...table].sort())
})
