/** A live feed of changes to the keys that match the search. It keeps only the newest ones. */
import { useRef, useState } from 'preact/hooks'
import type { ItemJson } from '../../../client/keys/entry.ts'
import { type KeyJson, keyIn, keyJson } from '../../../client/keys/key.ts'
import { queryOf } from '../../../client/link/bytes.ts'
import { follow, linkTo } from '../../cluster/api.ts'
import { editableText, previewText } from '../../text/bytes.ts'
import { count, counted, timeOfDay } from '../../text/format.ts'
import { useTask } from '../../ui/hooks.ts'
import { Badge, Button, Card, Empty, isForbidden, Loading, Problem, Text } from '../../ui/parts.tsx'
import { hrefWith } from '../../ui/route.ts'
import { Table, type TableColumn } from '../../ui/table.tsx'
import { bytesIn, endOf, typeOf } from './item.ts'
import { type KeyRow, type KeySearch, matches, prefixOf } from './key-list.ts'

const KEPT = 200
const SHOWN_CHARACTERS = 120
/** The redraw interval, however many changes arrive. */
const DRAW_MS = 250
/** If more changes arrive between two redraws, only the newest are applied to the key list. */
const PENDING_MAX = 1_000

export interface WatchedChange {
  readonly id: string
  readonly atMs: number
  readonly event: string
  readonly revision: number
  /** null if all keys were flushed or swapped. */
  readonly name: string | null
  /** null if the key is gone. */
  readonly row: KeyRow | null
  readonly value: string
}

interface EventJson extends KeyJson {
  readonly id: string
  readonly event: string
  readonly revision: number
  readonly item?: ItemJson
}

const COLUMNS: readonly TableColumn<WatchedChange>[] = [
  { title: 'Time', cell: ({ atMs }) => timeOfDay(atMs) },
  { title: 'Change', cell: ({ event }) => <Badge tone={event === 'put' ? 'good' : 'warn'}>{event}</Badge> },
  {
    title: 'Key',
    kind: 'code',
    cell: ({ name }) =>
      name !== null && (
        <a href={hrefWith({ key: name })}>
          <Text of={name || '(empty name)'} max={60} />
        </a>
      ),
  },
  { title: 'Value', kind: 'wide', cell: ({ value }) => <Text of={value} max={SHOWN_CHARACTERS} /> },
  { title: 'Revision', kind: 'number', cell: ({ revision }) => count(revision) },
]

interface WatchProps {
  readonly search: KeySearch
  /** Called once no further change can be missed. Anything read earlier must be read again. */
  readonly onReady: () => void
  readonly onChanges: (changes: readonly WatchedChange[]) => void
}

export function Watch({ search, onReady, onChanges }: WatchProps) {
  const [round, setRound] = useState(0)
  const [feed, setFeed] = useState<{ changes: readonly WatchedChange[]; total: number } | null>(null)
  const [error, setError] = useState<unknown>(null)
  const notify = useRef(onChanges)
  notify.current = onChanges
  useTask(String(round), async (signal) => {
    setError(null)
    setFeed(null)
    let pending: WatchedChange[] = []
    let total = 0
    const timer = setInterval(() => {
      const fresh = pending
      pending = []
      if (fresh.length === 0) return
      setFeed((last) => ({
        changes: [...fresh.toReversed(), ...(last?.changes ?? [])].slice(0, KEPT),
        total,
      }))
      notify.current(fresh)
    }, DRAW_MS)
    const ready = (): void => {
      setFeed({ changes: [], total })
      onReady()
    }
    try {
      for await (const change of changesOf(search, signal, ready)) {
        total++
        if (pending.push(change) > PENDING_MAX) pending.shift()
      }
    } catch (thrown) {
      if (!signal.aborted) setError(thrown)
    } finally {
      clearInterval(timer)
    }
  })
  const isOn = feed !== null && error === null
  return (
    <Card
      title="Changes"
      aside={isOn && <small class="dot good">Watching · {counted(feed.total, 'change')}</small>}
    >
      {isForbidden(error) ? (
        <Empty title="This account cannot watch all of these keys">
          Enter a key prefix that the account's ACL rules allow.
        </Empty>
      ) : (
        <Problem error={error} isRead>
          <Button onClick={() => setRound(round + 1)}>Watch again</Button>
        </Problem>
      )}
      {feed === null && error === null && <Loading />}
      {isOn && feed.total === 0 && (
        <Empty title="Nothing has changed yet">Writes, deletions and expirations appear here.</Empty>
      )}
      {feed !== null && feed.total > 0 && (
        <Table label="Changes" columns={COLUMNS} rows={feed.changes} keyOf={({ id }) => id} />
      )}
    </Card>
  )
}

/** Bypasses the library's watch, which would parse JSON values and round their numbers. */
async function* changesOf(
  search: KeySearch,
  signal: AbortSignal,
  onReady: () => void,
): AsyncGenerator<WatchedChange> {
  const { database: db, text } = search
  const prefix = prefixOf(search)
  const body = JSON.stringify({ compare: [{ ...keyJson(prefix), exists: true }] })
  const now = await linkTo().ask<{ revision: number }>(
    { path: `/v1/txn?db=${db}`, body, kind: 'read' },
    { signal },
  )
  let after = String(now.revision)
  onReady()
  for await (const json of follow<EventJson>(() => `/v1/watch?${queryOf({ prefix, after, db })}`, signal)) {
    if (json.revision >= Number.parseInt(after, 10)) after = json.id
    if (json.event === 'progress') continue
    const change = changeOf(json)
    if (change.name === null || matches(text, change.name)) yield change
  }
}

function changeOf(json: EventJson): WatchedChange {
  const { id, event, revision, item } = json
  const name = event === 'flush' || event === 'swap' ? null : editableText(keyIn(json))
  const common = { id, event, revision, name, atMs: Date.now() }
  if (name === null || !item) return { ...common, row: null, value: '' }
  const type = typeOf(item)
  const value =
    item.members === undefined
      ? previewText(bytesIn(item), SHOWN_CHARACTERS)
      : `${type} (${counted(item.members, 'element')})`
  return { ...common, row: { name, type, endsAtMs: endOf(item.ttl_ms) }, value }
}
