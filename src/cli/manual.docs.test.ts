/** Tests that run every command in the manual. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { LOCAL_CLUSTER, PAGE_SETUPS } from '../testing/docs/page-setups.ts'
import { pagesToRun, SLOW_PAGES, TOGETHER, testPages } from '../testing/docs/page-tests.ts'
import { projectRoot } from '../testing/project-root.ts'

const root = projectRoot()
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

await testPages(root, 'manual', test)

test('a page that is run says what it is run against, and none is prepared that is not there any more', () => {
  const pages = pagesToRun(root)
  for (const page of [...Object.keys(PAGE_SETUPS), ...TOGETHER.flat(), ...SLOW_PAGES])
    assert.ok(pages.includes(page), page)
  for (const page of pages)
    assert.ok(page in PAGE_SETUPS || read(page).includes(`\`${LOCAL_CLUSTER}\``), page)
})
