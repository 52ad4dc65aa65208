/** Raw Redis commands, for what the client has no method for: hashes, lists, counters, scripts. */
import { isUnrepeatable } from '../../protocol/unrepeatable.ts'
import { fromBase64, queryOf, toBase64 } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Key, wireKey } from './key.ts'

/** A command's name, or one of its arguments. */
export type Word = Key | number | bigint

export async function command<T>(link: Link, words: readonly Word[], options: ReadOptions = {}): Promise<T> {
  const query = queryOf({ once: 'writes', db: link.settings.database, consistency: options.consistency })
  const kind = isUnrepeatable(String(words[0]).toLowerCase()) ? 'risky' : 'once'
  const request = { path: `/v1/command?${query}`, body: JSON.stringify(words.map(wordJson)), kind } as const
  const { type, result } = await link.ask<{ type: string; result: unknown }>(request, options)
  if (type === 'integer' && typeof result === 'string') return BigInt(result) as T
  return (type === 'map' && !Array.isArray(result) ? membersOf(result as object) : replyOf(result)) as T
}

function wordJson(word: Word): unknown {
  if (typeof word === 'number' || typeof word === 'bigint') return String(word).replace('Infinity', 'inf')
  const sent = wireKey(word)
  return typeof sent === 'string' ? sent : { base64: toBase64(sent) }
}

function replyOf(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json
  if (Array.isArray(json)) return json.map(replyOf)
  const { base64 } = json as { base64?: unknown }
  return typeof base64 === 'string' && Object.keys(json).length === 1 ? fromBase64(base64) : membersOf(json)
}

function membersOf(json: object): object {
  return Object.fromEntries(Object.entries(json).map(([name, value]) => [name, replyOf(value)]))
}
