/**
 * The node of a scratch copy: a child process (server/embedded-main.ts) with a private temporary directory. It
 * ends with this process, even after SIGKILL, and removes the directory then.
 * It can also fill a data directory that stays.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { parseJsonObject } from '../../lib/json.ts'
import type { NodeConfig } from '../../server/config.ts'
import type { ChildReport, StartRequest } from '../../server/embedded-protocol.ts'
import { packageFile } from '../../server/package-file.ts'
import { PASSWORD_MARKER } from '../../server/password-marker.ts'

/** The data directory, and the settings with which another node will open it. */
type LastingSettings = Pick<NodeConfig, 'data' | 'nodeId' | 'replicas' | 'memory' | 'lowSpaceBytes'>

export function randomPassword(): string {
  return randomBytes(24).toString('hex')
}

export class ScratchNode {
  /** The temporary directory or, if the data stays, the record of a password that nobody will know. */
  readonly #leftover: string
  readonly #process: ChildProcessByStdio<Writable, Readable, null>
  readonly #exit = new AbortController()
  /** The HTTP address with root's password. Rejects if the node cannot start. */
  readonly url: Promise<string>

  constructor(shards: number, lasting?: LastingSettings) {
    const data = lasting?.data ?? mkdtempSync(join(resolve(tmpdir()), 'kvorum-'))
    this.#leftover = lasting === undefined ? data : join(data, PASSWORD_MARKER)
    const program = packageFile('dist/program/embedded-main.js')
    this.#process = spawn(process.execPath, lasting === undefined ? [program, data] : [program], {
      stdio: ['pipe', 'pipe', 'ignore'],
      env: { ...process.env, NODE_OPTIONS: '' },
      // The node gets no Ctrl-C from the terminal.
      detached: true,
      windowsHide: true,
    })
    // Other users of this machine can reach the ports, including the one for peers.
    const secrets = { password: randomPassword(), clusterSecret: randomPassword() }
    const ports = { redisPort: '0', httpPort: '0', peerPort: '0', postgresPort: 'off' }
    const settings = {
      ...secrets,
      ...ports,
      ...Object.fromEntries(Object.entries(lasting ?? {}).map(([name, value]) => [name, `${value}`])),
      data,
      ...(shards > 0 && { shards: `${shards}` }),
    }
    const start: StartRequest = {
      kind: 'start',
      settings,
      defaults: {},
      wantsLog: false,
      isWholeCluster: false,
    }
    // A broken pipe means that the process is gone, which its exit reports.
    this.#process.stdin.on('error', () => {}).write(`${JSON.stringify(start)}\n`)
    this.url = new Promise((resolve, reject) => {
      let reason = ''
      createInterface({ input: this.#process.stdout }).on('line', (line) => {
        const report = parseJsonObject(line) as ChildReport | null
        if (report?.kind === 'listening') resolve(report.httpUrl.replace('//', `//root:${secrets.password}@`))
        else if (report?.kind === 'refused') reason = report.message
        else if (report?.kind === 'log') reason = JSON.parse(report.line).error ?? reason
      })
      this.#process.on('error', ({ message }) => (reason = message))
      this.#process.once('close', (status, signal) => {
        this.#exit.abort(new Error(`the temporary node exited: ${signal ?? (reason || `status ${status}`)}`))
        reject(this.exited.reason)
      })
    })
  }

  /** Aborts when the process has exited, with an Error that says why. */
  get exited(): AbortSignal {
    return this.#exit.signal
  }

  /** Every acknowledged write is on disk, so the node is not asked to finish anything. */
  async close(): Promise<void> {
    this.#process.kill('SIGKILL')
    if (!this.exited.aborted) await new Promise((done) => this.exited.addEventListener('abort', done))
    await rm(this.#leftover, { recursive: true, force: true })
  }
}
