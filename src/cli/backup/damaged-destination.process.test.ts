/**
 * Tests of corrupt and truncated backups: each kind of file, plain or encrypted, is reported by name, and nothing is
 * restored.
 */

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import { type BackupVerification, verifyBackups } from '../../storage/backup/verify-backups.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { runKvorum } from '../../testing/processes/kvorum.ts'
import { BACKUP_LEVEL, readFixture, unpack } from '../../testing/released/fixtures.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { fromCallback } from '../from-callback.ts'
import { openForReading } from './open-destination.ts'

/** Ways to corrupt a file. */
const DAMAGES: Readonly<Record<string, (bytes: Buffer) => Buffer>> = {
  'its first byte is another one': (bytes) => changed(bytes, 0),
  'a byte in the middle is another one': (bytes) => changed(bytes, bytes.length >> 1),
  'its last byte is another one': (bytes) => changed(bytes, bytes.length - 1),
  'it is empty': () => Buffer.alloc(0),
  'it is cut in half': (bytes) => bytes.subarray(0, bytes.length >> 1),
  'its last byte is missing': (bytes) => bytes.subarray(0, -1),
}
/** The corruption with which the commands are tested. */
const CUT = 'it is cut in half'
const KINDS = [/\.backup$/, /^tables\//, /^log\//]

function changed(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes)
  copy[at] = (copy[at] ?? 0) ^ 0x10
  return copy
}

for (const kind of ['backup', 'encrypted'] as const) {
  test(`damage to a place for backups is told by file: ${kind}`, async () => {
    const { files, key } = await readFixture(kind, BACKUP_LEVEL)
    const folder = testDirectory()
    const [destination, data, keyPath] = [join(folder, 'backups'), join(folder, 'data'), join(folder, 'key')]
    await unpack(files, destination)
    await writeFile(keyPath, key)
    const keyFile = key === '' ? null : keyPath
    const { target } = await openForReading(destination, keyFile)
    const damagesNow = async (): Promise<BackupVerification['damages']> =>
      (await fromCallback<BackupVerification>((done) => verifyBackups({ target, id: null }, done))).damages
    assert.deepEqual(await damagesNow(), [])

    for (const pattern of KINDS) {
      const [path, text] = must(
        Object.entries(files).find(([name]) => pattern.test(name)),
        `${pattern}`,
      )
      const bytes = Buffer.from(text, 'base64')
      for (const [what, damage] of Object.entries(DAMAGES)) {
        await writeFile(join(destination, path), damage(bytes))
        const names = (await damagesNow()).map(({ file }) => file)
        assert.ok(
          names.length > 0 && names.every((name) => name.endsWith(path)),
          `${path}: ${what}: ${names}`,
        )
      }
      await writeFile(join(destination, path), must(DAMAGES[CUT], CUT)(bytes))
      const given = keyFile === null ? [] : ['--key-file', keyFile]
      for (const words of [
        ['backup', 'verify', destination],
        ['restore', destination, '--data', data],
      ]) {
        const { status, stdout, stderr } = await runKvorum([...words, ...given])
        assert.notEqual(status, 0, `${words.join(' ')} found nothing`)
        assert.ok(`${stdout}${stderr}`.includes(path), `${words.join(' ')}, ${path}: ${stdout}${stderr}`)
      }
      assert.equal(existsSync(data), false, `${path}: something is left`)
      await writeFile(join(destination, path), bytes)
    }
  })
}
