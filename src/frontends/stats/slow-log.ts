/**
 * Slow log: the newest commands whose execution exceeded a threshold. As in Redis, it is bounded in entries, words and
 * bytes, and keeps no secrets.
 */
import type { CommandSpec } from '../../protocol/commands.ts'
import { redactCommand } from '../security/redaction.ts'

/** Words of a command and bytes of a word that are kept, as Redis. */
const WORDS = 32
const WORD_BYTES = 128
const SQL = Buffer.from('sql')

export interface SlowEntry {
  readonly id: number
  /** Wall clock seconds when it was answered. */
  readonly atSeconds: number
  /** How long the engine worked on it. */
  readonly micros: number
  readonly words: readonly Buffer[]
  readonly peer: string
  readonly clientName: string
  /** The user who sent it. 'default' is root. */
  readonly user: string
  /** The shard on whose port it arrived. */
  readonly shard?: number | undefined
  /** The command's specification, or null for a SQL request. */
  readonly spec: CommandSpec | null
}

/** The input for a new entry. */
export type SlowFacts = Omit<SlowEntry, 'id' | 'words' | 'spec'>

export class SlowLog {
  /** Newest first. */
  #entries: SlowEntry[] = []
  #nextId = 0
  /** Entries kept; slowlog-max-len. */
  #lengthMax = 128

  get entries(): readonly SlowEntry[] {
    return this.#entries
  }

  get lengthMax(): number {
    return this.#lengthMax
  }

  set lengthMax(value: number) {
    this.#lengthMax = value
    if (this.#entries.length > value) this.#entries.length = value
  }

  /** `args` are without the command's name. */
  add(spec: CommandSpec, args: readonly Buffer[], facts: SlowFacts): void {
    this.#add(spec, redactCommand(spec.name, args), facts)
  }

  /** `sql` must be redacted. */
  addSql(sql: string, facts: SlowFacts): void {
    this.#add(null, [SQL, ...piecesOf(Buffer.from(sql))], facts)
  }

  #add(spec: CommandSpec | null, words: readonly Buffer[], facts: SlowFacts): void {
    if (this.#lengthMax === 0) return
    this.#entries.unshift({ id: this.#nextId++, spec, words: trimmed(words), ...facts })
    if (this.#entries.length > this.#lengthMax) this.#entries.length = this.#lengthMax
  }

  /** Clients add up the logs of the shards' ports, so each has only its own entries. The Redis port has all. */
  entriesAt(shard: number | undefined): readonly SlowEntry[] {
    return shard === undefined ? this.#entries : this.#entries.filter((entry) => entry.shard === shard)
  }

  clear(shard?: number): void {
    this.#entries = shard === undefined ? [] : this.#entries.filter((entry) => entry.shard !== shard)
  }
}

/** Splits SQL into pieces that are not truncated. A piece ends after a space, or else after a character. */
function* piecesOf(sql: Buffer): Generator<Buffer> {
  let rest = sql
  while (rest.length > WORD_BYTES) {
    let end = rest.lastIndexOf(' ', WORD_BYTES - 1) + 1 || WORD_BYTES
    while (((rest[end] as number) & 0xc0) === 0x80) end--
    yield rest.subarray(0, end)
    rest = rest.subarray(end)
  }
  yield rest
}

/** Copies: views would keep whole requests in memory. */
function trimmed(words: readonly Buffer[]): Buffer[] {
  const kept = words.slice(0, words.length > WORDS ? WORDS - 1 : WORDS).map(trimmedWord)
  if (words.length > WORDS) kept.push(Buffer.from(`... (${words.length - WORDS + 1} more arguments)`))
  return kept
}

function trimmedWord(word: Buffer): Buffer {
  if (word.length <= WORD_BYTES) return Buffer.from(word)
  const more = Buffer.from(`... (${word.length - WORD_BYTES} more bytes)`)
  return Buffer.concat([word.subarray(0, WORD_BYTES), more])
}
