/** Test with one and two of three nodes down. npm run faults -- majority runs the long version. */
import { extendedTest as test } from '../extended.ts'
import { majority } from './majority.ts'

test('R15: one of three away: all works; two away: refused at once, nothing hangs, nothing is lost', async () => {
  await majority({ rounds: 1, writes: 200 })
})
