/** Tests of which flags a local cluster keeps. */
import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { backupFlagsAfter } from './kept-flags.ts'

test('only the backup schedule is kept, with absolute paths', () => {
  const schedule = '--backup-log --backup-to s3://b/p -backup-key-file=k'
  const others =
    '--backup-root r --host 0.0.0.0 --published-on 127.0.0.1 --metrics-open --password p --insecure'
  assert.deepEqual(backupFlagsAfter(undefined, `${schedule} ${others}`.split(' ')), {
    'backup-log': 'true',
    'backup-to': 's3://b/p',
    'backup-key-file': resolve('k'),
  })
})

test('a destination replaces the schedule, and an empty one ends it', () => {
  const earlier = { 'backup-to': '/a', 'backup-keep': '1' }
  assert.deepEqual(backupFlagsAfter(earlier, ['--backup-every=2h']), { ...earlier, 'backup-every': '2h' })
  assert.deepEqual(backupFlagsAfter(earlier, ['--backup-to=b']), { 'backup-to': resolve('b') })
  assert.deepEqual(backupFlagsAfter(earlier, ['--backup-to=']), {})
})
