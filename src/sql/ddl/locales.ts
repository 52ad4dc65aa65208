/** The locale options of CREATE DATABASE and CREATE COLLATION (D16, D18). */

import { LOCALE_PROVIDERS, type LocaleSettings, orderName } from '../collation/orders.ts'
import { SqlFailure } from '../errors/failure.ts'
import { C_LOCALE } from '../schema/collations.ts'

export interface DatabaseLocale {
  readonly settings: LocaleSettings | undefined
  /** The locale that was asked for, if the database cannot have it. It then sorts by bytes, so that dumps restore. */
  readonly unsupported?: string
}

/** What is not given comes from the template. */
export function localeOfDatabase(
  options: Readonly<Record<string, string>>,
  template: LocaleSettings | undefined,
): DatabaseLocale {
  if (Object.keys(options).length === 0) return { settings: template }
  const base = template ?? C_LOCALE
  const { locale: all, icu_locale: icu, builtin_locale: builtin, lc_collate: libc } = options
  const named = options.locale_provider?.toLowerCase() ?? (icu === undefined ? base.provider : 'icu')
  const provider = LOCALE_PROVIDERS.find((each) => each === named)
  if (provider === undefined) return { settings: undefined, unsupported: named }
  const collate = libc ?? all ?? base.collate ?? base.locale
  const ctype = options.lc_ctype ?? all ?? base.ctype ?? base.locale
  const locale = provider === 'libc' ? collate : ((provider === 'icu' ? icu : builtin) ?? all ?? base.locale)
  const settings = { provider, locale, collate, ctype }
  return orderName(settings) === null ? { settings: undefined, unsupported: locale } : { settings }
}

/** The options of CREATE COLLATION. Throws SqlFailure. */
export function localeOfCollation(options: Readonly<Record<string, string>>): LocaleSettings {
  const invalid = (text: string): SqlFailure => new SqlFailure('INVALID_DEFINITION', [text])
  const { provider: named = 'libc', locale: all, deterministic = 'true' } = options
  const provider = LOCALE_PROVIDERS.find((each) => each === named.toLowerCase())
  if (provider === undefined) throw invalid(`unrecognized collation provider: ${named}`)
  if (all !== undefined && (options.lc_collate ?? options.lc_ctype) !== undefined)
    throw new SqlFailure('CONFLICTING_CLAUSES', ['conflicting or redundant options'])
  if (!/^(?:true|false|on|off|[01])$/i.test(deterministic))
    throw new SqlFailure('CONFLICTING_CLAUSES', ['deterministic requires a Boolean value'])
  const isNondeterministic = /^(?:false|off|0)$/i.test(deterministic)
  const [locale, ctype] =
    provider === 'libc' ? [all ?? options.lc_collate, all ?? options.lc_ctype] : [all, all]
  if (locale === undefined)
    throw invalid(`parameter "${provider === 'libc' ? 'lc_collate' : 'locale'}" must be specified`)
  if (ctype === undefined) throw invalid('parameter "lc_ctype" must be specified')
  if (isNondeterministic && provider !== 'icu')
    throw new SqlFailure('NONDETERMINISTIC_COLLATION', ['this provider'])
  const settings = {
    provider,
    locale,
    ...(ctype !== locale && { ctype }),
    ...(isNondeterministic && { isNondeterministic }),
  }
  if (orderName(settings) === null) throw new SqlFailure('UNSUPPORTED_LOCALE', [locale])
  return settings
}
