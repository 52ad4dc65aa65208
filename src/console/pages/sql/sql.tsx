/** The page of SQL: an editor, and below it results, a plan or a live query. What destroys asks for its name first. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Answer, runSql } from '../../cluster/sql.ts'
import { destroyedBy, onlyReads, statementsOf } from '../../text/statements.ts'
import { ConfirmDialog } from '../../ui/dialog.tsx'
import { drafts, useDraft } from '../../ui/drafts.ts'
import { useAction, useLoad } from '../../ui/hooks.ts'
import { Button, Empty, Loading, PageHead, Problem, Shown } from '../../ui/parts.tsx'
import type { Catalog, Editor } from './code-mirror.ts'
import { Live } from './live.tsx'
import { Results } from './results.tsx'
import { loadCatalog, Tables } from './tables.tsx'

const TEXT = 'sql'
const ONE_ONLY = 'This is for one statement: select it first'

type Way = 'run' | 'explain' | 'live'

export function Sql() {
  const catalog = useLoad('catalog', loadCatalog)
  const editor = useRef<Editor | null>(null)
  const runner = useRunner(catalog.reload)
  const { live, answer, isBusy, error, unconfirmed } = runner
  const give = (way: Way): void => runner.give(way, editor.current?.chosenText() ?? '')
  return (
    <>
      <PageHead title="SQL" />
      <div class="sql">
        <div class="stack">
          <div class="card writing">
            <SqlEditor catalog={catalog.value} editor={editor} onRun={() => give('run')} />
            <footer class="actions">
              <small>
                <kbd>Ctrl</kbd> <kbd>Enter</kbd> runs what is selected, or all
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
          {live !== null && <Live key={live} sql={live} />}
          {answer !== null && <Results answer={answer} />}
          {!isBusy && (live ?? answer ?? error) === null && (
            <Empty title="Results show here">
              Explain tells how a statement would run. Live keeps a SELECT true as rows change.
            </Empty>
          )}
        </div>
        <Tables catalog={catalog} onChoose={(statement) => editor.current?.append(statement)} />
      </div>
      {unconfirmed !== null && (
        <ConfirmDialog
          title="This destroys data"
          name={destroyedBy(unconfirmed).join(' ')}
          verb="Run"
          onClose={runner.forget}
          onSubmit={async () => runner.send(unconfirmed)}
        >
          It drops or empties something, deletes rows, or changes all of them. Only a backup brings that back.
        </ConfirmDialog>
      )}
    </>
  )
}

function useRunner(onChanged: () => void) {
  const { isBusy, error, run } = useAction()
  const [answer, setAnswer] = useState<Answer | null>(null)
  const [live, setLive] = useDraft<string>('live query')
  const [unconfirmed, setUnconfirmed] = useState<string | null>(null)
  const running = useRef<AbortController | null>(null)
  const begin = (work: () => unknown): void =>
    run(async () => {
      setAnswer(null)
      setLive(null)
      await work()
    })
  const send = (sql: string): void =>
    begin(async () => {
      running.current = new AbortController()
      setAnswer(await runSql(sql, running.current.signal).finally(() => onlyReads(sql) || onChanged()))
    })
  const give = (way: Way, text: string): void => {
    const { length } = statementsOf(text)
    if (length === 0 || isBusy) return
    // EXPLAIN is about the first statement: the others would run.
    if (way !== 'run' && length > 1) return begin(() => Promise.reject(new Error(ONE_ONLY)))
    if (way === 'live') return begin(() => setLive(text))
    const sql = way === 'explain' ? `EXPLAIN ${text}` : text
    return destroyedBy(sql).length > 0 ? setUnconfirmed(sql) : send(sql)
  }
  const stop = (): void => {
    running.current?.abort()
    setLive(null)
  }
  return { isBusy, error, answer, live, unconfirmed, give, send, stop, forget: () => setUnconfirmed(null) }
}

interface EditorProps {
  readonly catalog: Catalog | undefined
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
      onInput: (text) => drafts.set(TEXT, text),
      onRun: () => run.current(),
    })
    editor.current = opened
    return opened.destroy
  }, [library.value])
  useEffect(() => catalog && editor.current?.setCatalog(catalog), [catalog, library.value])
  return <Shown of={library}>{() => <div class="editor" ref={host} />}</Shown>
}
