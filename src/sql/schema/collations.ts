/** The collations of a database (D16, D18): its default, the predefined ones, and those of CREATE COLLATION. */

import { type LocaleSettings, orderName } from '../collation/orders.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Collation } from '../types/sql-type.ts'
import type { Definitions } from './definition.ts'
import { canonicalDatabase, DEFAULT_NAMESPACE, databaseOf, PG_CATALOG } from './namespace-names.ts'
import type { CollationDefinition } from './objects.ts'
import { FIRST_OID } from './oids.ts'
import { searchedFor } from './resolver.ts'
import { reverseIndex } from './reverse-index.ts'

export interface CollationScope {
  readonly definitions?: Definitions | null
  readonly environment: SqlEnvironment
}

/** A row of pg_collation. */
export type CollationEntry = Pick<
  CollationDefinition,
  'oid' | 'namespace' | 'name' | 'locale' | 'comment' | 'access'
>

export const COLLATION_OIDS = { default: 100, C: 950, POSIX: 951 } as const
/** The default collation of a database without a locale. */
export const BYTEWISE_DEFAULT: Collation = {
  oid: COLLATION_OIDS.default,
  name: 'default',
  order: '',
  isAscii: false,
}
export const C_LOCALE: LocaleSettings = { provider: 'libc', locale: 'C' }

/** Stored OIDs follow from the positions in this list, so it may only grow at its end, and to 250 regions. */
const REGIONS = `en_US en_GB en_AU en_CA en_IE en_IN en_NZ de_DE de_AT de_CH fr_FR fr_BE fr_CH fr_CA es_ES es_MX it_IT
  pt_PT pt_BR nl_NL nl_BE sv_SE sv_FI da_DK nb_NO nn_NO fi_FI is_IS pl_PL cs_CZ sk_SK sl_SI hr_HR hu_HU ro_RO et_EE
  lv_LV lt_LT tr_TR ru_RU uk_UA bg_BG el_GR ca_ES ga_IE id_ID`
/** PostgreSQL's initdb numbers the collations that it imports from about here. */
const FIRST_REGION_OID = 15_000

let predefined: ReadonlyMap<string, CollationEntry> | undefined

/** The collations of pg_catalog, by name. */
export function predefinedCollations(): ReadonlyMap<string, CollationEntry> {
  if (predefined !== undefined) return predefined
  const all = new Map<string, CollationEntry>()
  const add = (oid: number, name: string, provider: LocaleSettings['provider'], text: string): void => {
    const locale = { provider, locale: text }
    if (!all.has(name) && orderName(locale) !== null)
      all.set(name, { oid, namespace: PG_CATALOG, name, locale })
  }
  add(COLLATION_OIDS.default, 'default', 'libc', 'C')
  add(811, 'pg_c_utf8', 'builtin', 'C.UTF-8')
  add(COLLATION_OIDS.C, 'C', 'libc', 'C')
  add(COLLATION_OIDS.POSIX, 'POSIX', 'libc', 'POSIX')
  add(962, 'ucs_basic', 'libc', 'C')
  add(963, 'unicode', 'icu', 'und')
  add(8120, 'C.utf8', 'libc', 'C.utf8')
  add(8121, 'und-x-icu', 'icu', 'und')
  for (const [at, region] of REGIONS.split(/\s+/).entries()) {
    const [oid, tag, language] = [FIRST_REGION_OID + 4 * at, region.replace('_', '-'), region.slice(0, 2)]
    add(oid, `${region}.utf8`, 'libc', `${region}.utf8`)
    add(oid + 1, region, 'libc', `${region}.utf8`)
    add(oid + 2, `${language}-x-icu`, 'icu', language)
    add(oid + 3, `${tag}-x-icu`, 'icu', tag)
  }
  predefined = all
  return all
}

const byDatabase = reverseIndex(
  (object): object is CollationDefinition => object.kind === 'collation',
  ({ namespace }) => [databaseOf(namespace)],
)

export function collationsOf({ definitions, environment }: CollationScope): readonly CollationDefinition[] {
  return definitions ? byDatabase(definitions, canonicalDatabase(environment.database)) : []
}

export function collationByOid(
  definitions: Definitions | null | undefined,
  oid: number,
): CollationEntry | undefined {
  if (oid < FIRST_OID) return [...predefinedCollations().values()].find((each) => each.oid === oid)
  const object = definitions?.objectByOid(oid)
  return object?.kind === 'collation' ? object : undefined
}

export function lookUpCollation(scope: CollationScope, name: QualifiedName): CollationEntry | undefined {
  const { definitions, environment } = scope
  if (name.oid !== undefined) return collationByOid(definitions, name.oid)
  const own = collationsOf(scope).filter((each) => each.name === name.name)
  const builtIn = predefinedCollations().get((own.length === 0 && ALIASES.get(name.name)) || name.name)
  if (!definitions || own.length === 0) return ['', PG_CATALOG].includes(name.namespace) ? builtIn : undefined
  for (const namespace of searchedFor({ definitions, environment }, name)) {
    const found =
      namespace.name === PG_CATALOG ? builtIn : own.find((each) => each.namespace === namespace.name)
    if (found !== undefined) return found
  }
  return undefined
}

/** Earlier releases accept these two names without quotes. They hide no other collation. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['c', 'C'],
  ['posix', 'POSIX'],
])

/** The names that earlier releases accept after COLLATE, in both dialects and for any type, and then ignore. */
export function isByteCollation(name: string): boolean {
  return ALIASES.has(name) || ['C', 'POSIX', 'ucs_basic', 'default'].includes(name)
}

/** `classic` always compares bytes. */
export function hasCollations({ dialect }: SqlEnvironment): boolean {
  return dialect === 'postgres'
}

/** What COLLATE names, or null if the clause has no effect. Throws SqlFailure. */
export function collationNamed(scope: CollationScope, name: QualifiedName): CollationEntry | null {
  if (!hasCollations(scope.environment)) {
    if (isByteCollation(name.name)) return null
    throw new SqlFailure('NOT_SUPPORTED', [`COLLATE "${name.name}"`, 'use the postgres dialect'], name.at)
  }
  const found = lookUpCollation(scope, name)
  if (found !== undefined) return found
  if (!/-x-icu$|^[a-z]{2,3}_[A-Z]{2}\b/.test(name.name)) throw unknownCollation(name)
  const hint = 'it is not predefined; CREATE COLLATION accepts more locales'
  throw new SqlFailure('NOT_SUPPORTED', [`COLLATE "${name.name}"`, hint], name.at)
}

/** Returns undefined for "default", which types and expressions leave out. */
export function collationOfEntry({ oid, name, locale }: CollationEntry): Collation | undefined {
  if (oid === COLLATION_OIDS.default) return undefined
  const isAscii = locale.provider !== 'icu' && /^(?:C|POSIX)$/i.test(locale.ctype ?? locale.locale)
  return { oid, name, order: orderName(locale) ?? '', isAscii }
}

/** Undefined if it has none. The built-in templates have that of the default database, as after PostgreSQL's initdb. */
export function databaseLocale(definitions: Definitions, database: string): LocaleSettings | undefined {
  return (
    definitions.database(database) ?? { locale: definitions.namespace(DEFAULT_NAMESPACE)?.databaseLocale }
  ).locale
}

const defaults = new WeakMap<LocaleSettings, Collation>()

/** Returns undefined if it is the order of bytes. Every default maps the case of all letters. */
export function defaultCollation({ definitions, environment }: CollationScope): Collation | undefined {
  if (environment.collation !== undefined) return environment.collation
  const locale = definitions ? databaseLocale(definitions, environment.database) : undefined
  if (locale === undefined) return undefined
  let found = defaults.get(locale)
  if (found === undefined) {
    found = { ...BYTEWISE_DEFAULT, order: orderName(locale) ?? '' }
    defaults.set(locale, found)
  }
  return found.order === '' ? undefined : found
}

/** A collation that a statement may change. Throws SqlFailure. */
export function definedCollation(scope: CollationScope, name: QualifiedName): CollationDefinition {
  const { oid } = lookUpCollation(scope, name) ?? {}
  const found = collationsOf(scope).find((each) => each.oid === oid)
  if (found !== undefined) return found
  if (oid !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', ['changing a predefined collation', ''], name.at)
  throw unknownCollation(name)
}

function unknownCollation({ namespace, name, at }: QualifiedName): SqlFailure {
  return new SqlFailure('UNKNOWN_COLLATION', [namespace === '' ? name : `${namespace}.${name}`], at)
}
