/**
 * What accounts may ask of the cluster, by their access rules; root is asked for nothing. Doors that speak other
 * languages than Redis give commands of their own: each counts as the commands of Redis that say the same.
 */

import type { ExecuteDone, ExecuteOptions, Principal } from '../../api/execute.ts'
import { type Denial, denialText } from '../../engine/accounts/acl/denial.ts'
import { commandRow, commandTable, internalCommands, KV_CODES } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import type { Command, CommandSpec, DecodedCommand } from '../../protocol/commands.ts'
import { decodeKv, type KvOperation } from '../../protocol/kv.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { errorCodeReply, errorReply } from '../../protocol/reply.ts'
import { decodeInner, decodeWatched } from '../../protocol/transaction.ts'
import { rulesOf } from '../../replica/authorization-stamps.ts'

/** A command and its arguments, as clients of Redis give it. */
interface Given {
  readonly spec: CommandSpec
  readonly args: readonly Buffer[]
}

/** Keys in byte order: `from` included, `to` not; null = no bound. */
export interface KeyRange {
  readonly from: Buffer
  readonly to: Buffer | null
}

const named = (name: string): CommandSpec => must(commandTable.get(name), name)
const GET = named('get')
const SET = named('set')
const DEL = named('del')
const NO_VALUE = Buffer.alloc(0)
const EVERY_KEY: KeyRange = { from: NO_VALUE, to: null }
const CHANGED = errorCodeReply('ACCOUNT_CHANGED')
const { once, exec, execRead, watch } = internalCommands
const { grantLease, renewLease, revokeLease, readLease } = internalCommands

/** Null: it may be given. `args` are without the command's name. */
export function denialOf(principal: Principal, spec: CommandSpec, args: readonly Buffer[]): Denial | null {
  return rulesOf(principal)?.refusal(spec, args) ?? null
}

export function denialReply({ name }: Principal, denial: Denial): Buffer {
  return errorReply(`NOPERM ${denialText(denial, name)}`)
}

/** The same for a command of the cluster, whatever door made it. */
export function innerDenialOf(
  principal: Principal,
  spec: CommandSpec,
  args: readonly Buffer[],
): Denial | null {
  if (principal.account === null) return null
  for (const given of meaningOf({ code: spec.code, args })) {
    const denial = denialOf(principal, given.spec, given.args)
    if (denial !== null) return denial
  }
  return null
}

/**
 * A read is judged once more when its answer is there: this node may have been behind when it was given, and has
 * applied by now whatever was acknowledged before. Writes carry a warrant (protocol/warrant.ts).
 */
export function judgedAgain(
  { spec, args }: Command,
  { principal }: ExecuteOptions,
  done: ExecuteDone,
): ExecuteDone {
  const { account } = principal
  if (account === null || spec.kind !== 'read') return done
  // A login changes nothing; and what a local command asks may be another command than the one that was judged.
  const before = account.now?.revision
  return (result) => {
    const isAllowed = account.now?.revision === before || innerDenialOf(principal, spec, args) === null
    done(isAllowed ? result : { reply: CHANGED, error: 'ACCOUNT_CHANGED' })
  }
}

/** Whether every key of a range may be read, whatever it is. */
export function mayReadRange(principal: Principal, range: KeyRange): boolean {
  return rulesOf(principal)?.covers(GET, prefixOf(range)) ?? true
}

/** Whether somebody may hear that a key has changed: one that he could read, by whatever command. */
export function mayHearOf({ principal }: { readonly principal: Principal }, key: Buffer): boolean {
  return rulesOf(principal)?.mayRead(key) ?? true
}

/**
 * Whether somebody may see a command that another gave: one that he might give himself. A script names keys and values
 * that it does not declare.
 */
export function maySee(viewer: Principal, spec: CommandSpec, args: readonly Buffer[]): boolean {
  if (denialOf(viewer, spec, args) !== null) return false
  return spec.group !== 'scripting' || mayReadRange(viewer, EVERY_KEY)
}

function* meaningOf({ code, args }: Pick<DecodedCommand, 'code' | 'args'>): Generator<Given> {
  if (KV_CODES.includes(code)) {
    const { compares, then, otherwise } = decodeKv(args)
    for (const { key } of compares) yield { spec: GET, args: [key] }
    for (const operation of [...then, ...otherwise]) yield* meaningOfKv(operation)
    return
  }
  switch (code) {
    case grantLease.code:
    case renewLease.code:
    case revokeLease.code:
    case readLease.code:
      // Whose lease it is the engine judges; its keys were judged when they were put.
      return yield { spec: SET, args: [] }
    case once.code:
      return yield* meaningOf(decodeOnce(args).command)
    case exec.code:
    case execRead.code:
      for (const { key } of decodeWatched(args)) yield { spec: GET, args: [key] }
      for (const command of decodeInner(args)) yield* meaningOf(command)
      return
    case watch.code:
      for (const key of args) yield { spec: GET, args: [key] }
      return
    default:
      // Of a command that only the program itself gives: nobody has a right to it.
      yield { spec: commandRow(code), args }
  }
}

function* meaningOfKv(operation: KvOperation): Generator<Given> {
  const { kind, key } = operation
  if (kind === 'get' || ('previous' in operation && operation.previous)) yield { spec: GET, args: [key] }
  if (kind === 'put' || kind === 'update') yield { spec: SET, args: [key, NO_VALUE] }
  if (kind === 'delete') yield { spec: DEL, args: [key] }
}

/** What all keys of a range begin with. */
export function prefixOf({ from, to }: KeyRange): Buffer {
  if (to === null) return NO_VALUE
  let at = 0
  while (at < from.length && at < to.length && from[at] === to[at]) at++
  // The first key behind a prefix is the next one of its length; behind a key, the key and a zero.
  const isNext = at === to.length - 1 && (to[at] as number) === (from[at] ?? -1) + 1
  return from.subarray(0, isNext ? at + 1 : at)
}
