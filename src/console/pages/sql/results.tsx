/** Statement results, in order: each with its notices, and its rows, plan, command tag or error. */

import { useState } from 'preact/hooks'
import type { Column } from '../../../client/web.ts'
import { type Json, writeJson } from '../../../lib/exact-json.ts'
import { isNumberType, shortType } from '../../model/catalog.ts'
import { cellText } from '../../model/cell-text.ts'
import type { EditorResult } from '../../model/editor-result.ts'
import type { ServerReport } from '../../model/postgres-messages.ts'
import { typeNameOf } from '../../model/result-file.ts'
import { displayText } from '../../text/bytes.ts'
import { count, counted, latency } from '../../text/format.ts'
import { withoutPasswords } from '../../text/statements.ts'
import { CellView } from '../../ui/cell.tsx'
import { Download } from '../../ui/download.tsx'
import { Button, Card, Empty, Loading, Text } from '../../ui/parts.tsx'
import { Table, type TableColumn } from '../../ui/table.tsx'
import type { EditorRun } from './editor-session.ts'
import type { EditorPosition } from './error-position.ts'

/** Longer cells are truncated until the user expands them. */
const CELL_CHARACTERS = 500
const PLAN_LINE_CHARACTERS = 10_000
const STATEMENT_CHARACTERS = 120
const RESULTS_AT_ONCE = 50

/** The last result is always shown, because it is the one that runs or has failed. */
export function Results({ run: { results, statements, refusal, fault, phase } }: { run: EditorRun }) {
  const [limit, setLimit] = useState(RESULTS_AT_ONCE)
  const last = results.at(-1)
  const hidden = results.length - 1 - limit
  const skipped = statements.length - results.length
  if (refusal !== null) return <Report report={refusal} fault={fault} note="Nothing was run." />
  if (last === undefined && phase !== 'done') return phase === 'unconfirmed' ? null : <Loading />
  const shown = (result: EditorResult, at: number) => (
    <Result key={at} result={result} number={at + 1} fault={fault} />
  )
  return (
    <>
      {[
        ...results.slice(0, Math.min(limit, results.length - 1)).map(shown),
        hidden > 0 && (
          <div key="more" class="session">
            <small>{counted(hidden, 'more statement')} succeeded.</small>
            <Button onClick={() => setLimit(limit + RESULTS_AT_ONCE)}>Show more results</Button>
          </div>
        ),
        last && shown(last, results.length - 1),
      ]}
      {phase === 'done' && skipped > 0 && <small>{counted(skipped, 'statement')} did not run.</small>}
      {statements.length === 0 && <Empty title="The text has no statement" />}
    </>
  )
}

export function Notifications({ all }: { all: readonly ServerReport[] }) {
  if (all.length === 0) return null
  return (
    <Card title="Latest notifications">
      {all.map((report) => (
        <Report report={report} />
      ))}
    </Card>
  )
}

interface ResultProps {
  readonly result: EditorResult
  readonly number: number
  readonly fault: EditorPosition | null
}

function Result({ result, number, fault }: ResultProps) {
  const { sql, columns, rows, rowCount, notices, noticeCount, error, tookMs } = result
  const hasRows = tookMs !== null && error === null && columns.length > 0
  const part =
    rows.length < rowCount ? `only the first ${count(rows.length)} of ${counted(rowCount, 'row')}` : null
  const aside = (
    <div class="actions">
      <small>{tookMs === null ? rowCount > 0 && counted(rowCount, 'row') : latency(tookMs)}</small>
      {hasRows && !result.isPlan && (
        <Download name="result" load={() => result}>
          The file has {part ?? 'the whole result'}.
        </Download>
      )}
    </div>
  )
  const label = withoutPasswords(sql.slice(0, 2 * STATEMENT_CHARACTERS)).replace(/\s+/g, ' ')
  return (
    <Card title={displayText(titleOf(result))} aside={aside}>
      <p class="statement">
        <Text of={label} max={STATEMENT_CHARACTERS} />
      </p>
      {notices.map((notice) => (
        <Report report={notice} />
      ))}
      {noticeCount > notices.length && (
        <p class="notice plain">… and {counted(noticeCount - notices.length, 'more notice')}</p>
      )}
      {error !== null && <Report report={error} fault={fault} />}
      {hasRows && part !== null && (
        <p class="notice warn">The console has kept {part}. For all of them, use psql or kvorum export.</p>
      )}
      {hasRows && <Rows result={result} number={number} />}
    </Card>
  )
}

function titleOf({ tookMs, error, isPlan, columns, rowCount, tag }: EditorResult): string {
  if (tookMs === null) return 'Running…'
  if (error !== null) return 'Error'
  if (columns.length === 0) return tag
  if (isPlan) return 'Plan'
  return /^(INSERT|UPDATE|DELETE|MERGE|COPY) /.test(tag) ? tag : counted(rowCount, 'row')
}

function Report({
  report,
  fault,
  note,
}: {
  report: ServerReport
  fault?: EditorPosition | null
  note?: string
}) {
  const { severity, code, message, detail, hint, context } = report
  const isError = severity === 'ERROR' || severity === 'FATAL'
  const notes = [
    fault && `Line ${fault.line}, column ${fault.column}.`,
    isError && code && `SQLSTATE ${code}.`,
    note,
  ]
  return (
    <div
      class={`notice report ${isError ? 'bad' : severity === 'WARNING' ? 'warn' : 'plain'}`}
      role={isError ? 'alert' : 'note'}
    >
      <div>
        <Text of={isError ? message : `${severity}: ${message}`} hasLines />
        {Object.entries({ Detail: detail, Hint: hint, Context: context }).map(
          ([title, text]) =>
            text && (
              <small>
                <Text of={`${title}: ${text}`} hasLines />
              </small>
            ),
        )}
        <small>{notes.filter(Boolean).join(' ')}</small>
      </div>
    </div>
  )
}

function Rows({ result: { columns, rows, rowCount, isPlan }, number }: Omit<ResultProps, 'fault'>) {
  if (isPlan && columns.length === 1)
    return (
      <div class="plan">
        {rows
          .flatMap(([cell]) => planLines(cell))
          .map((line) => (
            <PlanLine line={line} />
          ))}
      </div>
    )
  return (
    <>
      <Table
        label={`Result ${number}`}
        columns={gridOf(columns, (row: readonly unknown[], _name, at) => row[at])}
        rows={rows}
        isGrid
      />
      {rowCount === 0 && <Empty title="No rows" />}
    </>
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
