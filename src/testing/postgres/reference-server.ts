/** The reference server: a real PostgreSQL, in which each test gets an empty database. */

import assert from 'node:assert/strict'
import { type PostgresVersion, serverVersion } from '../../protocol/postgres-versions.ts'
import { postgresPrograms, startPostgres } from './postgres-server.ts'
import { versionOf } from './scripts.ts'
import { WireClient } from './wire-client.ts'

export interface ReferenceServer {
  /** Runs `use` with a connection to a new database. Like ours, it is named `kvorum` and is owned by `root`. */
  withDatabase<T>(
    use: (client: WireClient, connect: (user?: string) => Promise<WireClient>) => Promise<T>,
    localeOptions?: string,
  ): Promise<T>
  /** Fails the test with a difference, unless it is null or empty. The message names another version of the server. */
  assertNoDifference(difference: string | null): void
  stop(): void
}

/**
 * Starts a server, unless REFERENCE_POSTGRES names the Unix socket of one that may be used freely. Returns null if
 * PostgreSQL is not installed.
 */
export async function startReferenceServer(major?: PostgresVersion): Promise<ReferenceServer | null> {
  const path = major === undefined ? process.env.REFERENCE_POSTGRES : undefined
  const server =
    path === undefined
      ? await startPostgres(['fsync=off', 'timezone=UTC'], '', null, postgresPrograms(major))
      : undefined
  if (server === null) return null
  const to = server === undefined ? { path: path as string } : { host: '127.0.0.1', port: server.port }
  const admin = await WireClient.open(to, { user: 'postgres', database: 'postgres' })
  await admin.query('CREATE ROLE root SUPERUSER LOGIN')
  const version = await versionOf(admin)
  return {
    assertNoDifference: (difference) =>
      assert.ok(!difference, difference + versionNoteOf(version, serverVersion(major))),
    withDatabase: async (use, localeOptions) => {
      await admin.query('DROP DATABASE IF EXISTS kvorum WITH (FORCE)')
      const locale = localeOptions === undefined ? '' : `TEMPLATE template0 ${localeOptions}`
      await admin.query(`CREATE DATABASE kvorum OWNER root ${locale}`)
      const connect = (user = 'root'): Promise<WireClient> =>
        WireClient.open(to, { user, database: 'kvorum' })
      const client = await connect()
      try {
        return await use(client, connect)
      } finally {
        client.close()
      }
    },
    stop: () => {
      admin.close()
      server?.stop()
    },
  }
}

function versionNoteOf(version: string, wanted: string): string {
  if (version === wanted) return ''
  return (
    `\nThis server is PostgreSQL ${version}, whereas Kvorum follows ${wanted}. The difference may come from ` +
    `that alone: set POSTGRES_BIN to the programs of ${wanted} to find out.`
  )
}
