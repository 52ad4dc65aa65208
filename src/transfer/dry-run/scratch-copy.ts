/**
 * The scratch copy of a dry run: a temporary node on this machine with the schema of the target, and with the rows that
 * the input can reach. The real import runs against it, so it finds the same errors, and the target is only read.
 */
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { grouped } from '../../lib/grouped.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { alwaysQuoted, quoteLiteral } from '../../sql/functions/quotes.ts'
import type { ObjectDdl } from '../../sql/printer/ddl-objects.ts'
import { DEFAULT_NAMESPACE, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { BadInput } from '../bad-input.ts'
import { ClusterLink } from '../cluster-link.ts'
import { linesOf } from '../files/text.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import { readDefinitions } from '../tables/definitions.ts'
import { tablesAsSql } from '../tables/sql-dump.ts'
import { resultOf, runSql, textsOf } from '../tables/sql-requests.ts'
import { requestContext, statementsIn } from '../tables/statement-file.ts'
import { type TransferTableName, tableText } from '../tables/table.ts'
import { interruptedError, TransferStats, type TransferTask, unlessStopped } from '../task.ts'
import { bareName, NameMentions, neededObjects } from './needed-objects.ts'
import { randomPassword, ScratchNode } from './scratch-node.ts'

/** These bound the load on the target, and the space in the temporary directory. */
const ROWS_MAX = 1_000_000
const LENGTH_MAX = 1024 ** 3
/** The kinds of statements that act on files, other hosts, or state that a SQL export does not have. */
const NOT_COPYABLE = /storage|flush|backup|export|cluster|kill|topic|consume|subscribe|^ack$|^execute as$/

/** A statement of the input, or a text that names the table of some rows. */
export interface PlannedStatement {
  readonly position: number
  readonly text: string
  readonly kinds: readonly string[]
  /** A table that the input drops before it reads any row. */
  readonly drops?: TransferTableName
}

export interface DryRunInput {
  statements(): AsyncIterable<PlannedStatement> | Iterable<PlannedStatement>
  /** What a dry run does not check if it has to try the input on the target. */
  readonly unchecked: string
}

interface CopyPlan {
  readonly needed: readonly ObjectDdl[]
  /** The tableText() of the tables whose rows are copied. */
  readonly filled: ReadonlySet<string>
  /** The statements that create the accounts which the input names. */
  readonly accounts: readonly string[]
  readonly shards: number
}

/** Runs an import. A dry run gets a task for a scratch copy or, with a warning, its own if no copy can be made. */
export async function onScratchCopy(
  task: TransferTask,
  input: DryRunInput,
  run: (task: TransferTask) => Promise<void>,
): Promise<void> {
  if (!task.isDryRun) return run(task)
  // An unreachable cluster or a wrong password is an error, and no reason to continue without a copy.
  await resultOf(task.link, { sql: 'SELECT 1' })
  const copy = await openCopy(task, input).catch((error: Error) => {
    if (task.stop.aborted) throw interruptedError()
    const why = `it could not use a temporary copy (${error.message})`
    task.tally.warn(`The dry run is incomplete, because ${why}. It did not check ${input.unchecked}`)
    return null
  })
  if (copy === null) return run(task)
  const { node, link } = copy
  try {
    await run({ ...task, link, isDryRun: false, isScratch: true })
  } catch (error) {
    if (task.stop.aborted) throw interruptedError()
    // The outcome of a request to the copy does not matter.
    if (!node.exited.aborted && !(error instanceof UnknownOutcome)) throw error
    const { message } = (node.exited.reason ?? error) as Error
    throw new CliError(exitCodes.failed, `The dry run did not finish, because ${message}`)
  } finally {
    link.close()
    await node.close()
  }
}

async function openCopy(
  task: TransferTask,
  input: DryRunInput,
): Promise<{ node: ScratchNode; link: ClusterLink }> {
  const plan = await planCopy(task, input)
  const node = new ScratchNode(plan.shards)
  let link: ClusterLink | undefined
  try {
    const url = [await unlessStopped(node.url, task.stop)]
    // Nothing can be resumed, so the first Ctrl-C does not wait for a request.
    link = await ClusterLink.open({ url }, { ...task, abort: AbortSignal.any([task.stop, node.exited]) })
    for (const sql of plan.accounts) await resultOf(link, { sql })
    await copyTables(task, link, plan)
    return { node, link }
  } catch (error) {
    const cause = node.exited.reason ?? error
    link?.close()
    await node.close()
    throw cause
  }
}

/** Throws if a copy would not behave as the target does, or would be too large. */
async function planCopy({ link, stop }: TransferTask, input: DryRunInput): Promise<CopyPlan> {
  const all = await readDefinitions(link).catch((error: Error) => {
    const isDenied = error instanceof CliError && error.exitCode === exitCodes.forbidden
    throw isDenied ? new Error('reading the schema requires the role dba') : error
  })
  const column = async (sql: string): Promise<string[]> =>
    (await textsOf(link, sql)).map(([text]) => `${text}`)
  const [version] = await column("SELECT metric_value FROM system.stats WHERE metric_name = 'engine_level'")
  if (Number(version) !== ENGINE_LEVEL)
    throw new Error(`the cluster does not run cluster version ${ENGINE_LEVEL}, as this binary does`)
  const [groups] = await column('SELECT MAX(total_groups) FROM system.cluster')
  const storages = await column("SELECT storage_id FROM system.storages WHERE storage_id <> 'local'")
  const users = await textsOf(
    link,
    "SELECT username, role FROM system.users WHERE deleted_at IS NULL AND username <> 'root'",
  )
  const mentions = new NameMentions([...all.map(bareName), ...storages, ...users.map(([name]) => `${name}`)])
  const dropped = new Set<string>()
  const hasPublic = all.some(({ kind, name }) => kind === 'namespace' && name === PUBLIC_SCHEMA)
  try {
    for await (const { position, text, kinds, drops } of input.statements()) {
      if (stop.aborted) throw interruptedError()
      if (kinds.some((kind) => NOT_COPYABLE.test(kind)))
        throw new Error(`the statement in line ${position} acts on more than tables`)
      if (/\bstorage_id\b/i.test(text) && storages.some((name) => text.includes(name)))
        throw new Error(`the statement in line ${position} needs a storage`)
      mentions.add(text)
      if (drops === undefined) continue
      const isAlias = drops.namespace === PUBLIC_SCHEMA && !hasPublic
      dropped.add(tableText(isAlias ? { ...drops, namespace: DEFAULT_NAMESPACE } : drops))
    }
  } catch (error) {
    // The import stops at the same position, and reports it.
    if (!(error instanceof BadInput)) throw error
  }
  const needed = neededObjects(all, mentions)
  const parents = new Set(all.flatMap(({ kind, dependsOn }) => (kind === 'partition' ? dependsOn[0] : [])))
  const tables = needed.filter(({ kind, oid }) => kind === 'table' && !parents.has(oid))
  const filled = new Set(tables.map(tableText).filter((name) => !dropped.has(name)))
  let rows = 0
  for (const table of filled) {
    rows += Number((await column(`SELECT COUNT(*) FROM ${table}`))[0])
    if (rows > ROWS_MAX) throw new Error(`the tables that it needs have more than ${grouped(ROWS_MAX)} rows`)
  }
  const accounts = users
    .filter(([name]) => mentions.has(`${name}`))
    .map(
      ([name, role]) =>
        `CREATE USER ${alwaysQuoted(`${name}`)} WITH PASSWORD '${randomPassword()}' ROLE ${quoteLiteral(`${role}`)}`,
    )
  return { needed, filled, accounts, shards: Number(groups) - 1 }
}

/** Pipes a SQL export into the scratch node. A statement may fail if it has nothing to do with the input. */
async function copyTables(
  task: TransferTask,
  scratch: ClusterLink,
  { needed, filled }: CopyPlan,
): Promise<void> {
  const listener = {
    ...task.listener,
    progress: (_: string, ...rest: [number, number]) => task.listener.progress('Copying', ...rest),
  }
  const source = { ...task, listener, tally: new TransferStats() }
  const texts = tablesAsSql(source, {}, (table) => filled.has(tableText(table)))
  const names = needed.map(bareName)
  let length = 0
  for await (const batch of statementsIn(linesOf(texts))) {
    for (const statement of batch) {
      if (task.stop.aborted) throw interruptedError()
      if (statement instanceof BadInput) throw statement
      const { text, params, context } = statement
      length += params.reduce((sum, param) => sum + param.length, text.length)
      if (length > LENGTH_MAX) throw new Error('the tables that it needs have more than 1 GiB')
      const { refusal } = await runSql(
        scratch,
        { sql: text, params, ...requestContext(context) },
        'once, slowly',
      )
      if (refusal === null) continue
      const mentions = new NameMentions(names).add(text)
      if (names.some((name) => mentions.has(name))) throw new Error(refusal.message)
    }
  }
}
