/** The parser of the SQL/JSON path language, as in PostgreSQL 15. */

import { limits } from '../../../../protocol/limits.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import { type PathToken, pathSyntaxError, pathTokens } from './lexer.ts'
import {
  COMPARISON_PRIORITY,
  isJsonNumber,
  isPredicate,
  negatedJsonNumber,
  type PathAccessor,
  type PathNode,
  type PathPredicate,
  PRIORITIES,
  SIGN_PRIORITY,
  type SqlJsonPath,
} from './syntax.ts'

const METHODS = ['type', 'size', 'abs', 'floor', 'ceiling', 'double', 'keyvalue', 'datetime']
const REGEX_FLAGS = [...'ismxq']
const END: PathToken = { kind: 'end', text: '' }

/** Each entry is at most `limits.sqlJsonPathLength` long. */
const CACHED_PATHS = 16
const cache = new Map<string, SqlJsonPath>()

/** Throws SqlFailure. */
export function parseJsonPath(text: string): SqlJsonPath {
  const known = cache.get(text)
  if (known !== undefined) return known
  // A substring would keep its parent in memory.
  const own = Buffer.from(text.slice(0, limits.sqlJsonPathLength + 1)).toString()
  const tokens = pathTokens(own)
  if (tokens.length === 0) throw new SqlFailure('INVALID_TEXT', ['jsonpath', own])
  const path = new PathParser(tokens).path()
  if (cache.size >= CACHED_PATHS) cache.clear()
  cache.set(own, path)
  return path
}

/** Paths are parsed, printed and evaluated recursively, and no replica may run out of stack. */
export function checkPathDepth(depth: number): void {
  if (depth > limits.sqlJsonPathDepth)
    throw new SqlFailure('JSON_PATH_LIMIT', [`${limits.sqlJsonPathDepth} levels`, 'sqlJsonPathDepth'])
}

class PathParser {
  readonly #tokens: readonly PathToken[]
  #at = 0
  #depth = 0
  #openFilters = 0
  #openSubscripts = 0
  #needsGateway = false

  constructor(tokens: readonly PathToken[]) {
    this.#tokens = tokens
  }

  path(): SqlJsonPath {
    const isStrict = !this.#take('lax') && this.#take('strict')
    const root = this.#expression()
    this.#read('end')
    return { isStrict, root, needsGateway: this.#needsGateway }
  }

  /** Reads operators of at least this priority. */
  #expression(least = 0): PathNode {
    checkPathDepth(++this.#depth)
    let left = this.#operand()
    for (;;) {
      const word = this.#peek()
      const priority = word === 'starts' || word === 'like_regex' ? COMPARISON_PRIORITY : PRIORITIES.get(word)
      if (priority === undefined || priority < least) break
      this.#at++
      left = this.#operation(left, word, priority)
    }
    this.#depth--
    return left
  }

  #operation(first: PathNode, operator: string, priority: number): PathNode {
    if (priority < COMPARISON_PRIORITY)
      return {
        kind: 'logic',
        operator,
        left: this.#predicate(first),
        right: this.#predicate(this.#expression(priority + 1)),
      }
    const left = this.#value(first)
    if (operator === 'like_regex') return this.#likeRegex(left)
    if (operator === 'starts') {
      this.#expect('with')
      if (this.#next.kind !== 'string' && this.#next.kind !== 'variable') this.#fail()
      return { kind: 'comparison', operator: 'starts with', left, right: this.#primary() }
    }
    const right = this.#value(this.#expression(priority + 1))
    return { kind: priority === COMPARISON_PRIORITY ? 'comparison' : 'arithmetic', operator, left, right }
  }

  #likeRegex(operand: PathNode): PathNode {
    const pattern = this.#read('string')
    const given = this.#take('flag') ? this.#read('string') : ''
    if ([...given].some((flag) => !REGEX_FLAGS.includes(flag))) throw pathSyntaxError(given)
    if (given.includes('x') && !given.includes('q'))
      throw new SqlFailure('NOT_SUPPORTED', ['the flag "x" of like_regex', ''])
    this.#needsGateway = true
    return {
      kind: 'like_regex',
      operand,
      pattern,
      flags: REGEX_FLAGS.filter((flag) => given.includes(flag)).join(''),
    }
  }

  #operand(): PathNode {
    const first = this.#peek()
    if (this.#take('+') || this.#take('-')) {
      const operand = this.#value(this.#expression(SIGN_PRIORITY))
      if (operand.kind !== 'scalar' || !isJsonNumber(operand.json))
        return { kind: 'sign', operator: first, operand }
      return first === '+' ? operand : { kind: 'scalar', json: negatedJsonNumber(operand.json) }
    }
    if (this.#take('!'))
      return {
        kind: 'not',
        operand: this.#predicate(this.#peek() === 'exists' ? this.#operand() : this.#parenthesized()),
      }
    if (this.#take('exists')) return { kind: 'exists', operand: this.#value(this.#parenthesized()) }
    const head = first === '(' ? this.#parenthesized() : this.#primary()
    if (this.#take('is')) {
      this.#expect('unknown')
      return { kind: 'is unknown', operand: this.#predicate(head) }
    }
    const accessors = head.kind === 'chain' ? [...head.accessors] : []
    for (let next = this.#accessor(); next !== null; next = this.#accessor())
      checkPathDepth(accessors.push(next))
    return accessors.length === 0
      ? head
      : { kind: 'chain', head: head.kind === 'chain' ? head.head : head, accessors }
  }

  #primary(): PathNode {
    const { kind, text } = this.#next
    if (kind === 'variable') return { kind, name: this.#read(kind) }
    if (kind === 'string') return { kind: 'scalar', json: JSON.stringify(this.#read(kind)) }
    if (kind === 'number' || /^(?:true|false|null)$/.test(text))
      return { kind: 'scalar', json: this.#read(kind) }
    if (this.#take('$')) return { kind: '$' }
    if (this.#take('@')) {
      if (this.#openFilters > 0) return { kind: '@' }
      throw new SqlFailure('JSON_PATH_SYNTAX', ['@ is not allowed in root expressions'])
    }
    this.#expect('last')
    if (this.#openSubscripts > 0) return { kind: 'last' }
    throw new SqlFailure('JSON_PATH_SYNTAX', ['LAST is allowed only in array subscripts'])
  }

  #accessor(): PathAccessor | null {
    if (this.#take('.')) return this.#member()
    if (this.#take('[')) return this.#closed(this.#take('*') ? { kind: '[*]' } : this.#subscripts(), ']')
    if (!this.#take('?')) return null
    this.#openFilters++
    const condition = this.#predicate(this.#parenthesized())
    this.#openFilters--
    return { kind: 'filter', condition }
  }

  #member(): PathAccessor {
    if (this.#take('*')) return { kind: '.*' }
    if (this.#take('**')) {
      if (!this.#take('{')) return { kind: '.**', from: 0, to: Number.POSITIVE_INFINITY }
      const from = this.#level()
      return this.#closed({ kind: '.**', from, to: this.#take('to') ? this.#level() : from }, '}')
    }
    const method = this.#peek()
    const name = this.#read(this.#next.kind === 'string' ? 'string' : 'word')
    if (!METHODS.includes(method) || !this.#take('(')) return { kind: 'key', name }
    this.#needsGateway ||= method === 'datetime'
    const template = method === 'datetime' && this.#next.kind === 'string' ? this.#read('string') : null
    return this.#closed({ kind: 'method', name: method, template }, ')')
  }

  #level(): number {
    if (this.#take('last')) return Number.POSITIVE_INFINITY
    return /^\d{1,10}$/.test(this.#next.text) ? Number(this.#read('number')) : this.#fail()
  }

  #subscripts(): PathAccessor {
    const ranges: PathNode[][] = []
    this.#openSubscripts++
    do {
      const from = this.#value(this.#expression())
      ranges.push(this.#take('to') ? [from, this.#value(this.#expression())] : [from])
    } while (this.#take(','))
    this.#openSubscripts--
    return { kind: 'subscripts', ranges }
  }

  #parenthesized(): PathNode {
    this.#expect('(')
    return this.#closed(this.#expression(), ')')
  }

  #closed<const Content>(content: Content, bracket: string): Content {
    this.#expect(bracket)
    return content
  }

  #predicate(node: PathNode): PathPredicate {
    return isPredicate(node) ? node : this.#fail()
  }

  #value(node: PathNode): PathNode {
    return isPredicate(node) ? this.#fail() : node
  }

  get #next(): PathToken {
    return this.#tokens[this.#at] ?? END
  }

  /** The next symbol, or keyword in lower case; otherwise ''. */
  #peek(): string {
    const { kind, text } = this.#next
    if (kind === 'symbol') return text
    return kind === 'word' && /^\w{1,10}$/.test(text) ? text.toLowerCase() : ''
  }

  #take(word: string): boolean {
    const isNext = this.#peek() === word
    if (isNext) this.#at++
    return isNext
  }

  #expect(word: string): void {
    if (!this.#take(word)) this.#fail()
  }

  #read(wanted: PathToken['kind']): string {
    const { kind, text } = this.#next
    if (kind !== wanted) this.#fail()
    this.#at++
    return text
  }

  #fail(): never {
    throw pathSyntaxError(this.#next.text)
  }
}
