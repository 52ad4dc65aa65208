/** Tests of examples/chat on three nodes: its page in Chromium, and what its schema lets a user do with any SQL. */
import assert from 'node:assert/strict'
import type { Server } from 'node:http'
import type { TestContext } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { connect } from '../../client/web.ts'
import type { EmbeddedServer } from '../../embedded/index.ts'
import { openBrowser, skipWithoutBrowser } from '../console/console-driver.ts'
import { extendedTest as test } from '../extended.ts'
import { until } from '../processes/wait.ts'

interface Chat {
  page: string
  database: EmbeddedServer
  web: Server
  issuer: { url: string; server: Server }
}

const POSTGRES = { dialect: 'postgres' } as const

async function startChat(t: TestContext, tokenSeconds: number): Promise<Chat> {
  const example = await import(new URL('../../../examples/chat/server.mjs', import.meta.url).href)
  const chat: Chat = await example.startChat({ port: 0, tokenSeconds })
  t.after(() => {
    for (const server of [chat.web, chat.issuer.server]) server.close().closeAllConnections()
    return chat.database.close()
  })
  return chat
}

class ChatUser {
  readonly page: Page
  /** Script errors. */
  readonly faults: string[] = []
  /** The token and the node of the newest WebSocket for live queries. */
  token = ''
  node = ''

  private constructor(page: Page) {
    this.page = page
    page.setDefaultTimeout(120_000)
    page.on('pageerror', ({ message }) => this.faults.push(message))
    page.on('websocket', (socket) =>
      socket.on('framesent', ({ payload }) => {
        const { type, token } = JSON.parse(socket.url().endsWith('/v1/ws') ? `${payload}` : '{}')
        if (type !== 'authenticate') return
        this.token = token
        this.node = `http://${new URL(socket.url()).host}`
      }),
    )
  }

  static async logIn(browser: Browser, chat: Chat, name: string): Promise<ChatUser> {
    const user = new ChatUser(await browser.newPage({ viewport: { width: 800, height: 480 } }))
    const { page } = user
    await page.goto(chat.page, { waitUntil: 'commit' })
    await page.getByLabel('Name').fill(name)
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: '#general' }).waitFor()
    await page.evaluate(`window.alerts = []
      const record = () => document.querySelectorAll('[role=alert]').forEach((p) => alerts.push(p.textContent))
      new MutationObserver(record).observe(document.body, { childList: true, subtree: true })`)
    return user
  }

  press(name: string): Promise<void> {
    return this.page.getByRole('button', { name }).click()
  }

  async post(text: string): Promise<void> {
    await this.page.getByLabel('Message').fill(text)
    await this.page.keyboard.press('Enter')
    await this.page.getByRole('listitem').getByText(text).waitFor()
  }

  async sees(...messages: string[]): Promise<void> {
    await until(`the messages ${messages}`, async (saw) => {
      saw(await this.page.textContent('#chat'))
      return `${await this.page.getByRole('listitem').allInnerTexts()}` === `${messages}`
    })
  }
}

test('three users join, post and leave in Chromium, through expiring tokens and a killed leader', {
  skip: skipWithoutBrowser,
}, async (t) => {
  const chat = await startChat(t, 10)
  const { database } = chat
  const browser = await openBrowser()
  t.after(() => browser.close())
  const [ann, bob, cy] = [
    await ChatUser.logIn(browser, chat, 'Ann'),
    await ChatUser.logIn(browser, chat, 'Bob'),
    await ChatUser.logIn(browser, chat, 'Cy'),
  ]
  const said = ['Ann <b>hello</b>']
  await ann.press('Join')
  await ann.post('<b>hello</b>')
  await bob.sees()
  await bob.press('Join')
  await bob.sees(...said)
  await cy.press('#random')
  await cy.press('Join')
  await cy.post('elsewhere')

  // Nodes close a WebSocket when its token expires.
  const tokens = [ann.token, bob.token]
  await until('both tokens to expire', () => {
    const expiresMs = (token = '') => JSON.parse(atob(`${token.split('.')[1]}`)).exp * 1000
    return tokens.every(
      (token) => expiresMs(token) < Date.now() && ann.token !== token && bob.token !== token,
    )
  })
  await bob.post('with a new token')
  said.push('Bob with a new token')
  await ann.sees(...said)

  // The leader is made the node that has Ann's live queries.
  const victim = await until("Ann's node to lead", async () => {
    const member = database.members.find(({ urls }) => urls.http === ann.node)
    await database.client.command(['KVORUM', 'LEADER', 'TRANSFER', `${member?.name}`]).catch(() => {})
    const leader = await database.leader()
    return leader.urls.http === ann.node && leader
  })
  await victim.kill()
  await ann.post('after the failover')
  said.push('Ann after the failover')
  await bob.sees(...said)
  await cy.sees('Cy elsewhere')
  await cy.press('#general')
  await cy.sees()
  await cy.press('Join')
  await cy.sees(...said)

  await bob.press('Leave')
  await bob.sees()
  await cy.post('Bob has left')
  await ann.sees(...said, 'Cy Bob has left')
  await bob.sees()

  const staff = (user: ChatUser) => user.page.getByRole('button', { name: '#staff' })
  await database.client.query(
    "INSERT INTO members SELECT DISTINCT account, 'staff' FROM messages WHERE author = 'Ann'",
    POSTGRES,
  )
  await staff(ann).waitFor()
  assert.equal(await staff(bob).count(), 0)
  if (process.env.KVORUM_SCREENSHOTS)
    await ann.page.screenshot({ path: `${process.env.KVORUM_SCREENSHOTS}/chat.png` })
  // A reload would have removed `alerts`.
  for (const { page, faults } of [ann, bob, cy])
    assert.deepEqual([faults, await page.evaluate('alerts')], [[], []])
})

test('names keep their accents, a refused message keeps its text, and a user can log out', {
  skip: skipWithoutBrowser,
}, async (t) => {
  const chat = await startChat(t, 3_600)
  const browser = await openBrowser()
  t.after(() => browser.close())
  const [first, second] = [
    await ChatUser.logIn(browser, chat, 'Zoë'),
    await ChatUser.logIn(browser, chat, 'Zoé'),
  ]
  await first.press('Join')
  await first.post('hello')
  await first.sees('Zoë hello')
  await second.page.getByText('Logged in as Zoé').waitFor()
  await second.press('Join')
  const [field, tooLong] = [second.page.getByLabel('Message'), 'x'.repeat(2_001)]
  await field.fill(tooLong)
  await second.press('Send')
  await second.page.getByRole('alert').waitFor()
  assert.equal(await field.inputValue(), tooLong)
  if (process.env.KVORUM_SCREENSHOTS)
    await second.page.screenshot({ path: `${process.env.KVORUM_SCREENSHOTS}/chat-refused.png` })
  await second.post('hi')
  await until('the field to be empty', async () => (await field.inputValue()) === '')
  await second.press('Log out')
  await second.page.getByLabel('Name').waitFor()
})

test('no SQL lets a user post as another, read without being a member, or enter a closed room', async (t) => {
  const { database, issuer } = await startChat(t, 3_600)
  const logIn = async (name: string) => {
    const answer = (await (await fetch(`${issuer.url}/token?user=${name}`)).json()) as {
      access_token: string
    }
    const client = await connect(database.urls.http, {
      ...POSTGRES,
      token: answer.access_token,
      timeoutMs: 100_000,
    })
    t.after(() => client.close())
    return client
  }
  const [ann, bob] = [await logIn('Ann'), await logIn('Bob')]
  await ann.query(
    "INSERT INTO members (room) VALUES ('general'); INSERT INTO messages (room, body) VALUES ('general', 'hi')",
  )
  await bob.query("INSERT INTO members (room) VALUES ('random')")
  const account = (await ann.sql`SELECT account FROM messages`)[0]?.account
  for (const statement of [
    "INSERT INTO members (room) VALUES ('staff')",
    `INSERT INTO members VALUES ('${account}', 'random')`,
    "UPDATE members SET room = 'staff'",
    'UPDATE rooms SET is_open = true',
    "INSERT INTO messages (room, body) VALUES ('general', 'not a member')",
    "INSERT INTO messages (room, body, author) VALUES ('random', 'forged', 'Ann')",
    `INSERT INTO messages (room, body, account) VALUES ('random', 'forged', '${account}')`,
    "SELECT set_config('request.jwt.claim.name', 'Ann', false)",
    `SET ROLE ${account}`,
    'DELETE FROM messages',
    'TRUNCATE members',
    'CREATE TABLE mine (id int)',
  ])
    await assert.rejects(
      bob.query(statement),
      ({ details, message }) => {
        assert.match(details.sqlstate, /^(42501|55P02)$/, `${statement}: ${message}`)
        return true
      },
      statement,
    )
  assert.deepEqual(await bob.sql`SELECT body FROM messages`, [])
  assert.deepEqual(await bob.sql`SELECT name FROM rooms WHERE NOT is_open`, [])
  assert.deepEqual(await bob.sql`DELETE FROM members RETURNING room`, [{ room: 'random' }])
  assert.deepEqual(await ann.sql`SELECT author, body FROM messages`, [{ author: 'Ann', body: 'hi' }])
})
