/** The result of a key search: sorted, loaded in steps on demand, and kept current by a watch. */

import type { Entry } from '../../../client/web.ts'
import type { KeyDatabase } from '../../cluster/api.ts'
import { clientOf } from '../../cluster/api.ts'
import { bytesOf, editableText } from '../../text/bytes.ts'
import { Observable } from '../../ui/store.ts'
import { endOf, typeOf } from './item.ts'

/** A step ends after STEP_ROWS matches or STEP_KEYS scanned keys. */
const STEP_ROWS = 100
const STEP_KEYS = 50_000
export const ROWS_MAX = 2_000

export interface KeySearch {
  readonly database: KeyDatabase
  /** A name prefix; `*` is a wildcard. */
  readonly text: string
  /** '' matches all types. */
  readonly type: string
}

export interface KeyRow {
  readonly name: string
  readonly type: string
  readonly endsAtMs: number | null
}

export interface KeySearchState {
  readonly rows: readonly KeyRow[]
  readonly looked: number
  readonly isEnd: boolean
  readonly isBusy: boolean
  readonly error: unknown
}

/** The prefix that is sent to the node. The rest of the pattern is matched in the browser. */
export function prefixOf({ text }: KeySearch): Uint8Array {
  return bytesOf(text.split('*')[0] ?? '')
}

export function matches(text: string, name: string): boolean {
  const [first = '', ...others] = text.split('*')
  let at = name.startsWith(first) ? first.length : -1
  for (const part of others) {
    const found = at < 0 ? -1 : name.indexOf(part, at)
    at = found < 0 ? -1 : found + part.length
  }
  return at >= 0
}

export class KeyList {
  readonly found = new Observable<KeySearchState>({
    rows: [],
    looked: 0,
    isEnd: false,
    isBusy: true,
    error: null,
  })
  readonly #search: KeySearch
  /** Changes to keys beyond the loaded part. The listing reads an older snapshot, which lacks them. */
  readonly #ahead = new Map<string, KeyRow | null>()
  #entries: AsyncGenerator<Entry<unknown>> | null = null

  constructor(search: KeySearch) {
    this.#search = search
  }

  begin(signal: AbortSignal): Promise<void> {
    const search = this.#search
    this.#entries = clientOf(search.database).list({ prefix: prefixOf(search), keysOnly: true, signal })
    return this.more()
  }

  async more(): Promise<void> {
    const rows: KeyRow[] = []
    let looked = 0
    let isEnd = false
    let error: unknown = null
    this.found.set({ ...this.found.value, isBusy: true })
    try {
      while (!isEnd && rows.length < STEP_ROWS && looked < STEP_KEYS) {
        const entry: Entry<unknown> | undefined = (await this.#entries?.next())?.value
        isEnd = entry === undefined
        if (entry === undefined) break
        looked++
        const row = { name: editableText(entry.key), type: typeOf(entry), endsAtMs: endOf(entry.ttlMs) }
        if (this.#isMatch(row)) rows.push(row)
      }
    } catch (thrown) {
      error = thrown
    }
    const before = this.found.value
    const known = new Set(before.rows.map(({ name }) => name))
    const all = [...before.rows, ...rows.filter(({ name }) => !known.has(name))]
    this.found.set({ rows: all, looked: before.looked + looked, isEnd, isBusy: false, error })
    const ahead = [...this.#ahead]
    this.#ahead.clear()
    for (const [name, row] of ahead) this.note(name, row)
  }

  /** Applies a change; null means deleted. A key beyond the loaded part appears in a later step. */
  note(name: string, row: KeyRow | null): void {
    const found = this.found.value
    const { rows, isEnd } = found
    const matching = row !== null && this.#isMatch(row) ? [row] : []
    const known = rows.findIndex((one) => one.name === name)
    const at = known >= 0 ? known : rows.findIndex((one) => one.name > name)
    if (at < 0 && !isEnd) {
      if (this.#ahead.size < ROWS_MAX || this.#ahead.has(name)) this.#ahead.set(name, row)
    } else if (known >= 0 || rows.length < ROWS_MAX) {
      const changed = rows.toSpliced(at < 0 ? rows.length : at, known < 0 ? 0 : 1, ...matching)
      this.found.set({ ...found, rows: changed })
    }
  }

  #isMatch({ name, type }: KeyRow): boolean {
    return matches(this.#search.text, name) && [type, ''].includes(this.#search.type)
  }
}
