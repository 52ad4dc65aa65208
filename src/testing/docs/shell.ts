/** A reader's shell: runs commands one after another, keeping exported variables and the working directory. */
import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import type { Readable } from 'node:stream'

const LIMIT_MS = 300_000
const KEPT_OUTPUT = 256 * 1024

let shells = 0

/** Where commands run. */
export interface ShellEnvironment {
  /** The executable and arguments that run `bash` in this environment. */
  readonly prefix: readonly string[]
  /** The initial working directory. */
  readonly folder: string
  /** A directory for the shell's own files. It must exist in the environment and lie outside `folder`. */
  readonly scratch: string
  /** Directories to prepend to PATH. */
  readonly path: readonly string[]
}

export interface ShellResult {
  /** 1 if a signal ended it. */
  readonly status: number
  /** Without the final newline, and without the CRs of HTTP headers. */
  readonly stdout: string
  readonly stderr: string
}

export class Shell {
  readonly #environment: ShellEnvironment
  readonly #state: string

  constructor(environment: ShellEnvironment) {
    this.#environment = environment
    this.#state = join(environment.scratch, `shell-${++shells}`)
  }

  /** Runs a script to completion. Its exports and working directory carry over to the next one. */
  run(script: string): Promise<ShellResult> {
    const child = this.#spawn(
      `trap '{ export -p; printf "cd %q\\n" "$PWD"; } > ${this.#state}' EXIT\n${script}`,
    )
    const timer = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS)
    const stdout = collect(child.stdout)
    const stderr = collect(child.stderr)
    return new Promise((resolve, reject) => {
      child.on('error', reject)
      child.on('close', (status) => {
        clearTimeout(timer)
        resolve({ status: status ?? 1, stdout: stdout(), stderr: stderr() })
      })
    })
  }

  /** Starts a long-running script in its own terminal, with this shell's current state. */
  open(script: string): BackgroundShell {
    return new BackgroundShell(script, this.#spawn(script))
  }

  #spawn(script: string): ChildProcess {
    const { prefix, folder, path } = this.#environment
    const [executable = '', ...args] = [...prefix, 'bash', '-c']
    const begin = `cd ${folder}\n[ ! -e ${this.#state} ] || . ${this.#state}`
    const env: NodeJS.ProcessEnv = { ...process.env, PATH: [...path, process.env.PATH].join(':') }
    for (const name of Object.keys(env)) if (/^(KVORUM_|REDISCLI_|CLUSTER_|KV_)/.test(name)) delete env[name]
    return spawn(executable, [...args, `${begin}\n${script}`], { env, stdio: ['ignore', 'pipe', 'pipe'] })
  }
}

/** A long-running script. It ends with the sandbox that it runs in. */
export class BackgroundShell {
  readonly script: string
  #hasEnded = false
  readonly #stdout: () => string
  readonly #stderr: () => string

  constructor(script: string, child: ChildProcess) {
    this.script = script
    child.on('close', () => {
      this.#hasEnded = true
    })
    this.#stdout = collect(child.stdout)
    this.#stderr = collect(child.stderr)
  }

  /** The script has exited and all of its output has been collected. */
  get hasEnded(): boolean {
    return this.#hasEnded
  }

  get stdout(): string {
    return this.#stdout()
  }

  /** stdout followed by stderr. */
  get output(): string {
    return `${this.#stdout()}\n${this.#stderr()}`
  }
}

/** Collects a child's output from a stream and returns a function that reads it. */
function collect(stream: Readable | null): () => string {
  let output = ''
  stream?.on('data', (chunk: Buffer) => {
    output = (output + chunk.toString()).slice(-KEPT_OUTPUT)
  })
  return () => output.replaceAll('\r', '').trimEnd()
}
