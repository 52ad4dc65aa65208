/** Statement results: rows as a grid, a plan as a tree, and anything else as its message. */

import { useState } from 'preact/hooks'
import type { Column } from '../../../client/web.ts'
import { type Json, writeJson } from '../../../lib/exact-json.ts'
import type { ConsoleSqlResponse, ConsoleSqlResult } from '../../cluster/sql.ts'
import { isNumberType, shortType } from '../../model/catalog.ts'
import { cellText } from '../../model/cell-text.ts'
import { typeNameOf } from '../../model/result-file.ts'
import { displayText } from '../../text/bytes.ts'
import { counted, latency } from '../../text/format.ts'
import { CellView } from '../../ui/cell.tsx'
import { Download } from '../../ui/download.tsx'
import { Button, Card, Empty, Text } from '../../ui/parts.tsx'
import { Table, type TableColumn } from '../../ui/table.tsx'

/** Longer cells are truncated until the user expands them. */
const CELL_CHARACTERS = 500
const PLAN_LINE_CHARACTERS = 10_000

export function Results({ answer }: { answer: ConsoleSqlResponse }) {
  const { results, tookMs } = answer
  const messages = results.filter(({ columns }) => columns.length === 0)
  return (
    <>
      {messages.length > 0 && (
        <Card title="Done" aside={<small>{latency(tookMs)}</small>}>
          <ul class="messages">
            {messages.map(({ message }) => (
              <li>
                <Text of={message} />
              </li>
            ))}
          </ul>
        </Card>
      )}
      {results.map(
        (result, at) => result.columns.length > 0 && <Rows answer={answer} result={result} number={at + 1} />,
      )}
    </>
  )
}

function Rows({
  answer,
  result,
  number,
}: {
  answer: ConsoleSqlResponse
  result: ConsoleSqlResult
  number: number
}) {
  const { hasPlan, tookMs } = answer
  const { columns, rows } = result
  const isPlan = hasPlan && columns.length === 1 && /^(?:plan|QUERY PLAN)$/.test(columns[0]?.name ?? '')
  const aside = (
    <div class="actions">
      <small>{latency(tookMs)}</small>
      {!isPlan && (
        <Download name="result" load={() => result}>
          The file has the whole result.
        </Download>
      )}
    </div>
  )
  return (
    <Card title={isPlan ? 'Plan' : counted(rows.length, 'row')} aside={aside}>
      {isPlan ? (
        <div class="plan">
          {rows
            .flatMap(([cell]) => planLines(cell))
            .map((line) => (
              <PlanLine line={line} />
            ))}
        </div>
      ) : (
        <Table
          label={`Result ${number}`}
          columns={gridOf(columns, (row: ConsoleSqlResult['rows'][number], _name, at) => row[at])}
          rows={rows}
          isGrid
        />
      )}
      {rows.length === 0 && <Empty title="No rows" />}
    </Card>
  )
}

/** A plan in JSON is a single cell. */
function planLines(cell: unknown): string[] {
  return (
    typeof cell === 'string' ? cell : JSON.stringify(JSON.parse(writeJson(cell as Json)), null, 2)
  ).split('\n')
}

/** A line that wraps continues to the right of its start, so that the indentation still shows the tree. */
function PlanLine({ line }: { line: string }) {
  const hanging = line.search(/[^ >-]/) + 2
  return (
    <pre style={{ paddingLeft: `${hanging}ch`, textIndent: `-${hanging}ch` }}>
      <Text of={line} max={PLAN_LINE_CHARACTERS} />
    </pre>
  )
}

function Cell({ text, type }: { text: string | null; type: string }) {
  const [max, setMax] = useState(CELL_CHARACTERS)
  return (
    <>
      <CellView text={text} type={type} max={max} />
      {text !== null && text.length > max && (
        <Button onClick={() => setMax(text.length)}>Show all {counted(text.length, 'character')}</Button>
      )}
    </>
  )
}

export function gridOf<Row>(
  columns: readonly Column[],
  cellOf: (row: Row, name: string, at: number) => unknown,
): TableColumn<Row>[] {
  return columns.map((column, at) => ({
    title: displayText(column.name),
    note: displayText(shortType(typeNameOf(column))),
    kind: isNumberType(typeNameOf(column)) ? 'number' : 'code',
    cell: (row) => <Cell text={cellText(column, cellOf(row, column.name, at))} type={typeNameOf(column)} />,
  }))
}
