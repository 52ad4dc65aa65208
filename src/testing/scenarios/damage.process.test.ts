/** Test of corrupted files on a real node. npm run faults -- damage runs the long version. */
import { test } from 'node:test'
import { damage } from './damage.ts'

test('a leader whose tables are shortened says so, is followed by another, and is replaced as it advises', async () => {
  await damage({ writes: 3_000 })
})
