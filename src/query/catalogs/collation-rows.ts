/** Collations and locales in the catalogs (D16, D18). */

import type { LocaleSettings } from '../../sql/collation/orders.ts'
import { derivedCollation } from '../../sql/expression-binder/collation.ts'
import { quoteIdentifier } from '../../sql/functions/postgres/strings.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import {
  C_LOCALE,
  COLLATION_OIDS,
  type CollationEntry,
  collationByOid,
  collationsOf,
  databaseLocale,
  lookUpCollation,
  predefinedCollations,
} from '../../sql/schema/collations.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import { declaredCollation, elementOf, isCollatable, type SqlType } from '../../sql/types/sql-type.ts'
import type { SystemRow } from '../system/system-row.ts'
import type { CatalogIndex, CatalogObjects } from './objects.ts'

/** The OID of a type's collation, or 0 if it can have none. */
export function collationOf(type: SqlType): number {
  if (!isCollatable(type)) return 0
  const element = elementOf(type)
  const isName = element.kind === 'text' && element.variant === 'name'
  return declaredCollation(type)?.oid ?? (isName ? COLLATION_OIDS.C : COLLATION_OIDS.default)
}

export function allCollations({ reader }: CatalogObjects): readonly CollationEntry[] {
  return [...predefinedCollations().values(), ...collationsOf(reader)]
}

const ANY_ENCODING = -1
const UTF8 = 6

export function* collationRows(objects: CatalogObjects): Generator<SystemRow> {
  const hasBuiltin = (objects.reader.environment.postgresVersion ?? 15) >= 17
  for (const { oid, name, namespace, locale: settings, access } of allCollations(objects)) {
    const { provider, locale, ctype = locale } = hasBuiltin ? settings : withoutBuiltin(settings)
    const isDefault = oid === COLLATION_OIDS.default
    const isLibc = provider === 'libc'
    yield {
      oid,
      collname: name,
      collnamespace: objects.namespaceOid(namespace),
      collowner: access?.owner ?? ROOT_AUTHOR,
      collprovider: isDefault ? 'd' : providerLetter(provider),
      collisdeterministic: settings.isNondeterministic !== true,
      collencoding: provider === 'icu' || name in COLLATION_OIDS ? ANY_ENCODING : UTF8,
      collcollate: isLibc && !isDefault ? locale : null,
      collctype: isLibc && !isDefault ? ctype : null,
      colliculocale: isLibc ? null : locale,
      colllocale: isLibc ? null : locale,
    }
  }
}

function providerLetter(provider: LocaleSettings['provider']): string {
  return provider === 'libc' ? 'c' : provider.charAt(0)
}

/** Clients of PostgreSQL before 17 do not know that provider, and libc has the same locales. */
function withoutBuiltin(settings: LocaleSettings): LocaleSettings {
  return settings.provider === 'builtin' ? { provider: 'libc', locale: settings.locale } : settings
}

/** The columns of pg_database that describe a locale. */
export function localeColumns(definitions: Definitions, database: string, postgresVersion = 15): SystemRow {
  const settings = databaseLocale(definitions, database) ?? C_LOCALE
  const {
    provider,
    locale,
    collate = locale,
    ctype = locale,
  } = postgresVersion >= 17 ? settings : withoutBuiltin(settings)
  const own = provider === 'libc' ? null : locale
  return {
    encoding: UTF8,
    datlocprovider: providerLetter(provider),
    datcollate: collate,
    datctype: ctype,
    daticulocale: own,
    datlocale: own,
  }
}

/** Whether its name alone finds it. Null if there is no such collation. */
export function isCollationVisible({ reader }: CatalogObjects, oid: number): boolean | null {
  const name = collationByOid(reader.definitions, oid)?.name
  return name === undefined ? null : lookUpCollation(reader, { namespace: '', name, at: -1 })?.oid === oid
}

export function collationName(objects: CatalogObjects, oid: number): string {
  const found = collationByOid(objects.reader.definitions, oid)
  if (found === undefined) return `${oid}`
  const schema = isCollationVisible(objects, oid) ? [] : [objects.schemaName(found.namespace)]
  return [...schema, found.name].map((part) => quoteIdentifier(part)).join('.')
}

/** It is empty if the key has the collation of its column or expression, and otherwise starts with a space. */
export function keyCollateClause(
  objects: CatalogObjects,
  { table, columns, keys }: CatalogIndex,
  at: number,
): string {
  const { collation, expression: stored } = keys?.[at] ?? {}
  const own =
    stored === undefined
      ? collationOf(columnOf(table, columns[at] ?? 0).type)
      : (derivedCollation(stored.expression).collation?.oid ?? COLLATION_OIDS.default)
  return collation === undefined || collation.oid === own
    ? ''
    : ` COLLATE ${collationName(objects, collation.oid)}`
}
