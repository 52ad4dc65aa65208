/** The state of the editor's session: an open transaction, a loss, or just its process ID. */
import { Button, Text } from '../../ui/parts.tsx'
import { editorSession, type SessionLoss } from './editor-session.ts'
import type { SqlContext } from './tables.tsx'

const TRANSACTIONS = {
  open: [
    'warn',
    'A transaction is open',
    'It holds its locks, and others see its changes only after you commit.',
  ],
  failed: ['bad', 'The transaction has failed', 'Roll it back, or run ROLLBACK TO a savepoint.'],
} as const

export function SessionBar({ context }: { context: SqlContext }) {
  const { loss, status, processId, isBusy } = editorSession
  const run = (text: string) => () => void editorSession.give('run', { before: '', text }, context)
  if (loss !== null) return <Loss loss={loss} />
  if (status !== 'idle') {
    const [tone, title, note] = TRANSACTIONS[status]
    return (
      <div class={`notice session ${tone}`} role="status">
        <div>
          {title}
          <small>{note}</small>
        </div>
        <div class="actions">
          <Button isOff={isBusy} onClick={run('ROLLBACK')}>
            Roll back
          </Button>
          {status === 'open' && (
            <Button isOff={isBusy} onClick={run('COMMIT')}>
              Commit
            </Button>
          )}
        </div>
      </div>
    )
  }
  if (context.dialect === 'classic')
    return (
      <small class="session">
        The classic dialect has no session: each statement is a transaction of its own.
      </small>
    )
  if (processId === undefined) return <small class="session">The next run starts a new session.</small>
  return (
    <div class="session">
      <small>Session {processId} keeps your settings from run to run.</small>
      <Button kind="quiet" isOff={isBusy} onClick={() => editorSession.reset()}>
        New session
      </Button>
    </div>
  )
}

function Loss({ loss: { reason, hasSettings, hasTransaction, isUnsettled } }: { loss: SessionLoss }) {
  const notes = [
    reason === null && 'If you have duplicated the tab, the session goes on in the original. Otherwise:',
    isUnsettled && 'The statement in progress may or may not have been applied, so check before you retry.',
    hasTransaction &&
      (isUnsettled ? 'Whatever was not committed is rolled back.' : 'Its transaction is rolled back.'),
    hasSettings && 'Its settings, role, temporary objects, advisory locks and LISTEN are gone.',
  ]
  return (
    <div class="notice session warn" role="status">
      <div>
        <Text
          of={reason === null ? 'This page lacks your last session.' : `The session was lost: ${reason}.`}
        />
        <small>{notes.filter(Boolean).join(' ')}</small>
      </div>
      <Button onClick={() => editorSession.reset()}>New session</Button>
    </div>
  )
}
