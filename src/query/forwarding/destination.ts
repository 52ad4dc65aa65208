/**
 * The choice of a node for SQL (M26), from the names in its syntax. It need not be exact: any node can run what needs
 * no shard, and a statement that finds its shard absent has done nothing and is forwarded then.
 */

import { actorOf } from '../../api/actor.ts'
import type { Principal } from '../../api/execute.ts'
import type { StatementError } from '../../api/sql.ts'
import { foldName } from '../../sql/names/name-match.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import { walkSyntax } from '../../sql/parser/walk.ts'
import { type Definitions, isOwned } from '../../sql/schema/definition.ts'
import { effectiveSyntax, hasUncountedWrites } from '../effect.ts'
import { impersonatedName } from '../execute-as.ts'
import type { QueryHost } from '../host.ts'
import { cached } from '../runtime/cached.ts'

/**
 * M26: where a statement runs if its node lacks the owner's shard.
 * - anywhere: on that node. A change that turns out to need the shard, as through a function, is forwarded then.
 * - by names: with the shard, if it names a sharded table or stored code, or turns out to need one.
 * - shard: with the shard, because its names do not tell.
 * - own node: it is about the node that received it, so the rest of its request is forwarded without it.
 */
export type StatementPlacement = 'anywhere' | 'by names' | 'shard' | 'own node'

export interface DestinationDeps {
  readonly host: QueryHost
  /** The statement's row in the statement table. */
  readonly specOf: (statement: StatementSyntax) => {
    readonly placement: StatementPlacement
    readonly changes: string
  }
}

const SYSTEM_NAMESPACES = ['system', 'pg_catalog', 'information_schema']

/** All are folded. */
interface SyntaxNames {
  readonly relations: Set<string>
  readonly functions: Set<string>
  hasSystemTable: boolean
}

const namesIn = cached((statement: StatementSyntax): SyntaxNames => {
  const names: SyntaxNames = { relations: new Set(), functions: new Set(), hasSystemTable: false }
  walkSyntax(statement, null, (node) => {
    const { table, name } = node as { readonly table?: QualifiedName; readonly name?: unknown }
    if (node.kind === 'call' && typeof name === 'string') names.functions.add(foldName(name))
    if (typeof table?.name !== 'string') return null
    if (SYSTEM_NAMESPACES.includes(foldName(table.namespace))) names.hasSystemTable = true
    else names.relations.add(foldName(table.name))
    return null
  })
  return names
})

/** The sharded tables, and the stored code that may use them. */
const shardNamesOf = cached((definitions: Definitions): ReadonlySet<string> => {
  const tables = definitions.tables.filter((table) => isOwned(table) || table.triggers !== undefined)
  const code = definitions.objects.filter(({ kind }) => kind === 'view' || kind === 'routine')
  return new Set([...tables, ...code].map(({ name }) => foldName(name)))
})

function canUseShard({ specOf }: DestinationDeps, { statement }: ParsedStatement): boolean {
  const { placement, changes } = specOf(statement)
  if (placement === 'anywhere') return changes !== 'nothing'
  if (statement.kind !== 'select') return placement !== 'own node'
  const { relations, hasSystemTable } = namesIn(statement)
  return relations.size > 0 || !hasSystemTable
}

export function seemsToUseShard({ host, specOf }: DestinationDeps, { statement }: ParsedStatement): boolean {
  const { placement } = specOf(statement)
  if (placement !== 'by names') return placement === 'shard'
  const sharded = shardNamesOf(host.hosts.tables.definitions)
  const { relations, functions } = namesIn(statement)
  for (const name of relations) if (sharded.has(name)) return true
  for (const name of functions) if (sharded.has(name)) return true
  return false
}

/** The shard of the statement's owner, or of the caller without a statement. Null if it takes new work on this node. */
export function remoteShardOf(
  { hosts, shardMap }: QueryHost,
  principal: Principal,
  parsed?: ParsedStatement,
): number | null {
  const shard = hosts.idOfOwner((parsed && impersonatedName(parsed)) || (actorOf(principal)?.owner ?? ''))
  return shardMap.localState(shard) === 'serving' ? null : shard
}

/** The shard that takes the whole request. If it is null, the request runs here and may forward single steps. */
export function destinationOf(
  deps: DestinationDeps,
  principal: Principal,
  statements: readonly ParsedStatement[],
): number | null {
  const isSingle = statements.length === 1
  const shard = remoteShardOf(deps.host, principal, isSingle ? statements[0] : undefined)
  if (shard === null) return null
  const isDivisible = !isOneTransaction(statements)
  let isNeeded = false
  for (const parsed of statements) {
    if (seemsToUseShard(deps, parsed)) isNeeded ||= isSingle || parsed.statement.kind !== 'execute as'
    else if (isDivisible && concernsNode(deps, parsed)) return null
  }
  return isNeeded ? shard : null
}

/** The shard to try after this node has found itself unable to run a request or step; null if none. */
export function fallbackOf(
  deps: DestinationDeps,
  principal: Principal,
  statements: readonly ParsedStatement[],
): number | null {
  const isMovable =
    statements.some((one) => canUseShard(deps, one)) &&
    (isOneTransaction(statements) ||
      statements.every((one) => canUseShard(deps, one) || !concernsNode(deps, one)))
  return isMovable ? remoteShardOf(deps.host, principal, statements[0]) : null
}

/** Such a request is a single step, so no part of it can stay on this node. */
export function isOneTransaction(statements: readonly ParsedStatement[]): boolean {
  return (
    statements[0]?.statement.kind === 'begin' &&
    statements.findIndex(({ statement }) => statement.kind === 'commit' || statement.kind === 'rollback') ===
      statements.length - 1
  )
}

function concernsNode({ specOf }: DestinationDeps, { statement }: ParsedStatement): boolean {
  if (statement.kind === 'select') return namesIn(statement).hasSystemTable
  return specOf(statement).placement === 'own node'
}

/** Errs toward false. `isRepeatable` is that of SessionState, under which the target lets no routine write. */
export function onlyReads(host: QueryHost, parsed: ParsedStatement, isRepeatable: boolean): boolean {
  const { kind } = effectiveSyntax(parsed)
  if (kind !== 'select') return isRepeatable || kind === 'show export'
  const { relations, functions } = namesIn(parsed.statement)
  if (hasUncountedWrites(parsed) || functions.has('pg_notify') || functions.has('setval')) return false
  if (isRepeatable) return true
  // This node may not know the newest routines and views yet, so an unknown name proves nothing.
  const { tables, objects } = host.hosts.tables.definitions
  const has = (all: readonly { readonly name: string }[], name: string): boolean =>
    all.some((one) => foldName(one.name) === name)
  return functions.size === 0 && [...relations].every((name) => has(tables, name) && !has(objects, name))
}

/** Whether the node or its replica is the problem, so that another node may succeed. */
export function isUnavailable(error: StatementError | null): boolean {
  return error?.kind === 'cluster' && (error.code === 'NOT_READY' || error.code === 'SHUTTING_DOWN')
}
