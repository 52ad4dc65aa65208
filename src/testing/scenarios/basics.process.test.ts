/** Smoke test of three nodes with standard clients. npm run faults -- basics runs the long version. */
import { extendedTest as test } from '../extended.ts'
import { basics, hasRedisTools } from './basics.ts'

test('redis-cli, redis-benchmark and unmodified clients work against any of three nodes', async (t) => {
  if (!hasRedisTools() && process.env.CI === undefined) return t.skip('redis-tools is not installed')
  await basics(3_000)
  return undefined
})
