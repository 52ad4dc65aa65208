/** KalamDB's cases about users and live queries, once more on four shards. */
import { describe } from 'node:test'

process.env.TEST_SHARDS = '4'

describe('users, on four shards', async () => void (await import('./users.process.test.ts')))
describe('live queries, on four shards', async () => void (await import('./live.process.test.ts')))
