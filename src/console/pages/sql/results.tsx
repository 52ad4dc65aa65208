/** Statement results: rows as a grid, a plan as a tree, and anything else as its message. */
import { useState } from 'preact/hooks'
import type { Column } from '../../../client/web.ts'
import { type ConsoleSqlResponse, type ConsoleSqlResult, cellText } from '../../cluster/sql.ts'
import { displayText } from '../../text/bytes.ts'
import { counted, latency } from '../../text/format.ts'
import { Button, Card, Empty, Text } from '../../ui/parts.tsx'
import { Table, type TableColumn } from '../../ui/table.tsx'

const NUMBERS = /^(smallint|int|integer|bigint|float|double|double precision|real|decimal|numeric(\(.*\))?)$/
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
  return (
    <Card title={isPlan ? 'Plan' : counted(rows.length, 'row')} aside={<small>{latency(tookMs)}</small>}>
      {isPlan ? (
        <div class="plan">
          {rows.map(([line]) => (
            <PlanLine line={String(line)} />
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

/** A line that wraps continues to the right of its start, so that the indentation still shows the tree. */
function PlanLine({ line }: { line: string }) {
  const hanging = line.search(/[^ >-]/) + 2
  return (
    <pre style={{ paddingLeft: `${hanging}ch`, textIndent: `-${hanging}ch` }}>
      <Text of={line} max={PLAN_LINE_CHARACTERS} />
    </pre>
  )
}

function Cell({ text }: { text: string }) {
  const [max, setMax] = useState(CELL_CHARACTERS)
  return (
    <>
      <Text of={text} hasLines max={max} />
      {text.length > max && (
        <Button onClick={() => setMax(text.length)}>Show all {counted(text.length, 'character')}</Button>
      )}
    </>
  )
}

function typeName({ type, sqlType }: Column): string {
  return sqlType ?? type.toLowerCase()
}

export function gridOf<Row>(
  columns: readonly Column[],
  cellOf: (row: Row, name: string, at: number) => unknown,
): TableColumn<Row>[] {
  return columns.map((column, at) => ({
    title: displayText(column.name),
    note: displayText(typeName(column)),
    kind: NUMBERS.test(typeName(column)) ? 'number' : 'code',
    cell: (row) => {
      const text = cellText(column, cellOf(row, column.name, at))
      return text === null ? <small class="null">NULL</small> : <Cell text={text} />
    },
  }))
}
