/**
 * User oracle: the history of accounts and their owners' rows, revision by revision, as the log produced it. Every
 * written value names its author and the password used, so each write can be checked against the account as it was when
 * the write took effect.
 */

import {
  ACCOUNTS_RANGE,
  type Account,
  decodeAccount,
  nameAt,
  ownerOf,
} from '../../engine/accounts/account.ts'
import { readBigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Node } from '../../node/node.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kindAt, kinds, ownerAt } from '../../sql/rows/storage-keys.ts'
import { observePuts } from '../storage/observe-puts.ts'
import { check } from './violation.ts'

/** The first table has separate rows for each user; the second is shared by all. */
export const OWN = 'own'
export const BOARD = 'board'
/** The ACL rules of a user who may write keys. All other users have none. */
export const WRITES_KEYS = '~people:* +@all'
/** The password of all users. Setting it again creates a new verifier, which invalidates earlier logins. */
export const PASSWORD = 'tea for two'
const KEYS = 'people:'
const MARK = /(\w+)\/(\d+)\/(\d+)\/\d+/

/** What a write requires besides an active account. */
type Privilege = 'rows' | 'board' | 'keys'

interface Version<T> {
  readonly revision: number
  readonly value: T
}

/** The successive values of something, by revision. */
class Timeline<T> {
  readonly #versions: Version<T>[]

  constructor(first: T) {
    this.#versions = [{ revision: 0, value: first }]
  }

  get last(): T {
    return (this.#versions.at(-1) as Version<T>).value
  }

  add(revision: number, value: T): void {
    this.#versions.push({ revision, value })
  }

  /** The value at `revision`, and all that came later. */
  since(revision: number): readonly T[] {
    const first = this.#versions.findLastIndex((version) => version.revision <= revision)
    return this.#versions.slice(first).map(({ value }) => value)
  }

  at(revision: number): T {
    return this.since(revision)[0] as T
  }
}

export class UserOracle {
  /** The highest revision that any node has reached. */
  revision = 0
  readonly #accounts = new Map<string, Timeline<Account | null>>()
  /** The verifiers of all passwords ever set. */
  readonly #verifiers = new Set<number>()
  /** The rows as text, by owner ('' for the shared table) and key. */
  readonly #rows = new Map<string, Timeline<ReadonlyMap<ByteString, string>>>()
  readonly counts: Record<string, number> = {}

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1
  }

  /** Records the writes of a process. Call it before the process applies anything. */
  follow({ storage: { store }, engine }: Node): void {
    const executeWrite = engine.executeWrite.bind(engine)
    let puts: [ByteString, Buffer | null][] = []
    observePuts(store, (storageKey, value) => puts.push([storageKey, value]))
    engine.executeWrite = (...write) => {
      puts = []
      const reply = executeWrite(...write)
      const { revision } = engine
      // All nodes write the same for a revision (write-oracle.ts).
      if (revision > this.revision) {
        this.revision = revision
        for (const [storageKey, value] of puts) this.#written(engine, storageKey, value)
      }
      return reply
    }
  }

  /** The names of all current and former users. */
  get names(): readonly string[] {
    const wasActive = (name: string): boolean =>
      this.#timeline(name)
        .since(0)
        .some((account) => account !== null)
    return [...this.#accounts.keys()].filter(wasActive)
  }

  /** Null if no user has the name. */
  account(name: string): Account | null {
    return this.#timeline(name).last
  }

  /** Whether a login with this verifier was valid at `revision` or later. */
  wasActive(name: string, incarnation: number, verifier: number, revision: number): boolean {
    return this.#timeline(name)
      .since(revision)
      .some((account) => isActive(account, incarnation, verifier))
  }

  /** Whether the login was valid at exactly `revision`. */
  isActiveAt(name: string, incarnation: number, verifier: number, revision: number): boolean {
    return isActive(this.#timeline(name).at(revision), incarnation, verifier)
  }

  /** The valid results of a read of all rows of `owner` that began at `revision`. */
  shownSince(owner: string, revision: number): readonly string[] {
    return this.#rowsOf(owner).since(revision).map(textOfRows)
  }

  #written(engine: Node['engine'], storageKey: ByteString, value: Buffer | null): void {
    if (storageKey >= ACCOUNTS_RANGE.from && storageKey < ACCOUNTS_RANGE.to) {
      const name = nameAt(storageKey)
      return this.#accountChanged(name, value === null ? null : decodeAccount(name, value))
    }
    const { definitions } = engine.tables
    const table = definitions.tableById(readBigEndian32(storageKey, 0))
    if (table === null) {
      if (value !== null && storageKey.includes(KEYS)) this.#checkPrivilege(value.toString('latin1'), 'keys')
      return
    }
    if (table.namespace !== 'default' || (table.name !== OWN && table.name !== BOARD)) return
    if (kindAt(storageKey) !== kinds.row) return
    const owner = ownerAt(storageKey)
    const rows = new Map(this.#rowsOf(owner).last)
    if (value === null) rows.delete(keySuffix(storageKey))
    else {
      const row = new StoredRow().set(table, storageKey, value)
      const shown = table.columns.map(({ id }) => String(row.at(id))).join(' ')
      rows.set(keySuffix(storageKey), shown)
      const writer = this.#checkPrivilege(shown, table.name === BOARD ? 'board' : 'rows')
      check(
        owner === '' || owner === ownerOf(writer),
        () => `${writer.name} wrote a row of ${owner}: ${shown}`,
      )
    }
    this.#rowsOf(owner).add(this.revision, rows)
  }

  #accountChanged(name: string, stored: Account | null): void {
    const account = stored?.droppedMs === 0 ? stored : null
    const timeline = this.#timeline(name)
    // A restored user keeps the old verifier; a new user has one that was never used.
    const isNew =
      timeline.last === null && account?.verifiers.every(({ id }) => !this.#verifiers.has(id)) === true
    for (const { id } of account?.verifiers ?? []) this.#verifiers.add(id)
    if (isNew && account !== null) {
      const found = textOfRows(this.#rowsOf(ownerOf(account)).last)
      check(found === '', () => `${name} begins with the rows of another one:\n${found}`)
    }
    timeline.add(this.revision, account)
  }

  /** Checks that the author of a write had the privilege when it took effect. */
  #checkPrivilege(written: string, privilege: Privilege): Account {
    const [mark = '', name = '', incarnation = '', verifier = ''] = MARK.exec(written) ?? []
    const account = this.account(name)
    const isAllowed = isActive(account, Number(incarnation), Number(verifier)) && mayWrite(account, privilege)
    check(
      isAllowed,
      () => `${mark} took effect in ${privilege} although the account was ${describe(account)}`,
    )
    this.count(`${privilege}Written`)
    return account as Account
  }

  #timeline(name: string): Timeline<Account | null> {
    const known = this.#accounts.get(name) ?? new Timeline<Account | null>(null)
    this.#accounts.set(name, known)
    return known
  }

  #rowsOf(owner: string): Timeline<ReadonlyMap<ByteString, string>> {
    const known = this.#rows.get(owner) ?? new Timeline<ReadonlyMap<ByteString, string>>(new Map())
    this.#rows.set(owner, known)
    return known
  }
}

function isActive(account: Account | null, incarnation: number, verifier: number): boolean {
  if (account?.incarnation !== incarnation) return false
  return account.isOn && account.verifiers.some(({ id }) => id === verifier)
}

function mayWrite(account: Account | null, privilege: Privilege): boolean {
  if (privilege === 'board') return account?.role === 'service'
  return privilege === 'rows' || account?.acl !== ''
}

function textOfRows(rows: ReadonlyMap<ByteString, string>): string {
  return [...rows]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, text]) => text)
    .join('\n')
}

function describe(account: Account | null): string {
  if (account === null) return 'not there'
  const { incarnation, role, acl, verifiers } = account
  return JSON.stringify({ incarnation, role, acl, verifiers: verifiers.map(({ id }) => id) })
}
