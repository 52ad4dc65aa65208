/** The list of search results. It is a single tab stop, and the arrow keys move within it. */
import { count, counted, span } from '../../text/format.ts'
import { useNow } from '../../ui/hooks.ts'
import { Button, Empty, isForbidden, Loading, Problem, Text } from '../../ui/parts.tsx'
import { hrefWith, setParams } from '../../ui/route.ts'
import { stepThroughList } from '../../ui/stepping.ts'
import { useObservable } from '../../ui/store.ts'
import { type KeyList, type KeyRow, type KeySearch, ROWS_MAX } from './key-list.ts'

interface FoundProps {
  readonly list: KeyList
  readonly search: KeySearch
  readonly chosen: string | undefined
  readonly onRetry: () => void
}

export function FoundKeys({ list, search, chosen, onRetry }: FoundProps) {
  const { rows, looked, isEnd, isBusy, error } = useObservable(list.found)
  if (error !== null) return <ListProblem error={error} onRetry={onRetry} />
  if (rows.length === 0 && isBusy) return <Loading />
  if (rows.length === 0 && isEnd) return <NoneFound search={search} />
  const stop = rows.find(({ name }) => name === chosen) ?? rows[0]
  const isFull = rows.length >= ROWS_MAX
  return (
    <>
      <ul class="found" aria-label="Keys" onKeyDown={stepThroughList}>
        {rows.map((row) => (
          <KeyLink key={row.name} row={row} label={row.name} chosen={chosen} isStop={row === stop} />
        ))}
      </ul>
      <footer>
        <span role="status">
          {counted(rows.length, 'key')}
          {!isEnd && (looked > rows.length ? ` among the first ${count(looked)}` : ' so far')}
          {isFull && ': narrow the search'}
        </span>
        {!isEnd && !isFull && (
          <Button onClick={() => isBusy || list.more()}>{isBusy ? 'Searching…' : 'More'}</Button>
        )}
      </footer>
    </>
  )
}

export function NoneFound({ search: { text, type } }: { search: KeySearch }) {
  if (text === '' && type === '')
    return <Empty title="This database has no keys">Select New key to create one.</Empty>
  return (
    <Empty title="No matching keys">
      {text !== '' && !text.startsWith('*') && (
        <Button onClick={() => setParams({ q: `*${text}` })}>Search within names</Button>
      )}
    </Empty>
  )
}

export function ListProblem({ error, onRetry }: { error: unknown; onRetry: () => void }) {
  if (isForbidden(error)) {
    return (
      <Empty title="This account cannot list all of these keys">
        Enter a key prefix that the account's ACL rules allow.
      </Empty>
    )
  }
  return (
    <Problem error={error} isRead>
      <Button onClick={onRetry}>Try again</Button>
    </Problem>
  )
}

interface LinkProps {
  readonly row: KeyRow
  /** The name, or what follows its folder. */
  readonly label: string
  readonly chosen: string | undefined
  readonly isStop: boolean
}

export function KeyLink({ row: { name, type, endsAtMs }, label, chosen, isStop }: LinkProps) {
  return (
    <li>
      <a href={hrefWith({ key: name })} aria-current={name === chosen} tabIndex={isStop ? 0 : -1}>
        <code>{name === '' ? '(empty name)' : <Text of={label || name} max={200} />}</code>
        {endsAtMs !== null && <TimeLeft endsAtMs={endsAtMs} />}
        <span class={`type ${type}`}>{type}</span>
      </a>
    </li>
  )
}

function TimeLeft({ endsAtMs }: { endsAtMs: number }) {
  const leftMs = endsAtMs - useNow()
  return <small>{leftMs > 0 ? span(leftMs) : 'expired'}</small>
}
