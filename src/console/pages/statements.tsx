/** The statements page: pg_stat_statements of the whole cluster, ranked by total time. */

import { useState } from 'preact/hooks'
import { session } from '../cluster/session.ts'
import { textRunner } from '../cluster/sql.ts'
import { MAIN_DATABASE } from '../model/catalog.ts'
import { count, latency, NONE } from '../text/format.ts'
import { doubtIfUnanswered } from '../ui/change.ts'
import { ConfirmDialog } from '../ui/dialog.tsx'
import { useLoad } from '../ui/hooks.ts'
import { Button, Empty, PageHead, Shown, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'

/** A longer statement is folded. */
const SHOWN_CHARACTERS = 240

/** It leaves out the queries of this page, which are recorded if they are slow. */
const RANKING = `SELECT query, concat_ws(' in ', rolname, datname), total_exec_time::text,
    (total_exec_time / nullif(sum(total_exec_time) OVER (), 0))::text, calls::text, mean_exec_time::text,
    max_exec_time::text, lock_wait_time::text, rows::text
  FROM pg_stat_statements s LEFT JOIN pg_roles r ON r.oid = userid LEFT JOIN pg_database d ON d.oid = dbid
  WHERE query NOT LIKE '%pg_stat_statements%' ORDER BY s.total_exec_time DESC LIMIT 100`

async function loadRanking(signal: AbortSignal) {
  const found = await textRunner(MAIN_DATABASE, signal)({ sql: RANKING, params: [] })
  return found.map(([query, account, ...numbers]) => {
    const [totalMs, share = 0, calls, meanMs, maxMs, lockMs, rows] = numbers.map(Number)
    return {
      query: String(query),
      account: String(account),
      totalMs,
      share,
      calls,
      meanMs,
      maxMs,
      lockMs,
      rows,
    }
  })
}

type Ranked = Awaited<ReturnType<typeof loadRanking>>[number]

const COLUMNS: readonly TableColumn<Ranked>[] = [
  { title: 'Statement', kind: 'wide', cell: (row) => <Statement {...row} /> },
  { title: 'Total time', kind: 'number', cell: ({ totalMs }) => latency(totalMs) },
  { title: 'Share', kind: 'number', cell: ({ share }) => `${Math.round(100 * share)}%` },
  { title: 'Calls', kind: 'number', cell: ({ calls }) => count(calls) },
  { title: 'Mean', kind: 'number', cell: ({ meanMs }) => latency(meanMs) },
  { title: 'Longest', kind: 'number', cell: ({ maxMs }) => latency(maxMs) },
  { title: 'Lock waits', kind: 'number', cell: ({ lockMs }) => (lockMs ? latency(lockMs) : NONE) },
  { title: 'Rows', kind: 'number', cell: ({ rows }) => count(rows) },
]

/** The end of a long statement stays visible, because it has the conditions. */
function Statement({ query, account }: Ranked) {
  const [isOpen, setOpen] = useState(query.length <= SHOWN_CHARACTERS)
  const third = SHOWN_CHARACTERS / 3
  const text = isOpen ? query : `${query.slice(0, third)} … ${query.slice(-2 * third)}`
  return (
    <div>
      <Text of={text} hasLines max={text.length} />
      <div>
        <small>
          <Text of={account} />
        </small>{' '}
        {!isOpen && <Button onClick={() => setOpen(true)}>Show all</Button>}
      </div>
    </div>
  )
}

export function Statements() {
  const ranking = useLoad('ranking', loadRanking)
  const [isAsked, setAsked] = useState(false)
  const mayReset = ['dba', 'system'].includes(session.value?.role ?? '')
  const reset = (signal: AbortSignal) =>
    textRunner(MAIN_DATABASE, signal)({ sql: 'SELECT pg_stat_statements_reset()', params: [] })
  return (
    <>
      <PageHead title="Statements" text="The 100 SQL statements that have taken the most time, on all nodes.">
        <Button onClick={ranking.reload}>Refresh</Button>
        <Button kind="danger" isOff={!mayReset || !ranking.value?.length} onClick={() => setAsked(true)}>
          Reset
        </Button>
      </PageHead>
      <div class="card">
        <Shown of={ranking}>
          {(rows) =>
            rows.length === 0 ? (
              <Empty title="No statements yet" />
            ) : (
              <Table
                label="Statements"
                columns={COLUMNS}
                rows={rows}
                keyOf={({ account, query }) => account + query}
              />
            )
          }
        </Shown>
      </div>
      {isAsked && (
        <ConfirmDialog
          title="Reset the statistics"
          name="statements"
          submitLabel="Reset"
          onClose={() => setAsked(false)}
          onSubmit={(signal) => reset(signal).then(ranking.reload, doubtIfUnanswered)}
        >
          This discards the statement statistics of all accounts, on all nodes.
        </ConfirmDialog>
      )}
    </>
  )
}
