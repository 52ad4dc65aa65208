/** User fixtures for write-plans.ts: users and their rows, from the first account to the purge of a dropped user. */
import {
  type Account,
  accountKey,
  decodeAccount,
  newAccount,
  ownerOf,
} from '../../engine/accounts/account.ts'
import { accountChange, tokenKeyChange } from '../../engine/accounts/commands.ts'
import { duePurgesRange, RESTORABLE_MS } from '../../engine/accounts/user-purge.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { dueRange } from '../../engine/owners/retention-queue.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { SqlEngine } from '../engine/sql-engine.ts'

const { changeAccount, changeTokenKeys, countLogin, purgeUser, sweep } = internalCommands
const HOUR_MS = 60 * 60 * 1000
const TABLES = [
  'CREATE USER TABLE notes (id INT PRIMARY KEY, text TEXT) WITH (DELETED_RETENTION_HOURS = 24)',
  'CREATE STREAM TABLE events (kind TEXT, n INT) WITH (TTL_SECONDS = 7200)',
]
const STATEMENTS = [
  "INSERT INTO notes VALUES (1, 'one'), (2, 'two'), (3, 'three')",
  "INSERT INTO events VALUES ('click', 1), ('click', 2), ('move', NULL)",
  'DELETE FROM notes WHERE id = 1; DELETE FROM events WHERE n = 1',
  "UPDATE notes SET id = 9, text = 'changed' WHERE id = 3",
  "INSERT INTO notes VALUES (2, 'once more')",
]
const DUE_MAX = 1_000

export function playOwners(sql: SqlEngine): void {
  for (const text of TABLES) sql.create(text)
  for (const [i, name] of ['ann', 'bob', 'carl'].entries()) {
    sql.owner = ownerOf(change(sql, name, (before) => newAccount(name, before)))
    for (const text of STATEMENTS) sql.run(text)
    for (const right of '000001'.slice(i)) sql.write(countLogin.code, [Buffer.from(name), Buffer.from(right)])
    sql.write(changeTokenKeys.code, tokenKeyChange(i, Buffer.alloc(32, name), i === 1))
    sql.nowMs += HOUR_MS
    removeDue(sql)
  }
  change(sql, 'ann', (before) => ({ ...(before as Account), droppedMs: 1 }))
  change(sql, 'bob', (before) => ({ ...(before as Account), droppedMs: 1, isErased: true }))
  for (const afterMs of [0, 24 * HOUR_MS, RESTORABLE_MS]) {
    sql.nowMs += afterMs
    removeDue(sql)
  }
  change(sql, 'bob', (before) => newAccount('bob', before))
}

function change(sql: SqlEngine, name: string, edit: (before: Account | null) => Account): Account {
  const row = sql.store.get(accountKey(name))
  const before = row === null ? null : decodeAccount(name, row)
  const after = edit(before)
  sql.write(changeAccount.code, accountChange(before?.revision ?? 0, after))
  return after
}

/** Proposes the removals as the leader would. */
function removeDue(sql: SqlEngine): void {
  for (const [{ code }, dueAt] of [
    [sweep, dueRange],
    [purgeUser, duePurgesRange],
  ] as const) {
    for (;;) {
      const { from, to } = dueAt(sql.nowMs)
      const due = sql.store.range(from, to, code === sweep.code ? DUE_MAX : 1)
      if (due.length === 0) break
      sql.write(
        code,
        due.map(({ key }) => fromByteString(key)),
      )
    }
  }
}
