/** Test of membership changes on real nodes. npm run faults -- members runs the long version. */
import { test } from 'node:test'
import { members } from './members.ts'

test('R8: one node grows to three, a wiped node is replaced, one is removed, under load', async () => {
  await members({ writes: 2_000, clients: 4 })
})
