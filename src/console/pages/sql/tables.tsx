/** The tables that the account may see, for the sidebar and for completion, under their names in the dialect. */
import { type ConsoleDialect, runSql, textRunner } from '../../cluster/sql.ts'
import { locateNamespace, MAIN_DATABASE, readDatabases, readHomeDatabase } from '../../model/catalog.ts'
import { quoted } from '../../text/statements.ts'
import type { Loaded } from '../../ui/hooks.ts'
import { Icon } from '../../ui/icon.tsx'
import { Button, Card, Shown, Text } from '../../ui/parts.tsx'
import { tableHref } from '../tables/address.ts'
import type { CompletionCatalog } from './code-mirror.ts'

const COLUMNS = `SELECT table_schema, table_name, column_name FROM information_schema.columns
  ORDER BY table_schema, table_name, ordinal_position`
const BUILT_IN = ['system', 'information_schema']

export interface SqlContext {
  readonly dialect: ConsoleDialect
  readonly database: string | undefined
}

interface ClusterTables {
  readonly databases: readonly string[]
  /** The database to start in. */
  readonly home: string
  /** By their names in `classic`, which sees the namespaces of all databases. */
  readonly namespaces: CompletionCatalog
}

export async function loadCatalog(signal: AbortSignal): Promise<ClusterTables> {
  const namespaces = new Map<string, Map<string, string[]>>()
  const [{ rows }, databases, home] = await Promise.all([
    runSql(COLUMNS, { signal }),
    // A cluster that is being upgraded may not have `postgres` yet.
    readDatabases(textRunner(MAIN_DATABASE, signal)).catch(() => []),
    readHomeDatabase(textRunner(MAIN_DATABASE, signal)).catch(() => MAIN_DATABASE),
  ])
  for (const [namespace, table, column] of rows as [string, string, string][]) {
    const tables = namespaces.get(namespace) ?? new Map<string, string[]>()
    namespaces.set(namespace, tables.set(table, [...(tables.get(table) ?? []), column]))
  }
  return { databases, home, namespaces }
}

/** The built-in namespaces come last. */
function namespacesIn(
  { databases, namespaces }: ClusterTables,
  { dialect, database = MAIN_DATABASE }: SqlContext,
) {
  return [...namespaces]
    .map(([namespace, tables]) => {
      const home = locateNamespace(namespace, databases, namespaces.has('public'))
      const name = dialect === 'classic' ? namespace : home.schema
      return { name, home, tables, isBuiltIn: BUILT_IN.includes(namespace) }
    })
    .filter(({ home, isBuiltIn }) => dialect === 'classic' || isBuiltIn || home.database === database)
    .sort((a, b) => Number(a.isBuiltIn) - Number(b.isBuiltIn))
}

export function completionsOf(catalog: ClusterTables, context: SqlContext): CompletionCatalog {
  const all = namespacesIn(catalog, context)
  // `classic` accepts `public` for `default` too.
  const aliased = all.filter(({ name, home }) => name === 'default' && home.schema === 'public')
  return new Map([
    ...all.map(({ name, tables }) => [name, tables] as const),
    ...aliased.map(({ home, tables }) => [home.schema, tables] as const),
  ])
}

interface ListProps {
  readonly catalog: Loaded<ClusterTables>
  readonly context: SqlContext
  readonly onChoose: (statement: string) => void
}

export function TableList({ catalog, context, onChoose }: ListProps) {
  const tree = (found: ClusterTables) =>
    namespacesIn(found, context).map(({ name, home, tables, isBuiltIn }) => (
      <details key={name} open={!isBuiltIn}>
        <summary>
          <Icon name="next" />
          <Text of={name} />
        </summary>
        {[...tables.keys()].map((table) => (
          <div key={table}>
            <a {...(isBuiltIn ? {} : { href: tableHref(home.database, { schema: home.schema, table }) })}>
              <Text of={table} />
            </a>
            <Button
              kind="quiet"
              label={`SELECT from ${table}`}
              onClick={() => onChoose(`SELECT * FROM ${quoted(name)}.${quoted(table)} LIMIT 100;`)}
            >
              SELECT
            </Button>
          </div>
        ))}
      </details>
    ))
  return (
    <Card title="Tables">
      <div class="found tables">
        <Shown of={catalog}>{tree}</Shown>
      </div>
    </Card>
  )
}
