/**
 * Generator of queries that combine tables of every kind through joins, subqueries, WITH and set operations. Each query
 * has an integer column `k` and a text column `w`.
 */

import type { Random } from '../../lib/random.ts'
import type { IsolationRequest } from './compared-database.ts'

/** The text in every row of the private table. */
export const SECRET = 'top-secret'

export const COMBINED_SCHEMA = [
  'CREATE STREAM TABLE o.feed (id INT PRIMARY KEY, word TEXT) WITH (TTL_SECONDS = 20)',
  "CREATE SHARED TABLE o.rates (id INT PRIMARY KEY, word TEXT) WITH (ACCESS_LEVEL = 'public')",
  "INSERT INTO o.rates VALUES (1, 'x'), (2, 'y'), (3, NULL), (5, 'x')",
  'CREATE SHARED TABLE vault (k INT PRIMARY KEY, w TEXT)',
  `INSERT INTO vault VALUES (1, '${SECRET}'), (2, '${SECRET}'), (3, '${SECRET}')`,
]

/** A FROM item, and the names of an integer column and a text column in it. */
type Source = readonly [from: string, k: string, w: string]

const READABLE: readonly Source[] = [
  ['o.t', 'id', 'id::TEXT'],
  ['o.t', 'id', 'id::TEXT'],
  ['o.log', 'n', 'word'],
  ['o.feed', 'id', 'word'],
  ['o.rates', 'id', 'word'],
]
const CATALOG: Source = ['information_schema.columns', 'ordinal_position', 'table_name']
const PRIVATE: readonly Source[] = [
  ['default.vault', 'k', 'w'],
  ['system.columns', 'ordinal', 'table_name'],
]
/** Either the private table or a WITH query, depending on the scope. */
const VAULT: Source = ['vault', 'k', 'w']
const JOINS = ['JOIN', 'JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN']
const SET_OPERATORS = ['UNION', 'UNION ALL', 'INTERSECT', 'EXCEPT']

export class CombinedQueries {
  readonly #random: Random
  #isPrivate = false

  constructor(random: Random) {
    this.#random = random
  }

  /** The result is sorted, because the join order depends on the sizes of whole tables. */
  next(): IsolationRequest {
    this.#isPrivate = false
    const text = `SELECT k, w, COUNT(*) FROM (${this.#query(2, false)}) q GROUP BY k, w ORDER BY k, w`
    return { text, parameters: [], isPrivate: this.#isPrivate }
  }

  /** `hasVault` means that a WITH query named vault is in scope. */
  #query(depth: number, hasVault: boolean): string {
    const inner = (isInScope = hasVault): string => `(${this.#query(depth - 1, isInScope)})`
    const [from, k, w] = this.#source(hasVault)
    const select = `SELECT a.${k} AS k, a.${w} AS w FROM ${from} a`
    if (depth === 0) return select
    const [other, otherK, otherW] = this.#random.below(3) === 0 ? [inner(), 'k', 'w'] : this.#source(hasVault)
    const matching = `FROM ${other} b WHERE b.${otherK} = a.${k}`
    const not = this.#pick(['', 'NOT'])
    const combined = this.#pick([
      `SELECT a.${k} AS k, b.${otherW} AS w FROM ${from} a ${this.#pick(JOINS)} ${other} b ON a.${k} = b.${otherK}`,
      `SELECT a.${k} AS k, b.${otherW} AS w FROM ${from} a JOIN ${other} b ON a.${k} = b.${otherK} WHERE a.${k} = 3`,
      `SELECT a.${k} AS k, c.w FROM ${from} a, LATERAL (SELECT MAX(b.${otherW}) AS w ${matching}) c`,
      `SELECT a.${k} AS k, (SELECT COUNT(*) ${matching})::TEXT AS w FROM ${from} a`,
      `SELECT a.${k} AS k, (SELECT COUNT(*) FROM ${other} b)::TEXT AS w FROM ${from} a`,
      `${select} WHERE ${not} EXISTS (SELECT 1 ${matching})`,
      `${select} WHERE a.${k} ${not} IN (SELECT b.${otherK} FROM ${other} b)`,
      `${select} ${this.#pick(SET_OPERATORS)} SELECT b.${otherK}, b.${otherW} FROM ${other} b`,
      `WITH RECURSIVE r (k, w) AS (${select} WHERE a.${k} < 3
         UNION SELECT b.${otherK}, b.${otherW} FROM r JOIN ${other} b ON b.${otherK} = r.k + 1 AND r.k < 9) TABLE r`,
    ])
    return this.#random.below(4) === 0
      ? `WITH vault AS (${combined}) SELECT * FROM ${inner(true)} v`
      : combined
  }

  #source(hasVault: boolean): Source {
    const kind = this.#random.below(40)
    if (hasVault && kind < 20) return VAULT
    if (kind > 2) return this.#pick(READABLE)
    if (kind > 0) return CATALOG
    this.#isPrivate = true
    return this.#pick([VAULT, ...PRIVATE])
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T
  }
}
