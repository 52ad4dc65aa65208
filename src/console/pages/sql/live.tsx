/** The live query view: the most recently changed rows, newest first, kept current by the node's stream. */
import { useState } from 'preact/hooks'
import { queryOf } from '../../../client/link/bytes.ts'
import { hasCode } from '../../../client/link/error.ts'
import { type ColumnJson, columnsOf } from '../../../client/sql/cells.ts'
import { contextOf } from '../../../client/sql/options.ts'
import { follow } from '../../cluster/api.ts'
import { counted } from '../../text/format.ts'
import { useTask } from '../../ui/hooks.ts'
import { Card, Empty, Loading, Problem } from '../../ui/parts.tsx'
import { Table } from '../../ui/table.tsx'
import { gridOf } from './results.tsx'
import type { SqlContext } from './tables.tsx'

const KEPT_ROWS = 200
const DRAW_MS = 200

type Row = Readonly<Record<string, unknown>>
type Schema = readonly (ColumnJson & { readonly flags?: readonly string[] })[]

interface Message {
  readonly schema?: Schema
  readonly change_type?: 'insert' | 'update' | 'delete'
  readonly rows?: readonly Row[]
  readonly old_values?: readonly Row[]
}

class Copy {
  schema: Schema = []
  changes = 0
  /** By primary key, in the order of their last change. */
  readonly rows = new Map<string, Row>()

  take({ schema, change_type: type, rows = [], old_values: olds = [] }: Message): void {
    this.schema = schema ?? this.schema
    // Each connection starts with a fresh snapshot of the rows.
    if (schema !== undefined && type === undefined) this.rows.clear()
    if (type !== undefined) this.changes += Math.max(rows.length, olds.length)
    for (const row of type === 'delete' ? olds : rows) {
      const key = this.#keyOf(row)
      this.rows.delete(key)
      if (type !== 'delete') this.rows.set(key, row)
      if (this.rows.size > KEPT_ROWS) this.rows.delete(this.rows.keys().next().value as string)
    }
  }

  #keyOf(row: Row): string {
    const key = this.schema.filter(({ flags }) => flags?.includes('pk')).map(({ name }) => row[name])
    return JSON.stringify(key.length > 0 ? key : String(row._row_id ?? row._seq))
  }
}

export function Live({ sql, context }: { sql: string; context: SqlContext }) {
  const [copy] = useState(() => new Copy())
  const [, draw] = useState({})
  const [error, setError] = useState<unknown>(null)
  const [restarts, setRestarts] = useState(0)
  useTask(`${restarts}`, async (signal) => {
    let isDue = false
    try {
      for await (const message of follow<Message>(
        () => `/v1/live?${queryOf({ sql, ...contextOf(context), last_rows: KEPT_ROWS })}`,
        signal,
      )) {
        copy.take(message)
        if (isDue) continue
        isDue = true
        setTimeout(() => {
          isDue = false
          draw({})
        }, DRAW_MS)
      }
    } catch (thrown) {
      // The table was altered or truncated: its rows are read again.
      if (hasCode(thrown, 'COMPACTED')) setRestarts(restarts + 1)
      else setError(thrown)
    }
  })
  if (error !== null) return <Problem error={error} isRead />
  if (copy.schema.length === 0) return <Loading />
  const rows = [...copy.rows.values()].reverse()
  const columns = gridOf(columnsOf(copy.schema), (row: Row, name) => row[name])
  const title =
    rows.length < KEPT_ROWS ? counted(rows.length, 'row') : `The ${KEPT_ROWS} most recently changed rows`
  return (
    <Card title={title} aside={<small class="dot good">Live · {counted(copy.changes, 'change')}</small>}>
      <div class="live">
        <Table label="Live rows" columns={columns} rows={rows} keyOf={(row) => JSON.stringify(row)} isGrid />
      </div>
      {rows.length === 0 && <Empty title="No rows yet">Rows appear here as they are written.</Empty>}
    </Card>
  )
}
