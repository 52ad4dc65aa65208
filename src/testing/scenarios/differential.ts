/**
 * Differential test scenario: sends the same random commands to any node of a three-node cluster and to redis-server.
 * Every reply must match byte for byte, in RESP2 and RESP3, including transactions and watched keys. It uses one
 * connection at a time, then many at once. differential-differences.ts lists the permitted differences.
 */
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { RespTestClient } from '../clients/resp-client.ts'
import { BlockingGenerator } from '../engine/blocking-generator.ts'
import { assertSameReply, CommandGenerator } from '../engine/command-generator.ts'
import type { TestArgument } from '../engine/engine-client.ts'
import { LuaGenerator } from '../engine/lua-generator.ts'
import { MixedGenerator } from '../engine/mixed-generator.ts'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import { type RedisServer, startRedisServer } from '../redis-server.ts'
import { concurrentComparison } from './differential-concurrent.ts'
import {
  comparable,
  isQueueable,
  isReasonedDifference,
  isTimed,
  isWatchable,
  ordered,
} from './differential-differences.ts'

export interface DifferentialOptions {
  /** Per protocol, not counting transactions. */
  readonly commands: number
  readonly transactions: number
  readonly seed: number
  /** The path of redis-server, or null if none was found. */
  readonly redis: string | null
}

export interface DifferentialReport extends DifferentialOptions {
  /** Replies that were compared. */
  readonly compared: number
}

/** Commands that the connection or the node answers locally, and unknown commands. */
const OTHERS: readonly (readonly TestArgument[])[] = [
  ['PING'],
  ['PING', 'hello'],
  ['PING', 'too', 'many'],
  ['ECHO', 'bytes \0\r\n\xff'],
  ['ECHO'],
  ['SELECT', '1'],
  ['SELECT', '0'],
  ['SELECT', '99'],
  ['SELECT', 'x'],
  ['DBSIZE'],
  ['CLIENT', 'GETNAME'],
  ['CLIENT', 'SETNAME', 'with space'],
  ['CLIENT', 'SETNAME', 'plain'],
  ['CLIENT', 'REPLY', 'nonsense'],
  ['CLIENT'],
  ['UNWATCH'],
  ['EXEC'],
  ['DISCARD'],
  ['HELLO', '9'],
  ['nosuch', 'a', 'b'],
  ['GET'],
  ['COMMAND', 'GETKEYS', 'MSET', 'a', '1', 'b', '2'],
  ['COMMAND', 'GETKEYSANDFLAGS', 'COPY', 'a', 'b'],
  ['COMMAND', 'GETKEYSANDFLAGS', 'BITOP', 'AND', 'd', 'a', 'b'],
  ['COMMAND', 'INFO', 'nosuch'],
  ['CLIENT', 'KILL', '1.2.3.4:5'],
  ['CLIENT', 'KILL', 'ID', '0'],
  ['CLIENT', 'KILL', 'TYPE', 'x'],
  ['CLIENT', 'UNBLOCK', '999999'],
  ['CLIENT', 'UNBLOCK', 'x'],
  ['CLIENT', 'PAUSE', 'x'],
  ['CLIENT', 'PAUSE', '-1'],
  ['CLIENT', 'NO-EVICT', 'ON'],
  ['CLIENT', 'NO-EVICT', 'maybe'],
  ['CONFIG', 'SET', 'nosuch', '1'],
  ['CONFIG', 'GET', 'slowlog-log-slower-than'],
  ['CONFIG', 'SET', 'slowlog-max-len', 'x'],
  ['SLOWLOG', 'GET', '-2'],
  ['LATENCY', 'HISTORY', 'nothing'],
  ['LATENCY', 'RESET', 'nothing'],
  ['MEMORY', 'USAGE', 'never-there'],
  ['MEMORY', 'NOSUCH'],
]

/** The most commands that are sent to one node before another node is chosen. */
const BATCH_MAX = 40
/** One in this many commands is a script. */
const SCRIPT_SHARE = 16
/** One in this many commands may block briefly. */
const BLOCKING_SHARE = 100

export function differential(options: DifferentialOptions): Promise<DifferentialReport> {
  return withCluster({}, async (cluster) => {
    const redis = await startRedisServer(options.redis, ['--proto-max-bulk-len', String(limits.valueBytes)])
    try {
      let compared = 0
      for (const protocol of [2, 3] as const) {
        compared += await compare(cluster, redis, protocol, options)
        const ports = cluster.nodes.map((node) => node.options.redisPort)
        compared += await concurrentComparison({ ...options, ports, redisPort: redis.port, protocol })
      }
      return { ...options, compared }
    } finally {
      await redis.stop()
    }
  })
}

async function compare(
  cluster: TestCluster,
  redis: RedisServer,
  protocol: 2 | 3,
  options: DifferentialOptions,
): Promise<number> {
  const ours = await Promise.all(cluster.nodes.map((node) => open(node.options.redisPort, protocol)))
  const theirs = await Promise.all(ours.map(() => open(redis.port, protocol)))
  const run = new Comparison(options.seed + protocol, protocol, ours, theirs)
  try {
    await run.same([['FLUSHALL']])
    while (run.compared < options.commands) await run.batch()
    for (let i = 0; i < options.transactions; i++) await run.transaction()
    return run.compared
  } finally {
    for (const client of [...ours, ...theirs]) client.close()
  }
}

async function open(port: number, protocol: 2 | 3): Promise<RespTestClient> {
  const client = await RespTestClient.connect(port)
  if (protocol === 3) await client.command('HELLO', '3')
  return client
}

class Comparison {
  readonly #seed: number
  readonly #protocol: number
  readonly #random: SeededRandom
  readonly #script: CommandGenerator
  readonly #mixed: MixedGenerator
  readonly #scripts: LuaGenerator
  readonly #blocking: BlockingGenerator
  /** One connection per node. */
  readonly #ours: readonly RespTestClient[]
  /** The same number of connections to redis-server, each in the same state as its counterpart. */
  readonly #theirs: readonly RespTestClient[]
  compared = 0

  constructor(
    seed: number,
    protocol: number,
    ours: readonly RespTestClient[],
    theirs: readonly RespTestClient[],
  ) {
    this.#seed = seed
    this.#protocol = protocol
    this.#random = new SeededRandom(seed)
    this.#script = new CommandGenerator(seed)
    this.#mixed = new MixedGenerator(seed)
    this.#scripts = new LuaGenerator(seed)
    this.#blocking = new BlockingGenerator(seed)
    this.#ours = ours
    this.#theirs = theirs
  }

  /** Runs a batch of commands through one node. */
  async batch(): Promise<void> {
    const count = 1 + this.#random.below(BATCH_MAX)
    await this.same(Array.from({ length: count }, () => this.#command()))
  }

  #command(): TestArgument[] {
    if (this.#random.below(SCRIPT_SHARE) === 0) return this.#scripts.command()
    if (this.#random.below(BLOCKING_SHARE) === 0) return this.#blocking.command()
    if (this.#random.below(12) > 0) return this.#data()
    return [...this.#script.draw.pick(OTHERS)]
  }

  #data(): TestArgument[] {
    return comparable(this.#mixed.command())
  }

  /** WATCH, perhaps another client's command through another node, MULTI, commands, EXEC or DISCARD. */
  async transaction(): Promise<void> {
    const node = this.#random.below(this.#ours.length)
    const random = this.#random
    if (random.below(2) === 0) {
      await this.same([['WATCH', ...this.#script.keys(3)]], node)
      if (random.below(2) === 0)
        await this.same([this.#data()].filter(isWatchable), (node + 1) % this.#ours.length)
    }
    const commands = this.#script.draw.times(6, () => this.#data()).filter(isQueueable)
    const end = random.below(8) === 0 ? 'DISCARD' : 'EXEC'
    await this.same([['MULTI'], ...commands, [end]], node)
  }

  /** Sends to both and compares. */
  async same(
    commands: readonly TestArgument[][],
    node = this.#random.below(this.#ours.length),
  ): Promise<void> {
    const [ours, theirs] = [this.#ours[node] as RespTestClient, this.#theirs[node] as RespTestClient]
    const [actual, expected] = await Promise.all([
      Promise.all(commands.map((words) => ours.text(...words))),
      Promise.all(commands.map((words) => theirs.text(...words))),
    ])
    for (const [i, words] of commands.entries()) {
      const what = `seed ${this.#seed}, RESP${this.#protocol}, node ${node}, reply ${this.compared}`
      this.compared++
      const [ours, theirs] = [actual[i] as string, expected[i] as string].map((reply) =>
        ordered(words, reply),
      ) as [string, string]
      if (isReasonedDifference(words, ours, theirs)) continue
      assertSameReply(ours, theirs, isTimed(words), () => `${what}: ${JSON.stringify(words)}`)
    }
  }
}
