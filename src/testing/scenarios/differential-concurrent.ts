/**
 * Concurrent differential test: many connections spread over the nodes. Each has its own database and a rival that
 * changes watched keys, so its replies are deterministic whatever the others do. They must match those of redis-server
 * under the same load.
 */
import { SeededRandom } from '../../lib/random.ts'
import { RespTestClient } from '../clients/resp-client.ts'
import { assertSameReply, CommandGenerator } from '../engine/command-generator.ts'
import type { TestArgument } from '../engine/engine-client.ts'
import { GroupGenerator, withoutTimes } from '../engine/group-generator.ts'
import { MixedGenerator } from '../engine/mixed-generator.ts'
import {
  comparable,
  isQueueable,
  isReasonedDifference,
  isTimed,
  isWatchable,
  ordered,
} from './differential-differences.ts'

export interface ConcurrentOptions {
  /** Replies to compare, over all connections. */
  readonly commands: number
  readonly seed: number
  readonly protocol: 2 | 3
  readonly ports: readonly number[]
  readonly redisPort: number
}

/** One per database. */
const ACTORS = 16
const PIPELINE_MAX = 12
/** These commands touch other databases, which other connections are using. */
const ELSEWHERE = new Set(['SWAPDB', 'MOVE', 'COPY', 'FLUSHALL'])

/** A timeout in seconds that is never reached. */
const LONG = 100
const BLOCKING_PAIRS: readonly (readonly (readonly TestArgument[])[])[] = [
  [
    ['BLPOP', 'never', 'key', LONG],
    ['RPUSH', 'key', 'a', 'b'],
  ],
  [
    ['BRPOP', 'key', LONG],
    ['LPUSH', 'key', 'a'],
  ],
  [['BLPOP', 'key', LONG], ['MULTI'], ['RPUSH', 'key', 'a', 'b'], ['LPOP', 'key'], ['EXEC']],
  [
    ['BLMOVE', 'key', 'key', 'LEFT', 'RIGHT', LONG],
    ['RPUSH', 'key', 'a', 'b', 'c'],
  ],
  [
    ['BLMPOP', LONG, 2, 'never', 'key', 'RIGHT', 'COUNT', 2],
    ['RPUSH', 'key', 'a', 'b', 'c'],
  ],
  [
    ['BZPOPMIN', 'key', LONG],
    ['ZADD', 'key', 2, 'a', 1.5, 'b'],
  ],
  [
    ['BZMPOP', LONG, 1, 'key', 'MAX', 'COUNT', 5],
    ['EVAL', "return redis.call('ZADD', KEYS[1], 1, 'a', 2, 'b')", 1, 'key'],
  ],
  [
    ['XREAD', 'BLOCK', 1_000 * LONG, 'STREAMS', 'key', '0'],
    ['XADD', 'key', '5-1', 'field', 'value'],
  ],
  ...[
    [['XADD', 'key', '5-1', 'field', 'value']],
    [
      ['MULTI'],
      ['XADD', 'key', '5-1', 'a', 1],
      ['XADD', 'key', '6-1', 'b', 2],
      ['XADD', 'key', '7-1', 'c', 3],
      ['EXEC'],
    ],
    [['EVAL', "return redis.call('XGROUP', 'DESTROY', KEYS[1], 'g')", 1, 'key']],
    [['DEL', 'key']],
    [['SET', 'key', 'text']],
  ].map((rival) => [
    ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 2, 'BLOCK', 1_000 * LONG, 'STREAMS', 'key', '>'],
    ...rival,
  ]),
]

/** Returns the number of replies compared. */
export async function concurrentComparison(options: ConcurrentOptions): Promise<number> {
  const actors = Array.from({ length: ACTORS }, (_, database) => new Actor(options, database))
  const counts = await Promise.all(actors.map((actor) => actor.run(Math.ceil(options.commands / ACTORS))))
  return counts.reduce((sum, count) => sum + count, 0)
}

/** The result of one step: its commands and their replies. */
type Replies = readonly (readonly [words: readonly TestArgument[], reply: string])[]

class Actor {
  readonly #options: ConcurrentOptions
  readonly #database: number
  readonly #random: SeededRandom
  readonly #script: CommandGenerator
  readonly #mixed: MixedGenerator
  readonly #groups: GroupGenerator
  #compared = 0

  constructor(options: ConcurrentOptions, database: number) {
    this.#options = options
    this.#database = database
    const seed = options.seed * ACTORS + database
    this.#random = new SeededRandom(seed)
    this.#script = new CommandGenerator(seed)
    this.#mixed = new MixedGenerator(seed)
    this.#groups = new GroupGenerator(seed)
  }

  async run(count: number): Promise<number> {
    const { ports, redisPort } = this.#options
    const port = (offset: number) => ports[(this.#database + offset) % ports.length] as number
    const clients = await Promise.all([port(0), port(1), redisPort, redisPort].map((one) => this.#open(one)))
    const [own, rival, theirs, theirRival] = clients as [
      RespTestClient,
      RespTestClient,
      RespTestClient,
      RespTestClient,
    ]
    try {
      while (this.#compared < count) {
        const run = this.#step()
        this.#compare(...(await Promise.all([run(own, rival), run(theirs, theirRival)])))
      }
      return this.#compared
    } finally {
      for (const client of clients) client.close()
    }
  }

  async #open(port: number): Promise<RespTestClient> {
    const client = await RespTestClient.connect(port)
    if (this.#options.protocol === 3) await client.command('HELLO', '3')
    await client.command('SELECT', this.#database)
    await client.command('FLUSHDB')
    return client
  }

  #command(): TestArgument[] {
    for (;;) {
      const words = comparable(this.#mixed.command())
      if (!ELSEWHERE.has(String(words[0]).toUpperCase())) return words
    }
  }

  #step(): (own: RespTestClient, rival: RespTestClient) => Promise<Replies> {
    const number = this.#random.below(10)
    if (number === 0) return this.#blocking()
    if (number === 9) return this.#groupBatch()
    return number < 4 ? this.#transaction() : this.#batch()
  }

  /** One client blocks on data that the other writes. The replies are the same whichever comes first. */
  #blocking(): (own: RespTestClient, rival: RespTestClient) => Promise<Replies> {
    const [key = 'a'] = this.#script.keys(1)
    const [waiting, ...bringing] = this.#script.draw.pick(BLOCKING_PAIRS).map((words) => {
      return words.map((word) => (word === 'key' ? key : word))
    }) as [TestArgument[], ...TestArgument[][]]
    return async (own, rival) => {
      const group = waiting[0] === 'XREADGROUP' ? [['XGROUP', 'CREATE', key, 'g', 0, 'MKSTREAM']] : []
      const emptied = await pipeline(own, [['DEL', key], ...group])
      const met = await Promise.all([pipeline(own, [waiting]), pipeline(rival, bringing)])
      return [
        ...emptied,
        ...met.flat(),
        ...(await pipeline(own, [
          ['TYPE', key],
          ['XPENDING', key, 'g'],
        ])),
      ]
    }
  }

  #batch(): (own: RespTestClient) => Promise<Replies> {
    const commands = Array.from({ length: 1 + this.#random.below(PIPELINE_MAX) }, () => this.#command())
    return (own) => pipeline(own, commands)
  }

  /** These have keys of their own, because other commands would show the times in their groups. */
  #groupBatch(): (own: RespTestClient) => Promise<Replies> {
    const commands = Array.from({ length: PIPELINE_MAX }, () => {
      return this.#groups
        .command()
        .map((word) => (/^(a|b|text|none)$/.test(String(word)) ? `grouped ${word}` : word))
    })
    return async (own) =>
      (await pipeline(own, commands)).map(([words, reply]) => [words, withoutTimes(words, reply)])
  }

  /** WATCH, perhaps a change by the rival, MULTI, commands, EXEC. */
  #transaction(): (own: RespTestClient, rival: RespTestClient) => Promise<Replies> {
    const watch: TestArgument[] = ['WATCH', ...this.#script.keys(2)]
    const change = [this.#command()].filter((words) => isWatchable(words) && this.#random.below(2) === 0)
    const queued = this.#script.draw.times(5, () => this.#command()).filter(isQueueable)
    return async (own, rival) => [
      ...(await pipeline(own, [watch])),
      ...(await pipeline(rival, change)),
      ...(await pipeline(own, [['MULTI'], ...queued, ['EXEC']])),
    ]
  }

  #compare(ours: Replies, theirs: Replies): void {
    for (const [i, [words, reply]] of ours.entries()) {
      this.#compared++
      const [actual, expected] = [ordered(words, reply), ordered(words, theirs[i]?.[1] as string)]
      if (isReasonedDifference(words, actual, expected)) continue
      const { seed, protocol } = this.#options
      const what = () => `seed ${seed}, RESP${protocol}, database ${this.#database}: ${JSON.stringify(words)}`
      assertSameReply(actual, expected, isTimed(words), what)
    }
  }
}

async function pipeline(client: RespTestClient, commands: readonly TestArgument[][]): Promise<Replies> {
  const replies = await Promise.all(commands.map((words) => client.text(...words)))
  return commands.map((words, i) => [words, replies[i] as string] as const)
}
