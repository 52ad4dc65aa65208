/** ACL key pattern ('~pattern', '%R~pattern', '%W~pattern'): the keys that a selector may read or write. */
import { type ByteString, fromByteString } from '../../../lib/bytes.ts'
import { globMatches, type MatchMeter } from '../../../protocol/glob.ts'

export class KeyPattern {
  readonly pattern: ByteString
  readonly reads: boolean
  readonly writes: boolean
  readonly #bytes: Buffer

  constructor(pattern: ByteString, reads: boolean, writes: boolean) {
    this.pattern = pattern
    this.reads = reads
    this.writes = writes
    this.#bytes = fromByteString(pattern)
  }

  /** Null if the word is not a pattern. Only ASCII spaces count: \s would match a UTF-8 byte, as in 'à'. */
  static of(word: ByteString): KeyPattern | null {
    const [, uses = 'RW', pattern] = /^(?:~|%(R|W|RW|WR)~)([^\t-\r \0]*)$/i.exec(word) ?? []
    if (pattern === undefined) return null
    return new KeyPattern(pattern, /r/i.test(uses), /w/i.test(uses))
  }

  get text(): ByteString {
    const uses = this.reads && this.writes ? '' : this.reads ? '%R' : '%W'
    return `${uses}~${this.pattern}`
  }

  /** Whether it allows reading and writing every key. */
  get isAll(): boolean {
    return this.reads && this.writes && this.pattern === '*'
  }

  with({ reads, writes }: KeyPattern): KeyPattern {
    return new KeyPattern(this.pattern, this.reads || reads, this.writes || writes)
  }

  /** Whether `key` may be used as `flags` describe. The flags come from keysWithFlags(). */
  allows(key: Buffer, flags: readonly string[], meter: MatchMeter | null = null): boolean {
    return this.#isFor(flags) && globMatches(this.#bytes, key, meter)
  }

  /** The same for every key that begins with `prefix`. A pattern with a character class never qualifies. */
  allowsPrefix(prefix: Buffer, flags: readonly string[]): boolean {
    if (!this.#isFor(flags)) return false
    if (/^\*+$/.test(this.pattern)) return true
    return (
      /^(?:[^\\[]|\\[\s\S])*\*$/.test(this.pattern) && prefix.length > 0 && globMatches(this.#bytes, prefix)
    )
  }

  #isFor(flags: readonly string[]): boolean {
    const isChanged = flags.includes('update') || flags.includes('insert') || flags.includes('delete')
    return (this.reads || !flags.includes('access')) && (this.writes || !isChanged)
  }
}
