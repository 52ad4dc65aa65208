/**
 * ExpressionIndex: a hash index over expressions. With it, the binder finds a repeated aggregate or key without
 * comparing it with all others, which would take seconds for a few thousand.
 */

import { StringMap } from '../../lib/string-map.ts'
import { hashKeyOf } from '../executor/pipeline/hash-key.ts'
import type { Expression } from '../expression/expression.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

export class ExpressionIndex<Item> {
  readonly #values: readonly Value[]
  readonly #buckets = new StringMap<Item[]>()
  /** Equal texts have the same number, so the text of a call need not contain those of its arguments. */
  readonly #numbers = new StringMap<number>()
  #count = 0
  /** The numbers of calls, and of inputs by their indexes. */
  readonly #known = new Map<Expression | number, number>()

  /** Inputs are compared by their `values` if these are given, as in isSameExpression(). */
  constructor(values: readonly Value[] = []) {
    this.#values = values
  }

  /**
   * The items whose expressions may be the same as these. The caller compares them, and adds a new item to the list.
   * Only items of the same `form` share a list.
   */
  bucketOf(expressions: readonly Expression[], form = ''): Item[] {
    const key = `${form}:${expressions.map((expression) => this.#numberOf(expression))}`
    const bucket = this.#buckets.get(key) ?? []
    this.#buckets.set(key, bucket)
    return bucket
  }

  #numberOf(expression: Expression): number {
    const type = textOfType(expression.type)
    switch (expression.kind) {
      case 'column':
        return this.#numbered(`column ${type} ${expression.column}`)
      case 'constant':
        return this.#numbered(
          `constant ${type} ${typeof expression.value === 'object' ? '' : expression.value}`,
        )
      case 'value':
        return this.#numbered(`value ${type} ${this.#numberOfInput(expression.index)}`)
      case 'call':
        return this.#once(
          expression,
          () => `call ${type} ${expression.function} ${expression.args.map((arg) => this.#numberOf(arg))}`,
        )
    }
  }

  #numberOfInput(index: number): number {
    const value = this.#values[index]
    return this.#once(index, () => (value === undefined ? `input ${index}` : `=${hashKeyOf(value)}`))
  }

  #once(subject: Expression | number, textOf: () => string): number {
    const number = this.#known.get(subject) ?? this.#numbered(textOf())
    this.#known.set(subject, number)
    return number
  }

  #numbered(text: string): number {
    const known = this.#numbers.get(text)
    if (known !== undefined) return known
    this.#numbers.set(text, this.#count)
    return this.#count++
  }
}

function textOfType(type: SqlType): string {
  if (type.kind === 'decimal') return `${type.precision},${type.scale}`
  return type.kind === 'embedding' ? `${type.dimensions}` : type.kind
}
