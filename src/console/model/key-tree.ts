/**
 * A prefix tree of keys, whose folders end in `:` or `/`. It loads keys in order, and skips the rest of a folder that
 * outlasts a page, so a million keys in one folder do not hide the next. What it skipped is loaded on demand.
 *
 * A path has one character for each byte of a name, so paths sort as the node sorts keys.
 */

const SEPARATOR = /[:/]/g
/** Beyond this depth, the rest of a name is not split. */
const DEPTH_MAX = 12
const PAGE_KEYS = 500
/** A step ends after this many new children or pages. Each page that has a successor pins a snapshot on the node. */
const STEP_CHILDREN = 100
const STEP_PAGES = 8

/** Lists up to `limit` keys from `start` to just before `end`. */
export type ListPaths<Item> = (
  start: string,
  end: string | undefined,
  limit: number,
) => Promise<readonly (readonly [path: string, item: Item])[]>

export type KeyNode<Item> =
  | { readonly path: string; readonly item: Item }
  /** `keys` counts the loaded keys. If the folder is partial, there may be more. */
  | { readonly path: string; readonly keys: number; readonly isPartial: boolean }

export class KeyTree<Item> {
  /** The folder that holds all keys with the searched prefix. */
  readonly root: string
  readonly #prefix: string
  readonly #list: ListPaths<Item>
  readonly #items = new Map<string, Item>()
  /** For each folder whose end has not been loaded, the path at which to continue. */
  readonly #gaps = new Map<string, string>()
  /** For each page in flight, the paths that have changed since it was requested. */
  readonly #changed = new Set<Set<string>>()
  #sorted: string[] | null = null

  constructor(prefix: string, list: ListPaths<Item>) {
    this.root = prefix.slice(0, Math.max(prefix.lastIndexOf(':'), prefix.lastIndexOf('/')) + 1)
    this.#prefix = prefix
    this.#list = list
    this.#gaps.set(this.root, prefix)
  }

  get size(): number {
    return this.#items.size
  }

  get isComplete(): boolean {
    return this.#gaps.size === 0
  }

  hasMore(folder: string): boolean {
    return this.#gaps.has(folder)
  }

  /** The folders below the root that contain a path, outermost first. */
  foldersOf(path: string): string[] {
    const folders: string[] = []
    for (const { index } of path.slice(this.root.length).matchAll(SEPARATOR)) {
      if (folders.push(path.slice(0, this.root.length + index + 1)) === DEPTH_MAX) break
    }
    return folders
  }

  /** A folder with a single key is replaced by that key. */
  childrenOf(folder: string): KeyNode<Item>[] {
    this.#sorted ??= [...this.#items.keys()].sort()
    const groups = new Map<string, string[]>()
    const nodes = new Map<string, KeyNode<Item>>()
    const leaf = (path: string): KeyNode<Item> => ({ path, item: this.#items.get(path) as Item })
    const partial = new Set([...this.#gaps.keys()].flatMap((gap) => this.#childOf(folder, gap) ?? []))
    for (const child of partial) groups.set(child, [])
    for (const path of this.#sorted) {
      if (!path.startsWith(folder)) continue
      const child = this.#childOf(folder, path)
      if (child === undefined) nodes.set(path, leaf(path))
      else if (groups.get(child)?.push(path) === undefined) groups.set(child, [path])
    }
    for (const [path, [first = '', ...others]] of groups) {
      const isPartial = partial.has(path)
      const keys = others.length + Number(first !== '')
      nodes.set(path, keys === 1 && !isPartial ? leaf(first) : { path, keys, isPartial })
    }
    return [...nodes.keys()].sort().map((path) => nodes.get(path) as KeyNode<Item>)
  }

  /** Loads the next children of a folder. Calls for one folder must not overlap. */
  async more(folder: string): Promise<void> {
    const end = endOf(folder === this.root ? this.#prefix : folder)
    const children = new Set<string>()
    for (let pages = 0; pages < STEP_PAGES && children.size < STEP_CHILDREN; pages++) {
      const start = this.#gaps.get(folder)
      if (start === undefined) return
      const paths = await this.#loadPage(start, end)
      for (const path of paths) children.add(this.#childOf(folder, path) ?? path)
      const last = paths[PAGE_KEYS - 1]
      if (last === undefined) this.#gaps.delete(folder)
      else this.#skip(folder, last)
    }
  }

  /** Applies a change; null means deleted. */
  note(path: string, item: Item | null): void {
    if (!path.startsWith(this.#prefix)) return
    for (const changed of this.#changed) changed.add(path)
    this.#put(path, item)
  }

  #put(path: string, item: Item | null): void {
    if (this.#items.has(path) !== (item !== null)) this.#sorted = null
    if (item === null) this.#items.delete(path)
    else this.#items.set(path, item)
  }

  async #loadPage(start: string, end: string | undefined): Promise<string[]> {
    const changed = new Set<string>()
    this.#changed.add(changed)
    const entries = await this.#list(start, end, PAGE_KEYS).finally(() => this.#changed.delete(changed))
    for (const [path, item] of entries) if (!changed.has(path)) this.#put(path, item)
    return entries.map(([path]) => path)
  }

  /** The innermost folder continues after the last key, and each outer one after the folder that it contains. */
  #skip(folder: string, last: string): void {
    let next = `${last}\0`
    const inner = this.foldersOf(last).filter(({ length }) => length > folder.length)
    for (const one of [folder, ...inner].reverse()) {
      this.#gaps.set(one, next)
      next = endOf(one) ?? next
    }
  }

  #childOf(folder: string, path: string): string | undefined {
    return path.startsWith(folder)
      ? this.foldersOf(path).find(({ length }) => length > folder.length)
      : undefined
  }
}

/** The first path after all those with a prefix, if there is one. */
function endOf(prefix: string): string | undefined {
  let last = prefix.length - 1
  while (prefix[last] === '\xff') last--
  return last < 0 ? undefined : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1)
}

export function pathOfBytes(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
}

export function bytesOfPath(path: string): Uint8Array {
  return Uint8Array.from(path, (character) => character.charCodeAt(0))
}
