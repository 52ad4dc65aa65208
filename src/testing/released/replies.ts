/**
 * Reply fixtures: a released engine's replies to commands, and its resulting state. A later engine must behave
 * identically at that cluster version, because both execute the same log during an upgrade. Besides random commands,
 * every command is tried with every word that is an option of any command, which catches a new option that is accepted
 * at an old cluster version.
 */
import { createHash } from 'node:crypto'
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import {
  ACCOUNTS_LEVEL,
  CONDITIONAL_WRITES_LEVEL,
  CONSUMER_GROUPS_LEVEL,
  EVICTION_LEVEL,
  FIRST_LEVEL,
  FUNCTIONS_LEVEL,
  HYPERLOGLOG_LEVEL,
  LEASES_LEVEL,
  ORDERS_LEVEL,
  SLOTS_LEVEL,
} from '../../engine/history/versions.ts'
import { toByteString } from '../../lib/bytes.ts'
import { CommandGenerator } from '../engine/command-generator.ts'
import { ComparisonGenerator } from '../engine/comparison-generator.ts'
import { EngineClient, type TestArgument } from '../engine/engine-client.ts'
import { functionCases } from '../engine/function-cases.ts'
import { HashGenerator } from '../engine/hash-generator.ts'
import { HyperLogLogGenerator } from '../engine/hyperloglog-generator.ts'
import { LuaGenerator } from '../engine/lua-generator.ts'
import { SetGenerator } from '../engine/set-generator.ts'
import { StringGenerator } from '../engine/string-generator.ts'
import { cacheSession } from './cache-replies.ts'
import { consumerGroupSession } from './consumer-groups.ts'
import { leaseSession } from './leases.ts'
import { ORDER_OPTIONS, orderedSession } from './ordered-replies.ts'
import { slotAndLockSession } from './slots-and-locks.ts'

export interface RecordedSession {
  readonly level: number
  readonly commands: readonly (readonly TestArgument[])[]
  /** In latin1, one per command. */
  readonly replies: readonly string[]
  /** Digests of the engine's saved state and all rows, after every DIGEST_EACH commands. */
  readonly digests: readonly string[]
}

const RANDOM_COMMANDS = 3_000
const DIGEST_EACH = 100
const INTERNAL_CODES = new Map<TestArgument | undefined, number>(
  Object.values(internalCommands).map(({ name, code }) => [name, code]),
)
/** Options of the key and string commands of Redis and its forks, including those that Kvorum does not support. */
const OPTIONS = `
  NX XX GT LT GET EX PX EXAT PXAT KEEPTTL PERSIST IFEQ IFNE IFGT IFLT IFDEQ IFDNE IFVALUE REPLACE DB ABSTTL
  IDLETIME FREQ ASYNC SYNC BYTE BIT LEN IDX MINMATCHLEN WITHMATCHLEN SAMPLES LIMIT COUNT MATCH TYPE STORE
  OVERFLOW SET INCRBY WRAP SAT FAIL AND OR XOR NOT DIFF ANDOR ONE FORCE COPY AUTH KEYS FIELDS FNX FXX ENX
  WITHVALUES UNIX RETRY
`
  .trim()
  .split(/\s+/)

/** Records a new session. `client` may come from another build. */
export function play(client: EngineClient, level: number): RecordedSession {
  const orders = level >= ORDERS_LEVEL ? orderedSession(level).map((words) => words.map(textOf)) : []
  const groups = level >= CONSUMER_GROUPS_LEVEL ? consumerGroupSession(level) : []
  const leases = level >= LEASES_LEVEL ? leaseSession() : []
  // Later commands name leases and keys by their revisions, which a second engine finds out.
  const preview = new EngineClient()
  run(preview, leases)
  const slots =
    level >= SLOTS_LEVEL ? slotAndLockSession((words) => run(preview, [words]).replies.join()) : []
  const cache = level >= EVICTION_LEVEL ? cacheSession(preview.engine.revision) : []
  const functions = level >= FUNCTIONS_LEVEL ? functionCases : []
  const commands = [
    ...leases,
    ...slots,
    ...cache,
    ...orders,
    ...groups,
    ...optionCommands(level),
    ...randomCommands(level),
    ...functions,
  ]
  return { level, commands, ...run(client, commands) }
}

export function run(
  client: EngineClient,
  commands: readonly (readonly TestArgument[])[],
): Pick<RecordedSession, 'replies' | 'digests'> {
  const digests: string[] = []
  const replies = commands.map((words, i) => {
    // Each command gets its own timestamp, so TTLs expire during the session.
    client.nowMs += 7
    const reply = runOne(client, words)
    if (i % DIGEST_EACH === DIGEST_EACH - 1) digests.push(digestOf(client))
    return reply
  })
  return { replies, digests }
}

/** Runs a command by name, including the internal writes that only nodes send. */
function runOne(client: EngineClient, words: readonly TestArgument[]): string {
  const code = INTERNAL_CODES.get(words[0])
  if (code === undefined) return client.run(...words)
  const args = words.slice(1).map((word) => Buffer.from(String(word), 'latin1'))
  return toByteString(client.write({ code, database: 0, args }))
}

export function digestOf({ engine, store }: Pick<EngineClient, 'engine' | 'store'>): string {
  const hash = createHash('sha256').update(engine.save())
  for (const { key, value } of store.range('', null, Number.POSITIVE_INFINITY)) {
    hash.update(key, 'latin1').update(value)
  }
  return hash.digest('base64').slice(0, 12)
}

function optionCommands(level: number): TestArgument[][] {
  const rows = [...commandTable.values()].filter((row) => row.level <= level && row.group !== 'scripting')
  return rows.flatMap(({ name, arity, level: since }) => {
    const words = name.split('|')
    const least = [
      ...words,
      ...Array.from({ length: Math.abs(arity) - words.length }, (_, i) => String(i + 1)),
    ]
    if (arity > 0) return [least, [...least, 'x']]
    return (since === ORDERS_LEVEL ? ORDER_OPTIONS : OPTIONS).flatMap((option) => [
      [...least, option],
      [...least, option, '1'],
    ])
  })
}

function randomCommands(level: number): TestArgument[][] {
  const sources: { command(): TestArgument[] }[] = [new CommandGenerator(level), new StringGenerator(level)]
  // The commands of released cluster versions are already fixed in their files.
  if (level >= ACCOUNTS_LEVEL) sources.push(new HashGenerator(level), new SetGenerator(level))
  if (level >= HYPERLOGLOG_LEVEL) sources.push(new HyperLogLogGenerator(level))
  if (level >= CONDITIONAL_WRITES_LEVEL)
    sources.push(new ComparisonGenerator(level), new ComparisonGenerator(level, 'valkey'))
  const scripts = new LuaGenerator(level)
  return Array.from({ length: RANDOM_COMMANDS }, (_, i) => {
    if (level > FIRST_LEVEL && i % 5 === 0) return scripts.command()
    return (sources[i % sources.length] as { command(): TestArgument[] }).command().map(textOf)
  })
}

/** Converts a word for JSON. run() reads text as latin1. */
function textOf(word: TestArgument): TestArgument {
  return Buffer.isBuffer(word) ? toByteString(word) : word
}
