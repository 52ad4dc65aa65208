/**
 * Data generator derived from TPC-H: the specification's schema, row counts and distributions, with our own random
 * numbers and a shorter vocabulary for comments. It is not dbgen, so the official answers do not apply to its data.
 */

import { type Random, SeededRandom } from '../../../lib/random.ts'
import { pick } from '../../../testing/random-choice.ts'

/** The smallest scale, at which each nation has one supplier. */
export const MIN_SCALE = 0.0025
/** With this seed, even the most selective queries find rows at the scales 0.0025, 0.01 and 0.1. */
const SEED = 1_228
const ROWS_PER_INSERT = 2_000
const DAY_MS = 86_400_000

const MONEY = 'DECIMAL(15, 2)'
/** Text columns are VARCHAR, because PostgreSQL pads CHAR with spaces and Kvorum does not. */
const TABLES = {
  region: ['r_regionkey INT, r_name VARCHAR(25), r_comment VARCHAR(152)', 'r_regionkey'],
  nation: ['n_nationkey INT, n_name VARCHAR(25), n_regionkey INT, n_comment VARCHAR(152)', 'n_nationkey'],
  supplier: [
    `s_suppkey INT, s_name VARCHAR(25), s_address VARCHAR(40), s_nationkey INT, s_phone VARCHAR(15),
     s_acctbal ${MONEY}, s_comment VARCHAR(101)`,
    's_suppkey',
  ],
  customer: [
    `c_custkey INT, c_name VARCHAR(25), c_address VARCHAR(40), c_nationkey INT, c_phone VARCHAR(15),
     c_acctbal ${MONEY}, c_mktsegment VARCHAR(10), c_comment VARCHAR(117)`,
    'c_custkey',
  ],
  part: [
    `p_partkey INT, p_name VARCHAR(55), p_mfgr VARCHAR(25), p_brand VARCHAR(10), p_type VARCHAR(25), p_size INT,
     p_container VARCHAR(10), p_retailprice ${MONEY}, p_comment VARCHAR(23)`,
    'p_partkey',
  ],
  partsupp: [
    `ps_partkey INT, ps_suppkey INT, ps_availqty INT, ps_supplycost ${MONEY}, ps_comment VARCHAR(199)`,
    'ps_partkey, ps_suppkey',
  ],
  orders: [
    `o_orderkey INT, o_custkey INT, o_orderstatus VARCHAR(1), o_totalprice ${MONEY}, o_orderdate DATE,
     o_orderpriority VARCHAR(15), o_clerk VARCHAR(15), o_shippriority INT, o_comment VARCHAR(79)`,
    'o_orderkey',
  ],
  lineitem: [
    `l_orderkey INT, l_partkey INT, l_suppkey INT, l_linenumber INT, l_quantity ${MONEY}, l_extendedprice ${MONEY},
     l_discount ${MONEY}, l_tax ${MONEY}, l_returnflag VARCHAR(1), l_linestatus VARCHAR(1), l_shipdate DATE,
     l_commitdate DATE, l_receiptdate DATE, l_shipinstruct VARCHAR(25), l_shipmode VARCHAR(10), l_comment VARCHAR(44)`,
    'l_orderkey, l_linenumber',
  ],
} as const

type TableName = keyof typeof TABLES
type GeneratedRow = readonly [TableName, ...(string | number)[]]

/** The foreign keys that are not a prefix of a primary key or of another index. */
const INDEXES: readonly (readonly [TableName, string])[] = [
  ['nation', 'n_regionkey'],
  ['supplier', 's_nationkey'],
  ['customer', 'c_nationkey'],
  ['partsupp', 'ps_suppkey'],
  ['orders', 'o_custkey'],
  ['lineitem', 'l_partkey, l_suppkey'],
  ['lineitem', 'l_suppkey'],
]

const list = (text: string): string[] => text.split(/,\s*/)

const REGIONS = list('AFRICA, AMERICA, ASIA, EUROPE, MIDDLE EAST')
const NATIONS =
  list(`ALGERIA, ARGENTINA, BRAZIL, CANADA, EGYPT, ETHIOPIA, FRANCE, GERMANY, INDIA, INDONESIA, IRAN,
  IRAQ, JAPAN, JORDAN, KENYA, MOROCCO, MOZAMBIQUE, PERU, CHINA, ROMANIA, SAUDI ARABIA, VIETNAM, RUSSIA,
  UNITED KINGDOM, UNITED STATES`)
const REGION_OF_NATION = [0, 1, 1, 1, 4, 0, 3, 3, 2, 2, 4, 4, 2, 4, 0, 0, 0, 1, 2, 3, 4, 2, 3, 3, 1]
const SEGMENTS = list('AUTOMOBILE, BUILDING, FURNITURE, MACHINERY, HOUSEHOLD')
const PRIORITIES = list('1-URGENT, 2-HIGH, 3-MEDIUM, 4-NOT SPECIFIED, 5-LOW')
const INSTRUCTIONS = list('DELIVER IN PERSON, COLLECT COD, NONE, TAKE BACK RETURN')
const MODES = list('REG AIR, AIR, RAIL, SHIP, TRUCK, MAIL, FOB')
const TYPE_WORDS = [
  list('STANDARD, SMALL, MEDIUM, LARGE, ECONOMY, PROMO'),
  list('ANODIZED, BURNISHED, PLATED, POLISHED, BRUSHED'),
  list('TIN, NICKEL, BRASS, STEEL, COPPER'),
]
const CONTAINER_WORDS = [list('SM, LG, MED, JUMBO, WRAP'), list('CASE, BOX, BAG, JAR, PKG, PACK, CAN, DRUM')]
const COLORS = list(`almond, antique, aquamarine, azure, beige, bisque, black, blanched, blue, blush, brown,
  burlywood, burnished, chartreuse, chiffon, chocolate, coral, cornflower, cornsilk, cream, cyan, dark, deep, dim,
  dodger, drab, firebrick, floral, forest, frosted, gainsboro, ghost, goldenrod, green, grey, honeydew, hot, indian,
  ivory, khaki, lace, lavender, lawn, lemon, light, lime, linen, magenta, maroon, medium, metallic, midnight, mint,
  misty, moccasin, navajo, navy, olive, orange, orchid, pale, papaya, peach, peru, pink, plum, powder, puff, purple,
  red, rose, rosy, royal, saddle, salmon, sandy, seashell, sienna, sky, slate, smoke, snow, spring, steel, tan,
  thistle, tomato, turquoise, violet, wheat, white, yellow`)
/** With this many words, about 1% of the orders have "special" before "requests", which query 13 looks for. */
const WORDS = list(`special, pending, unusual, express, regular, final, ironic, even, bold, silent, packages,
  requests, accounts, deposits, foxes, ideas, theodolites, instructions, dependencies, excuses, platelets, sleep,
  wake, are, cajole, haggle, nag, use, boost, furiously, slyly, carefully, blithely, quickly, about, above, the`)

const dayOf = (date: string): number => Date.parse(date) / DAY_MS
const FIRST_ORDER_DAY = dayOf('1992-01-01')
const LAST_ORDER_DAY = dayOf('1998-08-02')
const CURRENT_DAY = dayOf('1995-06-17')

/** The statements that create and fill the tables. They are valid in Kvorum and in PostgreSQL. */
export function* loadStatements(scale: number): Generator<string> {
  for (const [table, [columns, key]] of Object.entries(TABLES)) {
    const required = columns.replace(/(,(?=\s+[a-z])|$)/g, ' NOT NULL$1')
    yield `CREATE TABLE ${table} (${required}, PRIMARY KEY (${key}))`
  }
  for (const [table, columns] of INDEXES)
    yield `CREATE INDEX by_${columns.replace(', ', '_')} ON ${table} (${columns})`
  const pending = new Map<TableName, string[]>()
  const insert = (table: TableName, rows: string[]): string => {
    pending.delete(table)
    return `INSERT INTO ${table} VALUES ${rows.join()}`
  }
  for (const [table, ...values] of new RowGenerator(scale).rows()) {
    const rows = pending.get(table) ?? []
    pending.set(table, rows)
    rows.push(`(${values.map((value) => (typeof value === 'string' ? `'${value}'` : value)).join()})`)
    if (rows.length === ROWS_PER_INSERT) yield insert(table, rows)
  }
  for (const [table, rows] of pending) yield insert(table, rows)
}

class RowGenerator {
  readonly #suppliers: number
  readonly #customers: number
  readonly #parts: number
  readonly #text: string
  #random: Random = new SeededRandom(SEED)

  constructor(scale: number) {
    this.#suppliers = Math.round(10_000 * scale)
    this.#customers = 15 * this.#suppliers
    this.#parts = 20 * this.#suppliers
    this.#text = Array.from({ length: 200_000 }, () => pick(this.#random, WORDS)).join(' ')
  }

  *rows(): Generator<GeneratedRow> {
    for (const [key, name] of REGIONS.entries()) yield ['region', key, name, this.#comment(31, 115)]
    for (const [key, name] of NATIONS.entries())
      yield ['nation', key, name, REGION_OF_NATION[key] as number, this.#comment(31, 114)]
    for (const key of this.#keys('supplier', this.#suppliers)) {
      const comment =
        key % 2_000 === 7 ? `Customer ${this.#comment(5, 80)} Complaints` : this.#comment(25, 100)
      // Nations take turns, so that none is without a supplier at a small scale.
      yield ['supplier', key, ...this.#company('Supplier', key, key % NATIONS.length), comment]
    }
    for (const key of this.#keys('customer', this.#customers)) {
      const company = this.#company('Customer', key, this.#random.below(NATIONS.length))
      yield ['customer', key, ...company, pick(this.#random, SEGMENTS), this.#comment(29, 116)]
    }
    for (const key of this.#keys('part', this.#parts)) yield* this.#part(key)
    for (const n of this.#keys('orders', 10 * this.#customers)) yield* this.#order(n)
  }

  /** Counts from 1. Each table has its own random numbers, so its first rows are alike at every scale. */
  *#keys(table: TableName, count: number): Generator<number> {
    this.#random = new SeededRandom(SEED).fork(table)
    for (let key = 1; key <= count; key++) yield key
  }

  /** The name, address, nation, phone number and account balance of a supplier or customer. */
  #company(kind: string, key: number, nation: number): (string | number)[] {
    const address = this.#random.bytes(30).toString('base64').slice(0, this.#between(10, 40))
    const phone = [nation + 10, this.#between(100, 999), this.#between(100, 999), this.#between(1_000, 9_999)]
    return [numbered(kind, key), address, nation, phone.join('-'), this.#between(-99_999, 999_999) / 100]
  }

  *#part(key: number): Generator<GeneratedRow> {
    const colors = new Set<string>()
    while (colors.size < 5) colors.add(pick(this.#random, COLORS))
    const maker = this.#between(1, 5)
    const names = [[...colors].join(' '), `Manufacturer#${maker}`, `Brand#${maker}${this.#between(1, 5)}`]
    const shape = [this.#phrase(TYPE_WORDS), this.#between(1, 50), this.#phrase(CONTAINER_WORDS)]
    yield ['part', key, ...names, ...shape, retailCents(key) / 100, this.#comment(5, 22)]
    for (let n = 0; n < 4; n++) {
      const offer = [this.#between(1, 9_999), this.#between(100, 100_000) / 100]
      yield ['partsupp', key, this.#supplierOf(key, n), ...offer, this.#comment(49, 198)]
    }
  }

  *#order(n: number): Generator<GeneratedRow> {
    // The first 8 of every 32 keys are used, and every third customer has no orders.
    const key = 32 * Math.floor(n / 8) + (n % 8)
    const customer = Math.floor(1.5 * this.#random.below((2 * this.#customers) / 3)) + 1
    const day = this.#between(FIRST_ORDER_DAY, LAST_ORDER_DAY)
    const lines = this.#between(1, 7)
    let [totalCents, openLines] = [0, 0]
    for (let line = 1; line <= lines; line++) {
      const part = this.#between(1, this.#parts)
      const supplier = this.#supplierOf(part, this.#random.below(4))
      const [quantity, discount, tax] = [this.#between(1, 50), this.#between(0, 10), this.#between(0, 8)]
      const cents = quantity * retailCents(part)
      const shipped = day + this.#between(1, 121)
      const received = shipped + this.#between(1, 30)
      const isOpen = shipped > CURRENT_DAY
      yield [
        'lineitem',
        ...[key, part, supplier, line, quantity, cents / 100, discount / 100, tax / 100],
        ...[received > CURRENT_DAY ? 'N' : pick(this.#random, ['R', 'A']), isOpen ? 'O' : 'F'],
        ...[shipped, day + this.#between(30, 90), received].map(dateText),
        ...[pick(this.#random, INSTRUCTIONS), pick(this.#random, MODES), this.#comment(10, 43)],
      ]
      totalCents += Math.round((cents * (100 - discount) * (100 + tax)) / 10_000)
      if (isOpen) openLines++
    }
    const status = openLines === 0 ? 'F' : openLines === lines ? 'O' : 'P'
    const clerk = numbered('Clerk', this.#between(1, Math.ceil(this.#suppliers / 10)))
    const rest = [pick(this.#random, PRIORITIES), clerk, 0, this.#comment(19, 78)]
    yield ['orders', key, customer, status, totalCents / 100, dateText(day), ...rest]
  }

  /** The nth of a part's four suppliers. The step stays below a third of all suppliers, so that the four differ. */
  #supplierOf(part: number, n: number): number {
    const all = this.#suppliers
    const step = Math.floor(all / 4) + (Math.floor((part - 1) / all) % Math.floor(all / 12))
    return ((part + n * step) % all) + 1
  }

  #between(low: number, high: number): number {
    return low + this.#random.below(high - low + 1)
  }

  #phrase(words: readonly (readonly string[])[]): string {
    return words.map((choices) => pick(this.#random, choices)).join(' ')
  }

  #comment(minLength: number, maxLength: number): string {
    const start = this.#random.below(this.#text.length - maxLength)
    return this.#text.slice(start, start + this.#between(minLength, maxLength))
  }
}

function retailCents(part: number): number {
  return 90_000 + (Math.floor(part / 10) % 20_001) + 100 * (part % 1_000)
}

function numbered(kind: string, n: number): string {
  return `${kind}#${String(n).padStart(9, '0')}`
}

function dateText(day: number): string {
  return new Date(day * DAY_MS).toISOString().slice(0, 10)
}
