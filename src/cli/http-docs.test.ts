/** Tests that docs/guides/http-api.md covers every route. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { routes } from '../frontends/http/v1/routes.ts'
import { projectRoot } from '../testing/project-root.ts'

test('docs/guides/http-api.md names every route', () => {
  const text = readFileSync(join(projectRoot(), 'docs/guides/http-api.md'), 'utf8')
  for (const { path } of routes) {
    const stem = path.replace(/\{key\}$/, '')
    assert.ok(text.includes(stem), path)
  }
})
