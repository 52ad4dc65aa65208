/** The Activity page: the running statements and open transactions of all nodes, with their locks. */

import { useState } from 'preact/hooks'
import { textRunner } from '../cluster/sql.ts'
import { ACTIVITY_ROWS, type ActiveSession, readActivity, signalSession } from '../model/activity.ts'
import { MAIN_DATABASE } from '../model/catalog.ts'
import { NONE, span } from '../text/format.ts'
import { doubtIfUnanswered } from '../ui/change.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { useLoad } from '../ui/hooks.ts'
import { Badge, Button, Empty, PageHead, Shown, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'

const EVERY_MS = 2_000
const SHOWN_LOCKS = 6

const SIGNALS = {
  cancel: {
    button: 'Cancel',
    submit: 'Cancel the statement',
    text: 'The statement fails, unless it has already sent its commit. Its connection stays open.',
  },
  terminate: {
    button: 'Terminate',
    submit: 'Terminate the session',
    text: 'Its transaction is rolled back and its locks are released. A PostgreSQL connection is closed.',
  },
} as const

interface ChosenSignal {
  readonly session: ActiveSession
  readonly action: keyof typeof SIGNALS
}

const COLUMNS: readonly TableColumn<ActiveSession>[] = [
  { title: 'Process', kind: 'code', cell: ({ pid }) => pid },
  {
    title: 'Statement',
    kind: 'prose',
    cell: ({ query, account, database, node, client }) => (
      <div>
        <code>
          <Text of={query} max={300} />
        </code>
        <div>
          <small>
            <Text of={`${account} in ${database}, on ${node}${client && `, from ${client}`}`} />
          </small>
        </div>
      </div>
    ),
  },
  {
    title: 'State',
    cell: ({ state, isWaiting, stateMs }) => (
      <div>
        <Badge tone={isWaiting ? 'bad' : state === 'active' ? 'good' : 'warn'}>
          {isWaiting ? 'waiting' : state}
        </Badge>
        <div>
          <small>for {span(stateMs)}</small>
        </div>
      </div>
    ),
  },
  { title: 'Locks', kind: 'prose', cell: (session) => <Locks {...session} /> },
]

function Locks({ locks }: ActiveSession) {
  if (locks === null) return <small>Could not be read</small>
  if (locks.length === 0) return <>{NONE}</>
  return (
    <div>
      {locks.slice(0, SHOWN_LOCKS).map(({ text, blockers }) => (
        <div>
          {blockers === null ? (
            <Text of={text} />
          ) : (
            <b>
              <Text of={`Waits for ${text}${blockers && `, blocked by ${blockers}`}`} />
            </b>
          )}
        </div>
      ))}
      {locks.length > SHOWN_LOCKS && <small>and {locks.length - SHOWN_LOCKS} more</small>}
    </div>
  )
}

export function Activity() {
  const list = useLoad('activity', (signal) => readActivity((name) => textRunner(name, signal)), EVERY_MS)
  const [chosen, setChosen] = useState<ChosenSignal | null>(null)
  const button = (session: ActiveSession, action: ChosenSignal['action']) => (
    <Button
      kind="quiet"
      label={`${SIGNALS[action].button} ${session.pid}`}
      onClick={() => setChosen({ session, action })}
    >
      {SIGNALS[action].button}
    </Button>
  )
  const actions: TableColumn<ActiveSession> = {
    title: 'Actions',
    kind: 'actions',
    cell: (session) => (
      <>
        {session.state === 'active' && button(session, 'cancel')}
        {button(session, 'terminate')}
      </>
    ),
  }
  const which = list.value?.length === ACTIVITY_ROWS ? `The ${ACTIVITY_ROWS} oldest` : 'The'
  return (
    <>
      <PageHead
        title="Activity"
        text={`${which} running SQL statements and open transactions, on all nodes.`}
      />
      <div class="card">
        <Shown of={list}>
          {(rows) =>
            rows.length === 0 ? (
              <Empty title="No statement is running" />
            ) : (
              <Table label="Activity" columns={[...COLUMNS, actions]} rows={rows} keyOf={({ pid }) => pid} />
            )
          }
        </Shown>
      </div>
      {chosen && (
        <FormDialog
          title={`${SIGNALS[chosen.action].button} process ${chosen.session.pid}`}
          submitLabel={SIGNALS[chosen.action].submit}
          closeLabel="Back"
          isDanger
          onClose={() => setChosen(null)}
          onSubmit={(signal) =>
            signalSession(textRunner(MAIN_DATABASE, signal), chosen.session, chosen.action).then(
              list.reload,
              doubtIfUnanswered,
            )
          }
        >
          <p>
            <code>
              <Text of={chosen.session.query} />
            </code>
          </p>
          <p>{SIGNALS[chosen.action].text}</p>
        </FormDialog>
      )}
    </>
  )
}
