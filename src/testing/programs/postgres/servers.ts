/** The servers that drivers and ORMs are tested on: Kvorum and PostgreSQL, each with the account `app`. */

import assert from 'node:assert/strict'
import { DEFAULT_POSTGRES_VERSION, type PostgresVersion } from '../../../protocol/postgres-versions.ts'
import { freePorts } from '../../free-ports.ts'
import { postgresPrograms, startPostgres } from '../../postgres/postgres-server.ts'
import { WireClient } from '../../postgres/wire-client.ts'
import { type TestCluster, withCluster } from '../../processes/cluster.ts'
import { postgresPortOf } from '../../processes/shared-cluster.ts'
import { runApplication, skipWithoutApplication } from '../applications.ts'

const HOST = '127.0.0.1'
export const PASSWORD = 'a-password-for-tests'

export interface TestEndpoint {
  readonly port: number
  /** An account that needs no password. */
  readonly admin: string
  /** The version that PostgreSQL has, or that Kvorum is asked to report. */
  readonly version?: PostgresVersion | undefined
}

/** Starts three nodes. `endpoint(0)` is the current leader, and `endpoint(1)` is a follower. */
export async function withKvorum(
  use: (endpoint: (afterLeader: number) => Promise<TestEndpoint>, cluster: TestCluster) => Promise<void>,
): Promise<void> {
  const first = await freePorts(3)
  const nodeFlags = [0, 1, 2].map((at) => ({ 'postgres-port': first + at }))
  await withCluster({ nodeFlags }, async (cluster) => {
    await prepareKvorum(cluster)
    await use((afterLeader) => endpointOf(cluster, afterLeader), cluster)
  })
}

/** Creates the account `app` in a cluster of three nodes, and returns a follower. */
export async function prepareKvorum(cluster: TestCluster): Promise<TestEndpoint> {
  const leader = await endpointOf(cluster, 0)
  await runOnce(leader, 'postgres', `CREATE USER app WITH PASSWORD '${PASSWORD}' ROLE dba`)
  return endpointOf(cluster, 1)
}

async function endpointOf(cluster: TestCluster, afterLeader: number): Promise<TestEndpoint> {
  const leader = cluster.nodes.indexOf(await cluster.leader())
  return { port: postgresPortOf(cluster.node((leader + afterLeader) % 3)), admin: 'root' }
}

export async function withPostgres<T>(
  use: (endpoint: TestEndpoint) => Promise<T>,
  version?: PostgresVersion,
  installation?: string,
): Promise<T> {
  const programs = installation ?? postgresPrograms(version)
  const server = await startPostgres(['fsync=off', 'timezone=UTC', 'wal_level=logical'], '', null, programs)
  assert.ok(server !== null, 'PostgreSQL is not installed')
  try {
    server.sql('CREATE ROLE app SUPERUSER LOGIN')
    return await use({ port: server.port, admin: 'postgres', version })
  } finally {
    server.stop()
  }
}

/** The versions whose own psql and pg_dump are tested. */
export const TOOL_VERSIONS: readonly PostgresVersion[] = [15, 17, 18]

export function skipWithoutTools(version: PostgresVersion): string | false {
  const needs = `${postgresPrograms(version)}/psql`
  return skipWithoutApplication({ name: `PostgreSQL ${version}`, needs, command: needs, args: [] })
}

/** Runs psql, pg_dump or another program of a version as root, and returns what it has printed. */
export async function runTool(
  name: string,
  { port, admin, version = DEFAULT_POSTGRES_VERSION }: TestEndpoint,
  ...args: readonly string[]
): Promise<string> {
  const options = admin === 'root' ? `-c postgres_version=${version}` : ''
  const server = { PGHOST: HOST, PGPORT: `${port}`, PGUSER: 'root', PGOPTIONS: options }
  const { hasPassed, output } = await runApplication(
    { command: `${postgresPrograms(version)}/${name}`, args },
    server,
  )
  assert.ok(hasPassed, output)
  return output
}

let databases = 0

/** Creates an empty database and returns its name. */
export async function createDatabase(server: TestEndpoint): Promise<string> {
  const database = `app_${++databases}`
  await runOnce(server, 'postgres', `CREATE DATABASE ${database}`)
  return database
}

/** Creates a role with a database of the same name, as installation guides do. Returns that name. */
export async function createOwnedDatabase(server: TestEndpoint): Promise<string> {
  const name = `app_${++databases}`
  await runOnce(server, 'postgres', `CREATE ROLE ${name} LOGIN CREATEDB PASSWORD '${PASSWORD}'`)
  await runOnce(server, 'postgres', `CREATE DATABASE ${name} OWNER ${name}`)
  if (server.version !== undefined && server.admin === 'root')
    await runOnce(server, 'postgres', `ALTER ROLE ${name} SET postgres_version = ${server.version}`)
  return name
}

/** How the installation guide of an application creates its role and its database. */
export interface GuideSetup {
  readonly role: string
  readonly database: string
  readonly statements: readonly string[]
  /** One of its tables, whose column `id` has a sequence. */
  readonly table: string
}

export async function followGuide(
  server: TestEndpoint,
  { role, database, statements }: GuideSetup,
): Promise<void> {
  // PostgreSQL needs the locale from the operating system, which may have only C.
  const isControl = server.admin === 'postgres'
  for (const text of statements)
    await runOnce(server, 'postgres', isControl ? text.replaceAll('en_US.UTF-8', 'C.UTF-8') : text)
  // In PostgreSQL 15, an owner with NOINHERIT lacks the privileges of pg_database_owner.
  if (isControl) await runOnce(server, database, `GRANT CREATE ON SCHEMA public TO ${role}`)
}

export function databaseUrl(port: number, database: string, user = 'app'): string {
  return `postgres://${user}:${PASSWORD}@${HOST}:${port}/${database}`
}

/** Returns the first value of the result, if there is one. */
export async function runOnce(
  { port, admin }: TestEndpoint,
  database: string,
  text: string,
): Promise<string> {
  const client = await WireClient.open({ host: HOST, port }, { user: admin, database })
  const answer = await client.query(text)
  client.close()
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answer.rows[0]?.[0] ?? ''
}
