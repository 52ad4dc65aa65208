/**
 * Seed directory: learns the names of the nodes when the operator listed only addresses (R8). Names come from the
 * handshakes, and the nodes exchange their views of who is at which address. The result is a list like that of
 * --cluster, the same on every node. Safety is decided in bootstrap.ts, not here. There is no I/O here.
 *
 * The addresses are either fixed, and then each must answer, or they come from DNS and may change, and then a given
 * number of nodes is required.
 */
import type { ListedNode } from './bootstrap-record.ts'
import { sortedByName } from './bootstrap-record.ts'

/** A new address gets this long to answer even if all expected nodes are found: it may be one node too many. */
const LATE_MS = 3_000

export class SeedDirectory {
  readonly self: string
  /** The number of nodes required to bootstrap; null means all nodes at the addresses. */
  readonly expected: number | null
  /** The addresses from the operator or DNS, each with the time at which it appeared. */
  readonly #addresses = new Map<string, number>()
  /** The addresses known to be this node's own. */
  readonly #own = new Set<string>()
  /** By address: the node that answered there last. */
  readonly #names = new Map<string, string>()
  /** The view of each node, by name: the addresses at which it knows the nodes, including itself. */
  readonly #views = new Map<string, readonly ListedNode[]>()
  #nowMs = 0

  /** `ownAddress` is the listed address that is certainly this node's, or ''. */
  constructor(
    self: string,
    addresses: readonly string[],
    ownAddress: string,
    expected: number | null = null,
  ) {
    this.self = self
    this.expected = expected
    if (ownAddress !== '') this.#own.add(ownAddress)
    for (const address of addresses) this.#addresses.set(address, 0)
  }

  /** Replaces the addresses with the latest ones from DNS. */
  replaceAddresses(addresses: readonly string[], nowMs: number): void {
    this.#nowMs = nowMs
    const wanted = new Set(addresses)
    for (const known of [this.#addresses, this.#own, this.#names]) {
      for (const address of known.keys()) if (!wanted.has(address)) known.delete(address)
    }
    for (const address of wanted) if (!this.#addresses.has(address)) this.#addresses.set(address, nowMs)
  }

  /** Records what the transport found at `address`. With a fixed list, a node that is down is still expected. */
  note(address: string, answer: { readonly name: string } | 'self' | null): void {
    if (answer === 'self') this.#own.add(address)
    else if (answer !== null) this.#names.set(address, answer.name)
    else if (this.expected !== null) this.#names.delete(address)
  }

  /** Records another node's view, which is either complete or empty. */
  receive(from: string, view: readonly ListedNode[]): void {
    if (view.length > 0 && this.isExpected(from)) this.#views.set(from, view)
  }

  /** A node of this name answered at a listed address. */
  isExpected(name: string): boolean {
    for (const known of this.#names.values()) if (known === name) return true
    return false
  }

  /** The addresses that are not this node's own. */
  toDial(): readonly string[] {
    return [...this.#addresses.keys()].filter((address) => !this.#own.has(address))
  }

  /** Addresses where nobody answered so far. */
  unanswered(): readonly string[] {
    return this.toDial().filter((address) => !this.#names.has(address))
  }

  /** The nodes that were found, this one included. */
  found(): readonly string[] {
    return [...new Set([this.self, ...this.#names.values()])].sort()
  }

  /** The address at which the others reach this node, or '' if it is unknown. */
  get ownAddress(): string {
    return [...this.#own].reduce(least, '')
  }

  /**
   * This node's own view once all are found, sorted by name, this node included (its address is '' when it does not
   * know it); empty before.
   */
  view(): readonly ListedNode[] {
    if (!this.#isComplete()) return []
    const byName = new Map<string, string>([[this.self, this.ownAddress]])
    for (const [address, name] of this.#names) {
      if (!this.#own.has(address)) byName.set(name, least(byName.get(name) ?? '', address))
    }
    return sortedByName([...byName].map(([name, address]) => ({ name, address })))
  }

  #isComplete(): boolean {
    const unanswered = this.unanswered()
    if (this.expected === null) return unanswered.length === 0
    if (this.found().length !== this.expected) return false
    return unanswered.every((address) => this.#nowMs - (this.#addresses.get(address) ?? 0) > LATE_MS)
  }

  /** Expected nodes whose view names other nodes than this one's; empty while this one's is incomplete. */
  disagreeing(): readonly string[] {
    const own = namesOf(this.view())
    if (own === '') return []
    const isOther = ([name, view]: readonly [string, readonly ListedNode[]]): boolean =>
      this.isExpected(name) && namesOf(view) !== own
    return [...this.#views].filter(isOther).map(([name]) => name)
  }

  /** Expected nodes that have not sent their view; empty while this node's is incomplete. */
  silent(): readonly string[] {
    return this.view()
      .map(({ name }) => name)
      .filter((name) => name !== this.self && !this.#views.has(name))
  }

  /**
   * The list on which all its nodes agree, or null while a view is missing or names other nodes. A node's address is
   * the one that it reports itself, or else the smallest that the others report, so all nodes compute the same list.
   */
  list(): readonly ListedNode[] | null {
    const view = this.view()
    const views = [view]
    for (const { name } of view) {
      if (name === this.self) continue
      const theirs = this.#views.get(name)
      if (theirs === undefined || namesOf(theirs) !== namesOf(view)) return null
      views.push(theirs)
    }
    const list = view.map(({ name }) => ({ name, address: this.#addressOf(name, views) }))
    return view.length === 0 || list.some(({ address }) => address === '') ? null : list
  }

  #addressOf(name: string, views: readonly (readonly ListedNode[])[]): string {
    const own = name === this.self ? views[0] : this.#views.get(name)
    const declared = addressIn(own ?? [], name)
    if (declared !== '') return declared
    return views.map((view) => addressIn(view, name)).reduce(least, '')
  }
}

/** A seed directory for a list without names or for DNS discovery; else null. `self` may be in the list. */
export function seedDirectoryOf(
  self: { readonly name: string; readonly peerAddress: string },
  listed: readonly ListedNode[],
  expected: number | null,
): SeedDirectory | null {
  if (expected !== null) return new SeedDirectory(self.name, [], '', expected)
  const addresses = listed.filter(({ name }) => name === '').map(({ address }) => address)
  if (addresses.length === 0) return null
  return new SeedDirectory(self.name, addresses, addresses.includes(self.peerAddress) ? self.peerAddress : '')
}

/** The smaller string; '' counts as absent. */
function least(a: string, b: string): string {
  if (a === '' || b === '') return a === '' ? b : a
  return a < b ? a : b
}

function addressIn(view: readonly ListedNode[], name: string): string {
  return view.find((node) => node.name === name)?.address ?? ''
}

/** For comparison; names hold no commas. */
function namesOf(view: readonly ListedNode[]): string {
  return view.map(({ name }) => name).join(',')
}
