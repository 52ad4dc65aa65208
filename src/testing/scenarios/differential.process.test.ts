/** Differential test over RESP against a real redis-server. npm run faults -- differential runs the long version. */
import { extendedTest as test } from '../extended.ts'
import { findRedisServer, skipWithout } from '../redis-server.ts'
import { differential } from './differential.ts'

test('three nodes answer random commands as redis-server does, RESP2 and RESP3, MULTI and WATCH', async (t) => {
  const redis = findRedisServer('7.4')
  const reason = skipWithout(redis)
  if (reason !== false) return t.skip(reason)
  await differential({ commands: 3_000, transactions: 100, seed: 5, redis })
  return undefined
})
