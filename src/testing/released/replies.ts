/**
 * What a released engine answers to commands, and what its state is then: a later one must do the same at that level,
 * because both execute the same log during an upgrade. Besides random commands there is each command with each word
 * that is an option of some command somewhere: one that takes a new option at an old level is found.
 */
import { createHash } from 'node:crypto'
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { ACCOUNTS_LEVEL, FIRST_LEVEL, LEASES_LEVEL, ORDERS_LEVEL } from '../../engine/level.ts'
import { toByteString } from '../../lib/bytes.ts'
import { CommandScript } from '../engine/command-script.ts'
import type { EngineClient, Word } from '../engine/engine-client.ts'
import { HashScript } from '../engine/hash-script.ts'
import { ScriptScript } from '../engine/script-script.ts'
import { SetScript } from '../engine/set-script.ts'
import { StringScript } from '../engine/string-script.ts'
import { leaseSession } from './leases.ts'
import { ORDER_OPTIONS, orderSession } from './order-replies.ts'

export interface Session {
  readonly level: number
  readonly commands: readonly (readonly Word[])[]
  /** In latin1, one per command. */
  readonly replies: readonly string[]
  /** Of the engine's saved state and all rows, after every DIGEST_EACH commands. */
  readonly digests: readonly string[]
}

const RANDOM_COMMANDS = 3_000
const DIGEST_EACH = 100
const INTERNAL_CODES = new Map<Word | undefined, number>(
  Object.values(internalCommands).map(({ name, code }) => [name, code]),
)
/** Options of Redis' and its relatives' commands on keys and strings, those that Kvorum does not have included. */
const OPTIONS = `
  NX XX GT LT GET EX PX EXAT PXAT KEEPTTL PERSIST IFEQ IFNE IFGT IFLT IFDEQ IFDNE IFVALUE REPLACE DB ABSTTL
  IDLETIME FREQ ASYNC SYNC BYTE BIT LEN IDX MINMATCHLEN WITHMATCHLEN SAMPLES LIMIT COUNT MATCH TYPE STORE
  OVERFLOW SET INCRBY WRAP SAT FAIL AND OR XOR NOT DIFF ANDOR ONE FORCE COPY AUTH KEYS FIELDS FNX FXX ENX
  WITHVALUES UNIX RETRY
`
  .trim()
  .split(/\s+/)

/** Plays a session of its own; `client` may be of another build. */
export function play(client: EngineClient, level: number): Session {
  const orders = level >= ORDERS_LEVEL ? orderSession(level).map((words) => words.map(textOf)) : []
  const leases = level >= LEASES_LEVEL ? leaseSession() : []
  const commands = [...leases, ...orders, ...optionCommands(level), ...randomCommands(level)]
  return { level, commands, ...run(client, commands) }
}

export function run(
  client: EngineClient,
  commands: readonly (readonly Word[])[],
): Pick<Session, 'replies' | 'digests'> {
  const digests: string[] = []
  const replies = commands.map((words, i) => {
    // A time of its own for each: lifetimes end on the way.
    client.nowMs += 7
    const reply = runOne(client, words)
    if (i % DIGEST_EACH === DIGEST_EACH - 1) digests.push(digestOf(client))
    return reply
  })
  return { replies, digests }
}

/** Also a write that only nodes send, by its name. */
function runOne(client: EngineClient, words: readonly Word[]): string {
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

function optionCommands(level: number): Word[][] {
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

function randomCommands(level: number): Word[][] {
  const sources: { command(): Word[] }[] = [new CommandScript(level), new StringScript(level)]
  // Those of released levels are files by now.
  if (level >= ACCOUNTS_LEVEL) sources.push(new HashScript(level), new SetScript(level))
  const scripts = new ScriptScript(level)
  return Array.from({ length: RANDOM_COMMANDS }, (_, i) => {
    if (level > FIRST_LEVEL && i % 5 === 0) return scripts.command()
    return (sources[i % sources.length] as { command(): Word[] }).command().map(textOf)
  })
}

/** As JSON can hold it: run() takes text as latin1. */
function textOf(word: Word): Word {
  return Buffer.isBuffer(word) ? toByteString(word) : word
}
