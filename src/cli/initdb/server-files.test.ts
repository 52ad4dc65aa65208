/** Tests of the changes that scripts make to PostgreSQL's configuration files. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Logger } from '../../lib/logger.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { checkServerFiles, createServerFiles } from './server-files.ts'

const folder = testDirectory()

/** Returns the warnings of two checks, because a change must be reported only once. */
function change(name: string, text: string, flag: 'a' | 'w'): string {
  const warnings: string[] = []
  const logger = { warn: (message: string) => warnings.push(message) } as unknown as Logger
  createServerFiles(folder)
  writeFileSync(join(folder, name), text, { flag })
  for (const script of ['a.sh', 'b.sh']) checkServerFiles(folder, script, logger)
  return warnings.join()
}

test('rules that keep nobody out cause a warning, and others an error', () => {
  const warning = 'The changes to pg_hba.conf have no effect'
  const open = 'host all all 0.0.0.0/0 md5\n'
  assert.equal(change('pg_hba.conf', 'hostssl replication copier all md5\n', 'a'), warning)
  assert.equal(change('pg_hba.conf', `local all all trust\n${open}`, 'w'), warning)
  for (const rules of ['hostssl all all all md5', `# ${open}`, `host all ann all reject\n${open}`])
    assert.throws(() => change('pg_hba.conf', rules, 'w'), /a\.sh restricts access/)
})

test('settings are checked like those of the command', () => {
  const harmless = "max_connections = 200\nlisten_addresses='*' # all\n#ssl = on"
  assert.equal(change('postgresql.conf', harmless, 'a'), 'The changes to postgresql.conf have no effect')
  assert.throws(() => change('postgresql.conf', 'SSL on', 'a'), /a\.sh sets ssl .*KVORUM_TLS_CERT/)
  assert.throws(() => change('postgresql.conf', 'lock_timeout = 5s', 'a'), /postgres -c lock_timeout=/)
})
