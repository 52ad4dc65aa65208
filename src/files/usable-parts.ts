/**
 * The early check of an upload: which files its statement could store, judged by the parts that precede them. It
 * saves writing the others to the log, and finds their group (M16). The statement still runs, and reports its error.
 */

import { type Actor, actorOf } from '../api/actor.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type { UploadPreview, UsableParts } from '../api/files.ts'
import { isBelowMinimum } from '../api/group.ts'
import { limits } from '../protocol/limits.ts'
import { authorizeStatement, checkOwned } from '../query/authorization.ts'
import type { ExecutableStatement } from '../query/call.ts'
import {
  effectiveStatement,
  type ImpersonatedUsers,
  impersonatedName,
  lookUpImpersonated,
} from '../query/execute-as.ts'
import { checkFileTargets, withAnyFiles } from '../query/file-placeholders.ts'
import type { QueryHost } from '../query/host.ts'
import { withGrants } from '../query/privileges/holders.ts'
import { mayWrite } from '../query/privileges/object-access.ts'
import { WritePlans } from '../query/write/write-plans.ts'
import { DIALECTS, type Dialect, requestEnvironment } from '../sql/environment.ts'
import { asSqlFailure } from '../sql/errors/cost-limit.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { foldName } from '../sql/names/name-match.ts'
import { parse } from '../sql/parser/parse.ts'
import type { StatementSyntax } from '../sql/parser/syntax.ts'
import { walkSyntax } from '../sql/parser/walk.ts'
import { type Definitions, liveColumns, type TableDefinition } from '../sql/schema/definition.ts'
import { databaseOf, schemaName } from '../sql/schema/namespace-names.ts'
import { lookUpRelation } from '../sql/schema/resolver.ts'

/** If the statement could mean more tables than this, it is not checked against each of them. */
const CHECKED_TABLES = 4

/** The syntax that can name a table, a type or a sequence. */
const NAMING: ReadonlySet<unknown> = new Set([
  'table',
  'vector search',
  'function',
  'call',
  'cast',
  'insert',
  'update',
  'delete',
])

/** The statement as one dialect reads it. */
interface Reading {
  readonly dialect: Dialect
  readonly parsed: ExecutableStatement
  /** The values of all its parameters have arrived. */
  readonly hasValues: boolean
}

/** See FileService.usableParts(). This node may lag, so a refusal counts only after a read barrier. */
export function findUsableParts(
  host: QueryHost,
  preview: UploadPreview,
  options: ExecuteOptions,
  answer: (usable: UsableParts) => void,
): void {
  const done = (parts: UsableParts['parts'], home = host.group.id): void =>
    answer({ parts, group: host.hosts.hasShards ? home : undefined })
  const readings = readingsOf(preview)
  const names = readings.map(({ parsed }) => impersonatedName(parsed)).filter((name) => name !== '')
  const check = (then: typeof done): void => {
    const account = actorOf(options.principal)
    if (account === null) return then([])
    const { definitions } = host.group.state.tables
    const caller = withGrants(account, definitions)
    lookUpImpersonated(host, names, caller, options, (users, error) => {
      if (error !== null) return then(error.kind === 'sql' ? [] : null)
      if (preview.text === undefined)
        return then(definitions.tables.some((table) => takesFiles(table, caller, definitions)) ? null : [])
      for (const reading of readings) {
        const home = likelyHome(host, preview, reading, caller, users)
        if (home !== null) return then(reading.parsed.fileTargets?.map(({ part }) => part) ?? [], home)
      }
      then([])
    })
  }
  const checkAfterBarrier = (): void =>
    host.group.readBarrier(options, (error) => (error === null ? check(done) : done(null)))
  if (isBelowMinimum(host.group)) return checkAfterBarrier()
  check((parts, home) => (parts?.length === 0 ? checkAfterBarrier() : done(parts, home)))
}

function readingsOf({ text, dialect: given, parameters }: UploadPreview): Reading[] {
  if (text === undefined) return []
  return (given === undefined ? DIALECTS : [given]).flatMap(
    (dialect) =>
      unlessRefused(() => {
        const [only, second] = parse(text, dialect)
        if (only === undefined || second !== undefined) return null
        if (only.parameters > (parameters?.length ?? limits.sqlParameters)) return null
        const hasValues = parameters !== undefined || only.parameters === 0
        return { dialect, hasValues, parsed: withAnyFiles({ ...only, values: parameters ?? [] }) }
      }) ?? [],
  )
}

function takesFiles(table: TableDefinition, caller: Actor, definitions: Definitions): boolean {
  return liveColumns(table).some(({ type }) => type.kind === 'file') && mayWrite(caller, definitions, table)
}

/**
 * Null if the statement is certain to fail. The namespace and the database may follow the files, so each table of the
 * statement's name may still be meant. The one that is meant if they do not follow comes first.
 */
function likelyHome(
  host: QueryHost,
  preview: UploadPreview,
  { dialect, parsed: given, hasValues }: Reading,
  caller: Actor,
  users: ImpersonatedUsers,
): number | null {
  const {
    tables: { definitions },
    engineLevel,
  } = host.group.state
  const { fileTargets = [], values } = given
  const name = fileTargets[0]?.table
  const effective = unlessRefused(() => effectiveStatement(given, caller, users, ''))
  if (name === undefined || effective === null) return null
  const { parsed, actor, note } = effective
  const folded = foldName(name.name)
  const resolutions = definitions.tables.flatMap((table) => {
    if (foldName(table.name) !== folded || !takesFiles(table, actor, definitions)) return []
    const own = dialect === 'classic' ? table.namespace : schemaName(definitions, table.namespace)
    const { namespace = own, database = databaseOf(table.namespace) } = preview
    const environment = requestEnvironment({ dialect, database }, namespace, engineLevel)
    const resolution = { definitions, namespace, environment }
    return unlessRefused(() => lookUpRelation(resolution, name)) === table ? [{ ...resolution, table }] : []
  })
  const { namespace = 'default', database } = preview
  const environment = requestEnvironment({ dialect, database }, namespace, engineLevel)
  const likeliest = unlessRefused(() => lookUpRelation({ definitions, namespace, environment }, name))
  resolutions.sort((a, b) => Number(b.table === likeliest) - Number(a.table === likeliest))
  // A qualified target leaves open which namespace the statement's other tables, types and sequences are in.
  const isComplete =
    preview.namespace !== undefined || name.namespace === '' || !mayNameOthers(parsed.statement)
  const found = resolutions.find(
    (resolution) =>
      resolutions.length > CHECKED_TABLES ||
      unlessRefused(() => {
        checkFileTargets(fileTargets, resolution)
        if (!isComplete) return true
        if (note !== null) checkOwned(parsed.statement, resolution)
        authorizeStatement(actor, parsed.statement, resolution)
        if (hasValues) new WritePlans(host).get({ ...resolution, actor, parsed, parameters: values })
        return true
      }),
  )
  return found === undefined ? null : host.hosts.idOfTable(found.table, actor.owner)
}

function mayNameOthers(statement: StatementSyntax): boolean {
  let isFound = false
  walkSyntax(statement, null, (node) => {
    isFound ||= node !== statement && NAMING.has(node.kind)
    return null
  })
  return isFound
}

/** Returns null if `run` fails with a SQL error. */
function unlessRefused<T>(run: () => T): T | null {
  try {
    return run()
  } catch (error) {
    if (asSqlFailure(error) instanceof SqlFailure) return null
    throw error
  }
}
