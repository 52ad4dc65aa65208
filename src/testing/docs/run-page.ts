/**
 * Page runner: runs the blocks of a document in reading order. Commands share one shell, long-running commands get
 * their own terminals, and files are written where the document puts them. It throws at the first mismatch, with its
 * source position.
 */
import assert from 'node:assert/strict'
import { until } from '../processes/wait.ts'
import { type CodeBlock, patternOf, stepsOf } from './code-blocks.ts'
import { exampleScript } from './example-script.ts'
import { type BackgroundShell, Shell, type ShellEnvironment } from './shell.ts'

export interface PageRunOptions {
  /** The page's commands involve several users, so the sandbox should have them if possible. */
  readonly hasUsers?: boolean
  /** A script that runs before the page and sets up what the reader already has. */
  readonly before?: string
  /** Scripts keyed by heading. Each simulates an incident before that chapter, if any of its blocks is run. */
  readonly happens?: Readonly<Record<string, string>>
  /** Maps example times and names, which differ for each reader, to shell expressions for this run. */
  readonly examples?: Readonly<Record<string, string>>
  /** Adapts a terminal script to the other machines of the reader's cluster. */
  readonly elsewhere?: (script: string) => readonly string[]
  /** Selects the blocks to run. The default is the function of the same name. */
  readonly isRunnable?: (block: CodeBlock) => boolean
}

/** Keeps the leader stable on a busy machine, unless the page stops it. */
const STEADY = 'export KVORUM_ELECTION_TIMEOUT_MS=1500'

/** A command may fail if the page shows the error. */
const SHOWN_ERROR = /^\(?error\b/im

/** Whether the page runner executes this block. Long ones run only under npm run tool -- deploy. */
export function isRunnable({ language, marks }: CodeBlock): boolean {
  const isLeftOut = marks.some((mark) =>
    ['checkout', 'excerpt', 'install', 'orm', 'docker', 'kubernetes', 'systemd'].includes(mark),
  )
  if (isLeftOut || (marks.includes('deploy') && process.env.TEST_LONG_DOCUMENTS === undefined)) return false
  return ['console', 'sh', 'ts', 'toml', 'yaml', 'lua'].includes(language)
}

/** Runs all of `blocks`, which belong to one page. */
export async function runPage(
  environment: ShellEnvironment,
  blocks: readonly CodeBlock[],
  options: PageRunOptions,
): Promise<void> {
  const run = new PageRun(new Shell(environment), options)
  try {
    await run.script(`${STEADY}\n${options.before ?? ''}`, 'before the page')
    for (const block of blocks.filter(options.isRunnable ?? isRunnable)) await run.block(block)
    await run.finish()
  } catch (error) {
    process.stderr.write(run.terminals())
    throw error
  }
}

interface Shown {
  readonly terminal: BackgroundShell
  /** '' means that the document shows no output and that the terminal must keep running. */
  readonly wanted: string
  readonly where: string
}

class PageRun {
  readonly #shell: Shell
  readonly #options: PageRunOptions
  readonly #shown: Shown[] = []
  #chapter = ''

  constructor(shell: Shell, options: PageRunOptions) {
    this.#shell = shell
    this.#options = options
  }

  async block(block: CodeBlock): Promise<void> {
    const where = `${block.page}:${block.line}`
    const { language, chapter } = block
    const text = this.#substituteExamples(block.text)
    const event = chapter === this.#chapter ? undefined : this.#options.happens?.[chapter]
    this.#chapter = chapter
    if (event !== undefined) await this.script(event, `before '${chapter}'`)
    if (block.marks.includes('terminal')) return this.#open({ ...block, text }, where)
    if (language === 'console') return this.#steps(text, where)
    if (language === 'sh') return this.script(text, where)
    if (language === 'ts') return this.script(exampleScript(text), where)
    const name = /^(?:#!.*\n)?(?:#|--|\/\/) ([\w./-]+\.(?:toml|ya?ml|lua|mjs))\b/.exec(text)?.[1]
    assert.ok(name !== undefined, `${where}: its first line does not say which file it is`)
    await this.script(fileScript(name, text), where)
    if (language === 'yaml') await this.script(`promtool check config ${name}`, where)
  }

  #substituteExamples(text: string): string {
    const examples = Object.entries(this.#options.examples ?? {})
    return examples.reduce((words, [example, own]) => words.replaceAll(example, own), text)
  }

  /** Runs a script in which every command must succeed. */
  async script(text: string, where: string): Promise<void> {
    const { status, stdout, stderr } = await this.#shell.run(`set -e\n${text}`)
    const isRefused = /^\(error\)/m.test(stdout)
    assert.ok(
      status === 0 && !isRefused,
      `${where} ended with status ${status}:\n${text}\n${stdout}\n${stderr}`,
    )
  }

  /** Checks that the final output of the terminals matches the document. */
  async finish(): Promise<void> {
    for (const { terminal, wanted, where } of this.#shown) {
      if (wanted === '') assert.ok(!terminal.hasEnded, `${where} has ended:\n${terminal.output}`)
      else await this.#shows({ terminal, wanted, where })
    }
  }

  terminals(): string {
    return this.#shown.map(({ terminal }) => `--- ${terminal.script}\n${terminal.output}\n`).join('')
  }

  async #steps(text: string, where: string): Promise<void> {
    for (const { command, wanted } of stepsOf(text)) {
      const { status, stdout, stderr } = await this.#shell.run(command)
      const all = `${stdout}\n${stderr}`.trim()
      // The page may omit stderr, which may hold nothing more than progress messages.
      const isShown = [stdout, all].some((output) => patternOf(wanted).test(output))
      assert.ok(isShown, `${where} shows something else:\n$ ${command}\n${all}\n--- wanted:\n${wanted}`)
      assert.ok(
        status === 0 || SHOWN_ERROR.test(wanted),
        `${where} ended with status ${status}:\n$ ${command}\n${all}`,
      )
    }
  }

  async #open({ language, marks, text }: CodeBlock, where: string): Promise<void> {
    const steps = language === 'console' ? stepsOf(text) : [{ command: text, wanted: '' }]
    const first = this.#shown.length
    for (const { command, wanted } of steps) {
      for (const script of [command, ...(this.#options.elsewhere?.(command) ?? [])]) {
        const shown = { terminal: this.#shell.open(script), wanted, where }
        this.#shown.push(shown)
        if (wanted !== '') await this.#shows({ ...shown, wanted: wanted.split('\n...\n')[0] ?? '' })
      }
    }
    if (marks.includes('joining')) return
    for (const { terminal } of this.#shown.slice(first)) await this.#ready(terminal, where)
  }

  /** Output up to a line of dots must appear before the next command, and the rest by the end of the page. */
  async #shows({ terminal, wanted, where }: Shown): Promise<void> {
    const pattern = patternOf(wanted)
    await waitForTerminal(terminal, `${where} to show\n${wanted}`, () => pattern.test(terminal.stdout))
  }

  /** Waits until a node is ready, or until any other server listens. */
  async #ready(terminal: BackgroundShell, where: string): Promise<void> {
    const [, server] = /^(haproxy|prometheus) /m.exec(terminal.script) ?? []
    if (server !== undefined) {
      const listening = `ss -ltnpH | grep -q '"${server}"'`
      await waitForTerminal(terminal, listening, async () => (await this.#shell.run(listening)).status === 0)
    }
    if (!/\bkvorum start\b/.test(terminal.script)) return
    await waitForTerminal(terminal, `${where}: a listening node`, () => readyUrl(terminal) !== null)
    const look = `curl -sSk --max-time 5 ${readyUrl(terminal)}`
    await waitForTerminal(
      terminal,
      `${where}: a ready node`,
      async () => (await this.#shell.run(look)).stdout === 'ok',
    )
  }
}

/** Reads a node's readiness URL from its log. Returns null until the node is listening. */
function readyUrl(terminal: BackgroundShell): string | null {
  const [, line] = /^(\{.*"event":"listening".*\})$/m.exec(terminal.output) ?? []
  if (line === undefined) return null
  const { host, httpPort } = JSON.parse(line) as { host: string; httpPort: number }
  const scheme = terminal.output.includes('"event":"tls_enabled"') ? 'https' : 'http'
  return `${scheme}://${host}:${httpPort}/readyz`
}

/** Waits until `look` returns true. If the terminal exits first, the page fails immediately. */
async function waitForTerminal(
  terminal: BackgroundShell,
  what: string,
  look: () => boolean | Promise<boolean>,
): Promise<void> {
  const found = await until(what, async () => ((await look()) ? 'it' : terminal.hasEnded && 'the end'))
  assert.equal(found, 'it', `waited for ${what}, has ended: ${terminal.script}\n${terminal.output}`)
}

function fileScript(name: string, text: string): string {
  return `cat > ${name} <<'END-OF-FILE'\n${text}END-OF-FILE`
}
