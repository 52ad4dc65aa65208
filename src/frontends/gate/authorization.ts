/**
 * Authorization: checks requests against an account's ACL rules. Root is always allowed. The internal commands of other
 * frontends are authorized as their equivalent Redis commands.
 */

import type { ExecuteDone, ExecuteOptions, Principal } from '../../api/execute.ts'
import { rulesOf } from '../../api/execute.ts'
import { type Denial, denialText } from '../../engine/accounts/acl/denial.ts'
import { commandRow, commandTable, internalCommands, KV_CODES } from '../../engine/commands/command-table.ts'
import { queuePrefixOf } from '../../engine/leases/lock.ts'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import type { Command, CommandSpec, DecodedCommand } from '../../protocol/commands.ts'
import { decodeKv, type KvOperation } from '../../protocol/kv.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { errorCodeReply, errorReply } from '../../protocol/reply.ts'
import { decodeInner, decodeWatched } from '../../protocol/transaction.ts'

/** A Redis command and its arguments. */
interface RedisCommand {
  readonly spec: CommandSpec
  readonly args: readonly Buffer[]
  /** The command must be allowed for every key that starts with this. */
  readonly prefix?: Buffer
}

/** Keys in byte order: `from` included, `to` not; null = no bound. */
export interface KeyBounds {
  readonly from: Buffer
  readonly to: Buffer | null
}

const named = (name: string): CommandSpec => must(commandTable.get(name), name)
const GET = named('get')
const SET = named('set')
const DEL = named('del')
const NO_VALUE = Buffer.alloc(0)
const EVERY_KEY: KeyBounds = { from: NO_VALUE, to: null }
const CHANGED = errorCodeReply('ACCOUNT_CHANGED')
const { once, exec, execRead, watch } = internalCommands
const { grantLease, renewLease, revokeLease, readLease, joinLock } = internalCommands

/** Returns the denial, or null if the command is allowed. `args` excludes the command name. */
export function authorizeCommand(
  principal: Principal,
  spec: CommandSpec,
  args: readonly Buffer[],
): Denial | null {
  return rulesOf(principal)?.refusal(spec, args) ?? null
}

export function denialReply({ name }: Principal, denial: Denial): Buffer {
  return errorReply(`NOPERM ${denialText(denial, name)}`)
}

/** The same for a cluster command from any frontend. */
export function authorizeClusterCommand(
  principal: Principal,
  spec: CommandSpec,
  args: readonly Buffer[],
): Denial | null {
  if (principal.account === null) return null
  for (const equivalent of redisEquivalents({ code: spec.code, args })) {
    const denial = authorizeCommand(principal, equivalent.spec, equivalent.args)
    if (denial !== null) return denial
    const { prefix } = equivalent
    if (prefix !== undefined && rulesOf(principal)?.covers(equivalent.spec, prefix) === false)
      return { what: 'key', name: toByteString(prefix), argumentIndex: 0 }
  }
  return null
}

/**
 * Authorizes a read again when its result arrives: this node may have lagged at submission, but has now applied
 * everything acknowledged before. Writes carry an authorization stamp instead (protocol/auth-stamp.ts).
 */
export function reauthorizeRead(
  { spec, args }: Command,
  { principal }: ExecuteOptions,
  done: ExecuteDone,
): ExecuteDone {
  const { account } = principal
  if (account === null || spec.kind !== 'read') return done
  // Compare revisions: a login changes none, and a local command may submit a different command than was authorized.
  const before = account.now?.revision
  return (result) => {
    const isAllowed =
      account.now?.revision === before || authorizeClusterCommand(principal, spec, args) === null
    done(isAllowed ? result : { reply: CHANGED, error: 'ACCOUNT_CHANGED' })
  }
}

/** Whether the principal may read every possible key in the range. */
export function mayReadRange(principal: Principal, range: KeyBounds): boolean {
  return rulesOf(principal)?.covers(GET, prefixOf(range)) ?? true
}

/** Whether a client may be notified that a key changed: it must be able to read the key with some command. */
export function mayBeNotifiedOf({ principal }: { readonly principal: Principal }, key: Buffer): boolean {
  return rulesOf(principal)?.mayRead(key) ?? true
}

/**
 * Whether a viewer may see another client's command: the viewer must be allowed to run it. A script can contain
 * undeclared keys and values, so it requires read access to all keys.
 */
export function maySeeCommand(viewer: Principal, spec: CommandSpec, args: readonly Buffer[]): boolean {
  if (authorizeCommand(viewer, spec, args) !== null) return false
  return spec.group !== 'scripting' || mayReadRange(viewer, EVERY_KEY)
}

function* redisEquivalents({ code, args }: Pick<DecodedCommand, 'code' | 'args'>): Generator<RedisCommand> {
  if (KV_CODES.includes(code)) {
    const { compares, then, otherwise } = decodeKv(args)
    for (const { key } of compares) yield { spec: GET, args: [key] }
    for (const operation of [...then, ...otherwise]) yield* redisEquivalentsOfKv(operation)
    return
  }
  switch (code) {
    case grantLease.code:
    case renewLease.code:
    case revokeLease.code:
    case readLease.code:
      // The engine checks who owns the lease. Its keys were authorized when they were put.
      return yield { spec: SET, args: [] }
    case joinLock.code: {
      const key = must(args[0], 'key of a waiter')
      yield { spec: SET, args: [key, NO_VALUE] }
      return yield { spec: GET, args: [key], prefix: queuePrefixOf(key) }
    }
    case once.code:
      return yield* redisEquivalents(decodeOnce(args).command)
    case exec.code:
    case execRead.code:
      for (const { key } of decodeWatched(args)) yield { spec: GET, args: [key] }
      for (const command of decodeInner(args)) yield* redisEquivalents(command)
      return
    case watch.code:
    case internalCommands.kvGet.code:
      for (const key of args) yield { spec: GET, args: [key] }
      return
    default:
      // If this is an internal command, no ACL rule allows it.
      yield { spec: commandRow(code), args }
  }
}

function* redisEquivalentsOfKv(operation: KvOperation): Generator<RedisCommand> {
  const { kind, key } = operation
  if (kind === 'get' || ('previous' in operation && operation.previous)) yield { spec: GET, args: [key] }
  if (kind === 'put' || kind === 'update') yield { spec: SET, args: [key, NO_VALUE] }
  if (kind === 'delete') yield { spec: DEL, args: [key] }
}

/** The common prefix of all keys in a range. */
export function prefixOf({ from, to }: KeyBounds): Buffer {
  if (to === null) return NO_VALUE
  let at = 0
  while (at < from.length && at < to.length && from[at] === to[at]) at++
  // A prefix range ends at the prefix with its last byte incremented; a single key, at the key plus a zero byte.
  const isNext = at === to.length - 1 && (to[at] as number) === (from[at] ?? -1) + 1
  return from.subarray(0, isNext ? at + 1 : at)
}
