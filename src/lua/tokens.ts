/** The state shared by the statement and expression parsers: the current token, lookahead, nesting depth and scopes. */

import type { Local } from './ast.ts'
import { LuaLexer, type LuaToken } from './lexer.ts'
import { FunctionScope, LOCALS_MAX, UPVALUES_MAX } from './scope.ts'

/** Like LUAI_MAXCCALLS: limits nested blocks and expressions, and chains of operands. */
export const NESTING_MAX = 200

export class LuaTokens {
  readonly #lexer: LuaLexer
  token: LuaToken
  #ahead: LuaToken | null = null
  /** The line of the last token consumed. */
  lastLine = 1
  scope = new FunctionScope(null, 0)
  /** Steps of the block being parsed so far. */
  cost = 0
  /** The number of tokens, escape sequences and upvalues so far. The compiled chunk's memory grows with it. */
  size = 0
  #nesting = 0
  readonly #strict: boolean

  constructor(source: string, chunk: string, strict: boolean) {
    this.#strict = strict
    this.#lexer = new LuaLexer(source, chunk)
    this.token = this.#lexer.next()
  }

  /** Consumes the current token. */
  advance(): LuaToken {
    const taken = this.token
    this.lastLine = taken.line
    this.size += 1 + taken.raw.length - Math.min(taken.text.length, taken.raw.length)
    this.token = this.#ahead ?? this.#lexer.next()
    this.#ahead = null
    return taken
  }

  peek(): LuaToken {
    this.#ahead ??= this.#lexer.next()
    return this.#ahead
  }

  is(text: string): boolean {
    return this.token.text === text && (this.token.kind === 'symbol' || this.token.kind === 'keyword')
  }

  accept(text: string): boolean {
    if (!this.is(text)) return false
    this.advance()
    return true
  }

  expect(text: string): void {
    if (!this.accept(text)) this.fail(`'${text}' expected`)
  }

  /** Expects the token that closes `open`, which was on `line`. */
  expectClose(close: string, open: string, line: number): void {
    if (this.accept(close)) return
    this.fail(
      line === this.token.line
        ? `'${close}' expected`
        : `'${close}' expected (to close '${open}' at line ${line})`,
    )
  }

  name(): string {
    if (this.token.kind !== 'name') this.fail("'<name>' expected")
    return this.advance().text
  }

  fail(message: string): never {
    return this.#lexer.fail(message, this.token.raw, this.token.line)
  }

  /** Runs `parse` one level deeper. */
  nested<T>(parse: () => T): T {
    if (++this.#nesting > NESTING_MAX) this.tooDeep()
    const result = parse()
    this.#nesting--
    return result
  }

  tooDeep(): never {
    return this.#lexer.fail('chunk has too many syntax levels', null, this.lastLine)
  }

  declare(name: string): Local {
    if (this.scope.activeCount >= LOCALS_MAX) this.tooMany(LOCALS_MAX, 'local variables')
    return this.scope.declare(name)
  }

  /**
   * Older cluster versions check the innermost function only, although a name is an upvalue of those around it, too.
   */
  checkUpvalues(): void {
    const { overfull } = this.scope
    if (overfull !== null && (this.#strict || overfull === this.scope)) {
      this.tooMany(UPVALUES_MAX, 'upvalues', overfull)
    }
  }

  tooMany(limit: number, what: string, { line } = this.scope): never {
    const which = line === 0 ? 'main function' : `function at line ${line}`
    return this.#lexer.fail(`${which} has more than ${limit} ${what}`, null, this.lastLine)
  }
}
