/**
 * The path functions of cluster version 12, which stored expressions refer to. They take a path as text, in lax mode
 * and made of accessors only: $.a."b c"[0][last][*].*
 */

import { SqlFailure } from '../../../errors/failure.ts'
import { isJson } from '../../../types/json.ts'
import { type JsonTree, parseTree, sortedMembers, treeText, unquote } from '../../../types/json-tree.ts'
import { type Jsonb, nestedJsonb } from '../../../types/jsonb.ts'
import { shortened } from '../../../types/value.ts'
import { define, type SqlFunction, strict } from '../../function.ts'

type Accessor = (item: JsonTree) => readonly JsonTree[]

/** Each accessor may visit every value of the document. */
const MOST_ACCESSORS = 32
const LONGEST_PATH = 4_096
const START = /^\s*(?:lax\s+)?\$\s*/
const ACCESSOR =
  /(?:\.\s*(\*|[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*|"(?:[^"\\]|\\.)*")|\[\s*(\*|last|0|[1-9]\d{0,8})\s*\])\s*/y

/** In lax mode, a member accessor looks into an array, and an element accessor treats other values as arrays. */
function elementsOf(item: JsonTree): readonly JsonTree[] {
  return Array.isArray(item) ? item : [item]
}

function member(written: string): Accessor {
  const key = written.startsWith('"') ? unquote(written) : written
  return (item) =>
    elementsOf(item).flatMap((object) => {
      if (!(object instanceof Map)) return []
      if (written === '*') return sortedMembers(object).map(({ value }) => value)
      return object.has(key) ? [object.get(key) as JsonTree] : []
    })
}

function element(written: string): Accessor {
  if (written === '*') return elementsOf
  return (item) =>
    written === 'last' ? elementsOf(item).slice(-1) : elementsOf(item).slice(+written, +written + 1)
}

/** Null for any other path. */
export function accessorsOf(path: string): readonly Accessor[] | null {
  const accessors: Accessor[] = []
  let at = path.length > LONGEST_PATH ? undefined : START.exec(path)?.[0].length
  while (at !== undefined && at < path.length && accessors.length < MOST_ACCESSORS) {
    ACCESSOR.lastIndex = at
    const [all, key, index = ''] = ACCESSOR.exec(path) ?? []
    if (all === undefined || (key?.startsWith('"') && !isJson(key))) break
    accessors.push(key === undefined ? element(index) : member(key))
    at += all.length
  }
  return at === path.length ? accessors : null
}

function parsePath(path: string): readonly Accessor[] {
  const accessors = accessorsOf(path)
  if (accessors !== null) return accessors
  const hint = 'a path may use the accessors .key, .*, [n], [last] and [*]'
  throw new SqlFailure('NOT_SUPPORTED', [`the JSON path ${shortened(path)}`, hint])
}

function query({ text }: Jsonb, path: string): JsonTree[] {
  return parsePath(path).reduce((items, accessor) => items.flatMap(accessor), [parseTree(text)])
}

function jsonbOfTree(tree: JsonTree | undefined): Jsonb | null {
  return tree === undefined ? null : nestedJsonb(treeText(tree))
}

const searching = { steps: { call: 5_000, character: 60 } }

export const accessorPathFunctions: readonly SqlFunction[] = [
  define(
    1370,
    'jsonb_path_exists,@?',
    'jsonb text -> boolean',
    strict((value: Jsonb, path: string) => query(value, path).length > 0),
    searching,
  ),
  define(
    1371,
    'jsonb_path_query_first',
    'jsonb text -> jsonb',
    strict((value: Jsonb, path: string) => jsonbOfTree(query(value, path)[0])),
    searching,
  ),
  define(
    1372,
    'jsonb_path_query_array',
    'jsonb text -> jsonb',
    strict((value: Jsonb, path: string) => jsonbOfTree(query(value, path))),
    searching,
  ),
]
