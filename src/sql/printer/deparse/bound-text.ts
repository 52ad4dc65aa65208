/** BoundText: the stored text of a definition, with its tokens and with what the binder has made of each expression. */

import { SqlFailure } from '../../errors/failure.ts'
import type { Expression } from '../../expression/expression.ts'
import type { StatementInputs, WrittenRoutineCall } from '../../expression-binder/inputs.ts'
import { SqlTokens } from '../../parser/lexer.ts'
import type { ExpressionSyntax } from '../../parser/query-syntax.ts'
import { printText } from '../expression.ts'

/** Units of the cost meter for parsing and printing one character. */
export const CHARACTER_COST = 600

export class BoundText {
  /** The binder must be given these. */
  readonly inputs: StatementInputs
  readonly routines = new Map<ExpressionSyntax, WrittenRoutineCall>()
  readonly #tokens: SqlTokens
  /** For each token, the number of parentheses and brackets that are open after it. */
  readonly #depths: number[]
  readonly #bound = new Map<ExpressionSyntax, Expression>()

  /** The statements of one text share its tokens, so `text` can be the previous statement. */
  constructor(text: string | BoundText, inputs: StatementInputs) {
    this.inputs = {
      ...inputs,
      onBound: (syntax, expression) => this.#bound.set(syntax, expression),
      onRoutine: (syntax, call) => this.routines.set(syntax, call),
    }
    this.#tokens = typeof text === 'string' ? new SqlTokens() : text.#tokens
    this.#depths = typeof text === 'string' ? [] : text.#depths
    if (typeof text !== 'string') return
    inputs.meter.charge(CHARACTER_COST * text.length)
    this.#tokens.read(text, 'postgres')
    for (let at = 0, depth = 0; at < this.#tokens.count; at++) {
      const word = this.#tokens.slice(at)
      depth += word === '(' || word === '[' ? 1 : word === ')' || word === ']' ? -1 : 0
      this.#depths.push(depth)
    }
  }

  /** Undefined for what the binder has read as a part of something else. */
  find(syntax: ExpressionSyntax): Expression | undefined {
    return this.#bound.get(syntax)
  }

  bound(syntax: ExpressionSyntax): Expression {
    return this.find(syntax) ?? unprintable()
  }

  /** The names that stand for whole rows somewhere in the text. */
  rowNames(): Set<string> {
    const names = new Set<string>()
    for (const [syntax, { kind, type }] of this.#bound) {
      if (syntax.kind === 'star') names.add(syntax.table)
      if (syntax.kind === 'column' && kind === 'call' && type.kind === 'record') names.add(syntax.name)
    }
    return names
  }

  /** The syntax tree does not tell some spellings apart, but PostgreSQL does. */
  word(at: number): string {
    return at < this.#tokens.count ? this.#tokens.slice(at).toLowerCase() : ''
  }

  depth(at: number): number {
    return this.#depths[at] ?? 0
  }

  /** The tokens directly inside the first parentheses from `at` on. */
  *inside(at: number): Generator<number> {
    let token = at
    while (token < this.#tokens.count && this.word(token) !== '(') token++
    const depth = this.depth(token)
    while (++token < this.#tokens.count && this.depth(token) >= depth)
      if (this.depth(token) === depth) yield token
  }
}

export function unprintable(): never {
  throw new SqlFailure('NOT_SUPPORTED', ["printing this definition in PostgreSQL's style", ''])
}

/**
 * Stands for a text whose names may mean something else by now. No such function exists, so restoring that one
 * definition fails, whereas an error here would let it prevent every dump of its database.
 */
export function outdatedCall(text: string): string {
  return `pg_catalog.outdated_definition(${printText(text)})`
}
