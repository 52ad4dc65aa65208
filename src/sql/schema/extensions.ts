/** The table of extensions (F22). A database installs an extension in one of its schemas, which then has its names. */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { descriptors } from '../types/descriptors.ts'
import { type BuiltinType, extensionTypes, typeOfOid } from '../types/postgres/builtin-types.ts'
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
  /** The cluster version that adds it, or 0 if every supported version has it. */
  readonly level: number
}

function stored(oid: number, version: string, comment: string, level = 0): StoredExtension {
  return { oid, version, comment, level }
}

/** The descriptors say which types an extension adds. The first has the name and the OID of the extension. */
export const EXTENSIONS = {
  vector: stored(8000, '0.8.1', 'vector data type and distances'),
  citext: stored(8002, '1.6', 'data type for case-insensitive character strings'),
  btree_gin: stored(8004, '1.3', 'support for indexing common datatypes in GIN'),
  btree_gist: stored(8006, '1.7', 'support for indexing common datatypes in GiST'),
  pg_trgm: stored(8008, '1.6', 'text similarity measurement and index searching based on trigrams'),
  pgcrypto: stored(8010, '1.3', 'cryptographic functions'),
  unaccent: stored(8012, '1.1', 'text search dictionary that removes accents'),
  hstore: stored(8014, '1.8', 'data type for storing sets of (key, value) pairs'),
  ltree: stored(8016, '1.2', 'data type for hierarchical tree-like structures'),
  'uuid-ossp': stored(8018, '1.1', 'generate universally unique identifiers (UUIDs)', RELEASE_19_LEVEL),
} satisfies Record<string, StoredExtension>

export type ExtensionName = keyof typeof EXTENSIONS

/** What these offer is always there, so creating one stores nothing (P26). */
export const BUILT_IN_EXTENSIONS = {
  pg_stat_statements: {
    version: '1.10',
    comment: 'track planning and execution statistics of all SQL statements executed',
  },
  plpgsql: { version: '1.0', comment: 'PL/pgSQL procedural language' },
} satisfies Record<string, AvailableExtension>

/** Sorted by name. */
export const AVAILABLE_EXTENSIONS: ReadonlyMap<string, AvailableExtension> = new Map(
  Object.entries({ ...EXTENSIONS, ...BUILT_IN_EXTENSIONS }).sort(([a], [b]) => (a < b ? -1 : 1)),
)

export const EXTENSION_NAMES = Object.keys(EXTENSIONS) as readonly ExtensionName[]

/** Its functions work whether or not it is installed, and earlier releases did not record that it was. */
export function isOptionalExtension(name: string): boolean {
  return name === 'uuid-ossp'
}

export function isStoredExtension(name: string): name is ExtensionName {
  return Object.hasOwn(EXTENSIONS, name)
}

/** The extension that a dependency, or the OID of a type or its array, stands for. */
export function extensionOfOid(oid: number): ExtensionName | undefined {
  const type = typeOfOid(oid)
  return type === null
    ? EXTENSION_NAMES.find((name) => EXTENSIONS[name].oid === oid - (oid % 2))
    : extensionOfType(type)
}

/** The extension that adds a type, or the type of its elements. */
export function extensionOfType(type: SqlType): ExtensionName | undefined {
  return descriptors[elementOf(type).kind].extension as ExtensionName | undefined
}

export function typesOfExtension(name: string): readonly BuiltinType[] {
  return extensionTypes.filter(({ extension }) => extension === name)
}

/** The type that `written` names, such as lquery or _lquery, or else the extension's first. Null if it adds none. */
export function typeOfExtension({ name }: Pick<ExtensionDefinition, 'name'>, written = name): SqlType | null {
  const types = typesOfExtension(name)
  return (types.find((type) => type.name === written.replace(/^_/, '')) ?? types[0])?.type ?? null
}

/** The extension that adds a type of this name. */
export function extensionOfTypeName(name: string): string | undefined {
  return extensionTypes.find((type) => type.name === name)?.extension
}

/** F22: a user's type or table may have this name too, because an earlier release's extension lacked the type. */
export function isLaterExtensionType(name: string): boolean {
  return name === 'halfvec'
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
