/** Test of a consumer group whose leader is killed. `npm run tool -- programs groups` runs the long version. */
import { extendedTest as test } from '../extended.ts'
import { runGroupFailover } from './consumer-group.ts'

test('a killed leader: > delivers each entry once, and every entry is acknowledged', async () => {
  await runGroupFailover({ entries: 6_000, kills: 1 })
})
