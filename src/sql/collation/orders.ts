/**
 * Text orders (D18): a collation's way of comparing text, named by a string that needs no schema. Definitions, write
 * plans and spilled rows carry that name, so its meaning must never change.
 */

import { must } from '../../lib/assert.ts'
import { collatorOf, optionsOfLocale } from './collator.ts'

export const LOCALE_PROVIDERS = ['libc', 'icu', 'builtin'] as const

/** What a database or a collation was created with. */
export interface LocaleSettings {
  readonly provider: (typeof LOCALE_PROVIDERS)[number]
  /** For libc, it is LC_COLLATE. */
  readonly locale: string
  /** Only the catalogs show LC_COLLATE and LC_CTYPE where they differ from `locale`. */
  readonly collate?: string | undefined
  readonly ctype?: string | undefined
  /** D20: texts that the collator does not tell apart are equal. */
  readonly isNondeterministic?: boolean | undefined
}

export interface TextOrder {
  readonly name: string
  readonly collator: ReturnType<typeof collatorOf>
  /** Ties are broken by bytes. */
  readonly isDeterministic: boolean
  /** The type whose values it compares. */
  readonly kind: CollatedKind
}

/** citext is compared in lower case, and jsonb by its strings. The name of their order starts with `kind/`. */
export type CollatedKind = 'text' | 'citext' | 'jsonb'

const BYTEWISE = /^(?:c|posix|c\.utf-?8|pg_unicode_fast)$/i
const NONDETERMINISTIC = '~'
/** Each value that is spilled or logged repeats the name. */
const LONGEST_LOCALE = 100

/** Returns '' for the order of bytes, and null if the locale is not supported. */
export function orderName({ provider, locale, isNondeterministic }: LocaleSettings): string | null {
  if (provider !== 'icu' && BYTEWISE.test(locale)) return ''
  if (provider === 'builtin' || locale.length > LONGEST_LOCALE || optionsOfLocale(locale, provider) === null)
    return null
  const plain = provider === 'libc' ? locale.replace(/\.utf-?8$/i, '') : locale
  return `${isNondeterministic ? NONDETERMINISTIC : ''}${provider}:${plain}`
}

export function isNondeterministic(name: string | undefined): boolean {
  return name?.startsWith(NONDETERMINISTIC) === true
}

const ORDER_NAME = /^(?:(\w+)\/)?(~?)(\w+):(.*)$/s
const CACHED_ORDERS = 256
const orders = new Map<string, TextOrder>()

/** `name` must come from orderName(), and not be ''. It may have the prefix of a kind. */
export function textOrder(name: string): TextOrder {
  let order = orders.get(name)
  if (order !== undefined) return order
  const [, kind = 'text', mark, provider, locale = ''] = must(ORDER_NAME.exec(name), 'name of an order')
  const options = optionsOfLocale(locale, provider === 'icu' ? 'icu' : 'libc')
  const collator = collatorOf(must(options, 'locale'))
  order = { name, collator, isDeterministic: !isNondeterministic(mark), kind: kind as CollatedKind }
  if (orders.size === CACHED_ORDERS) orders.clear()
  orders.set(name, order)
  return order
}
