/**
 * Console audit (`npm run tool -- console [FOLDER]`): visits every page of the console on three nodes under load, in
 * both widths and both themes. Each page is checked with axe-core and saved as a screenshot, in .tmp/console by
 * default. `overview.png` is the source of docs/console.png.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { ConsoleDriver, openBrowser, PASSWORD } from '../testing/console/console-driver.ts'
import { openSampleCluster, PAGES } from '../testing/console/sample.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { pause } from '../testing/processes/wait.ts'

/** Long enough to fill the charts. */
const LOAD_MS = 32_000
const STEP_MS = 20

/** Generates a load that rises and falls, so that the charts show something. */
async function load(node: NodeProcess, untilMs: number): Promise<void> {
  const connection = await node.connect(PASSWORD)
  for (let step = 0; performance.now() < untilMs; step++) {
    const count = 30 + 18 * Math.sin(performance.now() / 3_000)
    const command = (_: unknown, i: number): Promise<unknown> =>
      i % 4 === 0
        ? connection.command('SET', `visit:${(step * 61 + i) % 20_000}`, step)
        : connection.command('GET', `visit:${i}`)
    await Promise.all([...Array.from({ length: count }, command), pause(STEP_MS)])
  }
  connection.close()
}

const folder = process.argv[2] ?? join('.tmp', 'console')
mkdirSync(folder, { recursive: true })
const [browser, sample] = await Promise.all([openBrowser(), openSampleCluster()])
try {
  const visit = await ConsoleDriver.begin(browser, sample.cluster)
  const { page } = visit
  const untilMs = performance.now() + LOAD_MS
  const loads = sample.cluster.nodes.map((node) => load(node, untilMs + 2_000))
  await page.screenshot({ path: join(folder, 'login.png') })
  await visit.audit()
  await visit.logIn()
  while (performance.now() < untilMs)
    await Promise.all([sample.client.sql`SELECT * FROM shop.items`, pause(STEP_MS)])
  await page.screenshot({ path: join(folder, 'overview.png') })
  await Promise.all(loads)
  for (const [route, text] of Object.entries(PAGES)) {
    await visit.go(route)
    await page.getByText(text).first().waitFor()
    for (const width of [1280, 390]) {
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.setViewportSize({ width, height: 800 })
        await page.emulateMedia({ colorScheme })
        await visit.audit()
        const name = route.replaceAll(/\W+/g, '-')
        await page.screenshot({ path: join(folder, `${name}-${width}-${colorScheme}.png`) })
      }
    }
  }
  await visit.end()
  console.log(
    `${Object.keys(PAGES).length} pages in 2 widths and 2 themes have no fault; their pictures are in ${folder}`,
  )
} finally {
  await browser.close()
  await sample.close()
}
