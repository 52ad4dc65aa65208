/** The list of tables that the account may see, for the sidebar and for completion. */
import { runSql } from '../../cluster/sql.ts'
import { quoted } from '../../text/statements.ts'
import type { Loaded } from '../../ui/hooks.ts'
import { Button, Card, Shown, Text } from '../../ui/parts.tsx'
import type { CompletionCatalog } from './code-mirror.ts'

const COLUMNS = `SELECT table_schema, table_name, column_name FROM information_schema.columns
  ORDER BY table_schema, table_name, ordinal_position`
const BUILT_IN = ['system', 'information_schema']

export async function loadCatalog(signal: AbortSignal): Promise<CompletionCatalog> {
  const catalog = new Map<string, Map<string, string[]>>()
  const { results } = await runSql(COLUMNS, signal)
  for (const [namespace, table, column] of (results[0]?.rows ?? []) as [string, string, string][]) {
    const tables = catalog.get(namespace) ?? new Map<string, string[]>()
    catalog.set(namespace, tables.set(table, [...(tables.get(table) ?? []), column]))
  }
  return catalog
}

export function Tables({
  catalog,
  onChoose,
}: {
  catalog: Loaded<CompletionCatalog>
  onChoose: (statement: string) => void
}) {
  const isBuiltIn = (namespace: string): boolean => BUILT_IN.includes(namespace)
  const tree = (found: CompletionCatalog) =>
    [...found]
      .sort(([a], [b]) => Number(isBuiltIn(a)) - Number(isBuiltIn(b)))
      .map(([namespace, tables]) => (
        <details key={namespace} open={!isBuiltIn(namespace)}>
          <summary>
            <Text of={namespace} />
          </summary>
          {[...tables.keys()].map((table) => (
            <Button
              key={table}
              kind="quiet"
              onClick={() => onChoose(`SELECT * FROM ${quoted(namespace)}.${quoted(table)};`)}
            >
              <Text of={table} />
            </Button>
          ))}
        </details>
      ))
  return (
    <Card title="Tables">
      <div class="tables">
        <Shown of={catalog}>{tree}</Shown>
      </div>
    </Card>
  )
}
