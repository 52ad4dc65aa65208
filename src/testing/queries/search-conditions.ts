/** Generated rows and conditions for tests of GIN scans. A few words are common, and most are rare. */

import type { Random } from '../../lib/random.ts'
import { pick } from '../sql/random-values.ts'

export const SEARCH_COLUMNS =
  'n int, tags text[], amounts numeric[], doc jsonb, words tsvector, name varchar(600)'

/** Two of them differ only after the length at which tokens are cut. */
const LONG = 'x'.repeat(130)
const WORDS = [
  ...'cat cats catalog dog Dog über ÜBER a ab 東京都 road broad roads o_o 50% İs'.split(' '),
  `${LONG}a`,
  `${LONG}b`,
  ...Array.from({ length: 40 }, (_, i) => `w${i}z`),
]

export class SearchGenerator {
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  /** The values of SEARCH_COLUMNS. */
  row(): string {
    const words = this.#some(6, () => `${this.#word()}:${1 + this.#random.below(4)}${this.#one('', 'A')}`)
    const values = [
      this.#number(),
      this.#tags(5),
      this.#amounts(),
      this.#json(2),
      words.join(' '),
      this.#name(),
    ]
    return values.map((value) => (this.#random.below(12) === 0 ? 'NULL' : `'${value}'`)).join()
  }

  condition(depth = 2): string {
    if (depth === 0 || this.#random.below(5) < 2) return this.#search()
    const operator = this.#one('AND', 'AND', 'OR', 'OR', 'AND NOT')
    return `(${this.condition(depth - 1)} ${operator} ${this.condition(depth - 1)})`
  }

  #search(): string {
    const pattern = (): string => `'${this.#pattern()}'`
    return this.#one(
      () => `id ${this.#one('>', '<=', '=')} '${this.#random.below(300)}'`,
      () => `n ${this.#one('=', '=', '<')} ${this.#number()}`,
      () => `n ${this.#one('IN (2, 7, NULL)', "= ANY ('{3,9}')", '= 2.0', 'IS NULL')}`,
      () => `tags ${this.#one('@>', '@>', '&&', '<@', '=')} '${this.#tags(3)}'`,
      () => `'${this.#tags(3)}' ${this.#one('<@', '&&', '@>')} tags`,
      () => `amounts ${this.#one('@>', '&&')} '${this.#amounts()}'`,
      () => `${this.#one('doc', 'doc', "doc->'cat'")} @> '${this.#json(this.#one(0, 1, 1, 2))}'`,
      () => `doc ${this.#one(`? '${this.#word()}'`, `?| '${this.#tags(3)}'`, `?& '${this.#tags(3)}'`)}`,
      () =>
        `doc @> ${this.#one('ANY', 'ALL')} (ARRAY[${this.#some(3, () => `'${this.#json(1)}'`)}]::jsonb[])`,
      () => `doc @@ '${this.#one('', 'strict ')}${this.#predicate('$')}'`,
      () =>
        `doc @? '${this.#one(`$${this.#accessors()} ? (${this.#predicate('@')})`, this.#predicate('$'))}'`,
      () => `words @@ '${this.#query(3)}'`,
      () => `'${this.#query(2)}'::tsquery @@ words`,
      () => `name ${this.#one('LIKE', 'ILIKE')} '${this.#pattern()}'${this.#one('', '', " ESCAPE '!'")}`,
      () => `name ${this.#one('ILIKE ANY', 'LIKE ALL', 'NOT LIKE ALL')} (ARRAY[${pattern()}, ${pattern()}])`,
      () => `name ${this.#one('%', '%>', '%>>', '<%', '=')} '${this.#name()}'`,
      () => `'${this.#name()}' ${this.#one('%', '<%', '<<%', '%>')} name`,
    )()
  }

  #one<Item>(...items: Item[]): Item {
    return pick(this.#random, items)
  }

  /** Fewer than `bound` items, and seldom none. */
  #some(bound: number, item: () => string): string[] {
    return Array.from({ length: this.#random.below(bound) || this.#random.below(bound) }, item)
  }

  #number(): number {
    return Math.floor(WORDS.length ** this.#random.float()) - 1
  }

  #word(): string {
    return WORDS[this.#number()] as string
  }

  #name(): string {
    return this.#some(4, () => this.#word()).join(this.#one(' ', '-', ''))
  }

  #tags(bound: number): string {
    return `{${this.#some(bound, () => (this.#random.below(15) === 0 ? this.#one('NULL', '""') : this.#word()))}}`
  }

  #amounts(): string {
    return `{${this.#some(3, () => `${this.#number()}${this.#one('', '.0', '.50')}`)}}`
  }

  #json(depth: number): string {
    const inner = (): string => this.#json(this.#random.below(depth))
    if (depth === 0) return this.#one(`"${this.#word()}"`, '"cat"', '1', '1.0', 'null', 'true')
    if (this.#random.below(3) === 0) return `[${this.#some(3, inner)}]`
    return `{${this.#some(depth + 2, () => `"${this.#one('cat', this.#word())}": ${inner()}`)}}`
  }

  #accessors(): string {
    return this.#some(3, () => this.#one('.cat', '.cat', '.cats', '[*]', '[0]', '.*', '.size()')).join('')
  }

  #predicate(head: string): string {
    const test = (): string =>
      `${head}${this.#accessors()} ${this.#one('==', '==', '==', '!=')} ${this.#json(0)}`
    return this.#one(test(), test(), `${test()} && ${test()}`, `${test()} || ${test()}`, `!(${test()})`)
  }

  #query(depth: number): string {
    if (depth === 0 || this.#random.below(4) === 0)
      return this.#one(
        this.#word(),
        `${this.#word()}${this.#one('', ':A', ':*')}`,
        `${this.#word().slice(0, 2)}:*`,
      )
    const operator = this.#one('&', '&', '|', '|', '<->', '& !', '| !', '<-> !')
    return `(${this.#query(depth - 1)} ${operator} ${this.#query(depth - 1)})`
  }

  #pattern(): string {
    const piece = (): string =>
      this.#word().slice(this.#one(0, 0, 1), 9) + this.#one('%', '%', '', '_', ' ', '\\%', '!%')
    return this.#one('%', '%', '') + this.#some(3, piece).join('')
  }
}
