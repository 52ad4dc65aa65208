/** Support for the application programs: server processes, HTTP requests, and the failover step. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently, step, tool, url } from './steps.mjs'

/** The requests that must complete before the leader is killed, and again afterward. */
const REQUESTS = 10
const WAIT_MS = 120_000

export const installed = process.env.INSTALLED
export const port = Number(process.env.PORT)
export const origin = `http://127.0.0.1:${port}`
export const database = new URL(url)
export const databaseName = database.pathname.slice(1)
/** For the accounts within applications. */
export const PASSWORD = 'Tea-for-2-and-two-for-tea'

/** Starts a process that ends with this one. The end of its output is shown if a step has failed. */
export function start([command, ...args], environment = {}) {
  const child = spawn(command, args, { env: { ...process.env, ...environment } })
  const closed = once(child, 'close')
  const service = {
    output: '',
    write: (text) => child.stdin.write(text),
    stop: () => child.kill() && closed,
    async until(isReady) {
      const deadline = Date.now() + WAIT_MS
      while (!(await isReady())) {
        assert.equal(child.exitCode ?? child.signalCode, null, `${command} has exited`)
        assert.ok(Date.now() < deadline, `timed out: ${isReady}`)
        await sleep(20)
      }
    },
  }
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      service.output += text
    })
  }
  process.on('exit', (status) => {
    child.kill('SIGKILL')
    if (status !== 0) console.log(service.output.slice(-3_000))
  })
  return service
}

/** Starts a server and waits until it answers at `origin`. */
export async function serve(command, environment) {
  const service = start(command, environment)
  await service.until(() => fetch(origin, { method: 'HEAD', redirect: 'manual' }).catch(() => sleep(200)))
  return service
}

/** Returns a function that sends a request such as 'GET /path'. It must succeed, or get the given status. */
export function httpClient(prefix, headers = {}) {
  return async (request, body, status) => {
    const [method, path] = request.split(' ')
    const response = await fetch(origin + prefix + path, {
      method,
      headers: { ...(body && { 'content-type': 'application/json' }), ...headers },
      body: body && JSON.stringify(body),
      redirect: 'manual',
    })
    const text = await response.text()
    const isExpected = status === undefined ? response.ok : response.status === status
    assert.ok(isExpected, `${request}: ${response.status} ${text.slice(0, 500)}`)
    return text !== '' && response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : text
  }
}

export function basicAuth(user) {
  return { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` }
}

/** Returns the rows of a query as lines. */
export function psql(text) {
  return tool(['psql', url, '-XAtq', '-c', text]).split('\n').slice(0, -1)
}

/**
 * Calls `request` with new names while the runner kills the leader. No request may fail, and none is retried.
 * `stored` is a query for the names, which must return each exactly once. It is null if the requests only read.
 */
export function failoverStep({ request, stored, clients = 2 }) {
  return step('serve requests during a failover', async () => {
    const names = []
    let [before, after] = [0, 0]
    await concurrently(clients, async () => {
      while (after < REQUESTS) {
        if (existsSync('failed-over')) after++
        names.push(`load${names.length}`)
        await request(names.at(-1))
        if (++before === REQUESTS) writeFileSync('serving', '')
      }
    })
    if (stored === null) return
    assert.deepEqual(
      psql(stored)
        .filter((name) => name.startsWith('load'))
        .sort(),
      names.sort(),
    )
  })
}

/** Runs a program that makes its own checks and prints `ready`. It then stores each name that it reads as a post. */
export async function workerSteps(command) {
  const worker = start(command)
  const prints = (line) => worker.until(() => worker.output.includes(`${line}\n`))
  await step('migrate, query and introspect', () => prints('ready'))
  const request = (name) => {
    worker.write(`${name}\n`)
    return prints(`stored ${name}`)
  }
  await failoverStep({ request, stored: 'SELECT title FROM posts', clients: 4 })
}
