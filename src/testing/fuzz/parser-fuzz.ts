/**
 * Fuzzer for the RESP and inline parsers. These properties must hold for any input:
 * - Parsing terminates and never throws.
 * - The result does not depend on chunking, except that commands before an HTTP line are returned only if they arrived
 *   in an earlier chunk.
 * - The parser retains no more bytes than it received.
 * - Encoded commands round-trip.
 */
import assert from 'node:assert/strict'
import { NameTable } from '../../frontends/resp/names.ts'
import { ParseResult, RespParser } from '../../frontends/resp/parser.ts'
import { SeededRandom } from '../../lib/random.ts'
import { encodeWords } from '../frontends/frontend-fixture.ts'
import { corpus } from './corpus.ts'
import { chunks, mutate } from './mutate.ts'

const NAMES = new NameTable([
  ['get', 'get'],
  ['set', 'set'],
  ['ping', 'ping'],
])

/** The result of parsing a byte stream. */
interface Outcome {
  /** Name and arguments of each command, one character per byte. */
  readonly commands: readonly string[][]
  readonly error: string
  readonly hasHttp: boolean
}

export class ParserFuzz {
  readonly #seed: number
  readonly #random: SeededRandom
  readonly #inputs: Buffer[] = corpus.map((text) => Buffer.from(text, 'latin1'))
  cases = 0
  commands = 0
  errors = 0

  constructor(seed: number) {
    this.#seed = seed
    this.#random = new SeededRandom(seed)
  }

  /** Runs one case. On a failure it throws with the input. */
  step(): void {
    this.cases++
    const bytes =
      this.#random.below(8) === 0 ? this.#validStream() : mutate(this.#random, this.#pick(), this.#pick())
    this.check(bytes)
  }

  /** Checks one input, such as one from the corpus. */
  check(bytes: Buffer): void {
    try {
      const whole = parse([bytes], bytes.length)
      const cut = parse(chunks(this.#random, bytes), bytes.length)
      if (whole.hasHttp) {
        assert.notEqual(cut.error, '', 'the cuts hide HTTP')
        assert.deepEqual(cut.commands.slice(0, whole.commands.length), whole.commands)
      } else assert.deepEqual(cut, whole, 'the result depends on the cuts')
      this.commands += whole.commands.length
      if (whole.error !== '') this.errors++
    } catch (error) {
      const text = `seed ${this.#seed}, case ${this.cases}, input ${JSON.stringify(bytes.toString('latin1'))}`
      throw new Error(text, { cause: error })
    }
  }

  /** Generates a valid stream of commands and checks that it round-trips. */
  #validStream(): Buffer {
    const random = this.#random
    const count = 1 + random.below(5)
    const commands = Array.from({ length: count }, () =>
      Array.from({ length: 1 + random.below(6) }, () =>
        random.bytes(random.below(random.below(9) === 0 ? 40_000 : 40)),
      ),
    )
    const bytes = Buffer.concat(commands.map(encodeWords))
    const expected = commands.map((words) => words.map((word) => word.toString('latin1')))
    assert.deepEqual(parse(chunks(random, bytes), bytes.length), {
      commands: expected,
      error: '',
      hasHttp: false,
    })
    return bytes
  }

  #pick(): Buffer {
    return this.#inputs[this.#random.below(this.#inputs.length)] as Buffer
  }
}

/** `size` is the total of all chunks. Several chunks are lent through one reused buffer, as connections do. */
function parse(parts: readonly Buffer[], size: number): Outcome {
  const parser = new RespParser(NAMES)
  const shared = Buffer.alloc(parts.length > 1 ? size : 0)
  const commands: string[][] = []
  let kept = 0
  for (const part of parts) {
    if (parts.length > 1) parser.lend(shared, part.copy(shared))
    else parser.push(part)
    // Every command consumes at least one byte, so more commands than bytes means an infinite loop.
    for (let left = size + 1; ; left--) {
      assert.ok(left > 0, 'parsing does not end')
      const parsed = parser.next()
      if (parsed === ParseResult.error) return { commands, error: parser.error, hasHttp: parser.hasHttp }
      if (parsed === ParseResult.more) break
      const name = parser.entry ?? parser.name.toString('latin1')
      kept += parser.bytes
      assert.ok(kept <= size, 'more bytes of arguments than came')
      commands.push([name, ...parser.args.map((arg) => arg.toString('latin1'))])
    }
    parser.release()
  }
  return { commands, error: '', hasHttp: false }
}
