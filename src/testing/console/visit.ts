/** A visitor of the console in Chromium, who remembers all that must never happen on any page. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { type Browser, chromium, type Page } from 'playwright-core'
import type { TestCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { findProgram, lacksPrograms } from '../processes/programs.ts'

export const PASSWORD = 'a long password'
export const skipWithoutBrowser = lacksPrograms('chromium') ?? false

/** As those of wait.ts: it only says when a test has failed. */
const LIMIT_MS = Number(process.env.KVORUM_PAGE_LIMIT_MS ?? 120_000)
/** Chromium logs each refused request, and refusals are answers like others. */
const REFUSED = /^Failed to load resource/

export function openBrowser(): Promise<Browser> {
  const args = ['--disable-background-networking', '--disable-component-update', '--disable-gpu']
  return chromium.launch({ executablePath: findProgram('chromium') ?? '', args, timeout: LIMIT_MS })
}

export function originOf({ options }: NodeProcess): string {
  return `http://${options.host}:${options.httpPort}`
}

export class Visit {
  readonly page: Page
  /** Errors of scripts, breaches of the security policy, dialogs of the browser, requests to anything but the nodes. */
  readonly faults: string[] = []
  readonly #origin: string

  private constructor(page: Page, origins: readonly string[]) {
    this.page = page
    this.#origin = origins[0] as string
    page.setDefaultTimeout(LIMIT_MS)
    page.on('pageerror', (error) => this.faults.push(error.message))
    page.on('dialog', (dialog) => this.faults.push(`a dialog: ${dialog.message()}`))
    page.on('console', (message) => {
      if (message.type() === 'error' && !REFUSED.test(message.text())) this.faults.push(message.text())
    })
    page.on('request', (request) => {
      if (!origins.includes(new URL(request.url()).origin)) this.faults.push(`a request: ${request.url()}`)
    })
  }

  /** In a browser context of its own, at the first node that runs. */
  static async begin(browser: Browser, cluster: TestCluster): Promise<Visit> {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 } })
    const visit = new Visit(await context.newPage(), [...cluster.running, ...cluster.nodes].map(originOf))
    await visit.page.goto(`${visit.#origin}/console`)
    return visit
  }

  /** As root unless told otherwise. */
  async logIn(password = PASSWORD, user?: string): Promise<void> {
    if (user !== undefined) await this.page.getByLabel(/^(User|Name|Account)/).fill(user)
    await this.page.getByLabel('Password').fill(password)
    await this.page.keyboard.press('Enter')
    await this.page.getByRole('navigation').waitFor()
  }

  /** At whichever node the page is now. */
  async go(place: string): Promise<void> {
    await this.page.goto(`${new URL(this.page.url()).origin}/console#/${place}`)
  }

  /** What is shown now has no serious fault by axe-core, and needs no scrolling sideways. */
  async audit(): Promise<void> {
    const { page } = this
    if (await page.evaluate('typeof axe === "undefined"')) {
      await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
    }
    const found = await page.evaluate<string[]>(`axe.run({ preload: false, resultTypes: ['violations'] })
      .then(({ violations }) => violations.filter(({ impact }) => /serious|critical/.test(impact))
      .map(({ id, nodes }) => id + ': ' + nodes.slice(0, 3).map(({ html }) => html).join(' ')))`)
    if (await page.evaluate('document.documentElement.scrollWidth > innerWidth'))
      found.push('it scrolls sideways')
    assert.deepEqual(found, [], page.url())
  }

  /** Fails for any fault. */
  async end(): Promise<void> {
    await this.page.context().close()
    assert.deepEqual(this.faults, [])
  }
}
