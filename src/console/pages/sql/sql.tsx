/** The SQL page: an editor above results, a plan or a live query. Destructive statements need confirmation. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { hasCode, KvorumError } from '../../../client/link/error.ts'
import { type ConsoleDialect, type ConsoleSqlResponse, runSql } from '../../cluster/sql.ts'
import { MAIN_DATABASE } from '../../model/catalog.ts'
import { destroyedBy, liveQueryOf, onlyReads, statementsOf, withoutPasswords } from '../../text/statements.ts'
import { ConfirmDialog } from '../../ui/dialog.tsx'
import { drafts, useDraft } from '../../ui/drafts.ts'
import { useAction, useLoad } from '../../ui/hooks.ts'
import { Button, Empty, Loading, PageHead, Problem, Shown } from '../../ui/parts.tsx'
import { DatabaseChoice } from '../tables/tables.tsx'
import type { CompletionCatalog, Editor } from './code-mirror.ts'
import { locateError, type SelectedSql } from './error-position.ts'
import { Live } from './live.tsx'
import { Results } from './results.tsx'
import { completionsOf, loadCatalog, type SqlContext, TableList } from './tables.tsx'

const TEXT = 'sql'
const DIALECTS: readonly ConsoleDialect[] = ['postgres', 'classic']
const ONE_ONLY = 'Explain and Live work on one statement: select it first'
const SELECT_ONLY = 'Live works only with a SELECT statement'

type RunMode = 'run' | 'explain' | 'live'

interface Submission {
  readonly sql: string
  readonly chosen: SelectedSql
}

export function Sql() {
  const catalog = useLoad('catalog', loadCatalog)
  const editor = useRef<Editor | null>(null)
  const [chosenDialect, setDialect] = useDraft<ConsoleDialect>('dialect')
  const dialect = chosenDialect ?? 'postgres'
  const [database, setDatabase] = useDraft<string>('database')
  const context = { dialect, database: dialect === 'postgres' ? (database ?? undefined) : undefined }
  const completions = useMemo(
    () => catalog.value && completionsOf(catalog.value, context),
    [catalog.value, dialect, database],
  )
  const runner = useRunner(editor, context, catalog.reload)
  const { live, round, answer, isBusy, error, unconfirmed, give } = runner
  return (
    <>
      <PageHead title="SQL">
        {dialect === 'postgres' && (
          <DatabaseChoice
            all={catalog.value?.databases}
            chosen={database ?? MAIN_DATABASE}
            onChoose={setDatabase}
          />
        )}
        <fieldset class="choice" aria-label="Dialect">
          {DIALECTS.map((name) => (
            <Button key={name} isPressed={name === dialect} onClick={() => setDialect(name)}>
              {name}
            </Button>
          ))}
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
              {(isBusy || live !== null) && <Button onClick={runner.stop}>Stop</Button>}
              <Button onClick={() => give('live')}>Live</Button>
              <Button onClick={() => give('explain')}>Explain</Button>
              <Button kind="primary" onClick={() => give('run')}>
                Run
              </Button>
            </footer>
          </div>
          <Problem error={error} />
          {isBusy && <Loading />}
          {live !== null && <Live key={`${round} ${dialect} ${database}`} sql={live} context={context} />}
          {answer !== null && <Results answer={answer} />}
          {!isBusy && (live ?? answer ?? error) === null && (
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
      {unconfirmed !== null && (
        <ConfirmDialog
          title="This destroys data"
          name={destroyedBy(unconfirmed.sql).join(' ')}
          submitLabel="Run"
          onClose={runner.forget}
          onSubmit={async () => runner.send(unconfirmed)}
        >
          This SQL drops or truncates an object, deletes rows, or updates every row of a table. The data can
          be recovered only from a backup.
        </ConfirmDialog>
      )}
    </>
  )
}

function useRunner(editor: EditorProps['editor'], context: SqlContext, onChanged: () => void) {
  const { isBusy, error, run } = useAction()
  const [answer, setAnswer] = useState<ConsoleSqlResponse | null>(null)
  const [live, setLive] = useDraft<string>('live query')
  const [unconfirmed, setUnconfirmed] = useState<Submission | null>(null)
  const [round, setRound] = useState(0)
  const running = useRef<AbortController | null>(null)
  const begin = (work: () => unknown): void =>
    run(async () => {
      setAnswer(null)
      setLive(null)
      setRound(round + 1)
      editor.current?.markFault(null)
      await work()
    })
  const send = ({ sql, chosen }: Submission): void =>
    begin(async () => {
      running.current = new AbortController()
      try {
        setAnswer(await runSql(sql, { ...context, signal: running.current.signal }))
      } catch (thrown) {
        if (hasCode(thrown, 'ABORTED')) throw new KvorumError('ABORTED', 'Stopped', thrown as KvorumError)
        const [error, offset] = locateError(thrown, sql, chosen)
        editor.current?.markFault(offset)
        throw error
      } finally {
        if (!onlyReads(sql)) onChanged()
      }
    })
  const refuse = (why: string): void => begin(() => Promise.reject(new Error(why)))
  const give = (mode: RunMode): void => {
    const chosen = editor.current?.chosen() ?? { before: '', text: '' }
    const [first, second] = statementsOf(chosen.text)
    if (first === undefined || isBusy) return
    // EXPLAIN covers only the first statement: the others would run.
    if (mode !== 'run' && second !== undefined) return refuse(ONE_ONLY)
    // A live query is sent in a URL, which must never contain a password, even in a comment.
    if (mode === 'live' && first[0] !== 'select') return refuse(SELECT_ONLY)
    if (mode === 'live') return begin(() => setLive(liveQueryOf(chosen.text)))
    const submission = { sql: mode === 'explain' ? `EXPLAIN ${chosen.text}` : chosen.text, chosen }
    return destroyedBy(submission.sql).length > 0 ? setUnconfirmed(submission) : send(submission)
  }
  const stop = (): void => {
    running.current?.abort()
    setLive(null)
  }
  return {
    isBusy,
    error,
    answer,
    live,
    round,
    unconfirmed,
    give,
    send,
    stop,
    forget: () => setUnconfirmed(null),
  }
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
    const opened = library.value.openEditor(host.current, {
      text: String(drafts.get(TEXT) ?? ''),
      onInput: (text) => drafts.set(TEXT, withoutPasswords(text)),
      onRun: () => run.current(),
    })
    editor.current = opened
    return opened.destroy
  }, [library.value])
  useEffect(() => catalog && editor.current?.setCatalog(catalog), [catalog, library.value])
  return <Shown of={library}>{() => <div class="editor" ref={host} />}</Shown>
}
