/** CLIENT TRACKING, CACHING, TRACKINGINFO and GETREDIR: the server side of client-side caching. */

import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../../protocol/arguments.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { limits } from '../../protocol/limits.ts'
import {
  arrayReply,
  bulkReply,
  errorReply,
  integerReply,
  mapReply,
  OK_REPLY,
  setReply,
  textReply,
} from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'
import type { ClientTracking, TrackingMode, TrackingOptions } from '../push/tracking/client-tracking.ts'
import { metered } from './metered.ts'

const row = { since: '6.0.0', flags: ['noscript', 'loading', 'stale'], categories: ['@slow', '@connection'] }

const SECOND_REDIRECT = errorReply('ERR A client can only redirect to a single other client')
const NO_SUCH_CLIENT = errorReply('ERR The client ID you want redirect to does not exist')
const TOO_MANY_PREFIXES = errorReply(
  `ERR too many tracking prefixes; the limit is ${limits.subscriptions} per node`,
)
const PREFIX_ALONE = errorReply('ERR PREFIX option requires BCAST mode to be enabled')
const OTHER_MODE = 'before disabling tracking for this client, and then re-enabling it with a different mode.'
const SWITCHED_BCAST = errorReply(`ERR You can't switch BCAST mode on/off ${OTHER_MODE}`)
const SWITCHED_OPT = errorReply(`ERR You can't switch OPTIN/OPTOUT mode ${OTHER_MODE}`)
const OPT_WITH_BCAST = errorReply('ERR OPTIN and OPTOUT are not compatible with BCAST')
const BOTH_OPT = errorReply("ERR You can't specify both OPTIN mode and OPTOUT mode")
const NOT_TRACKING = errorReply(
  'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled',
)
const ONLY_OPTIN = errorReply('ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.')
const ONLY_OPTOUT = errorReply('ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.')
const EVERY_KEY = Buffer.alloc(0)

interface Words {
  redirect: number
  bcast: boolean
  optin: boolean
  optout: boolean
  noLoop: boolean
  readonly prefixes: Buffer[]
}

const tracking = localCommand('client|tracking', {
  ...row,
  syntax:
    '( ON | OFF ) [REDIRECT client-id:integer] [PREFIX prefix:string]... [BCAST] [OPTIN] [OPTOUT] [NOLOOP]',
  summary: 'Enables or disables invalidation messages for client-side caching.',
  run: (client, args, frontend) => {
    const words = parseWords(args.slice(1), frontend)
    if (Buffer.isBuffer(words)) return words
    const word = wordOf(args[0] as Buffer)
    if (word === 'off') {
      frontend.pushes.tracking.turnOff(client)
      return OK_REPLY
    }
    if (word !== 'on') return SYNTAX_ERROR
    if (frontend.pushes.tracking.prefixCount + words.prefixes.length > limits.subscriptions)
      return TOO_MANY_PREFIXES
    const options = optionsOf(words, frontend.pushes.tracking.of(client)?.options)
    if (Buffer.isBuffer(options)) return options
    frontend.pushes.tracking.turnOn(client, options)
    return OK_REPLY
  },
})

const caching = localCommand('client|caching', {
  ...row,
  syntax: '( YES | NO )',
  summary: 'Controls whether the keys that the next command reads are tracked.',
  run: (client, args, frontend) => {
    const state = frontend.pushes.tracking.of(client)
    if (state === null) return NOT_TRACKING
    const { mode } = state.options
    const word = wordOf(args[0] as Buffer)
    if (word !== 'yes' && word !== 'no') return SYNTAX_ERROR
    if (word === 'yes' && mode !== 'optin') return ONLY_OPTIN
    if (word === 'no' && mode !== 'optout') return ONLY_OPTOUT
    state.isCachingGiven = true
    return OK_REPLY
  },
})

const trackingInfo = localCommand('client|trackinginfo', {
  ...row,
  since: '6.2.0',
  summary: 'Returns the client-side caching settings of this connection.',
  run: (client, _args, frontend) => {
    const state = frontend.pushes.tracking.of(client)
    const options = state?.options
    return mapReply([
      textReply('flags'),
      setReply(flagsOf(state).map(textReply)),
      textReply('redirect'),
      integerReply(options?.redirect ?? -1),
      textReply('prefixes'),
      arrayReply((options?.prefixes ?? []).map(bulkReply)),
    ])
  },
})

const getRedir = localCommand('client|getredir', {
  ...row,
  summary:
    'Returns the ID of the client that receives invalidation messages: 0 for this connection, -1 if tracking is off.',
  run: (client, _args, frontend) => integerReply(frontend.pushes.tracking.of(client)?.options.redirect ?? -1),
})

/** Subcommands of CLIENT. */
export const trackingCommands: readonly LocalCommand[] = [tracking, caching, trackingInfo, getRedir]

function parseWords(args: readonly Buffer[], frontend: FrontendContext): Words | Buffer {
  const words: Words = { redirect: 0, bcast: false, optin: false, optout: false, noLoop: false, prefixes: [] }
  for (let i = 0; i < args.length; i++) {
    const word = wordOf(args[i] as Buffer)
    const value = args[i + 1]
    if (word === 'redirect' && value !== undefined) {
      if (words.redirect !== 0) return SECOND_REDIRECT
      const id = parseInteger(value)
      if (id === null) return NOT_AN_INTEGER
      if (frontend.clients.resp.get(Number(id))?.servesData !== true) return NO_SUCH_CLIENT
      words.redirect = Number(id)
      i++
    } else if (word === 'prefix' && value !== undefined) {
      words.prefixes.push(Buffer.from(value))
      i++
    } else if (word === 'bcast') words.bcast = true
    else if (word === 'optin') words.optin = true
    else if (word === 'optout') words.optout = true
    else if (word === 'noloop') words.noLoop = true
    else return SYNTAX_ERROR
  }
  return words
}

/** Returns the new options of a client whose options were `before`, or the error reply. */
function optionsOf(words: Words, before: TrackingOptions | undefined): TrackingOptions | Buffer {
  const { redirect, bcast, optin, optout, noLoop, prefixes } = words
  if (!bcast && prefixes.length > 0) return PREFIX_ALONE
  if (before !== undefined && bcast !== (before.mode === 'broadcast')) return SWITCHED_BCAST
  if (bcast && (optin || optout)) return OPT_WITH_BCAST
  if (optin && optout) return BOTH_OPT
  const isSwitched = (optin && before?.mode === 'optout') || (optout && before?.mode === 'optin')
  if (isSwitched) return SWITCHED_OPT
  if (!bcast) return { mode: modeOf(optin, optout), redirect, noLoop, prefixes: [] }
  const kept = before?.prefixes ?? []
  const overlap = metered((meter) => overlapError(kept, prefixes, meter))
  if (overlap !== null) return overlap
  const all = [...kept, ...(prefixes.length === 0 && kept.length === 0 ? [EVERY_KEY] : prefixes)]
  return { mode: 'broadcast', redirect, noLoop, prefixes: all }
}

function modeOf(optin: boolean, optout: boolean): TrackingMode {
  if (optin) return 'optin'
  return optout ? 'optout' : 'all'
}

const COMPARISON_PRICE = 150

/** A key must match one prefix of a connection at most. */
function overlapError(kept: readonly Buffer[], given: readonly Buffer[], meter: CostMeter): Buffer | null {
  const others = kept.length + given.length / 2
  for (const { length } of given) meter.charge(others * (COMPARISON_PRICE + length / 16))
  for (const [i, prefix] of given.entries()) {
    const old = kept.find((other) => overlaps(prefix, other))
    if (old !== undefined) return overlapReply(prefix, 'an existing prefix', old)
    const other = given.slice(i + 1).find((later) => overlaps(prefix, later))
    if (other !== undefined) return overlapReply(prefix, 'another provided prefix', other)
  }
  return null
}

function overlaps(a: Buffer, b: Buffer): boolean {
  const length = Math.min(a.length, b.length)
  return a.compare(b, 0, length, 0, length) === 0
}

function overlapReply(prefix: Buffer, what: string, other: Buffer): Buffer {
  const text = `ERR Prefix '${prefix}' overlaps with ${what} '${other}'.`
  return errorReply(`${text} Prefixes for a single client must not overlap.`)
}

function flagsOf(state: ClientTracking | null): string[] {
  if (state === null) return ['off']
  const { mode, noLoop } = state.options
  const flags = ['on']
  if (mode === 'broadcast') flags.push('bcast')
  if (mode === 'optin') flags.push('optin')
  if (mode === 'optin' && state.isCachingGiven) flags.push('caching-yes')
  if (mode === 'optout') flags.push('optout')
  if (mode === 'optout' && state.isCachingGiven) flags.push('caching-no')
  if (noLoop) flags.push('noloop')
  if (state.isRedirectBroken) flags.push('broken_redirect')
  return flags
}

function wordOf(arg: Buffer): string {
  return arg.toString('latin1').toLowerCase()
}
