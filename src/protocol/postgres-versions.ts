/** The versions of PostgreSQL that a session can be served as (P29). */

export const POSTGRES_VERSIONS = [15, 16, 17, 18] as const
export type PostgresVersion = (typeof POSTGRES_VERSIONS)[number]

/** pg_dump refuses a server that is newer than itself, so the default is the oldest. */
export const DEFAULT_POSTGRES_VERSION: PostgresVersion = 15

const MINOR_VERSIONS: Readonly<Record<PostgresVersion, number>> = { 15: 18, 16: 14, 17: 10, 18: 6 }

/** The value of server_version. */
export function serverVersion(version: PostgresVersion = DEFAULT_POSTGRES_VERSION): string {
  return `${version}.${MINOR_VERSIONS[version]}`
}

export function serverVersionNumber(version: PostgresVersion = DEFAULT_POSTGRES_VERSION): number {
  return 10_000 * version + MINOR_VERSIONS[version]
}

/** Whether a session is served as `version` or a later one. */
export function isServedAs(
  { postgresVersion = DEFAULT_POSTGRES_VERSION }: { readonly postgresVersion?: PostgresVersion | undefined },
  version: PostgresVersion,
): boolean {
  return postgresVersion >= version
}
