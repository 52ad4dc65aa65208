/** Redis commands over HTTP, where idempotency keys make them apply once: singly, or batched in a script. */

import { isUtf8 } from 'node:buffer'
import type { Reply } from '../../client/reply.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { statesNoEffect } from '../../remote/sql/response.ts'
import { type KeyspaceLink, refusalIn, type TransferResponse } from '../cluster-link.ts'
import type { SendResult } from '../loader.ts'
import type { ConflictRule } from '../options.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import type { TextOrBytes } from './key-record.ts'

export type CommandArgs = readonly TextOrBytes[]
export type RunCommand = (words: CommandArgs) => Promise<Reply>

/** The maximum number of arguments that a script can pass to a command. */
export const SCRIPT_WORDS_MAX = 5_000
/** JSON escaping can make a string six times larger, so a longer one could exceed the request limit. */
const TEXT_BYTES_MAX = 1024 * 1024
export const KEY_EXISTS = 'BUSYKEY'

/**
 * Runs commands until one fails. ARGV holds the conflict rule, then each command preceded by its argument count.
 * Returns the number of commands run, the number that found their key existing, and the error.
 */
const BATCH_SCRIPT = `local rule, at, done, taken = ARGV[1], 2, 0, 0
while at <= #ARGV do
  local name, last = ARGV[at + 1], at + tonumber(ARGV[at])
  local reply = redis.pcall(unpack(ARGV, at + 1, last))
  local failure = type(reply) == 'table' and reply.err
  if rule ~= 'replace' and (reply == false or reply == 0 and name == 'RENAMENX') then failure = '${KEY_EXISTS}' end
  if failure and rule == 'skip' and string.find(failure, '^${KEY_EXISTS}') then taken = taken + 1
  elseif failure then return {done, taken, string.sub(failure, 1, 500)} end
  if name ~= 'SELECT' then done = done + 1 end
  at = last + 1
end
return {done, taken, ''}`
const EXISTING = `local found = {}
for at, key in ipairs(KEYS) do found[at] = redis.call('EXISTS', key) end
return found`

/** Bytes in JSON: a string if they are text, otherwise base64. */
export type JsonWord = string | { readonly base64: string }

export function jsonWord(word: TextOrBytes): JsonWord {
  if (word.length <= TEXT_BYTES_MAX) {
    if (typeof word === 'string') return word
    if (isUtf8(word)) return word.toString()
  }
  return { base64: Buffer.from(word).toString('base64') }
}

/** `{name: text}` or `{name_base64: …}`, as the HTTP API encodes keys and values. */
export function jsonMember(name: string, word: TextOrBytes): Record<string, string> {
  const json = jsonWord(word)
  return typeof json === 'string' ? { [name]: json } : { [`${name}_base64`]: json.base64 }
}

export class KeyCommands {
  readonly #link: KeyspaceLink

  constructor(link: KeyspaceLink) {
    this.#link = link
  }

  /** Returns the result, or the command's error. */
  async tryRead(database: number, words: CommandArgs): Promise<unknown> {
    const { status, text } = await this.#link.post(`/v1/command?db=${database}`, words.map(jsonWord), 'read')
    return status === 200 ? JSON.parse(text).result : { error: refusalIn(text).reason }
  }

  async read<T>(database: number, words: CommandArgs): Promise<T> {
    const result = await this.tryRead(database, words)
    if (isError(result))
      throw new CliError(exitCodes.failed, `The cluster rejected ${words[0]}: ${result.error}`)
    return result as T
  }

  /** Returns a clock that shows the cluster's time, which governs expiry. */
  async clock(): Promise<() => number> {
    const [seconds, micros] = await this.read<readonly string[]>(0, ['TIME'])
    const offsetMs = Math.round(Number(seconds) * 1000 + Number(micros) / 1000) - Date.now()
    return () => Date.now() + offsetMs
  }

  /** The key count of each non-empty database. INFO would report one node's view, which may be stale. */
  async sizes(only?: number): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>()
    for (const database of only === undefined
      ? Array(this.#link.shard ? 1 : DATABASE_COUNT).keys()
      : [only]) {
      const size = await this.read<number>(database, ['DBSIZE'])
      if (size > 0) sizes.set(database, size)
    }
    return sizes
  }

  async existing(database: number, keys: CommandArgs): Promise<boolean[]> {
    const found = await this.read<readonly number[]>(database, [
      'EVAL_RO',
      EXISTING,
      `${keys.length}`,
      ...keys,
    ])
    return found.map((count) => count > 0)
  }

  /** Sends one command that writes `records` records. */
  async write(database: number, words: CommandArgs, records: number): Promise<SendResult> {
    return sendResultOf(
      await this.#link.post(`/v1/command?db=${database}`, words.map(jsonWord), 'once'),
      records,
    )
  }

  /** Runs the commands atomically. `keys` are prefetched. SELECT does not count towards `done`. */
  async runBatch(
    database: number,
    commands: readonly CommandArgs[],
    keys: CommandArgs,
    rule: ConflictRule,
  ): Promise<SendResult & { readonly taken: number }> {
    const words = ['EVAL', BATCH_SCRIPT, `${keys.length}`, ...keys.map(jsonWord), rule]
    for (const command of commands) {
      words.push(`${command.length}`)
      for (const word of command) words.push(jsonWord(word))
    }
    const answer = await this.#link.post(`/v1/command?db=${database}`, words, 'once')
    // Only the reply says how far the script got, and a script error does not undo its earlier writes.
    if (answer.isLost || (answer.status !== 200 && !statesNoEffect(answer.text))) {
      throw new UnknownOutcome(refusalIn(answer.text).reason)
    }
    // The script never started or exceeded its cost limit, so none of it was applied.
    if (answer.status !== 200) return { ...sendResultOf(answer, commands.length), taken: 0 }
    const [done, taken, failure] = JSON.parse(answer.text).result as [number, number, JsonWord]
    if (failure === '') return { done, taken, refusal: null }
    const message = typeof failure === 'string' ? failure : Buffer.from(failure.base64, 'base64').toString()
    return { done, taken, refusal: { message }, of: 'next' }
  }
}

/** The result of an all-or-nothing request. */
export function sendResultOf({ status, text, isLost }: TransferResponse, records: number): SendResult {
  if (status === 200 || isLost) return { done: records, refusal: null }
  return { done: 0, refusal: { message: refusalIn(text).reason }, of: 'any' }
}

export function isError(result: unknown): result is { readonly error: string } {
  return typeof result === 'object' && result !== null && 'error' in result
}
