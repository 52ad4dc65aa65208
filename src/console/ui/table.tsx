/** A table with titled columns. On a narrow screen each row becomes a block. Long tables are shown in steps. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { count } from '../text/format.ts'
import { Button } from './parts.tsx'

const ROWS_AT_ONCE = 200

export interface TableColumn<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** `wide` takes the remaining width; `prose` wraps; `actions` has no visible title. */
  readonly kind?: 'number' | 'code' | 'wide' | 'prose' | 'actions'
  readonly note?: string
}

interface TableProps<Row> {
  readonly label: string
  readonly columns: readonly TableColumn<Row>[]
  readonly rows: readonly Row[]
  /** Needed if rows can come and go while one of their buttons has the focus, or are highlighted on change. */
  readonly keyOf?: (row: Row) => string
  /** Stays a grid at any width, with its own scrolling. */
  readonly isGrid?: boolean
}

export function Table<Row>({ label, columns, rows, keyOf, isGrid = false }: TableProps<Row>) {
  const [limit, setLimit] = useState(ROWS_AT_ONCE)
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
    <section class={isGrid ? 'table grid' : 'table stacks'} aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map(({ title, kind, note }) => (
              <th scope="col" class={kind}>
                <span>{title}</span> {note && <small>{note}</small>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map((row) => (
            <tr key={keyOf?.(row)}>
              {columns.map(({ title, kind, cell }) => (
                <td class={kind} data-title={title}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && (
        <footer>
          {count(limit)} of {count(rows.length)} shown
          <Button onClick={() => setLimit(limit + ROWS_AT_ONCE)}>Show more</Button>
        </footer>
      )}
    </section>
  )
}
