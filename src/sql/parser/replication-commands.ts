/** Parser of the commands of a replication connection (D7). They are not SQL, and have a grammar of their own. */

import { limits } from '../../protocol/limits.ts'
import { notSupported, SqlFailure } from '../errors/failure.ts'

/** An option without a value is true. */
export type ReplicationOption = readonly [name: string, value: string | null]

export type ReplicationCommand =
  | { readonly kind: 'IDENTIFY_SYSTEM' }
  | {
      readonly kind: 'CREATE_REPLICATION_SLOT'
      readonly slot: string
      readonly isTemporary: boolean
      readonly plugin: string
      readonly options: readonly ReplicationOption[]
    }
  | { readonly kind: 'DROP_REPLICATION_SLOT'; readonly slot: string; readonly waits: boolean }
  | {
      readonly kind: 'START_REPLICATION'
      readonly slot: string
      readonly from: number
      readonly options: readonly ReplicationOption[]
    }

const FIRST_WORD = /^\s*([a-z]+(?:_[a-z]+)+)\b/i
const TOKEN = /[\da-f]+\/[\da-f]+|"[^"]*"(?:"[^"]*")*|'[^']*'(?:'[^']*')*|[\w$\x80-\uffff]+|\S/gi
const WORD = /^[a-z_\x80-\uffff]/i
const PHYSICAL_COMMANDS = ['BASE_BACKUP', 'READ_REPLICATION_SLOT', 'TIMELINE_HISTORY', 'UPLOAD_MANIFEST']
/** The options of CREATE_REPLICATION_SLOT as they were written before PostgreSQL 15. */
const OLD_OPTIONS: ReadonlyMap<string, ReplicationOption> = new Map([
  ['EXPORT_SNAPSHOT', ['snapshot', 'export']],
  ['NOEXPORT_SNAPSHOT', ['snapshot', 'nothing']],
  ['USE_SNAPSHOT', ['snapshot', 'use']],
  ['TWO_PHASE', ['two_phase', null]],
])

const PARSERS: Readonly<Record<ReplicationCommand['kind'], (reader: CommandReader) => ReplicationCommand>> = {
  IDENTIFY_SYSTEM: () => ({ kind: 'IDENTIFY_SYSTEM' }),
  CREATE_REPLICATION_SLOT(reader) {
    const slot = reader.name()
    const isTemporary = reader.take('TEMPORARY')
    if (reader.take('PHYSICAL')) throw physicalReplication()
    reader.expect('LOGICAL')
    const plugin = reader.name()
    const options = reader.options()
    if (options.length === 0)
      for (let old = reader.oldOption(); old !== undefined; old = reader.oldOption()) options.push(old)
    return { kind: 'CREATE_REPLICATION_SLOT', slot, isTemporary, plugin, options }
  },
  DROP_REPLICATION_SLOT: (reader) => ({
    kind: 'DROP_REPLICATION_SLOT',
    slot: reader.name(),
    waits: reader.take('WAIT'),
  }),
  START_REPLICATION(reader) {
    const slot = reader.take('SLOT') ? reader.name() : null
    if (slot === null || !reader.take('LOGICAL')) throw physicalReplication()
    return { kind: 'START_REPLICATION', slot, from: reader.position(), options: reader.options() }
  },
}

export function physicalReplication(what = 'physical replication'): SqlFailure {
  return notSupported(what, 'use logical replication, on a connection with replication=database')
}

/** Returns null if the text is SQL. Throws SqlFailure. */
export function parseReplicationCommand(text: string): ReplicationCommand | null {
  const word = FIRST_WORD.exec(text)?.[1]?.toUpperCase() ?? ''
  if (PHYSICAL_COMMANDS.includes(word)) throw physicalReplication(`physical replication (${word})`)
  if (word === 'ALTER_REPLICATION_SLOT') throw notSupported(word, 'every slot survives a failover')
  if (!Object.hasOwn(PARSERS, word)) return null
  if (text.length > limits.sqlDefinitionBytes)
    throw new SqlFailure('STATEMENT_TOO_LONG', [`${limits.sqlDefinitionBytes}`, 'sqlDefinitionBytes'])
  const reader = new CommandReader(text)
  reader.expect(word)
  const command = PARSERS[word as ReplicationCommand['kind']](reader)
  reader.take(';')
  reader.expect('')
  return command
}

class CommandReader {
  readonly #tokens: Iterator<RegExpMatchArray, undefined>
  /** The next token; '' at the end. */
  #token = ''

  constructor(text: string) {
    this.#tokens = text.matchAll(TOKEN)
    this.#advance()
  }

  take(token: string): boolean {
    if (this.#token.toUpperCase() !== token) return false
    this.#advance()
    return true
  }

  expect(token: string): void {
    if (!this.take(token)) throw this.#unexpected()
  }

  name(): string {
    if (!WORD.test(this.#token)) return this.#quoted('"')
    return this.#advance().replace(/[A-Z]+/g, (part) => part.toLowerCase())
  }

  position(): number {
    if (!/^[\da-f]{1,8}\/[\da-f]{1,8}$/i.test(this.#token)) throw this.#unexpected()
    const [high = 0, low = 0] = this.#advance()
      .split('/')
      .map((half) => Number.parseInt(half, 16))
    return high * 2 ** 32 + low
  }

  /** A list in parentheses, if there is one. */
  options(): ReplicationOption[] {
    const options: ReplicationOption[] = []
    if (!this.take('(')) return options
    do options.push([this.name(), this.#value()])
    while (this.take(','))
    this.expect(')')
    return options
  }

  oldOption(): ReplicationOption | undefined {
    const option = OLD_OPTIONS.get(this.#token.toUpperCase())
    if (option !== undefined) this.#advance()
    return option
  }

  #value(): string | null {
    if (this.#token === ',' || this.#token === ')') return null
    if (/^\d+$/.test(this.#token)) return this.#advance()
    return this.#token.startsWith("'") ? this.#quoted("'") : this.name()
  }

  #quoted(quote: string): string {
    if (this.#token.length < 2 || !this.#token.startsWith(quote)) throw this.#unexpected()
    return this.#advance()
      .slice(1, -1)
      .replaceAll(quote + quote, quote)
  }

  /** Returns the token that it has passed. */
  #advance(): string {
    const passed = this.#token
    this.#token = this.#tokens.next().value?.[0] ?? ''
    return passed
  }

  #unexpected(): SqlFailure {
    if (this.#token === '') return new SqlFailure('TEXT_ENDS', [''])
    return new SqlFailure('SYNTAX', [this.#token.slice(0, 64), ''])
  }
}
