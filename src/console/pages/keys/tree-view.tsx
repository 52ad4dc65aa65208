/** The keys of a search as a tree of prefixes. It is a single tab stop, and the arrow keys move within it. */
import type { ComponentChildren } from 'preact'
import { keyBytes } from '../../../client/keys/key.ts'
import { clientOf } from '../../cluster/api.ts'
import { bytesOfPath, type KeyNode, KeyTree, pathOfBytes } from '../../model/key-tree.ts'
import { bytesOf, editableText } from '../../text/bytes.ts'
import { count, counted } from '../../text/format.ts'
import { Icon } from '../../ui/icon.tsx'
import { Loading, Text } from '../../ui/parts.tsx'
import { stepThroughList } from '../../ui/stepping.ts'
import { Observable, useObservable } from '../../ui/store.ts'
import { KeyLink, ListProblem, NoneFound } from './found-keys.tsx'
import { endOf, typeOf } from './item.ts'
import { type KeyRow, type KeySearch, prefixOf } from './key-list.ts'

/** The most keys that the browser holds, and the children that a folder shows at first. */
const KEYS_MAX = 50_000
const CHILDREN_AT_ONCE = 100

/** The state of the tree: what has been loaded, and how much of each open folder is shown. */
export class OpenTree {
  readonly tree: KeyTree<KeyRow>
  /** Changes whenever the tree does. */
  readonly version = new Observable(0)
  readonly open = new Map<string, number>()
  readonly loading = new Set<string>()
  isBegun = false
  error: unknown = null
  readonly #children = new Map<string, KeyNode<KeyRow>[]>()
  #signal: AbortSignal | undefined

  /** The folders of the key `chosen` start open. */
  constructor(search: KeySearch, chosen: string | undefined) {
    this.tree = new KeyTree(pathOfBytes(prefixOf(search)), async (from, to, limit) => {
      const range = { start: bytesOfPath(from), end: to === undefined ? to : bytesOfPath(to) }
      const entries: [string, KeyRow][] = []
      const options = { ...range, limit, keysOnly: true, signal: this.#signal }
      for await (const entry of clientOf(search.database).list(options)) {
        const row = { name: editableText(entry.key), type: typeOf(entry), endsAtMs: endOf(entry.ttlMs) }
        entries.push([pathOfBytes(keyBytes(entry.key)), row])
      }
      return entries
    })
    const folders = this.tree.foldersOf(pathOfBytes(bytesOf(chosen ?? '')))
    for (const folder of [this.tree.root, ...folders]) this.open.set(folder, CHILDREN_AT_ONCE)
  }

  /** `before` is the tree that this one refreshes, whose folders stay open. */
  async begin(signal: AbortSignal, before?: OpenTree): Promise<void> {
    this.#signal = signal
    for (const [folder, shown] of before?.open ?? []) this.open.set(folder, shown)
    for (const folder of [...this.open.keys()].sort()) await this.#fill(folder)
    this.isBegun = true
    this.#changed()
  }

  childrenOf(folder: string): readonly KeyNode<KeyRow>[] {
    const children = this.#children.get(folder) ?? this.tree.childrenOf(folder)
    this.#children.set(folder, children)
    return children
  }

  /** A folder that holds only another folder opens that too. */
  toggle(folder: string): void {
    if (this.open.delete(folder)) return this.#changed()
    this.showMore(folder)
    const [only, other] = this.childrenOf(folder)
    if (only && !other && 'keys' in only && !this.open.has(only.path)) this.toggle(only.path)
  }

  showMore(folder: string): void {
    this.open.set(folder, (this.open.get(folder) ?? 0) + CHILDREN_AT_ONCE)
    this.#changed()
    void this.#fill(folder)
  }

  note(name: string, row: KeyRow | null): void {
    if (row === null || this.tree.size < KEYS_MAX) this.tree.note(pathOfBytes(bytesOf(name)), row)
    this.#changed()
  }

  async #fill(folder: string): Promise<void> {
    const { tree, loading } = this
    if (!tree.hasMore(folder) || loading.has(folder) || tree.size >= KEYS_MAX) return
    if (this.childrenOf(folder).length >= (this.open.get(folder) ?? 0)) return
    loading.add(folder)
    await tree.more(folder).catch((error: unknown) => {
      this.error = error
    })
    loading.delete(folder)
    this.#changed()
  }

  #changed(): void {
    this.#children.clear()
    this.version.set(this.version.value + 1)
  }
}

interface TreeProps {
  readonly state: OpenTree
  readonly search: KeySearch
  readonly chosen: string | undefined
  readonly onRetry: () => void
}

export function TreeView({ state, search, chosen, onRetry }: TreeProps) {
  useObservable(state.version)
  const { tree, error, isBegun } = state
  if (error !== null) return <ListProblem error={error} onRetry={onRetry} />
  if (!isBegun) return <Loading />
  if (tree.size === 0 && tree.isComplete) return <NoneFound search={search} />
  return (
    <>
      <ul class="found tree" aria-label="Keys" onKeyDown={stepThroughList}>
        {branch(state, tree.root, chosen)}
      </ul>
      <footer>
        <span role="status">
          {counted(tree.size, 'key')}
          {!tree.isComplete && (tree.size < KEYS_MAX ? ' so far' : ': narrow the search')}
        </span>
      </footer>
    </>
  )
}

function branch(state: OpenTree, folder: string, chosen: string | undefined): ComponentChildren {
  const { tree, open, loading } = state
  const children = state.childrenOf(folder)
  const shown = open.get(folder) ?? 0
  const items = children.slice(0, shown).map((node, at) => {
    const label = editableText(bytesOfPath(node.path.slice(folder.length)))
    const isStop = at === 0 && folder === tree.root
    if ('item' in node)
      return <KeyLink key={node.path} row={node.item} label={label} chosen={chosen} isStop={isStop} />
    const isOpen = open.has(node.path)
    const pressed = ({ key }: KeyboardEvent): void => {
      if (key === (isOpen ? 'ArrowLeft' : 'ArrowRight')) state.toggle(node.path)
    }
    return (
      <li key={`${node.path} folder`}>
        <button
          type="button"
          aria-expanded={isOpen}
          tabIndex={isStop ? 0 : -1}
          onKeyDown={pressed}
          onClick={() => state.toggle(node.path)}
        >
          <Icon name="next" />
          <code>
            <Text of={label} max={200} />
          </code>{' '}
          <small title={node.isPartial ? 'Keys loaded so far' : 'Keys'}>
            {count(node.keys) + (node.isPartial ? '+' : '')}
          </small>
        </button>
        {isOpen && <ul>{branch(state, node.path, chosen)}</ul>}
      </li>
    )
  })
  const hasMore = children.length > shown || (tree.hasMore(folder) && tree.size < KEYS_MAX)
  const more = (
    <li key="more">
      <button type="button" class="more" tabIndex={-1} onClick={() => state.showMore(folder)}>
        {loading.has(folder) ? 'Loading…' : 'Show more'}
      </button>
    </li>
  )
  return hasMore ? [...items, more] : items
}
