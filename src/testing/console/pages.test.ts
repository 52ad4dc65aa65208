/** The console in Chromium, at three nodes on hosts of their own. KVORUM_SCREENSHOTS names a folder for pictures. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chromium, type Page } from 'playwright-core'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import { findProgram, lacksPrograms } from '../processes/programs.ts'

const PASSWORD = 'a long password'
const PAGES = {
  overview: 'resident',
  members: 'Applied entry',
  'keys?key=<b>k': 'for ever',
  sql: 'information_schema',
  accounts: '+@all',
  backups: 'No backups are made',
  slow: 'to execute at n1',
  clients: 'connections? at n1',
}

test('the console shows every page, and outlasts its node', {
  skip: lacksPrograms('chromium') ?? false,
}, async () => {
  const places = [1, 2, 3].map((last) => ({ host: `127.0.0.${last}`, prefix: [] }))
  await withCluster({ places, flags: { password: PASSWORD } }, async (cluster) => {
    const args = ['--disable-background-networking', '--disable-component-update']
    const browser = await chromium.launch({ executablePath: findProgram('chromium') ?? '', args })
    try {
      await walk(await browser.newPage(), cluster)
    } finally {
      await browser.close()
    }
  })
})

async function walk(page: Page, cluster: TestCluster): Promise<void> {
  const origins = cluster.nodes.map(({ options }) => `http://${options.host}:${options.httpPort}`)
  const faults: string[] = []
  page.on('pageerror', (error) => faults.push(error.message))
  page.on('console', (message) => message.type() === 'error' && faults.push(message.text()))
  page.on(
    'request',
    (request) => origins.includes(new URL(request.url()).origin) || faults.push(request.url()),
  )
  const connection = await cluster.node(0).connect(PASSWORD)
  await connection.command('SET', '<b>k', '\x1b[31m<img src=x>')
  await page.goto(`${origins[0]}/console`)
  await page.getByLabel('Password').fill(PASSWORD)
  await page.keyboard.press('Enter')
  await page.getByRole('navigation').waitFor()
  for (const [place, text] of Object.entries(PAGES)) {
    await page.goto(`${origins[0]}/console#/${place}`)
    await page
      .getByText(new RegExp(text.replace('+', '\\+')))
      .first()
      .waitFor()
    for (const [width, colorScheme] of [
      [390, 'dark'],
      [1280, 'light'],
    ] as const) {
      await page.setViewportSize({ width, height: 800 })
      await page.emulateMedia({ colorScheme })
      const folder = process.env.KVORUM_SCREENSHOTS
      if (folder) await page.screenshot({ path: `${folder}/${place.split('?')[0]}-${width}.png` })
      if (Number(await page.evaluate('document.documentElement.scrollWidth')) > width)
        faults.push(`${place} scrolls`)
    }
  }
  await page.goto(`${origins[0]}/console#/keys?key=<b>k`)
  assert.equal(await page.getByLabel('Value').inputValue(), '\\x1b[31m<img src=x>')
  await page.getByLabel('Value').fill('\\x00new')
  await page.keyboard.press('Control+Enter')
  await page.getByText('4 B', { exact: true }).waitFor()
  connection.close()
  await page.goto(`${origins[0]}/console#/sql`)
  await page.getByRole('textbox', { name: 'SQL' }).fill('SELECT 6 * 7 AS answer')
  assert.deepEqual(faults, [])
  await cluster.node(0).kill()
  await page.getByText('n1 stopped answering').waitFor()
  await page.getByText('AS answer').waitFor()
  await page.getByRole('button', { name: 'Run', exact: true }).click()
  await page.getByRole('cell', { name: '42' }).waitFor()
}
