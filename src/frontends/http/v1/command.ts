/** POST /v1/command: one Redis command as a JSON array, its reply as JSON. */
import type { Consistency, ExecuteOptions, Principal, Session } from '../../../api/execute.ts'
import { exactNumber, type Json, JsonNumber } from '../../../lib/exact-json.ts'
import { atOnce, type LongWork } from '../../../lib/long-work.ts'
import { checkCommand } from '../../../protocol/check-command.ts'
import type { Command } from '../../../protocol/commands.ts'
import { errorCodeOf } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import { isUnrepeatable } from '../../../protocol/unrepeatable.ts'
import { peerOf } from '../../connection/addresses.ts'
import type { DeferredReply, RedisClient } from '../../connection/client.ts'
import type { FrontendContext } from '../../context.ts'
import type { LocalCommand } from '../../local-command.ts'
import type { CommandEntry } from '../../registry/commands.ts'
import { type ApiCall, errorText } from '../call.ts'
import { hasLongBody, jsonBody, readLongBody } from '../json-body.ts'
import { badRequest, type Problem, ProblemError } from '../problem.ts'
import { JsonFields, shown } from './fields.ts'
import { replyJson } from './reply-json.ts'
import { databaseOf, executeOnce, idempotencyOf, readConsistencyOf } from './request.ts'
import { sendJson } from './response.ts'

/** The local commands that need no connection. No executor command needs one either. */
const CONNECTIONLESS: ReadonlySet<string> = new Set([
  'acl',
  'client|kill',
  'client|list',
  'cluster',
  'command',
  'config',
  'echo',
  'function',
  'info',
  'keys',
  'kvorum',
  'lastsave',
  'latency',
  'lolwut',
  'memory',
  'ping',
  'publish',
  'pubsub',
  'randomkey',
  'role',
  'scan',
  'slowlog',
  'sort',
  'spublish',
  'time',
])

interface ResolvedCommand {
  readonly entry: CommandEntry
  readonly args: readonly Buffer[]
}

/** Commands that may have an effect before they fail, and so must not be run twice. */
const ONCE = /^(?:(?:eval|evalsha|fcall)(?:_ro)?|kvorum)$/i

const SCRIPT = /^(?:eval|evalsha|fcall)$/
const NO_KEY = { key: Buffer.alloc(0), fingerprint: Buffer.alloc(0) }

const STEP_WORDS = 1_024

interface Outcome {
  readonly reply: Buffer
  /** For an error reply: the command's effect, if the error code does not imply it. */
  readonly effect?: Problem['effect']
}

export async function command(call: ApiCall): Promise<void> {
  const { given, plain } = hasLongBody(call)
    ? await readLongBody(call, wordsOf)
    : atOnce(wordsOf(jsonBody(call)))
  const isOnce = given === plain || ONCE.test(given[0]?.toString('latin1') ?? '')
  let outcome = await run(call, isOnce ? plain : given)
  // A command that rejected its arguments had no effect (except ONCE). Retry with integers as plain digits.
  const isRefused = isErrorReply(outcome.reply) && errorCodeOf(errorText(outcome.reply)) === null
  if (isRefused && !isOnce) outcome = await run(call, plain)
  const { reply, effect } = outcome
  if (!isErrorReply(reply)) return sendJson(call, replyJson(reply))
  const text = errorText(reply)
  const extra = effect === undefined ? {} : { effect, retryable: false }
  throw new ProblemError(errorCodeOf(text) ?? 'COMMAND_FAILED', text, extra)
}

/** The words as given, and with integers as plain digits. If nothing differs, both are the same array. */
function* wordsOf(
  body: Json,
): LongWork<{ readonly given: readonly Buffer[]; readonly plain: readonly Buffer[] }> {
  if (!Array.isArray(body) || body.length === 0)
    throw badRequest('the body', shown(body), 'an array such as ["SET", "key", "value"]')
  if (body.length > limits.requestArguments)
    throw new ProblemError('TOO_LARGE', `the command has more than ${limits.requestArguments} arguments`)
  const given: Buffer[] = []
  let plain = given
  for (const word of body as readonly Json[]) {
    const bytes = bytesOf(word, given.length)
    const digits = wholeText(word)
    if (digits !== null && plain === given) plain = given.slice()
    if (plain !== given) plain.push(digits === null ? bytes : Buffer.from(digits))
    if (given.push(bytes) % STEP_WORDS === 0) yield
  }
  return { given, plain }
}

/** Many JSON encoders write integers as 5.0 or 1e3, which Redis rejects. Returns the digits, or null otherwise. */
function wholeText(word: Json): string | null {
  const value = word instanceof JsonNumber ? exactNumber(word) : null
  return Number.isSafeInteger(value) ? String(value) : null
}

async function run(call: ApiCall, given: readonly Buffer[]): Promise<Outcome> {
  const { entry, args } = find(call, given)
  const { frontend } = call
  const command = { spec: entry.spec, database: databaseOf(call), args }
  const requester = { principal: call.principal, peer: peerOf(call.request.raw.socket) }
  const refusal = checkCommand(command) ?? frontend.gate.authorize(requester, entry.spec, args)
  if (refusal !== null) {
    entry.stats.rejected++
    return { reply: refusal }
  }
  frontend.stats.commands++
  const { local } = entry
  return local === null
    ? execute(call, command)
    : { reply: await runHere(call, { ...entry, local }, command) }
}

/** With an Idempotency-Key, the command takes effect once, and retries get its reply. */
async function execute(call: ApiCall, command: Command): Promise<Outcome> {
  const given = isForWrites(call) && command.spec.kind === 'read' ? null : idempotencyOf(call)
  // R16: a script's writes before an error persist, and `once` reports whether there were any.
  const isScript = SCRIPT.test(command.spec.name)
  const idempotency = given ?? (isScript ? NO_KEY : null)
  const reading = readConsistencyOf(call)
  if (idempotency === null) {
    const values = command.spec.kind === 'read' ? command.args.length : 0
    const { reply } = await call.execute(command, reading, values)
    return { reply }
  }
  const { reply, isWrapped } = await executeOnce(call, idempotency, command, reading)
  if (!isWrapped) return { reply }
  return { reply, effect: isScript ? 'partial' : 'unknown' }
}

/** ?once */
function isForWrites({ query }: ApiCall): boolean {
  return query.choice('once', ['all', 'writes'], 'all') === 'writes'
}

async function runHere(
  call: ApiCall,
  { spec, local, stats }: CommandEntry & { local: LocalCommand },
  { database, args }: Command,
): Promise<Buffer> {
  if (call.header('idempotency-key') !== null && (!isForWrites(call) || isUnrepeatable(spec.name))) {
    throw new ProblemError('BAD_REQUEST', `${spec.name.toUpperCase()} does not support Idempotency-Key`)
  }
  const { frontend } = call
  const sinceMs = frontend.loopClock.nowMs()
  const peer = peerOf(call.request.raw.socket)
  const given = call.options(readConsistencyOf(call))
  const { principal } = given
  const reply = await new Promise<Buffer>((resolve) => {
    const done = (answer: Buffer): void => {
      const author = {
        peer,
        name: '',
        user: principal.name,
        takeWorkMs: () => frontend.executor.takeExecutedMs(call.shard),
      }
      stats.answered(answer, sinceMs, author, args)
      resolve(answer)
    }
    frontend.gate.whenAllowed(spec, given, (options) => {
      // Privileges may have been revoked during CLIENT PAUSE.
      const refusal = options === given ? null : frontend.gate.authorize({ principal, peer }, spec, args)
      if (refusal !== null) return done(refusal)
      stats.calls++
      const answer = local.run(new CommandClient(frontend, options, database, peer, done), args, frontend)
      if (answer !== null) done(answer)
    })
  })
  // Only read-only local commands have large replies.
  call.count(reply, true)
  return reply
}

function bytesOf(word: Json, index: number): Buffer {
  if (typeof word === 'string') return Buffer.from(word)
  if (typeof word === 'number') return Buffer.from(String(word))
  if (word instanceof JsonNumber) return Buffer.from(word.text)
  return new JsonFields(`argument ${index}`, { word_base64: base64Of(index, word) }, ['word_base64']).bytes(
    'word',
  )
}

function base64Of(index: number, word: unknown): string {
  const what = `argument ${index}`
  if (typeof word !== 'object' || word === null)
    throw badRequest(what, String(word), 'a string, a number or {"base64": …}')
  const text = new JsonFields(what, word, ['base64']).text('base64')
  if (text === null) throw badRequest(what, shown(word), 'a string, a number or {"base64": …}')
  return text
}

function find(call: ApiCall, [name, ...rest]: readonly Buffer[]): ResolvedCommand {
  const word = name?.toString('latin1').toLowerCase() ?? ''
  const top = call.frontend.commands.byName.get(word)
  if (top === undefined) throw badRequest('the command', word, 'a command listed by COMMAND LIST')
  const subName = rest[0]?.toString('latin1').toLowerCase()
  const isConnectionless = CONNECTIONLESS.has(word) || CONNECTIONLESS.has(`${word}|${subName}`)
  if (top.local !== null && top.local.refusal === null && !isConnectionless) {
    throw new ProblemError(
      'COMMAND_FAILED',
      `${word.toUpperCase()} requires a persistent connection and is not available over HTTP; use the Redis port`,
    )
  }
  if (top.subcommands === null || subName === undefined) return { entry: top, args: rest }
  const entry = top.subcommands.get(subName)
  if (entry === undefined) {
    throw badRequest(
      `the subcommand of ${word.toUpperCase()}`,
      subName,
      `one of ${[...top.subcommands.keys()].join(', ')}`,
    )
  }
  return { entry, args: rest.slice(1) }
}

/**
 * The client object for one command of POST /v1/command. It has no connection and no state beyond that command, and
 * sends its reply to one callback.
 */
class CommandClient implements RedisClient {
  readonly id = 0
  readonly speaks = 'http'
  readonly servesData = true
  readonly session: Session
  readonly principal: Principal
  readonly peer: string
  readonly local = ''
  readonly connectedAtMs: number
  lastActiveMs: number
  protocol: 2 | 3 = 3
  database: number
  name = ''
  libName = ''
  libVersion = ''
  lastCommand = ''
  readonly pendingCommands = 1
  readonly replyBytes = 0
  readonly consistency: Consistency
  noEvict = false
  readonly isListening = false
  unblocker: ((withError: boolean) => void) | null = null
  readonly hasHalfClosed = false
  onHalfClose: (() => void) | null = null
  readonly #frontend: FrontendContext
  readonly #options: ExecuteOptions
  readonly #done: (reply: Buffer) => void

  constructor(
    frontend: FrontendContext,
    options: ExecuteOptions,
    database: number,
    peer: string,
    done: (reply: Buffer) => void,
  ) {
    this.#frontend = frontend
    this.#options = options
    this.#done = done
    this.session = options.session
    this.principal = options.principal
    this.consistency = options.consistency
    this.database = database
    this.peer = peer
    this.connectedAtMs = frontend.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
  }

  execute(command: Command): void {
    this.ask(command, this.#done)
  }

  ask(command: Command, then: (reply: Buffer) => void): void {
    this.#frontend.gate.ask(command, this.#options, ({ reply }) => then(reply))
  }

  deferReply(): DeferredReply {
    return { answer: this.#done, drop: () => {} }
  }

  // These need a connection. The commands allowed over HTTP use none of them.
  authenticate(): void {}
  capture(): void {}
  setReplyMode(): void {}
  setConsistency(): void {}
  push(): void {}
  review(): void {}
  destroy(): void {}
  block(): void {}
  unblock(): void {}
  closeAfterReply(): void {}
}
