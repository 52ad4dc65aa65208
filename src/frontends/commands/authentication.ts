/**
 * AUTH and HELLO: authentication and protocol negotiation (R19). Passwords are compared in constant time and never
 * logged.
 */

import { SYNTAX_ERROR } from '../../protocol/arguments.ts'
import { parseInteger } from '../../protocol/integers.ts'
import {
  EMPTY_ARRAY_REPLY,
  errorCodeReply,
  errorReply,
  integerReply,
  mapReply,
  OK_REPLY,
  textReply,
} from '../../protocol/reply.ts'
import { TOO_MANY_OF_ACCOUNT } from '../connection/clients.ts'
import type { FrontendContext } from '../context.ts'
import { type DeferredReply, type LocalCommand, localCommand, type RedisClient } from '../local-command.ts'
import { logIn } from '../security/login.ts'
import { UNAUTHENTICATED } from '../security/unauthenticated.ts'
import { REDIS_VERSION } from '../version.ts'
import { isClientName, NAME_ERROR } from './client-names.ts'

type ServerMode = 'standalone' | 'sentinel'

const NO_PASSWORD = errorReply(
  'ERR AUTH <password> called without any password configured for the default user. ' +
    'Are you sure your configuration is correct?',
)
const HELLO_NOAUTH = errorReply(
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> ' +
    'AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version ' +
    'at the same time',
)

export const auth = localCommand('auth', {
  syntax: '[username:string] password:string',
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  isOpen: true,
  summary: 'Authenticates the connection.',
  run: (client, args, frontend) => {
    if (args.length > 2) return SYNTAX_ERROR
    if (args.length === 1 && !frontend.hasPassword) return NO_PASSWORD
    const user = args.length === 2 ? (args[0] as Buffer) : 'default'
    return login(client, frontend, user, args[args.length - 1] as Buffer, () => OK_REPLY)
  },
})

export const hello = localCommand('hello', {
  syntax: '[protover:integer [AUTH username:string password:string] [SETNAME clientname:string]]',
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  isOpen: true,
  since: '6.0.0',
  summary: 'Selects the protocol version. Can also authenticate and name the connection.',
  run: helloAs('standalone'),
})

/** HELLO on the Sentinel port, where a client may select RESP3 without a password. */
export const sentinelHello: LocalCommand = { ...hello, run: helloAs('sentinel') }

function helloAs(mode: ServerMode): LocalCommand['run'] {
  return (client, args, frontend) => {
    const options = parseHello(args)
    if (Buffer.isBuffer(options)) return options
    const { user, password } = options
    const greet = (): Buffer => greeting(client, frontend, options, mode)
    return user === null ? greet() : login(client, frontend, user, password, greet)
  }
}

/** Authenticates, then returns the reply of `then` or the error. Returns null if the reply comes later. */
function login(
  client: RedisClient,
  frontend: FrontendContext,
  user: Buffer | string,
  password: Buffer,
  then: () => Buffer,
): Buffer | null {
  let reply: Buffer | null = null
  let later: DeferredReply | null = null
  logIn(frontend, client.peer, user.toString(), password, 'linearizable', (who) => {
    if (typeof who === 'string') reply = errorCodeReply(who)
    else if (frontend.clients.admit(client, who.principal)) {
      client.authenticate(who)
      reply = then()
    } else {
      client.closeAfterReply()
      reply = errorCodeReply('OVERLOADED', TOO_MANY_OF_ACCOUNT)
    }
    later?.answer(reply, client.protocol)
    if (later !== null) client.unblock()
  })
  if (reply !== null) return reply
  later = client.deferReply()
  client.block()
  return null
}

function greeting(
  client: RedisClient,
  frontend: FrontendContext,
  { name, protocol }: HelloOptions,
  mode: ServerMode,
): Buffer {
  const needsLogin = mode === 'standalone' || frontend.config.sentinelAuth
  if (needsLogin && client.principal === UNAUTHENTICATED) return HELLO_NOAUTH
  if (name !== null) {
    if (!isClientName(name)) return NAME_ERROR
    client.name = name.toString('latin1')
  }
  if (protocol !== null) client.protocol = protocol
  return helloReply(client, frontend, mode)
}

interface HelloOptions {
  protocol: 2 | 3 | null
  user: Buffer | null
  password: Buffer
  name: Buffer | null
}

/** The options, or the error reply. */
function parseHello(args: readonly Buffer[]): HelloOptions | Buffer {
  const options: HelloOptions = { protocol: null, user: null, password: Buffer.alloc(0), name: null }
  if (args.length > 0) {
    const version = parseInteger(args[0] as Buffer)
    if (version === null) return errorReply('ERR Protocol version is not an integer or out of range')
    if (version !== 2 && version !== 3) return errorReply('NOPROTO unsupported protocol version')
    options.protocol = version
  }
  for (let i = 1; i < args.length; i++) {
    const word = (args[i] as Buffer).toString('latin1')
    const left = args.length - 1 - i
    if (word.toUpperCase() === 'AUTH' && left >= 2) {
      options.user = args[++i] as Buffer
      options.password = args[++i] as Buffer
    } else if (word.toUpperCase() === 'SETNAME' && left >= 1) {
      options.name = args[++i] as Buffer
    } else {
      return errorReply(`ERR Syntax error in HELLO option '${word}'`)
    }
  }
  return options
}

function helloReply(client: RedisClient, { topology }: FrontendContext, mode: ServerMode): Buffer {
  // A status is expensive, and anyone may send HELLO to the Sentinel port.
  const role = (): string => (topology.statusFor(client).role === 'leader' ? 'master' : 'replica')
  return mapReply([
    textReply('server'),
    textReply('redis'),
    textReply('version'),
    textReply(REDIS_VERSION),
    textReply('proto'),
    integerReply(client.protocol),
    textReply('id'),
    integerReply(client.id),
    textReply('mode'),
    textReply(client.session.shard === undefined ? mode : 'cluster'),
    ...(mode === 'sentinel' ? [] : [textReply('role'), textReply(role())]),
    textReply('modules'),
    EMPTY_ARRAY_REPLY,
  ])
}
