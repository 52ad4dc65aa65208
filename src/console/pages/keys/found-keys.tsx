/** The list of search results. It is a single tab stop, and the arrow keys move within it. */
import { count, counted, span } from '../../text/format.ts'
import { useNow } from '../../ui/hooks.ts'
import { Button, Empty, isForbidden, Loading, Problem, Text } from '../../ui/parts.tsx'
import { hrefWith, setParams } from '../../ui/route.ts'
import { useObservable } from '../../ui/store.ts'
import { type KeyList, type KeySearch, ROWS_MAX } from './key-list.ts'

interface FoundProps {
  readonly list: KeyList
  readonly search: KeySearch
  readonly chosen: string | undefined
  readonly onRetry: () => void
}

export function FoundKeys({ list, search, chosen, onRetry }: FoundProps) {
  const { rows, looked, isEnd, isBusy, error } = useObservable(list.found)
  const nowMs = useNow()
  if (isForbidden(error)) {
    return (
      <Empty title="This account cannot list all of these keys">
        Enter a key prefix that the account's ACL rules allow.
      </Empty>
    )
  }
  if (error !== null) {
    return (
      <Problem error={error} isRead>
        <Button onClick={onRetry}>Try again</Button>
      </Problem>
    )
  }
  if (rows.length === 0 && isBusy) return <Loading />
  if (rows.length === 0 && isEnd) return <NoneFound search={search} />
  const stop = rows.find(({ name }) => name === chosen) ?? rows[0]
  const isFull = rows.length >= ROWS_MAX
  return (
    <>
      <ul class="found" aria-label="Keys" onKeyDown={step}>
        {rows.map((row) => (
          <li key={row.name}>
            <a
              href={hrefWith({ key: row.name })}
              aria-current={row.name === chosen}
              tabIndex={row === stop ? 0 : -1}
            >
              <code>{row.name === '' ? '(empty name)' : <Text of={row.name} max={200} />}</code>
              {row.endsAtMs !== null && (
                <small>{row.endsAtMs > nowMs ? span(row.endsAtMs - nowMs) : 'expired'}</small>
              )}
              <span class={`type ${row.type}`}>{row.type}</span>
            </a>
          </li>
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

function NoneFound({ search: { text, type } }: { search: KeySearch }) {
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

function step(event: KeyboardEvent): void {
  const item = (event.target as HTMLElement).closest('li')
  const next = {
    ArrowDown: item?.nextElementSibling,
    ArrowUp: item?.previousElementSibling,
    Home: item?.parentElement?.firstElementChild,
    End: item?.parentElement?.lastElementChild,
  }[event.key]
  if (!next) return
  event.preventDefault()
  next.querySelector('a')?.focus()
}
