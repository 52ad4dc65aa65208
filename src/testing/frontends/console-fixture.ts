/**
 * Console fixture: frontends over a fake executor that serve a minimal console, and the requests that its page would
 * make. It needs no browser.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { BootData, ConsoleSession } from '../../console/wire.ts'
import type { FrontendConfig } from '../../frontends/settings/config.ts'
import type { TestHttpOptions, TestHttpResponse } from '../clients/http-client.ts'
import { FakeExecutor } from './fake-executor.ts'
import { type FrontendFixture, openFixture } from './frontend-fixture.ts'
import { ManualClock } from './manual-clock.ts'

export const PASSWORD = 'secret'
export const SCRIPT = 'console-AbCd1234.js'
export const MINUTE_MS = 60_000

const FILES = { 'index.html': '<meta content="%boot%">', [SCRIPT]: 'start()', 'notes.json': '{}' }

type Headers = Readonly<Record<string, string>>

export interface ConsoleLogin extends ConsoleSession {
  /** name=token */
  readonly cookie: string
  readonly token: string
}

export class ConsoleFixture {
  readonly fixture: FrontendFixture
  readonly clock: ManualClock
  readonly origin: string

  private constructor(fixture: FrontendFixture, clock: ManualClock) {
    this.fixture = fixture
    this.clock = clock
    this.origin = `http://127.0.0.1:${fixture.frontends.httpPort}`
  }

  /** Opens a fixture that is closed after the test. */
  static async open(
    t: TestContext,
    config: Partial<FrontendConfig> = {},
    clusterId = 'c1',
    executor = new FakeExecutor(),
  ): Promise<ConsoleFixture> {
    const consoleFolder = await mkdtemp(join(tmpdir(), 'kvorum-console-'))
    for (const [name, text] of Object.entries(FILES)) await writeFile(join(consoleFolder, name), text)
    const clock = new ManualClock()
    executor.overrides = { clusterId }
    const fixture = await openFixture(
      { password: PASSWORD, consoleDirectory: consoleFolder, ...config },
      executor,
      null,
      clock,
    )
    t.after(async () => {
      await fixture.close()
      await rm(consoleFolder, { recursive: true })
    })
    return new ConsoleFixture(fixture, clock)
  }

  ask(path: string, options: TestHttpOptions = {}): Promise<TestHttpResponse> {
    return this.fixture.http(path, options)
  }

  /** Posts with the headers that the page sends. */
  post(path: string, body: object, headers: Headers = {}): Promise<TestHttpResponse> {
    const own = { 'x-kvorum-console': '1', origin: this.origin, 'sec-fetch-site': 'same-origin' }
    return this.ask(path, { method: 'POST', body, headers: { ...own, ...headers } })
  }

  async logIn(user = 'root', password = PASSWORD, headers: Headers = {}): Promise<ConsoleLogin> {
    return loginOf(await this.post('/console/login', { user, password }, headers))
  }

  async renew({ cookie }: ConsoleLogin): Promise<ConsoleLogin> {
    return loginOf(await this.post('/console/session', {}, { cookie }))
  }

  /** Runs a command as root. */
  async command(...body: string[]): Promise<void> {
    const headers = { authorization: `Bearer ${PASSWORD}` }
    const answer = await this.ask('/v1/command', { method: 'POST', body, headers })
    assert.equal(answer.status, 200, answer.text)
  }

  look(ticket: string, origin = this.origin): Promise<TestHttpResponse> {
    return this.ask('/console/look', { method: 'POST', body: ticket, headers: { origin } })
  }

  move(ticket: string, origin = this.origin, carried = '{}'): Promise<TestHttpResponse> {
    const body = new URLSearchParams({ ticket, carried }).toString()
    const headers = { origin, 'content-type': 'application/x-www-form-urlencoded' }
    return this.ask('/console', { method: 'POST', body, headers })
  }

  /** Which of the login's cookie and two tickets are still accepted. */
  async validCredentials(login: ConsoleLogin, origin = this.origin): Promise<string[]> {
    const holds = {
      cookie: (await this.post('/v1/command', ['PING'], { cookie: login.cookie })).status !== 401,
      look: (await this.look(login.lookTicket, origin)).status === 200,
      handover: 'set-cookie' in (await this.move(login.handoverTicket, origin)).headers,
    }
    return Object.entries(holds).flatMap(([name, isSo]) => (isSo ? [name] : []))
  }
}

/** Decodes the boot attribute of the page as a browser would. */
export function bootOf({ text }: TestHttpResponse): BootData {
  const [, attribute] = /^<meta content="([^"<>]*)">$/.exec(text) ?? assert.fail(text)
  const characters: Headers = { '&quot;': '"', '&lt;': '<', '&gt;': '>', '&amp;': '&' }
  return JSON.parse((attribute as string).replace(/&\w+;/g, (entity) => characters[entity] ?? '?'))
}

function loginOf(answer: TestHttpResponse): ConsoleLogin {
  assert.equal(answer.status, 200, answer.text)
  const cookie = answer.headers['set-cookie']?.split(';')[0] ?? ''
  return {
    ...(answer.json<ConsoleSession | null>() ?? assert.fail('no session')),
    cookie,
    token: cookie.split('=')[1] ?? '',
  }
}
