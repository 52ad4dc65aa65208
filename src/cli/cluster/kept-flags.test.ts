/** Tests of which flags a local cluster keeps. */
import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { flagsToKeep } from './kept-flags.ts'

test('paths become absolute, and neither secrets nor confirmations are kept', () => {
  const given = '--backup-log --backup-to s3://b/p -backup-root=r --config k.toml --password p --insecure'
  assert.deepEqual(flagsToKeep(given.split(' ')), {
    'backup-log': 'true',
    'backup-to': 's3://b/p',
    'backup-root': resolve('r'),
    config: resolve('k.toml'),
  })
})
