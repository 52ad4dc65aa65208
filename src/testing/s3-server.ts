/** S3-compatible server for tests, on loopback with its own files. scripts/install-test-packages.mjs installs it. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from './free-ports.ts'
import { until } from './processes/wait.ts'

const BINARY = fileURLToPath(new URL('../../.tmp/minio/bin/minio', import.meta.url))
const USER = 'kvorum'
const PASSWORD = 'kvorum-secret'
/** Disables update checks. */
const QUIET = { MINIO_UPDATE: 'off', MINIO_BROWSER: 'off' }

/** A shell command that serves the buckets in a directory until it is killed. */
export function bucketScript(folder: string, address: string): string {
  const variables = { ...QUIET, MINIO_ROOT_USER: USER, MINIO_ROOT_PASSWORD: PASSWORD }
  const words = Object.entries(variables).map(([name, value]) => `${name}=${value}`)
  return `env ${words.join(' ')} '${BINARY}' server ${folder} --address ${address} --quiet`
}

/** The environment variables that S3 clients need. */
export function bucketVariables(endpoint: string): Record<string, string> {
  return { AWS_ACCESS_KEY_ID: USER, AWS_SECRET_ACCESS_KEY: PASSWORD, AWS_ENDPOINT_URL_S3: endpoint }
}

/** The skip reason for node:test if the server is missing. In CI the tests fail instead. */
export function skipWithoutS3(): string | false {
  if (existsSync(BINARY) || process.env.CI !== undefined) return false
  return 'no S3 server here: `node scripts/install-test-packages.mjs` installs it'
}

export class S3Server {
  readonly endpoint: string
  readonly #folder: string
  readonly #port: number
  #child: ChildProcess | null = null

  private constructor(folder: string, port: number) {
    this.#folder = folder
    this.#port = port
    this.endpoint = `http://127.0.0.1:${port}`
  }

  /** Starts a server with these buckets. */
  static async open(...buckets: readonly string[]): Promise<S3Server> {
    const folder = mkdtempSync(join(tmpdir(), 'kvorum-s3-'))
    for (const bucket of buckets) mkdirSync(join(folder, bucket))
    const server = new S3Server(folder, await freePorts(1))
    await server.start()
    return server
  }

  get environment(): Record<string, string> {
    return bucketVariables(this.endpoint)
  }

  async start(): Promise<void> {
    const env = { ...process.env, ...QUIET, MINIO_ROOT_USER: USER, MINIO_ROOT_PASSWORD: PASSWORD }
    const args = ['server', this.#folder, '--address', `127.0.0.1:${this.#port}`, '--quiet']
    const child = spawn(BINARY, args, { env, stdio: 'ignore' })
    this.#child = child
    const state = await until('the S3 server to answer', async () => {
      if (child.exitCode !== null) return 'ended'
      const response = await fetch(`${this.endpoint}/minio/health/ready`).catch(() => null)
      return response?.ok === true ? 'ready' : null
    })
    if (state === 'ended') throw new Error('the S3 server ended while it was starting')
  }

  /** Sends SIGKILL. */
  async kill(): Promise<void> {
    const child = this.#child
    this.#child = null
    if (child === null) return
    const ended = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGKILL')
    await ended
  }

  async close(): Promise<void> {
    await this.kill()
    rmSync(this.#folder, { recursive: true })
  }
}
