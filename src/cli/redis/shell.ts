/**
 * Implementation of `kvorum shell`, a REPL for Redis commands. A terminal gets a prompt, history and completion. A pipe
 * gets bare replies, and exit status 1 if any of them was an error.
 */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type Connection, ConnectionError } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import { splitInline } from '../../frontends/resp/inline.ts'
import { exitCodes, usageError } from '../../remote/cli-error.ts'
import { bareReply, formatReply } from '../../remote/format-reply.ts'
import { fetchStatus } from '../../remote/probe.ts'
import { candidateOf, connectTarget, type TargetOptions } from '../../remote/target.ts'
import { visibleText } from '../../remote/text-width.ts'
import { note, print, printError, printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { promptedLines } from '../prompted-lines.ts'
import { loadHistory, saveHistory } from '../shell-history.ts'
import { awaitReplies, isBlocking, isStreaming } from './blocking.ts'
import { routeTo } from './raw-connection.ts'
import { replyJson, showReply } from './show-reply.ts'

const QUIT_WORDS = new Set(['quit', 'exit'])
const HELP = `Type a command as in redis-cli, for example: SET greeting "hello, world"
  STATUS          show the connected node        KVORUM STATUS   show its full status as JSON
  SELECT 2        switch to database 2           quit            exit the shell
  help HSET       show help for a command        help @hash      show help for a command group
Tab completes commands. Ctrl-C stops SUBSCRIBE and blocking commands. A * in the prompt marks the leader.`

export async function runShell(target: TargetOptions): Promise<void> {
  const shell = new Shell(target)
  await shell.connect()
  if (process.stdin.isTTY === true) await shell.interact()
  else await shell.runPiped()
  shell.close()
}

class Shell {
  readonly #target: TargetOptions
  #connection: Connection | null = null
  /** The last accepted login, as an AUTH command. */
  #login: readonly Buffer[] | undefined
  /** Aborts the blocking or streaming command that runs on a separate connection. */
  #waiting: AbortController | null = null
  #node = ''
  #isLeader = false
  #database = 0
  #inTransaction = false

  constructor(target: TargetOptions) {
    this.#target = target
  }

  async connect(): Promise<void> {
    this.#connection = await connectTarget(this.#target, {
      onPush: (reply) => printResult(replyJson(reply), formatReply(reply)),
    })
    this.#database = this.#connection.url.database
    this.#inTransaction = false
    this.#login = undefined
  }

  close(): void {
    this.#connection?.close()
  }

  async interact(): Promise<void> {
    const { completeCommand, printCommandHelp } = await import('./command-help.ts')
    const historyFile = join(homedir(), '.kvorum_history')
    const lines = createInterface({
      input: process.stdin,
      output: process.stdout,
      history: loadHistory(historyFile),
      historySize: 500,
      removeHistoryDuplicates: true,
      completer: completeCommand,
    })
    lines.on('history', (history) => saveHistory(historyFile, history))
    lines.on('SIGINT', () => (this.#waiting === null ? lines.close() : this.#waiting.abort()))
    for await (const line of promptedLines(lines, () => this.#prompt())) {
      if (QUIT_WORDS.has(line.trim().toLowerCase())) break
      const words = wordsOf(line)
      const [name, ...topic] = words.map(String)
      try {
        if (name?.toLowerCase() !== 'help') await this.#runInteractive(words)
        else if (topic.length === 0) print(HELP)
        else printCommandHelp(topic)
      } catch (error) {
        printError(error)
      }
    }
  }

  async runPiped(): Promise<void> {
    for await (const line of createInterface({ input: process.stdin })) {
      if (QUIT_WORDS.has(line.trim().toLowerCase())) return
      const words = wordsOf(line)
      if (words.length === 0) continue
      const reply = await this.#send(words)
      printResult(isJsonOutput() ? replyJson(reply) : {}, bareReply(reply))
      if (reply.kind === 'error') process.exitCode = exitCodes.failed
    }
  }

  /** Blocking and streaming commands use a separate connection, so that Ctrl-C leaves this one intact. */
  async #runInteractive(words: readonly Buffer[]): Promise<void> {
    if (words.length === 0) return
    if (this.#inTransaction || !(isStreaming(words) || isBlocking(words))) {
      const reply = await this.#send(words)
      return process.stdout.isTTY
        ? showReply(reply, words)
        : printResult(replyJson(reply), formatReply(reply))
    }
    const { server, caFile } = candidateOf(await this.#connected(), this.#target)
    const candidate = { server: { ...server, database: this.#database }, caFile }
    if (isStreaming(words)) note('Reading messages (press Ctrl-C to stop)')
    this.#waiting = new AbortController()
    try {
      await awaitReplies(
        routeTo(candidate, this.#target, { protocol: 3, login: this.#login }),
        words,
        this.#waiting.signal,
      )
    } finally {
      this.#waiting = null
    }
  }

  async #send(words: readonly Buffer[]): Promise<Reply> {
    const reply = await (await this.#connected()).send(words)
    this.#trackState(words, reply)
    return reply
  }

  /** Reconnects if the connection has failed. */
  async #connected(): Promise<Connection> {
    if (this.#connection === null || this.#connection.closed) {
      await this.connect()
      note('reconnected')
    }
    if (this.#connection === null) throw new ConnectionError('closed', 'not connected', false)
    return this.#connection
  }

  /** Keeps the prompt in sync with the connection's state. */
  #trackState(words: readonly Buffer[], reply: Reply): void {
    if (reply.kind === 'error') return
    const name = words[0]?.toString().toLowerCase() ?? ''
    if (name === 'auth') this.#login = words
    const authAt = name === 'hello' ? words.findIndex((word) => /^auth$/i.test(word.toString())) : -1
    if (authAt > 0 && words.length >= authAt + 3) this.#login = words.slice(authAt, authAt + 3)
    if (name === 'select') this.#database = Number(words[1]?.toString())
    if (name === 'multi') this.#inTransaction = true
    if (name === 'exec' || name === 'discard' || name === 'reset') this.#inTransaction = false
    if (name === 'reset') [this.#database, this.#login] = [0, undefined]
  }

  async #prompt(): Promise<string> {
    // Inside MULTI, our status request would be queued with the user's commands.
    if (!this.#inTransaction) await this.#refresh()
    const port = this.#connection?.url.port ?? ''
    const leader = this.#isLeader ? '*' : ''
    const transaction = this.#inTransaction ? '(TX)' : ''
    const state = this.#connection?.closed === false ? '' : ' (not connected)'
    return `${visibleText(this.#node)}${leader}:${port}[${this.#database}]${transaction}${state}> `
  }

  async #refresh(): Promise<void> {
    if (this.#connection === null || this.#connection.closed) return
    try {
      const status = await fetchStatus(this.#connection)
      if (this.#isLeader && status.role !== 'leader' && status.leader !== '')
        note(`leader moved to ${status.leader}`)
      this.#node = status.name
      this.#isLeader = status.role === 'leader'
    } catch {
      this.#node = this.#node || this.#connection.url.host
    }
  }
}

/** Splits a line into words. Returns none if it is empty or malformed; the latter also prints an error. */
function wordsOf(line: string): Buffer[] {
  const words = splitInline(Buffer.from(line))
  if (words === null) printError(usageError('unterminated quoted string'))
  return words ?? []
}
