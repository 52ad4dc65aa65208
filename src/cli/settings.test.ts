/** Tests that every setting is actually used, and not only parsed and printed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settings } from '../server/config-settings.ts'
import { projectRoot } from '../testing/project-root.ts'
import { readSources } from '../testing/source-tree.ts'

/** The files in which the frontends and the node declare the settings that they use. */
const USERS = ['src/frontends/settings/config.ts', 'src/node/node-options.ts']

test('every setting reaches what it is a setting of', () => {
  const users = readSources(projectRoot()).filter(
    ({ path, isTest }) =>
      USERS.includes(path) ||
      (!isTest && path.startsWith('src/server/') && !path.startsWith('src/server/config')),
  )
  const unused = Object.keys(settings).filter(
    (name) => !users.some(({ text }) => new RegExp(`\\b${name}\\b`).test(text)),
  )
  assert.deepEqual(unused, [])
})
