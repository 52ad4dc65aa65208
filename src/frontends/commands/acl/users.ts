/**
 * ACL SETUSER, DELUSER, GETUSER, LIST, USERS and DRYRUN. They cover the cluster's accounts and root, which Redis calls
 * default.
 */

import { type AccountChangeDone, type EditAccount, nameProblem } from '../../../api/accounts.ts'
import { type ExecuteOptions, ROOT } from '../../../api/execute.ts'
import { type Account, isAtLeast, newAccount } from '../../../engine/accounts/account.ts'
import { dryRunText } from '../../../engine/accounts/acl/denial.ts'
import { AclRules, ALL_PRIVILEGES } from '../../../engine/accounts/acl/rules.ts'
import { encodeNote } from '../../../engine/accounts/audit.ts'
import { toByteString } from '../../../lib/bytes.ts'
import { wrongArity } from '../../../protocol/arguments.ts'
import { hasArity } from '../../../protocol/check-command.ts'
import type { ErrorCode } from '../../../protocol/errors.ts'
import { limits } from '../../../protocol/limits.ts'
import {
  arrayReply,
  bulkReply,
  errorCodeReply,
  errorReply,
  integerReply,
  mapReply,
  NULL_REPLY,
  OK_REPLY,
  setReply,
  textReply,
} from '../../../protocol/reply.ts'
import { hostOf } from '../../../transport/address.ts'
import type { FrontendContext } from '../../context.ts'
import { blockUntilReply, type LocalCommand, localCommand, type RedisClient } from '../../local-command.ts'
import { blockUntilShardsConfirm } from '../catalog-reply.ts'
import { changedUser, isSecret, joinSelectors } from './change-user.ts'
import { adminRow } from './options.ts'

/** Placeholder for a password. Password hashes are never shown. */
const HIDDEN = '(hidden)'
const EVERYTHING = AclRules.of(ALL_PRIVILEGES)
const NOT_THERE = 'the user does not exist'

const setUser = localCommand('acl|setuser', {
  ...adminRow,
  syntax: 'username:string [rule:string]...',
  summary: 'Creates a user, or changes the permissions and passwords of a user.',
  note: '`!hash` removes only a password that was set with `#hash`; see [Users](../operations/users.md#passwords-and-tokens). The `default` user can be changed only in the node configuration.',
  run: (client, [nameBytes, ...rules], frontend) => {
    const words = joinSelectors(rules.map(toByteString))
    if (typeof words === 'string') return errorReply(`ERR ${words}`)
    const name = String(nameBytes)
    const what = { name, action: 'ACL_SETUSER', details: words.map(withoutPassword).join(' ') }
    change(client, frontend, what, (before) => {
      const isNew = before === null || before.droppedMs > 0
      const account = isNew ? { ...newAccount(name, before), isOn: false } : before
      return changedUser(account, words, frontend.commands.kindOf)
    })
    return null
  },
})

const delUser = localCommand('acl|deluser', {
  ...adminRow,
  syntax: 'username:string...',
  summary: 'Deletes users and closes their connections.',
  run: (client, names, frontend) => {
    if (names.some((name) => String(name) === ROOT.name)) {
      return errorReply("ERR The 'default' user cannot be removed")
    }
    const answer = blockUntilShardsConfirm(client, frontend)
    let dropped = 0
    const next = (at: number): void => {
      if (at === names.length) return answer(integerReply(dropped))
      const name = String(names[at])
      const edit: EditAccount = (before) =>
        before === null || before.droppedMs > 0 ? NOT_THERE : { account: { ...before, droppedMs: 1 } }
      changeAs(client, frontend, { name, action: 'ACL_DELUSER', details: '' }, edit, (failure) => {
        // An invalid name counts as a user that does not exist.
        const isThere =
          failure !== null && 'text' in failure && failure.text !== NOT_THERE && nameProblem(name) === null
        if (failure === null) dropped++
        else if (isThere || 'code' in failure) return answer(failureReply(failure))
        next(at + 1)
      })
    }
    next(0)
    return null
  },
})

const getUser = localCommand('acl|getuser', {
  ...adminRow,
  syntax: 'username:string',
  summary: 'Returns the ACL rules of a user, or null if the user does not exist.',
  note: 'Passwords and password hashes are never shown.',
  run: (client, args, frontend) => {
    const name = String(args[0])
    if (name === ROOT.name) return userReply(EVERYTHING, rootFlags(frontend), frontend.hasPassword ? 1 : 0)
    const answer = blockUntilReply(client)
    frontend.executor.accounts.find(name, optionsOf(client, frontend), (account, error) => {
      const now = account?.now ?? null
      if (error !== null) answer(errorCodeReply(error))
      else if (now === null) answer(NULL_REPLY)
      else answer(userReply(AclRules.of(now.acl), flagsOf(now), now.verifiers.length))
    })
    return null
  },
})

const list = localCommand('acl|list', {
  ...adminRow,
  summary: 'Lists all users with their ACL rules.',
  note: 'Requires a quorum. Passwords and password hashes are never shown.',
  run: (client, _args, frontend) => {
    const root = lineOf(ROOT.name, rootFlags(frontend), frontend.hasPassword ? 1 : 0, EVERYTHING)
    return listed(client, frontend, root, (account) => {
      return lineOf(account.name, flagsOf(account), account.verifiers.length, AclRules.of(account.acl))
    })
  },
})

const users = localCommand('acl|users', {
  ...adminRow,
  summary: 'Lists the names of all users.',
  note: 'Requires a quorum.',
  run: (client, _args, frontend) => listed(client, frontend, ROOT.name, ({ name }) => name),
})

const dryRun = localCommand('acl|dryrun', {
  ...adminRow,
  syntax: 'username:string command:string [arg:string]...',
  since: '7.0.0',
  summary: 'Checks whether a user may run a command, without running it.',
  run: (client, [nameBytes, ...words], frontend) => {
    const name = String(nameBytes)
    const authorize = (rules: AclRules): Buffer => dryRunReply(frontend, name, rules, words)
    if (name === ROOT.name) return authorize(EVERYTHING)
    const answer = blockUntilReply(client)
    frontend.executor.accounts.find(name, optionsOf(client, frontend), (account, error) => {
      const now = account?.now ?? null
      if (error !== null) answer(errorCodeReply(error))
      else if (now === null) answer(errorReply(`ERR User '${name}' not found`))
      else answer(authorize(AclRules.of(now.acl)))
    })
    return null
  },
})

export const userCommands: readonly LocalCommand[] = [setUser, delUser, getUser, list, users, dryRun]

function optionsOf({ session, principal }: RedisClient, frontend: FrontendContext): ExecuteOptions {
  return frontend.gate.executeOptions(session, principal, frontend.clock.monotonicMs())
}

/** For the audit log. */
interface Change {
  readonly name: string
  readonly action: string
  readonly details: string
}

const DETAILS_LENGTH = 1_000

function withoutPassword(word: string): string {
  return isSecret(word) ? '[REDACTED]' : word
}

function change(client: RedisClient, frontend: FrontendContext, what: Change, edit: EditAccount): void {
  const answer = blockUntilShardsConfirm(client, frontend)
  changeAs(client, frontend, what, edit, (failure) => {
    if (failure === null && !frontend.hasPassword) {
      frontend.log('warn', 'User accounts exist, but root has no password; set one with --password', {
        event: 'root_password_missing',
        user: what.name,
      })
    }
    answer(failure === null ? OK_REPLY : failureReply(failure))
  })
}

/** Changes an account on behalf of the client, which may not change a user with a higher role. */
function changeAs(
  client: RedisClient,
  frontend: FrontendContext,
  { name, action, details }: Change,
  edit: EditAccount,
  done: AccountChangeDone,
): void {
  const { principal, peer } = client
  const role = principal.account === null ? 'system' : (principal.account.now?.role ?? 'user')
  const within: EditAccount = (before) => {
    const isAbove = before !== null && before.droppedMs === 0 && !isAtLeast(role, before.role)
    return isAbove ? `a user with role ${role} cannot change users with role ${before.role}` : edit(before)
  }
  const actor = principal.account === null ? 'root' : principal.name
  const about = { subject: name, target: name, address: hostOf(peer) }
  const note = encodeNote({ action, actor, details: details.slice(0, DETAILS_LENGTH), ...about })
  frontend.executor.accounts.change(name, within, { ...optionsOf(client, frontend), note }, done)
}

function failureReply(failure: { readonly text: string } | { readonly code: ErrorCode }): Buffer {
  return 'code' in failure ? errorCodeReply(failure.code) : errorReply(`ERR ${failure.text}`)
}

/** Replies with one line for root and one for each account, sorted by name. */
function listed(
  client: RedisClient,
  frontend: FrontendContext,
  root: string,
  textOf: (account: Account) => string,
): null {
  const answer = blockUntilReply(client)
  const lines = [bulkReply(Buffer.from(root, 'latin1'))]
  let bytes = 0
  const visit = (account: Account): boolean => {
    const line = bulkReply(Buffer.from(textOf(account), 'latin1'))
    lines.push(line)
    bytes += line.length
    return bytes <= limits.replyQueueBytesMax
  }
  frontend.executor.accounts.list(visit, optionsOf(client, frontend), (error) => {
    if (error !== null) answer(errorCodeReply(error))
    else if (bytes > limits.replyQueueBytesMax)
      answer(
        errorCodeReply('TOO_LARGE', `the list exceeds ${limits.replyQueueBytesMax} bytes; use ACL GETUSER`),
      )
    else answer(arrayReply(lines))
  })
  return null
}

function flagsOf({ isOn, needsNoPassword }: Account): string[] {
  return [isOn ? 'on' : 'off', ...(needsNoPassword ? ['nopass'] : [])]
}

function rootFlags({ hasPassword }: FrontendContext): string[] {
  return hasPassword ? ['on'] : ['on', 'nopass']
}

function lineOf(name: string, flags: readonly string[], passwords: number, rules: AclRules): string {
  const hidden = Array.from({ length: passwords }, () => `#${HIDDEN}`)
  return ['user', Buffer.from(name).toString('latin1'), ...flags, ...hidden, rules.shown].join(' ')
}

function userReply(rules: AclRules, flags: readonly string[], passwords: number): Buffer {
  const [first, ...others] = rules.selectors.map(({ facts }) =>
    Object.entries(facts).flatMap(([name, text]) => [
      textReply(name),
      bulkReply(Buffer.from(text, 'latin1')),
    ]),
  )
  return mapReply([
    textReply('flags'),
    setReply(flags.map(textReply)),
    textReply('passwords'),
    arrayReply(Array.from({ length: passwords }, () => textReply(HIDDEN))),
    ...(first ?? []),
    textReply('selectors'),
    arrayReply(others.map(mapReply)),
  ])
}

function dryRunReply(
  { commands }: FrontendContext,
  user: string,
  rules: AclRules,
  words: readonly Buffer[],
): Buffer {
  const name = String(words[0])
  const entry = commands.kindOf(name) === 'absent' ? null : commands.find(name)
  const sub = entry?.subcommands?.get(String(words[1]).toLowerCase()) ?? null
  const isWrongSub = entry !== null && entry.subcommands !== null && sub === null && words.length > 1
  if (entry === null || isWrongSub) return errorReply(`ERR Command '${name}' not found`)
  const { spec } = sub ?? entry
  const args = words.slice(sub === null ? 1 : 2)
  if (!hasArity(spec, args.length)) return wrongArity(spec)
  const denial = rules.refusal(spec, args)
  return denial === null ? OK_REPLY : bulkReply(Buffer.from(dryRunText(denial, user), 'latin1'))
}
