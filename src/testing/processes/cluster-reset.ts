/** Reset of a test cluster with the product's own commands, and the comparison with a new cluster that verifies it. */
import assert from 'node:assert/strict'
import { type Reply, replyText } from '../../client/reply.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { askSql, runSql } from '../clients/sql-request.ts'
import type { TestCluster } from './cluster.ts'
import type { NodeProcess } from './node-process.ts'
import { until } from './wait.ts'

const POSTGRES = { dialect: 'postgres' } as const
/** Users are purged, and the files of dropped tables removed, in the background. */
const BACKGROUND_MS = 10_000
const BACKGROUND_WORK = `SELECT username FROM system.users WHERE deleted_at IS NOT NULL UNION ALL
  SELECT job_id FROM system.jobs WHERE status NOT IN ('completed', 'failed', 'cancelled', 'skipped')`
/**
 * `system.definitions` has every schema object, role, grant and comment. Default privileges keep an
 * empty row there after their last grantee is dropped.
 */
const CATALOG = `SELECT object_type, namespace_id, object_name, statements FROM system.definitions
    WHERE object_type <> 'default privileges' OR statements::text <> '[]';
  SELECT name, options, table_count FROM system.namespaces;
  SELECT username, role, email, updated_at, failed_login_attempts FROM system.users;
  SELECT * FROM pg_namespace;
  SELECT * FROM pg_database;
  SELECT * FROM pg_db_role_setting;
  SELECT * FROM system.storages;
  SELECT name FROM system.topics;
  SELECT topic_id FROM system.topic_offsets;
  SELECT cache_key FROM system.manifest`
const NODE_RESETS = [
  ['CLIENT', 'UNPAUSE'],
  ['CLIENT', 'KILL', 'SKIPME', 'yes'],
  ['SCRIPT', 'FLUSH'],
  ['SLOWLOG', 'RESET'],
  ['ACL', 'LOG', 'RESET'],
] as const

/** What clients can see of a cluster, apart from its history. */
export interface ClusterContents {
  readonly catalog: readonly unknown[]
  readonly nodes: readonly NodeContents[]
}

interface NodeContents {
  readonly pid: number
  readonly settings: Readonly<Record<string, string>>
  readonly state: unknown
}

export async function contentsOf(cluster: TestCluster): Promise<ClusterContents> {
  const { results } = await until('the catalog', async (saw) => {
    const reply = await askSql(cluster.node(0), CATALOG, POSTGRES)
    saw(reply.error)
    return reply.status === 200 && reply
  })
  await cluster.settled()
  return {
    catalog: results.map(({ rows }) => rows),
    nodes: await Promise.all(cluster.nodes.map(contentsOfNode)),
  }
}

/** Removes what tests have created. Throws unless the cluster then has the contents `whenNew`. */
export async function resetCluster(cluster: TestCluster, whenNew: ClusterContents): Promise<void> {
  for (const [at, { pid, settings }] of whenNew.nodes.entries()) {
    const node = cluster.node(at)
    assert.ok(node.pid === pid, `${node.name} was stopped`)
    await resetNode(node, settings)
  }
  const first = cluster.node(0)
  await first.command('FLUSHALL')
  await first.command('FUNCTION', 'FLUSH')
  await dropSqlObjects(first)
  await until(
    'the end of background work',
    async () => (await namesOf(first, BACKGROUND_WORK)).length === 0,
    BACKGROUND_MS,
  )
  assert.deepEqual(await contentsOf(cluster), whenNew)
}

async function contentsOfNode(node: NodeProcess): Promise<NodeContents> {
  const { bootId, confState, keyspace, libraryTotals } = await node.status()
  const users = await node.command('ACL', 'LIST')
  const live = await namesOf(node, 'SELECT live_id FROM system.live')
  const state = { bootId, confState, keyspace, libraryTotals, users, live }
  return { pid: node.pid, settings: settingsIn(await node.command('CONFIG', 'GET', '*')), state }
}

/** Closes all connections, which ends their transactions, locks and subscriptions, and restores the settings. */
function resetNode(node: NodeProcess, settings: NodeContents['settings']): Promise<void> {
  return node.withConnection(async (connection) => {
    for (const [name, ...args] of NODE_RESETS) await connection.command(name, ...args)
    const current = settingsIn(await connection.command('CONFIG', 'GET', '*'))
    for (const [name, value] of Object.entries(settings))
      if (current[name] !== value) await connection.command('CONFIG', 'SET', name, value)
  })
}

async function dropSqlObjects(node: NodeProcess): Promise<void> {
  const forEach = async (query: string, statement: (name: string) => string): Promise<void> => {
    for (const name of await namesOf(node, query)) await runSql(node, statement(quoteName(name)), POSTGRES)
  }
  const roles = 'SELECT rolname FROM pg_roles WHERE oid >= 16384'
  await forEach(
    "SELECT datname FROM pg_database WHERE datname <> 'kvorum'",
    (name) => `DROP DATABASE ${name} WITH (FORCE)`,
  )
  await forEach(
    "SELECT name FROM system.namespaces WHERE name <> 'default'",
    (name) => `DROP SCHEMA ${name} CASCADE`,
  )
  // This empties the default namespace, which always exists. A topic is dropped with its namespace.
  await runSql(node, 'DROP SCHEMA IF EXISTS public CASCADE; CREATE SCHEMA public', POSTGRES)
  // In `classic`, this removes the alias of the default namespace.
  await runSql(node, 'DROP NAMESPACE IF EXISTS public')
  await forEach(roles, (name) => `DROP OWNED BY ${name} CASCADE`)
  await forEach(
    "SELECT username FROM system.users WHERE username <> 'root'",
    (name) => `DROP USER ${name} PURGE`,
  )
  await forEach(roles, (name) => `DROP ROLE ${name}`)
  await forEach(
    "SELECT storage_id FROM system.storages WHERE storage_id <> 'local'",
    (name) => `DROP STORAGE ${name}`,
  )
}

async function namesOf(node: NodeProcess, query: string): Promise<string[]> {
  const { rows = [] } = await runSql(node, query, POSTGRES)
  return rows.map(([name]) => String(name))
}

function settingsIn(reply: Reply): Record<string, string> {
  assert.ok(reply.kind === 'map')
  return Object.fromEntries(reply.pairs.map((pair) => pair.map(replyText)))
}
