/** The SQL page: an editor above results, a plan or a live query. Destructive statements need confirmation. */
import { useEffect, useMemo, useRef } from 'preact/hooks'
import type { ConsoleDialect } from '../../cluster/sql.ts'
import { MAIN_DATABASE } from '../../model/catalog.ts'
import { withoutPasswords, withoutSecrets } from '../../text/statements.ts'
import { ConfirmDialog } from '../../ui/dialog.tsx'
import { drafts, keepDraft } from '../../ui/drafts.ts'
import { useLoad } from '../../ui/hooks.ts'
import { Button, Empty, PageHead, Shown } from '../../ui/parts.tsx'
import { useObservable } from '../../ui/store.ts'
import { DatabaseChoice } from '../tables/tables.tsx'
import type { CompletionCatalog, Editor } from './code-mirror.ts'
import { type EditorRun, editorSession, LIVE_DRAFT, type RunMode } from './editor-session.ts'
import { Live } from './live.tsx'
import { Notifications, Results } from './results.tsx'
import { SessionBar } from './session-bar.tsx'
import { completionsOf, loadCatalog, TableList } from './tables.tsx'

const TEXT = 'sql'
/** Once it is set, the editor stays there, whichever database the Tables page shows. */
const DATABASE = 'sql database'
const DIALECTS: readonly ConsoleDialect[] = ['postgres', 'classic']

export function Sql() {
  useObservable(editorSession.changes)
  const { run, runs, isBusy, status, writes } = editorSession
  const catalog = useLoad('catalog', loadCatalog)
  const editor = useRef<Editor | null>(null)
  const dialect = (drafts.get('dialect') ?? 'postgres') as ConsoleDialect
  const database = String(
    drafts.get(DATABASE) ?? drafts.get('database') ?? catalog.value?.home ?? MAIN_DATABASE,
  )
  const live = drafts.get(LIVE_DRAFT) as string | undefined
  const context = { dialect, database: dialect === 'postgres' ? database : undefined }
  const completions = useMemo(
    () => catalog.value && completionsOf(catalog.value, context),
    [catalog.value, dialect, database],
  )
  const firstWrites = useRef(writes)
  useEffect(() => void (writes !== firstWrites.current && catalog.reload()), [writes])
  useEffect(() => editor.current?.markFault(run?.fault?.offset ?? null), [run?.fault])
  // A handover brings these along, but they are not yet in this origin's storage.
  useEffect(() => {
    for (const name of ['dialect', DATABASE]) keepDraft(name, drafts.get(name) ?? null)
  }, [])
  const give = (mode: RunMode): void => {
    keepDraft(DATABASE, database)
    void editorSession.give(mode, editor.current?.chosen() ?? { before: '', text: '' }, context)
  }
  // Like \connect in psql, a switch starts a new session, so it must not happen in the middle of a transaction.
  const choose = (name: string, value: string): void => {
    keepDraft(name, value)
    editorSession.reset()
  }
  return (
    <>
      <PageHead title="SQL">
        <fieldset class="actions target" aria-label="Session" disabled={isBusy || status !== 'idle'}>
          {dialect === 'postgres' && (
            <DatabaseChoice
              all={catalog.value?.databases}
              chosen={database}
              onChoose={(name) => {
                drafts.set('database', name)
                choose(DATABASE, name)
              }}
            />
          )}
          <fieldset class="choice" aria-label="Dialect">
            {DIALECTS.map((name) => (
              <Button
                key={name}
                isPressed={name === dialect}
                onClick={() => name !== dialect && choose('dialect', name)}
              >
                {name}
              </Button>
            ))}
          </fieldset>
        </fieldset>
      </PageHead>
      <div class="sql">
        <div class="stack">
          <div class="card writing">
            <SqlEditor catalog={completions} editor={editor} onRun={() => give('run')} />
            <footer class="actions">
              <small>
                <kbd>Ctrl</kbd> <kbd>Enter</kbd> runs the selection, or everything if nothing is selected
              </small>
              {(isBusy || live !== undefined) && (
                <Button onClick={() => editorSession.stop()}>
                  {run?.phase === 'stopping' ? 'Disconnect' : 'Stop'}
                </Button>
              )}
              <Button onClick={() => give('live')}>Live</Button>
              <Button onClick={() => give('explain')}>Explain</Button>
              <Button kind="primary" onClick={() => give('run')}>
                Run
              </Button>
            </footer>
          </div>
          <SessionBar context={context} />
          {live !== undefined && <Live key={`${runs} ${dialect} ${database}`} sql={live} context={context} />}
          {run !== null && <Results key={runs} run={run} />}
          <Notifications all={editorSession.notifications} />
          {run === null && live === undefined && (
            <Empty title="Results appear here">
              Explain shows the query plan. Live keeps the result of a SELECT up to date as rows change.
            </Empty>
          )}
        </div>
        <TableList
          catalog={catalog}
          context={context}
          onChoose={(statement) => editor.current?.append(statement)}
        />
      </div>
      {run?.phase === 'unconfirmed' && <Confirmation run={run} />}
    </>
  )
}

function Confirmation({ run }: { run: EditorRun }) {
  return (
    <ConfirmDialog
      title="This destroys data"
      name={run.destroys.join(' ')}
      submitLabel="Run"
      onClose={() => editorSession.forget()}
      onSubmit={async () => void editorSession.confirm()}
    >
      This SQL drops or truncates an object, deletes rows, updates every row of a table, or has a DO block
      that builds its own statements. Once committed, lost data can be recovered only from a backup.
    </ConfirmDialog>
  )
}

function keepText(text: string): void {
  keepDraft(TEXT, withoutPasswords(text), withoutSecrets(text))
}

interface EditorProps {
  readonly catalog: CompletionCatalog | undefined
  readonly editor: { current: Editor | null }
  readonly onRun: () => void
}

function SqlEditor({ catalog, editor, onRun }: EditorProps) {
  const library = useLoad('library', () => import('./code-mirror.ts'))
  const host = useRef<HTMLDivElement>(null)
  const run = useRef(onRun)
  run.current = onRun
  useEffect(() => {
    if (library.value === undefined || host.current === null) return undefined
    const text = String(drafts.get(TEXT) ?? '')
    keepText(text)
    const opened = library.value.openEditor(host.current, {
      text,
      onInput: keepText,
      onRun: () => run.current(),
    })
    editor.current = opened
    return opened.destroy
  }, [library.value])
  useEffect(() => catalog && editor.current?.setCatalog(catalog), [catalog, library.value])
  return <Shown of={library}>{() => <div class="editor" ref={host} />}</Shown>
}
