/** The Keys page: the search and its results on one side, the selected key and the watch on the other. */

import { useMemo, useRef, useState } from 'preact/hooks'
import { sleep } from '../../../client/link/scope.ts'
import { shardNamed } from '../../../protocol/shards.ts'
import type { KeyDatabase } from '../../cluster/api.ts'
import { view } from '../../cluster/monitor.ts'
import { bestMetrics } from '../../model/cluster-view.ts'
import { bytesOf, editableText } from '../../text/bytes.ts'
import { compact } from '../../text/format.ts'
import { useDraft } from '../../ui/drafts.ts'
import { useTask } from '../../ui/hooks.ts'
import { Button, Empty, PageHead } from '../../ui/parts.tsx'
import { hrefWith, route, setParams } from '../../ui/route.ts'
import { enterList } from '../../ui/stepping.ts'
import { useObservable } from '../../ui/store.ts'
import { Detail } from './detail.tsx'
import { FoundKeys } from './found-keys.tsx'
import { KeyList, type KeySearch } from './key-list.ts'
import { BLANK_KEY, type KeyDraft, NewKey, TYPES } from './new-key.tsx'
import { OpenTree, TreeView } from './tree-view.tsx'
import { Watch, type WatchedChange } from './watch.tsx'

const DATABASES = Array.from({ length: 16 }, (_, database) => database)
/** Debounces the search, because each listing pins a snapshot on the node. */
const TYPING_MS = 250

export function Keys() {
  const { db, q: text = '', type = '', key, watch: watched, view: layout } = useObservable(route).params
  const name = key && editableText(bytesOf(key))
  const isShard = db !== undefined && shardNamed(db) !== undefined
  const database = isShard ? db : (DATABASES.find((one) => String(one) === db) ?? 0)
  // Only the 16 databases can be watched.
  const watch = isShard ? undefined : watched
  const search: KeySearch = { database, text, type }
  const [round, setRound] = useState(0)
  const [changes, setChanges] = useState(0)
  const [draft, setDraft] = useDraft<KeyDraft>('new key')
  // A tree cannot tell which folders have a match without reading all of their keys.
  const canFold = !text.includes('*') && type === ''
  const isTree = canFold && layout !== 'list'
  const list = useFoundKeys(search, isTree, round, name)
  const refresh = (): void => {
    setRound((last) => last + 1)
    setChanges((last) => last + 1)
  }
  const applyChanges = (all: readonly WatchedChange[]): void => {
    if (all.some((change) => change.name === null)) return refresh()
    for (const change of all) list.note(change.name ?? '', change.row)
    if (all.some((change) => change.name === name)) setChanges((last) => last + 1)
  }
  return (
    <>
      <PageHead title="Keys">
        <Button onClick={refresh}>Refresh</Button>
        <Button
          isOff={isShard}
          isPressed={watch !== undefined}
          onClick={() => setParams({ watch: watch === undefined ? '1' : undefined })}
        >
          Watch
        </Button>
        <Button kind="primary" onClick={() => setDraft(BLANK_KEY)}>
          New key
        </Button>
      </PageHead>
      <div class={name === undefined ? 'keys' : 'keys chosen'}>
        <div class="card finder">
          <SearchBar search={search} isTree={isTree} canFold={canFold} />
          {list instanceof OpenTree ? (
            <TreeView state={list} search={search} chosen={name} onRetry={refresh} />
          ) : (
            <FoundKeys list={list} search={search} chosen={name} onRetry={refresh} />
          )}
        </div>
        <div class="stack">
          {name !== undefined && (
            <Detail
              key={`${database} ${name}`}
              keyRef={{ database, name }}
              changes={changes}
              onRead={(row) => list.note(name, row)}
            />
          )}
          {watch !== undefined && (
            <Watch key={`${database} ${text}`} search={search} onReady={refresh} onChanges={applyChanges} />
          )}
          {name === undefined && watch === undefined && <Unchosen />}
        </div>
      </div>
      {draft && (
        <NewKey
          database={database}
          draft={draft}
          onDraft={setDraft}
          onMade={(made) => (made === name ? refresh() : location.assign(hrefWith({ key: made })))}
        />
      )}
    </>
  )
}

function useFoundKeys(search: KeySearch, isTree: boolean, round: number, chosen: string | undefined) {
  const searched = JSON.stringify([search, isTree, round])
  const list = useMemo(() => (isTree ? new OpenTree(search, chosen) : new KeyList(search)), [searched])
  const lastTree = useRef<OpenTree | undefined>(undefined)
  useTask(searched, async (signal) => {
    await sleep(search.text === '' ? 0 : TYPING_MS, signal)
    if (signal.aborted) return
    if (list instanceof KeyList) return list.begin(signal)
    const before = lastTree.current
    lastTree.current = list
    return list.begin(signal, before)
  })
  return list
}

function Unchosen() {
  return (
    <div class="card unchosen">
      <Empty title="Select a key">
        Press <kbd>/</kbd> to search, then <kbd>↓</kbd> and <kbd>Enter</kbd> to open a key. Select Watch to
        see changes as they happen.
      </Empty>
    </div>
  )
}

function DatabaseChoice({ chosen }: { chosen: KeyDatabase }) {
  const cluster = useObservable(view)
  const { keyspace = [], shardKeys = [] } = bestMetrics(cluster) ?? {}
  // A member reports 0 for a shard that it lacks.
  const keysIn = (at: number): number =>
    Math.max(...cluster.members.map(({ figures }) => figures?.shardKeys[at] ?? 0))
  const option = (value: KeyDatabase, title: string, keys = 0) => (
    <option key={value} value={value}>
      {`${title}${keys ? ` · ${compact(keys)} ${keys === 1 ? 'key' : 'keys'}` : ''}`}
    </option>
  )
  return (
    <select
      aria-label="Database"
      value={chosen}
      onInput={(event) => setParams({ db: event.currentTarget.value, key: undefined })}
    >
      {DATABASES.map((at) =>
        option(at, `Database ${at}`, keyspace.find(({ database }) => database === at)?.keys),
      )}
      {shardKeys.length > 0 && (
        <optgroup label="Redis Cluster (a separate keyspace)">
          {shardKeys.map((_, at) => option(`shard${at + 1}`, `Shard ${at + 1}`, keysIn(at)))}
        </optgroup>
      )}
    </select>
  )
}

function SearchBar({ search, isTree, canFold }: { search: KeySearch; isTree: boolean; canFold: boolean }) {
  return (
    <search>
      <input
        type="search"
        aria-label="Search keys"
        placeholder="Key prefix, or *substring"
        spellcheck={false}
        value={search.text}
        onKeyDown={enterList}
        onInput={(event) => setParams({ q: event.currentTarget.value || undefined })}
      />
      <Button
        isOff={!canFold}
        isPressed={isTree}
        onClick={() => setParams({ view: isTree ? 'list' : undefined })}
      >
        Tree
      </Button>
      <DatabaseChoice chosen={search.database} />
      <select
        aria-label="Type"
        value={search.type}
        onInput={(event) => setParams({ type: event.currentTarget.value || undefined })}
      >
        <option value="">All types</option>
        {TYPES.map((type) => (
          <option key={type}>{type}</option>
        ))}
      </select>
    </search>
  )
}
