/** Browser driver for the console in Chromium. It records anything that must never happen on any page. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { type Browser, chromium, type Page } from 'playwright-core'
import type { TestCluster } from '../processes/cluster.ts'
import { findExecutable, lacksExecutables } from '../processes/executables.ts'
import type { NodeProcess } from '../processes/node-process.ts'

export const PASSWORD = 'a long password'
export const skipWithoutBrowser = lacksExecutables('chromium') ?? false

/** Like the timeouts in wait.ts, this only decides when a test has failed. */
const LIMIT_MS = Number(process.env.KVORUM_PAGE_LIMIT_MS ?? 120_000)
/** Chromium logs every refused request as an error, but refusals are normal responses. */
const REFUSED = /^Failed to load resource/

export function openBrowser(): Promise<Browser> {
  const args = ['--disable-background-networking', '--disable-component-update', '--disable-gpu']
  return chromium.launch({ executablePath: findExecutable('chromium') ?? '', args, timeout: LIMIT_MS })
}

export function originOf({ options }: NodeProcess): string {
  return `http://${options.host}:${options.httpPort}`
}

export class ConsoleDriver {
  readonly page: Page
  /** Script errors, content security policy violations, browser dialogs, and requests to other hosts. */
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

  /** Opens the console of the first running node in a new browser context. */
  static async begin(browser: Browser, cluster: TestCluster): Promise<ConsoleDriver> {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 } })
    const visit = new ConsoleDriver(
      await context.newPage(),
      [...cluster.running, ...cluster.nodes].map(originOf),
    )
    await visit.page.goto(`${visit.#origin}/console`)
    return visit
  }

  /** Logs in as root by default. */
  async logIn(password = PASSWORD, user?: string): Promise<void> {
    if (user !== undefined) await this.page.getByLabel(/^(User|Name|Account)/).fill(user)
    await this.page.getByLabel('Password').fill(password)
    await this.page.keyboard.press('Enter')
    await this.page.getByRole('navigation').waitFor()
  }

  /** Navigates within the node that the page is currently on. */
  async go(route: string): Promise<void> {
    await this.page.goto(`${new URL(this.page.url()).origin}/console#/${route}`)
  }

  /** Asserts that the page has no serious axe-core violation and needs no horizontal scrolling. */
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

  /** Saves a narrow dark and a wide light screenshot if KVORUM_SCREENSHOTS names a directory. */
  async screenshot(name: string): Promise<void> {
    const folder = process.env.KVORUM_SCREENSHOTS
    if (!folder) return
    for (const width of [390, 1280]) {
      await this.page.setViewportSize({ width, height: 800 })
      await this.page.emulateMedia({ colorScheme: width === 390 ? 'dark' : 'light' })
      await this.page.screenshot({ path: `${folder}/${name}-${width}.png` })
    }
  }

  /** Closes the page and fails if any fault was recorded. */
  async end(): Promise<void> {
    await this.page.context().close()
    assert.deepEqual(this.faults, [])
  }
}
