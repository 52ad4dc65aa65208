/** Browser test of the chat in docs/guides/live-queries.md: it keeps working when its node is killed. */
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { httpRequest } from '../clients/http-client.ts'
import { blocksOfPage } from '../docs/code-blocks.ts'
import { extendedTest as test } from '../extended.ts'
import { BrowserPage } from '../processes/browser.ts'
import { withCluster } from '../processes/cluster.ts'
import { lacksExecutables } from '../processes/executables.ts'
import { until } from '../processes/wait.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const MESSAGES = 30

/** A user who writes a message at intervals and reports what the page shows. */
const ANN = `<script>
const tell = () => fetch('/', { method: 'POST', body: JSON.stringify({ kind: 'event', data: list.innerText }) })
new MutationObserver(tell).observe(list, { childList: true, subtree: true })
let count = 0
const write = () => {
  who.value = 'Ann'
  what.value = 'message ' + ++count
  form.requestSubmit()
  if (count < ${MESSAGES}) setTimeout(write, 150)
}
write()
</script>`

test('the chat of the documents goes on through a killed leader', {
  skip: lacksExecutables('chromium') ?? false,
}, async () => {
  const html =
    blocksOfPage(ROOT, 'docs/guides/live-queries.md').find(({ language }) => language === 'html')?.text ?? ''
  const page = await BrowserPage.serve()
  await withCluster({ flags: { 'cors-origins': page.origin } }, async (cluster) => {
    const leader = await cluster.leader()
    const others = cluster.others(leader)
    const addresses = [leader, ...others].map(({ options }) => `127.0.0.1:${options.httpPort}`)
    const [, port = 0] = [leader, ...others].map(({ options }) => options.httpPort)
    const sql = async (text: string): Promise<string> => {
      const answer = await httpRequest(port, '/v1/api/sql', { method: 'POST', body: { sql: text } })
      assert.equal(answer.status, 200, answer.text)
      return answer.text
    }
    const table = 'chat.messages (id BIGINT AUTO_INCREMENT PRIMARY KEY, name TEXT, text TEXT)'
    await sql(
      `CREATE NAMESPACE chat; CREATE TABLE ${table}; INSERT INTO chat.messages (name, text) VALUES ('Bob', 'gone')`,
    )
    page.html = html.replace(/const nodes = .*/, `const nodes = ${JSON.stringify(addresses)}`) + ANN
    assert(page.html.includes(addresses[0] ?? ''), 'the page names its nodes in another way')
    await page.open()
    const shown = (): string[] => {
      const last = page.messages.at(-1)
      return last?.kind === 'event' ? last.data.split('\n').sort() : []
    }
    await until('the first messages', (saw) => {
      saw(page.messages.at(-1))
      return shown().length > 5
    })
    assert(shown().includes('Bob: gone'))
    await leader.kill()
    // The page must also see this change, which happens while it is disconnected.
    await sql("DELETE FROM chat.messages WHERE name = 'Bob'")
    const all = Array.from({ length: MESSAGES }, (_none, i) => `Ann: message ${i + 1}`).sort()
    await until('all messages', (saw) => {
      saw(page.messages.at(-1))
      return shown().length === MESSAGES && !shown().includes('Bob: gone')
    })
    assert.deepEqual(shown(), all)
    assert.match(
      await sql('SELECT COUNT(*) FROM chat.messages'),
      new RegExp(`"rows":\\[\\["${MESSAGES}"\\]\\]`),
    )
  }).finally(() => page.close())
})
