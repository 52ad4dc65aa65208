/** Persistent ordered map: an AVL tree whose changes return a new map, which shares all untouched nodes. */

export interface MapEntry<V> {
  readonly key: string
  readonly value: V
}

interface TreeNode<V> extends MapEntry<V> {
  readonly left: Tree<V>
  readonly right: Tree<V>
  readonly height: number
}

type Tree<V> = TreeNode<V> | null

export class PersistentMap<V> {
  readonly #root: Tree<V>

  constructor(root: Tree<V> = null) {
    this.#root = root
  }

  /** The keys must be distinct and sorted. */
  static ofSorted<V>(entries: readonly MapEntry<V>[]): PersistentMap<V> {
    const build = (from: number, to: number): Tree<V> => {
      const at = (from + to) >> 1
      return from === to ? null : joined(build(from, at), entries[at] as MapEntry<V>, build(at + 1, to))
    }
    return new PersistentMap(build(0, entries.length))
  }

  get(key: string): V | undefined {
    return find(this.#root, key)?.value
  }

  with(key: string, value: V): PersistentMap<V> {
    return new PersistentMap(inserted(this.#root, key, value))
  }

  /**
   * Sets many keys, and copies each affected node only once. `keys` must be distinct and sorted. `update` is given the
   * previous value of a key and its position in `keys`, and returns its new value.
   */
  withAll(
    keys: readonly string[],
    update: (key: string, old: V | undefined, at: number) => V,
  ): PersistentMap<V> {
    const merge = (node: Tree<V>, from: number, to: number): Tree<V> => {
      if (from === to) return node
      let at = node === null ? (from + to) >> 1 : from
      for (let end = to; node !== null && at < end;) {
        const middle = (at + end) >> 1
        if ((keys[middle] as string) < node.key) at = middle + 1
        else end = middle
      }
      const key = keys[at] as string
      const isSet = node === null || (at < to && key === node.key)
      return concatenated(
        merge(node?.left ?? null, from, at),
        isSet ? { key, value: update(key, node?.value, at) } : node,
        merge(node?.right ?? null, isSet ? at + 1 : at, to),
      )
    }
    return new PersistentMap(merge(this.#root, 0, keys.length))
  }

  /**
   * The entries that differ from those of `older`, in key order, or null if that has a key which this map lacks. The
   * work is in proportion to the nodes that the two do not share.
   */
  changesSince(older: PersistentMap<V>): MapEntry<V>[] | null {
    const changes: MapEntry<V>[] = []
    let isSuperset = true
    eachUnshared(older.#root, this.#root, (_, same) => {
      isSuperset &&= same !== null
    })
    eachUnshared(this.#root, older.#root, (node, same) => {
      if (same === null || same.value !== node.value) changes.push(node)
    })
    return isSuperset ? changes : null
  }

  /** The entries with from <= key < to. A null `to` means no bound. */
  *range(from = '', to: string | null = null, isReverse = false): Generator<MapEntry<V>, undefined> {
    const path: TreeNode<V>[] = []
    let node = this.#root
    while (node !== null || path.length > 0) {
      if (node === null) {
        const next = path.pop() as TreeNode<V>
        yield next
        node = isReverse ? next.left : next.right
      } else if (node.key < from) node = node.right
      else if (to !== null && node.key >= to) node = node.left
      else {
        path.push(node)
        node = isReverse ? node.right : node.left
      }
    }
  }
}

function find<V>(root: Tree<V>, key: string): Tree<V> {
  let node = root
  while (node !== null && node.key !== key) node = key < node.key ? node.left : node.right
  return node
}

/** Visits the nodes that are not part of `other` in key order, each with the node that has its key there. */
function eachUnshared<V>(
  node: Tree<V>,
  other: Tree<V>,
  visit: (node: TreeNode<V>, same: Tree<V>) => void,
): void {
  if (node === null) return
  const same = find(other, node.key)
  if (same === node) return
  eachUnshared(node.left, other, visit)
  visit(node, same)
  eachUnshared(node.right, other, visit)
}

function inserted<V>(node: Tree<V>, key: string, value: V): TreeNode<V> {
  if (node === null) return joined(null, { key, value }, null)
  if (key === node.key) return joined(node.left, { key, value }, node.right)
  return key < node.key
    ? balanced(inserted(node.left, key, value), node, node.right)
    : balanced(node.left, node, inserted(node.right, key, value))
}

/** Like balanced(), for trees of any two heights. */
function concatenated<V>(left: Tree<V>, entry: MapEntry<V>, right: Tree<V>): TreeNode<V> {
  if (left !== null && left.height > heightOf(right) + 1)
    return balanced(left.left, left, concatenated(left.right, entry, right))
  if (right !== null && right.height > heightOf(left) + 1)
    return balanced(concatenated(left, entry, right.left), right, right.right)
  return joined(left, entry, right)
}

function balanced<V>(left: Tree<V>, entry: MapEntry<V>, right: Tree<V>): TreeNode<V> {
  if (left !== null && left.height > heightOf(right) + 1) {
    const inner = left.right
    if (inner === null || inner.height <= heightOf(left.left))
      return joined(left.left, left, joined(inner, entry, right))
    return joined(joined(left.left, left, inner.left), inner, joined(inner.right, entry, right))
  }
  if (right !== null && right.height > heightOf(left) + 1) {
    const inner = right.left
    if (inner === null || inner.height <= heightOf(right.right))
      return joined(joined(left, entry, inner), right, right.right)
    return joined(joined(left, entry, inner.left), inner, joined(inner.right, right, right.right))
  }
  return joined(left, entry, right)
}

function joined<V>(left: Tree<V>, { key, value }: MapEntry<V>, right: Tree<V>): TreeNode<V> {
  return { key, value, left, right, height: 1 + Math.max(heightOf(left), heightOf(right)) }
}

function heightOf<V>(node: Tree<V>): number {
  return node?.height ?? 0
}
