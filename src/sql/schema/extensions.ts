/** The table of extensions (F22). A database installs an extension in one of its schemas, which then has its names. */

import { EXTENDED_TYPES_LEVEL, VECTORS_LEVEL } from '../../protocol/cluster-versions.ts'
import { typeOfOid } from '../types/postgres/builtin-types.ts'
import { elementOf, type SqlType } from '../types/sql-type.ts'
import type { Definitions } from './definition.ts'
import { canonicalDatabase, databaseOf } from './namespace-names.ts'
import type { ExtensionDefinition } from './objects.ts'
import { reverseIndex } from './reverse-index.ts'

interface AvailableExtension {
  /** The version whose behavior it follows. */
  readonly version: string
  readonly comment: string
}

interface StoredExtension extends AvailableExtension {
  /** What a definition depends on if it uses the extension. It is the same in every database, and must never change. */
  readonly oid: number
  /** It adds a type that has this OID, and whose name and kind are the extension's name. The array has the next OID. */
  readonly hasType: boolean
  readonly level: number
}

function stored(oid: number, version: string, comment: string): StoredExtension {
  return { oid, version, comment, hasType: false, level: EXTENDED_TYPES_LEVEL }
}

export const EXTENSIONS = {
  vector: { ...stored(8000, '0.8.1', 'vector data type and distances'), hasType: true, level: VECTORS_LEVEL },
  citext: { ...stored(8002, '1.6', 'data type for case-insensitive character strings'), hasType: true },
  btree_gin: stored(8004, '1.3', 'support for indexing common datatypes in GIN'),
  btree_gist: stored(8006, '1.7', 'support for indexing common datatypes in GiST'),
  pg_trgm: stored(8008, '1.6', 'text similarity measurement and index searching based on trigrams'),
  pgcrypto: stored(8010, '1.3', 'cryptographic functions'),
  unaccent: stored(8012, '1.1', 'text search dictionary that removes accents'),
} satisfies Record<string, StoredExtension>

export type ExtensionName = keyof typeof EXTENSIONS

/** What these offer is always there, so creating one stores nothing (P26). */
export const BUILT_IN_EXTENSIONS = {
  pg_stat_statements: {
    version: '1.10',
    comment: 'track planning and execution statistics of all SQL statements executed',
  },
  plpgsql: { version: '1.0', comment: 'PL/pgSQL procedural language' },
  'uuid-ossp': { version: '1.1', comment: 'generate universally unique identifiers (UUIDs)' },
} satisfies Record<string, AvailableExtension>

/** Sorted by name. */
export const AVAILABLE_EXTENSIONS: ReadonlyMap<string, AvailableExtension> = new Map(
  Object.entries({ ...EXTENSIONS, ...BUILT_IN_EXTENSIONS }).sort(([a], [b]) => (a < b ? -1 : 1)),
)

export const EXTENSION_NAMES = Object.keys(EXTENSIONS) as readonly ExtensionName[]

export function isStoredExtension(name: string): name is ExtensionName {
  return Object.hasOwn(EXTENSIONS, name)
}

/** The extension that a dependency, or the OID of a type or its array, stands for. */
export function extensionOfOid(oid: number): ExtensionName | undefined {
  return EXTENSION_NAMES.find((name) => EXTENSIONS[name].oid === oid - (oid % 2))
}

/** The extension that adds a type, or the type of its elements. */
export function extensionOfType(type: SqlType): ExtensionName | undefined {
  const kind: string = elementOf(type).kind
  return isStoredExtension(kind) ? kind : undefined
}

export function typeOfExtension({ name }: ExtensionDefinition): SqlType | null {
  return isStoredExtension(name) ? typeOfOid(EXTENSIONS[name].oid) : null
}

const installed = reverseIndex(
  (definition) => definition.kind === 'extension',
  ({ name, namespace }) => [`${name} ${databaseOf(namespace)}`],
)

export function installedExtension(
  definitions: Definitions,
  database: string,
  name: ExtensionName | undefined,
): ExtensionDefinition | null {
  if (name === undefined) return null
  return installed(definitions, `${name} ${canonicalDatabase(database)}`).at(-1) ?? null
}

/** The OID of the object that a dependency on `oid` requires, which differs for the contents of an extension. */
export function definingOid(definitions: Definitions, database: string, oid: number): number {
  return installedExtension(definitions, database, extensionOfOid(oid))?.oid ?? oid
}
