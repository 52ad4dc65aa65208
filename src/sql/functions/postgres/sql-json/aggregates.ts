/**
 * The JSON aggregates that leave out NULLs or require unique keys (P30). They wrap the plain ones. JSON_ARRAYAGG and
 * JSON_OBJECTAGG are bound as these.
 */

import { must } from '../../../../lib/assert.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import type { Value } from '../../../types/value.ts'
import type { AggregateFunction, Collector } from '../../aggregate.ts'
import { signature } from '../../function.ts'
import { jsonAggregates } from '../json-builders.ts'
import { type JsonKind, JsonWriter, jsonValue, typeAt } from '../json-values.ts'

export interface JsonAggregateForm {
  /** Without it, the result is jsonb if an argument is. */
  readonly kind: JsonKind | undefined
  readonly isObject: boolean
  readonly isStrict: boolean
  readonly isUnique: boolean
}

/** The forms without a kind have no name in PostgreSQL. The space keeps them out of the catalogs. */
export function jsonAggregateName({ kind, isObject, isStrict, isUnique }: JsonAggregateForm): string {
  const name = `${isObject ? '_object' : ''}_agg${isUnique ? '_unique' : ''}${isStrict ? '_strict' : ''}`
  return kind === undefined ? `json${name} or jsonb${name}` : kind + name
}

const KEY_BYTES = 64

class FilteredJson implements Collector {
  readonly #form: JsonAggregateForm & { readonly kind: JsonKind }
  readonly #inner: Collector
  readonly #keyOf: (value: Value) => string
  readonly #keys = new Set<string>()
  #keyBytes = 0
  #hasRows = false

  constructor(
    form: JsonAggregateForm & { readonly kind: JsonKind },
    inner: Collector,
    keyOf: (value: Value) => string,
  ) {
    this.#form = form
    this.#inner = inner
    this.#keyOf = keyOf
  }

  add(first: Value, second: Value): void {
    const { kind, isObject, isStrict, isUnique } = this.#form
    this.#hasRows = true
    if (isObject && first === null && kind === 'json')
      throw new SqlFailure('NULL_NOT_ALLOWED', ['an object key'])
    const key = isObject ? this.#keyOf(first) : ''
    if (isUnique) {
      if (this.#keys.size === this.#keys.add(key).size) throw new SqlFailure('DUPLICATE_JSON_KEY')
      this.#keyBytes += KEY_BYTES + 2 * key.length
    }
    if (!isStrict || (isObject ? second : first) !== null) this.#inner.add(first, second)
  }

  result(): Value {
    const { kind, isObject } = this.#form
    if (!this.#hasRows) return null
    return this.#inner.result() ?? jsonValue(kind, !isObject ? '[]' : kind === 'json' ? '{  }' : '{}')
  }

  get heldBytes(): number {
    return this.#inner.heldBytes + this.#keyBytes
  }
}

function aggregateOf(form: JsonAggregateForm): AggregateFunction {
  const text = `${form.isObject ? 'any any' : 'anyelement'} -> ${form.kind ?? 'json'}`
  const kindOf = (types: readonly { readonly kind: string }[]): JsonKind =>
    form.kind ?? (types.some(({ kind }) => kind === 'jsonb') ? 'jsonb' : 'json')
  const collectors: AggregateFunction['collectors'] = (call) => {
    const own = { ...form, kind: call.type.kind as JsonKind }
    const name = jsonAggregateName({ ...own, isStrict: false, isUnique: false })
    const plain = must(
      jsonAggregates.find(({ names }) => names.includes(name)),
      'plain aggregate',
    ).collectors(call)
    const keyOf = (value: Value): string => new JsonWriter(own.kind).key(value, typeAt(call, 0))
    return () => new FilteredJson(own, plain(), keyOf)
  }
  const traits = { takesNulls: true, dependsOnOrder: true, isOrderedSet: false, isFrozen: false }
  const signatures = [signature(text, form.kind ? undefined : (types) => ({ kind: kindOf(types) }))]
  return { names: [jsonAggregateName(form)], signatures, collectors, ...traits }
}

const BOTH = [false, true]

export const filteredJsonAggregates: readonly AggregateFunction[] = (['json', 'jsonb', undefined] as const)
  .flatMap((kind) =>
    BOTH.flatMap((isObject) =>
      BOTH.flatMap((isStrict) => BOTH.map((isUnique) => ({ kind, isObject, isStrict, isUnique }))),
    ),
  )
  .filter(({ kind, isObject, isStrict, isUnique }) => (isUnique ? isObject : isStrict || kind === undefined))
  .map(aggregateOf)
