/** Fixture of the differential tests: a redis-server that runs the same commands as an engine. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { CollectionIds, type CollectionShape } from '../../engine/keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import type { RespTestClient } from '../clients/resp-client.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../redis-server.ts'
import { MapStore } from '../storage/map-store.ts'
import { checkCollections } from './collection-invariants.ts'
import { EngineClient, type TestArgument } from './engine-client.ts'
import { asSent } from './sent-reply.ts'

type Words = readonly TestArgument[]

/** Thresholds so low that a hash or set with a few members is stored as rows. */
export const TINY_BUCKETS = { smallBytes: 300, splitBytes: 96, joinBytes: 32, entryBytes: 64, sliceRows: 8 }
/** Options that give redis-server the value size limit of Kvorum. */
export const SAME_VALUE_LIMIT = ['--proto-max-bulk-len', String(limits.valueBytes)]

interface RunOptions {
  readonly protocol?: 2 | 3
  readonly shape?: Partial<CollectionShape>
  /** Names and values for CONFIG SET, applied on both sides. */
  readonly settings?: readonly string[]
  readonly missShare?: number
}

export class RedisOracle {
  server: RedisServer | null = null
  #protocol: 2 | 3 = 2

  get client(): RespTestClient {
    return must(this.server, 'redis-server').client
  }

  /** Empties redis-server and returns a new engine whose store misses at random. */
  async begin(seed: number, options: RunOptions = {}): Promise<EngineClient> {
    const { protocol = 2, shape, settings = [], missShare = 0.1 } = options
    this.#protocol = protocol
    await this.client.command('FLUSHALL')
    await this.client.command('SELECT', 0)
    await this.client.command('HELLO', protocol)
    const store = new MapStore({ random: new SeededRandom(seed), missShare })
    const client = new EngineClient(store, Date.now(), ENGINE_LEVEL, new CollectionIds(shape))
    if (settings.length > 0) {
      await this.client.command('CONFIG', 'SET', ...settings)
      const { code } = internalCommands.settings
      client.write({ code, database: 0, args: settings.map((word) => Buffer.from(word)) })
    }
    return client
  }

  replies(commands: readonly Words[]): Promise<string[]> {
    return Promise.all(commands.map((words) => this.client.text(...words)))
  }

  /** The reply of EXEC. */
  async transaction(commands: readonly Words[]): Promise<string> {
    return must((await this.replies([['MULTI'], ...commands, ['EXEC']])).at(-1), 'reply')
  }

  /** Runs the commands on both sides, and passes each pair of replies to `check` as a client would receive them. */
  async compare(
    client: EngineClient,
    commands: readonly Words[],
    check: (words: Words, ours: string, theirs: string, what: string) => void,
  ): Promise<void> {
    const expected = await this.replies(commands)
    for (const [i, words] of commands.entries()) {
      const ours = asSent(client.run(...words), this.#protocol)
      check(words, ours, expected[i] as string, `command ${i}: ${JSON.stringify(words)}`)
    }
  }
}

/** Declares a suite with a redis-server of its own. An empty `version` means the system's. */
export function describeWithRedis(
  title: string,
  version: string,
  options: readonly string[],
  suite: (redis: RedisOracle) => void,
): void {
  const path = findRedisServer(version)
  describe(title, { skip: skipWithout(path) }, () => {
    const redis = new RedisOracle()
    before(async () => {
      redis.server = await startRedisServer(path, options)
    })
    after(() => redis.server?.stop())
    suite(redis)
  })
}

export function assertConsistentRows({ store }: EngineClient): void {
  assert.deepEqual(checkCollections(store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
}

/** A frontend rejects a command with a wrong number of arguments before it is queued. */
export function isQueued(client: EngineClient, words: Words): boolean {
  const command = client.command(...words)
  if (command === null) return false
  const { arity } = command.spec
  return arity < 0 ? words.length >= -arity : words.length === arity
}

/** The number of random commands in a test. COMPARED_COMMANDS overrides it. */
export function commandCount(usual: number): number {
  return Number(process.env.COMPARED_COMMANDS ?? usual)
}
