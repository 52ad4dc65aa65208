/**
 * Sandbox: a private machine built from Linux namespaces, in which the docs can be run verbatim. Every port is free, it
 * owns the addresses 10.0.0.1 to 10.0.0.3, /etc is a copy, /run and /var/lib are empty, and its home is a built
 * checkout. Large directories are mounted read-only and everything else is in memory. All of it, including its
 * processes, ends with its init process, which ends with this process. It requires Linux, iproute2 and permission to
 * create namespaces.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { mkdtempSync, rmdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import type { ShellEnvironment } from './shell.ts'

/** $1 = an empty directory that becomes the sandbox's disk, $2 = the checkout, $3 = its compiled code, $4 = node. */
const SETUP = `set -e
mount -t tmpfs tmpfs "$1"
mkdir -p "$1/home/dist" "$1/home/node_modules" "$1/programs" "$1/scratch"
for name in bin deploy scripts kv-cli.sh package.json; do cp -r "$2/$name" "$1/home/"; done
mount --bind -o ro "$3" "$1/home/dist"
mount --bind -o ro "$2/node_modules" "$1/home/node_modules"
cp -r --preserve=mode /etc "$1/etc" 2>"$1/scratch/unreadable" || true
mount --bind "$1/etc" /etc
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var/lib
ip link set lo up
for i in 1 2 3; do ip address add "10.0.0.$i/32" dev lo; done
for name in kvorum kalam-cli; do
  printf '#!/bin/sh\\nexec "%s" "%s/home/bin/%s.js" "$@"\\n' "$4" "$1" "$name" > "$1/programs/$name"
done
printf '#!/bin/sh\\nexec /usr/bin/redis-cli --no-raw "$@"\\n' > "$1/programs/redis-cli"
chmod +x "$1/programs/"*
echo ready
while read -r _; do :; done`

interface UnshareMode {
  /** Options for unshare, and the matching options for nsenter. */
  readonly own: readonly string[]
  readonly enter: readonly string[]
}

/** First try a user namespace, which needs no privileges. Where that is forbidden, root can do without one. */
const UNSHARE_MODES: readonly UnshareMode[] = [
  { own: ['--map-root-user'], enter: ['--user', '--preserve-credentials'] },
  { own: [], enter: [] },
]
const OWN = ['--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child']

/** Directories that the sandbox replaces with its own. */
const HIDDEN = /^\/(run|var\/lib|etc)\//

type Init = ChildProcessByStdio<Writable, Readable, Readable>

export interface SandboxOptions {
  /** The checkout. */
  readonly root: string
  /** Allows files to be owned by different users. Requires root. */
  readonly hasUsers?: boolean
}

export class Sandbox implements ShellEnvironment {
  readonly prefix: readonly string[]
  readonly folder: string
  readonly scratch: string
  readonly path: readonly string[]
  readonly #init: Init
  readonly #disk: string

  private constructor(init: Init, disk: string, enter: readonly string[]) {
    this.#init = init
    this.#disk = disk
    this.folder = join(disk, 'home')
    this.scratch = join(disk, 'scratch')
    this.path = [join(disk, 'programs')]
    // unshare itself stays outside the new PID namespace. Only its children are inside.
    const processes = `--pid=/proc/${init.pid}/ns/pid_for_children`
    this.prefix = ['nsenter', `--target=${init.pid}`, ...enter, '--net', '--mount', processes, '--']
  }

  /** Throws if the host does not permit it. */
  static async start(options: SandboxOptions): Promise<Sandbox> {
    const { root, hasUsers = false } = options
    const dist = join(root, 'dist')
    if (HIDDEN.test(`${dist}/`)) throw new Error(`${dist} is in a folder that the machine has of its own`)
    const problems: string[] = []
    for (const { own, enter } of hasUsers ? UNSHARE_MODES.slice(1) : UNSHARE_MODES) {
      const disk = mkdtempSync(join(tmpdir(), 'kvorum-docs-'))
      const args = [...own, ...OWN, 'bash', '-c', SETUP, 'setup', disk, root, dist, process.execPath]
      const init = spawn('unshare', args, { stdio: ['pipe', 'pipe', 'pipe'] })
      const machine = new Sandbox(init, disk, enter)
      const problem = await ready(init)
      if (problem === null) return machine
      problems.push(problem)
      await machine.close()
    }
    throw new Error(`Cannot have a machine of the test's own: ${problems.join('; ')}`)
  }

  /** Kills everything that runs in the sandbox. */
  async close(): Promise<void> {
    if (this.#init.exitCode === null && this.#init.signalCode === null && this.#init.pid !== undefined) {
      const closed = new Promise((resolve) => this.#init.once('close', resolve))
      this.#init.kill('SIGKILL')
      await closed
    }
    rmdirSync(this.#disk)
  }
}

/** Waits until the sandbox is set up. Resolves to null, or to the reason why setup failed. */
function ready(init: Init): Promise<string | null> {
  return new Promise((resolve) => {
    let output = ''
    const keep = (chunk: Buffer): void => {
      output += chunk.toString()
      if (output.endsWith('ready\n')) resolve(null)
    }
    init.stdout.on('data', keep)
    init.stderr.on('data', keep)
    init.on('error', (error) => resolve(error.message))
    init.on('close', () => resolve(output.trim()))
  })
}

/** Explains why no sandbox is available here, or returns null. In CI this is never a reason to skip. */
export async function lacksSandbox(options: SandboxOptions): Promise<string | null> {
  if (process.env.CI !== undefined) return null
  try {
    await (await Sandbox.start(options)).close()
    return null
  } catch (error) {
    return (error as Error).message
  }
}
