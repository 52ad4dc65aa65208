/** The grid of a table's rows. Its cells are a single tab stop, and the arrow keys move among them. */
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { isNumberType, type Relation, type RelationColumn, shortType } from '../../model/catalog.ts'
import type { RowQuery } from '../../model/row-query.ts'
import { PREVIEW_CHARACTERS, type SeenRow } from '../../model/rows.ts'
import { displayText } from '../../text/bytes.ts'
import { CellView } from '../../ui/cell.tsx'
import { Icon } from '../../ui/icon.tsx'
import { Text } from '../../ui/parts.tsx'
import { linkedRowsHref } from './address.ts'

const MOVES: Readonly<Record<string, readonly [rows: number, columns: number]>> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
}

interface GridProps {
  readonly database: string
  readonly relation: Relation
  readonly query: RowQuery
  readonly rows: readonly SeenRow[]
  /** null if rows cannot be selected. */
  readonly selected: readonly SeenRow[] | null
  readonly onSelect: (rows: readonly SeenRow[]) => void
  readonly onSort: (column: string) => void
  /** Opens one cell, or the whole row if `column` is null. */
  readonly onOpen: (row: SeenRow, column: number | null, cell: DOMRect) => void
}

export function Grid(props: GridProps) {
  const { database, relation, query, rows, selected, onSelect, onSort } = props
  const body = useRef<HTMLTableSectionElement>(null)
  // A page can have 50,000 cells, which must not be rendered again for each selected row or typed letter.
  const cells = useMemo(
    () => rows.map((row) => <Cells database={database} relation={relation} row={row} />),
    [rows, relation],
  )
  useLayoutEffect(() => {
    if (!body.current?.querySelector('td[tabindex="0"]'))
      body.current?.querySelector('td')?.setAttribute('tabindex', '0')
  })
  const isAll = rows.length > 0 && selected?.length === rows.length
  const first = (query.page - 1) * query.size + 1
  return (
    <table aria-label="Rows">
      <thead>
        <tr>
          <th scope="col" class="handle">
            {selected && (
              <input
                type="checkbox"
                aria-label="Select all rows on this page"
                checked={isAll}
                indeterminate={!isAll && selected.length > 0}
                onInput={() => onSelect(isAll ? [] : rows)}
              />
            )}
            <span class="unseen">Row</span>
          </th>
          {relation.columns.map((column) => (
            <Heading key={column.name} relation={relation} column={column} query={query} onSort={onSort} />
          ))}
          <td class="filler" />
        </tr>
      </thead>
      <tbody ref={body} {...handlersOf(props)}>
        {rows.map((row, at) => (
          <tr class={selected?.includes(row) ? 'selected' : undefined}>
            <td class="handle" tabIndex={-1}>
              {selected && (
                <input
                  type="checkbox"
                  tabIndex={-1}
                  aria-label={`Select row ${first + at}`}
                  checked={selected.includes(row)}
                  onInput={() => onSelect(toggled(selected, row))}
                />
              )}
              <button
                type="button"
                class="quiet"
                tabIndex={-1}
                title="Open row"
                aria-label={`Open row ${first + at}`}
              >
                <Icon name="open" />
              </button>
            </td>
            {cells[at]}
            <td class="filler" />
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function toggled(selected: readonly SeenRow[], row: SeenRow): SeenRow[] {
  return selected.includes(row) ? selected.filter((one) => one !== row) : [...selected, row]
}

/** The handlers of all cells. The first cell of a row is its handle. */
function handlersOf({ rows, selected, onSelect, onOpen }: GridProps) {
  const locate = ({ target }: Event) => {
    const cell = (target as Element).closest<HTMLTableCellElement>('td:not(.filler)')
    const line = cell?.parentElement as HTMLTableRowElement | undefined
    const row = line && rows[line.sectionRowIndex]
    if (!cell || !line || !row) return null
    const open = (): void =>
      onOpen(row, cell.cellIndex === 0 ? null : cell.cellIndex - 1, cell.getBoundingClientRect())
    return { cell, line, row, open }
  }
  return {
    onFocusIn(event: FocusEvent): void {
      const cell = locate(event)?.cell
      if (cell === undefined) return
      cell.closest('tbody')?.querySelector('td[tabindex="0"]')?.setAttribute('tabindex', '-1')
      cell.tabIndex = 0
    },
    onClick(event: MouseEvent): void {
      if ((event.target as Element).closest('button')) locate(event)?.open()
    },
    onDblClick(event: MouseEvent): void {
      if (!(event.target as Element).closest('a, button, input')) locate(event)?.open()
    },
    onKeyDown(event: KeyboardEvent): void {
      const found = locate(event)
      if (found === null || event.altKey || event.ctrlKey || event.metaKey) return
      const { cell, line, row, open } = found
      const [down, right] = MOVES[event.key] ?? []
      if (down !== undefined && right !== undefined) {
        const lines = (line.parentElement as HTMLTableSectionElement).rows
        lines[line.sectionRowIndex + down]?.cells[cell.cellIndex + right]?.focus()
      } else if (event.target !== cell) return
      else if (event.key === 'Enter') open()
      else if (event.key === ' ' && selected) onSelect(toggled(selected, row))
      else return
      event.preventDefault()
    },
  }
}

function Heading({
  relation,
  column: { name, type, comment },
  query: { sort, isDescending },
  onSort,
}: Pick<GridProps, 'relation' | 'query' | 'onSort'> & { column: RelationColumn }) {
  const order = sort !== name ? undefined : isDescending ? 'descending' : 'ascending'
  return (
    <th scope="col" class={isNumberType(type) ? 'number' : undefined} aria-sort={order}>
      <button
        type="button"
        title={comment === null ? undefined : displayText(comment)}
        onClick={() => onSort(name)}
      >
        {relation.key.includes(name) && <Icon name="key" />}
        <Text of={name} /> <small>{displayText(shortType(type))}</small>
        {order && <Icon name={isDescending ? 'down' : 'up'} />}
      </button>
    </th>
  )
}

function Cells({ database, relation, row }: { database: string; relation: Relation; row: SeenRow }) {
  return relation.columns.map(({ name, type }, at) => {
    const link = relation.references.find(({ columns }) => columns.includes(name))
    const href = link && linkedRowsHref(database, relation, row, link)
    const title = link && `Open the referenced row in ${displayText(link.table)}`
    return (
      <td class={isNumberType(type) ? 'number' : undefined} tabIndex={-1}>
        <span>
          <CellView
            text={row.cells[at]?.replaceAll('\n', '↵') ?? null}
            type={type}
            max={PREVIEW_CHARACTERS}
          />
        </span>
        {href && (
          <a href={href} tabIndex={-1} title={title} aria-label={title}>
            <Icon name="follow" />
          </a>
        )}
      </td>
    )
  })
}
