/** Declared keys: the physical keys to prefetch before a command runs (R2). */
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import { decodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { argumentsAt, commandKeys } from '../../protocol/command-keys.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { decodeKv } from '../../protocol/kv.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { decodeInner, decodeWatched } from '../../protocol/transaction.ts'
import { accountKey } from '../accounts/account.ts'
import { auditKeys } from '../accounts/audit-log.ts'
import type { CommandContext } from '../context.ts'
import { rowsToPrefetch } from '../keyspace/collections/prefetch.ts'
import { decodeDueKey } from '../keyspace/expiry-index.ts'
import { recordPrefix } from '../keyspace/keys.ts'
import { decodeHeld } from '../locks/lock-codec.ts'
import { scoreChangesOf } from '../values/zset/score-changes.ts'
import { writePlanKeys } from '../write-plans/prefetch.ts'
import { findCommandRow, internalCommands, KV_CODES, WRITE_PLAN_CODES } from './command-table.ts'

/** A transaction stops descending trees once it has declared this many keys, because no meter limits that work. */
const DESCENT_KEYS_MAX = 4_096

/** The physical keys that `command` reads, as far as they are known without running it. */
export function declaredKeys(state: DeclaringState, command: DecodedCommand): ByteString[] {
  const found = command.authStamp === undefined ? [] : authStampKeys(command.authStamp)
  declareInto(found, state, command)
  return found
}

function authStampKeys(bytes: Buffer): ByteString[] {
  const { account, note } = decodeAuthStamp(bytes)
  return [...(account === '' ? [] : [accountKey(account)]), ...(note.length === 0 ? [] : auditKeys(note))]
}

/** Pushes one by one, because there may be too many keys to spread into a call. */
function addAll(found: ByteString[], keys: readonly ByteString[]): void {
  for (const key of keys) found.push(key)
}

/** The state that physical keys depend on. */
export type DeclaringState = Pick<
  CommandContext,
  'databases' | 'idempotency' | 'rows' | 'collections' | 'tables'
>

function declareInto(
  found: ByteString[],
  state: DeclaringState,
  { code, database, args }: DecodedCommand,
): void {
  const { databases } = state
  if (code === internalCommands.exec.code || code === internalCommands.execRead.code) {
    for (const watched of decodeWatched(args)) {
      found.push(databases.prefixOf(watched.database) + toByteString(watched.key))
    }
    for (const command of decodeInner(args)) declareInto(found, state, command)
  } else if (code === internalCommands.expire.code) {
    for (const arg of args) {
      const due = decodeDueKey(arg)
      if (databases.logicalOf(due.physicalDatabase) < 0) continue
      found.push(recordPrefix(due.physicalDatabase) + toByteString(due.key))
    }
  } else if (WRITE_PLAN_CODES.includes(code)) {
    addAll(found, writePlanKeys(state, args))
  } else if (KV_CODES.includes(code)) {
    declareKv(found, state, database, args)
  } else if (code === internalCommands.once.code) {
    const { idempotency, command } = decodeOnce(args)
    found.push(...state.idempotency.declared(idempotency))
    declareInto(found, state, command)
  } else if (code === internalCommands.held.code) {
    declareInto(found, state, decodeHeld(args).inner)
  } else {
    const row = findCommandRow(code)
    if (row === null) return
    const prefix = databases.prefixOf(database)
    const keys = commandKeys(row, args).map((key) => prefix + toByteString(key))
    addAll(found, keys)
    const [key] = keys
    const names = argumentsAt(row.members, row.name, args)
    if (key === undefined) return
    const isTaking = row.group === 'list' && row.kind === 'write' && !row.flags.includes('denyoom')
    const changes = found.length < DESCENT_KEYS_MAX ? scoreChangesOf(row.name, args) : []
    addAll(found, rowsToPrefetch(state, databases.idOf(database), key, { names, changes, isTaking }))
  }
}

function declareKv(
  found: ByteString[],
  { databases, idempotency }: DeclaringState,
  database: number,
  args: readonly Buffer[],
): void {
  const request = decodeKv(args)
  const prefix = databases.prefixOf(database)
  for (const { key } of [...request.compares, ...request.then, ...request.otherwise]) {
    found.push(prefix + toByteString(key))
  }
  if (request.idempotency !== null) found.push(...idempotency.declared(request.idempotency))
}
