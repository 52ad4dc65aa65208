/** The functions and operators of the extension hstore (F46). */

import { must } from '../../../lib/assert.ts'
import { type ByteString, utf8Of } from '../../../lib/bytes.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { gatewayOf } from '../../expression/gateway-state.ts'
import { checkFlat, mapList, subscriptFailure, withShape } from '../../types/array-shape.ts'
import { jsonString } from '../../types/json-tree.ts'
import { jsonbOf } from '../../types/jsonb.ts'
import { decoded, Hstore, type HstorePair, hstoreOfArray, pairOf } from '../../types/kinds/hstore.ts'
import { mapElements } from '../../types/postgres/array-text.ts'
import { postgresText } from '../../types/postgres/text-form.ts'
import type { Value } from '../../types/value.ts'
import { checkLength } from '../characters.ts'
import {
  type CompileCall,
  define,
  nonStrict,
  ofExtension,
  type SqlFunction,
  signature,
  strict,
} from '../function.ts'
import { defineSet, type SetFunction } from '../set-function.ts'
import { checkDomains } from './domains.ts'
import type { FunctionSet } from './function-set.ts'
import { fieldOfText, fieldsOf } from './json-records.ts'
import { typeAt } from './json-values.ts'

type Texts = readonly (string | null)[]

/** The functions behind h[key] and SET h[key] = value. */
export const [HSTORE_VALUE, HSTORE_WITH_VALUE] = [7700, 7701]

/** A lookup reads few pairs. Other functions decode all of them, and may sort them. */
const LOOKUP = { steps: { call: 600, character: 4 } }
const DECODING = { steps: { call: 2_500, character: 120 } }
/** Fields are printed and read with the session's settings. */
const OF_RECORDS = { ...DECODING, isFrozen: false, stability: 'statement' } as const
const FIELD_STEPS = 2_000

/** NULL is no key. */
function keysIn(texts: Texts): ByteString[] {
  return texts.filter((text) => text !== null).map(utf8Of)
}

/** A key may be asked for many times, so the result can be much longer than the arguments. */
function valuesAt(store: Hstore, keys: Texts): Value {
  let length = 0
  return mapList(keys, (key) => {
    const value = key === null ? null : store.get(utf8Of(key))
    length += value?.length ?? 0
    checkLength(length)
    return decoded(value)
  })
}

function filtered(store: Hstore, keys: Texts, isListed: boolean): Hstore {
  const listed = Hstore.of(keysIn(keys).map((key) => [key, null]))
  return Hstore.of(store.pairs().filter(([key]) => (listed.get(key) !== undefined) === isListed))
}

function hasPair(store: Hstore, [key, value]: HstorePair): boolean {
  return store.get(key) === value
}

function contains(store: Hstore, part: Hstore): boolean {
  return part.pairs().every((pair) => hasPair(store, pair))
}

function zipped([keys = null, values = null]: readonly (Texts | null)[]): Value {
  if (keys === null) return null
  checkFlat(keys)
  checkFlat(values ?? [])
  if (values !== null && values.length !== keys.length) throw subscriptFailure('arrays must have same bounds')
  return Hstore.of(keys.map((key, at) => pairOf(key, values?.[at] ?? null)))
}

function withValue([store = null, key = null, value = null]: readonly Value[]): Value {
  return Hstore.of([
    pairOf(key as string | null, value as string | null),
    ...((store as Hstore | null)?.pairs() ?? []),
  ])
}

function rowsOf(store: Hstore): (string | null)[][] {
  return store.pairs().map(([key, value]) => [decoded(key), decoded(value)])
}

/** Numbers, `t` and `f` lose their quotes. */
function looseJson(store: Hstore): string {
  return store.toJson((value) => {
    if (value === 't' || value === 'f') return `${value === 't'}`
    return /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[-+]?\d+)?$/i.test(value) ? value : jsonString(value)
  })
}

/** A NULL row gives the names of its fields, each with NULL. */
const ofRecord: CompileCall = (call, args) => (row, frame) => {
  const record = must(args[0], 'record')(row, frame) as readonly Value[] | null
  const { timeZone, intervalStyle } = gatewayOf(frame.context, 'hstore').environment
  const fields = fieldsOf('hstore', typeAt(call, 0))
  frame.context.spend?.(FIELD_STEPS * fields.length)
  return Hstore.of(
    fields.map(({ name, type }, at) => {
      const value = record?.[at] ?? null
      return pairOf(name, value === null ? null : postgresText(value, type, timeZone, intervalStyle))
    }),
  )
}

const populated: CompileCall = (call, args) => (row, frame) => {
  const [base = null, store] = args.map((arg) => arg(row, frame))
  if (!(store instanceof Hstore)) return base
  const { context } = frame
  const { timeZone, intervalStyle } = gatewayOf(context, 'populate_record').environment
  const fields = fieldsOf('populate_record', call.type)
  context.spend?.(FIELD_STEPS * fields.length)
  const record = mapElements([...fields.entries()], ([at, { name, type }]) => {
    const value = store.get(utf8Of(name))
    if (value === undefined) return (base as readonly Value[] | null)?.[at] ?? null
    return fieldOfText({ timeZone, intervalStyle, context }, decoded(value), type)
  })
  checkDomains(record, call.type, context)
  return record
}

const POPULATING = signature('anyelement hstore -> anyelement', ([type]) => {
  if (type?.kind !== 'record') throw new SqlFailure('CALL_TYPES', ['first argument must be a rowtype'])
  return type
})

function decoding(
  number: number,
  names: string,
  signatures: string,
  evaluate: (...args: never[]) => Value,
): SqlFunction {
  return define(number, names, signatures, strict(evaluate), DECODING)
}

function lookup(
  number: number,
  names: string,
  result: string,
  convert: (found?: ByteString | null) => Value,
): SqlFunction {
  const evaluate = strict((store: Hstore, key: string) => convert(store.get(utf8Of(key))))
  return define(number, names, `hstore text -> ${result}`, evaluate, LOOKUP)
}

function comparison(number: number, names: string, holds: (order: number) => boolean): SqlFunction {
  return define(
    number,
    names,
    'hstore hstore -> boolean',
    strict((a: Hstore, b: Hstore) => holds(a.compare(b))),
  )
}

const functions = [
  lookup(HSTORE_VALUE, '->,fetchval', 'text', decoded),
  define(HSTORE_WITH_VALUE, 'hstore_set_value', [], nonStrict(withValue), {
    ...DECODING,
    isSpecialForm: true,
  }),
  lookup(7702, '?,exist,isexists', 'boolean', (found) => found !== undefined),
  lookup(7703, 'defined,isdefined', 'boolean', (found) => typeof found === 'string'),
  decoding(7704, '->,slice_array', 'hstore text[] -> text[]', valuesAt),
  decoding(7705, '?|,exists_any', 'hstore text[] -> boolean', (store: Hstore, keys: Texts) =>
    keysIn(keys).some((key) => store.get(key) !== undefined),
  ),
  decoding(7706, '?&,exists_all', 'hstore text[] -> boolean', (store: Hstore, keys: Texts) =>
    keysIn(keys).every((key) => store.get(key) !== undefined),
  ),
  decoding(7707, '@>,hs_contains', 'hstore hstore -> boolean', contains),
  decoding(7708, '<@,hs_contained', 'hstore hstore -> boolean', (a: Hstore, b: Hstore) => contains(b, a)),
  decoding(7709, '||,hs_concat', 'hstore hstore -> hstore', (a: Hstore, b: Hstore) =>
    Hstore.of([...b.pairs(), ...a.pairs()]),
  ),
  decoding(7710, '-,delete', 'hstore text -> hstore', (store: Hstore, key: string) =>
    filtered(store, [key], false),
  ),
  decoding(7711, '-,delete', 'hstore text[] -> hstore', (store: Hstore, keys: Texts) =>
    filtered(store, keys, false),
  ),
  decoding(7712, '-,delete', 'hstore hstore -> hstore', (a: Hstore, b: Hstore) =>
    Hstore.of(a.pairs().filter((pair) => !hasPair(b, pair))),
  ),
  decoding(7713, 'slice', 'hstore text[] -> hstore', (store: Hstore, keys: Texts) =>
    filtered(store, keys, true),
  ),
  define(
    7714,
    'hstore,tconvert',
    'text text -> hstore',
    nonStrict((pair) => (pair[0] === null ? null : hstoreOfArray(pair as Texts))),
    DECODING,
  ),
  define(
    7715,
    'hstore',
    'text[] text[] -> hstore',
    nonStrict((lists) => zipped(lists as (Texts | null)[])),
    DECODING,
  ),
  decoding(7716, 'hstore', 'text[] -> hstore', hstoreOfArray),
  define(7717, 'hstore', 'record -> hstore', ofRecord, OF_RECORDS),
  define(7718, '#=,populate_record', [POPULATING], populated, OF_RECORDS),
  decoding(7719, 'akeys', 'hstore -> text[]', (store: Hstore) => store.pairs().map(([key]) => decoded(key))),
  decoding(7720, 'avals', 'hstore -> text[]', (store: Hstore) =>
    store.pairs().map(([, value]) => decoded(value)),
  ),
  decoding(7721, '%%,hstore_to_array', 'hstore -> text[]', (store: Hstore) => rowsOf(store).flat()),
  decoding(7722, '%#,hstore_to_matrix', 'hstore -> text[]', (store: Hstore) =>
    withShape(rowsOf(store).flat(), store.count === 0 ? undefined : [store.count, 2]),
  ),
  decoding(7723, 'hstore_to_json', 'hstore -> json', (store: Hstore) => store.toJson()),
  decoding(7724, 'hstore_to_jsonb', 'hstore -> jsonb', (store: Hstore) => jsonbOf(store.toJson())),
  decoding(7725, 'hstore_to_json_loose', 'hstore -> json', looseJson),
  decoding(7726, 'hstore_to_jsonb_loose', 'hstore -> jsonb', (store: Hstore) => jsonbOf(looseJson(store))),
  comparison(7727, '#<#,hstore_lt', (order) => order < 0),
  comparison(7728, '#<=#,hstore_le', (order) => order <= 0),
  comparison(7729, '#>#,hstore_gt', (order) => order > 0),
  comparison(7730, '#>=#,hstore_ge', (order) => order >= 0),
  comparison(7731, 'hstore_eq', (order) => order === 0),
  comparison(7732, 'hstore_ne', (order) => order !== 0),
  define(
    7733,
    'hstore_cmp',
    'hstore hstore -> int',
    strict((a: Hstore, b: Hstore) => a.compare(b)),
  ),
]

/** `parts` says which of the key and the value are its columns. */
function listing(name: string, columns: readonly string[], parts: readonly (0 | 1)[]): SetFunction {
  function* rows([store]: readonly [Hstore]): Generator<Value[]> {
    for (const pair of store.pairs()) yield parts.map((at) => decoded(pair[at]))
  }
  return { ...defineSet(name, 'hstore -> text', rows, { columns }), extension: 'hstore' }
}

export const hstoreSet: FunctionSet = {
  title: 'hstore',
  functions: ofExtension('hstore', functions),
  hides: [],
  setFunctions: [
    listing('each', ['key', 'value'], [0, 1]),
    listing('skeys', [''], [0]),
    listing('svals', [''], [1]),
  ],
}
