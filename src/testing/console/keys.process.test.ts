/** Tests of the console's keys page in Chromium. Its changes are verified through the Redis port. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import type { Browser, Locator, Page } from 'playwright-core'
import type { Argument, Connection } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import { extendedTest as test } from '../extended.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

const HOSTILE = '<img src=x onerror=alert(1)>\x1b[31m'
const HOSTILE_SHOWN = '<img src=x onerror=alert(1)>\\x1b[31m'
const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))

let cluster: TestCluster
let connection: Connection
let browser: Browser
let visit: ConsoleDriver
let page: Page

/** Decodes bytes as Latin-1. */
function plain(reply: Reply): unknown {
  if ('items' in reply) return reply.items.map(plain)
  if ('bytes' in reply) return reply.bytes.toString('latin1')
  return 'value' in reply ? reply.value : 'text' in reply ? reply.text : null
}

const redis = (name: string, ...args: Argument[]) => connection.command(name, ...args).then(plain)
const button = (name: string): Locator => page.getByRole('button', { name, exact: true })
const press = (name: string) => button(name).dispatchEvent('click')
const field = (name: string): Locator => page.getByLabel(name, { exact: true })
const sees = (text: string | RegExp) => page.getByText(text).filter({ visible: true }).first().waitFor()
const numbered = (prefix: string, length: number) =>
  Array.from({ length }, (_, at) => `${prefix}${1_000 + at}`)

async function open(key: string): Promise<void> {
  await visit.go(`keys?${new URLSearchParams({ key })}`)
  await page
    .locator('.detail', { has: page.locator('h2', { hasText: key }) })
    .locator('.meta')
    .waitFor()
}

/** Opens a dialog with a button, fills it in and submits it. It must succeed unless `refusal` is given. */
async function submit(opener: string, fields: Record<string, string>, refusal?: RegExp): Promise<void> {
  await press(opener)
  const dialog = page.locator('dialog')
  for (const [label, value] of Object.entries(fields)) {
    const one = dialog.getByLabel(label, { exact: true })
    await (label === 'Type' ? one.selectOption(value) : one.fill(value))
  }
  await dialog.locator('[type=submit]:enabled').dispatchEvent('click')
  if (refusal !== undefined) {
    await dialog.getByText(refusal).waitFor()
    await page.keyboard.press('Escape')
  }
  await dialog.waitFor({ state: 'detached' })
  // The close event fires on the next frame and would close any dialog opened before then.
  await page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))')
}

async function append(text: string): Promise<void> {
  await field('Value').fill((await field('Value').inputValue()) + text)
}

async function save(name = 'Save'): Promise<void> {
  const read = page.waitForResponse((response) => /"get"/.test(response.request().postData() ?? ''))
  await press(name)
  await read
}

async function assertEnds(key: string): Promise<void> {
  const seconds = Number(await redis('TTL', key))
  assert.ok(seconds > 3_000 && seconds <= 3_600, `${key} ends in ${seconds} s`)
}

describe('the page of keys', { skip: skipWithoutBrowser }, () => {
  before(async () => {
    cluster = await openCluster({ size: 1, flags: { password: PASSWORD } })
    connection = await cluster.node(0).connect(PASSWORD)
    browser = await openBrowser()
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
    await visit.logIn()
  })
  after(async () => {
    connection?.close()
    await browser?.close()
    await cluster?.close()
  })
  testFinding()
  testStrings()
  testCollections()
  testLists()
  testMaking()
  testWatchAndRights()
})

function testFinding(): void {
  test('finds keys by name, type and database, step by step', async () => {
    await redis('MSET', ...numbered('user:', 130).flatMap((key) => [key, 'v']))
    await redis('SADD', 'user:set', 'a')
    await visit.go('keys?q=user:&watch=1&view=list')
    await sees('Nothing has changed yet')
    await sees('100 keys so far')
    await redis('DEL', 'user:1110', 'user:1111')
    await redis('SET', 'user:2', 'v')
    await sees('3 changes')
    await press('More')
    await sees('130 keys')
    await press('Watch')
    await field('Search keys').fill('*:112')
    await sees(/^10 keys/)
    await field('Search keys').fill('')
    await field('Type').selectOption('set')
    await sees(/^1 key$/)
    await redis('COPY', 'user:1000', 'other', 'DB', 3)
    await field('Type').selectOption('')
    await field('Database').selectOption('3')
    await page.getByRole('link', { name: 'other' }).click()
    await submit('Set TTL', { 'Expires in': '1h' })
    await redis('SELECT', 3)
    await assertEnds('other').finally(() => redis('SELECT', 0))
    await redis('FLUSHALL')
  })

  test('the tree shows what follows a large folder, and follows changes', async () => {
    await redis('MSET', ...[...numbered('a:', 600), 'b:x:1', 'b:x:2'].flatMap((key) => [key, 'v']))
    await visit.go('keys?watch=1')
    await sees('Nothing has changed yet')
    await button('a: 500+').waitFor()
    await button('b: 2').click()
    await button('x: 2').press('ArrowRight')
    await redis('SET', 'b:x:3', 'v')
    await page.locator('.found a[href$="b:x:3"]').click()
    await page.locator('.detail h2', { hasText: 'b:x:3' }).waitFor()
    await visit.go('keys')
    await redis('FLUSHALL')
  })
}

function testStrings(): void {
  test('an edit keeps every byte, the lifetime and the media type', async () => {
    for (const [key, bytes] of Object.entries({
      binary: ALL_BYTES,
      lines: Buffer.from('\ufeffé\r\n\\x41\\\r\\n\t\n'),
    })) {
      await redis('SET', key, bytes, 'EX', 3_600)
      await open(key)
      await append('!')
      await save()
      assert.equal(await redis('GET', key), `${bytes.toString('latin1')}!`)
      await assertEnds(key)
    }
    const url = `${originOf(cluster.node(0))}/v1/kv/doc`
    const headers = { authorization: `Bearer ${PASSWORD}`, 'content-type': 'application/ld+json' }
    await fetch(url, { method: 'PUT', headers, body: '{"n":12345678901234567890}' })
    await open('doc')
    assert.equal(await page.locator('.formatted .json-number').textContent(), '12345678901234567890')
    await press('Edit')
    await append(',')
    await press('Save')
    await sees('is not valid JSON')
    await press('Discard')
    await press('Edit')
    await press('Indent')
    await save()
    assert.equal(await redis('GET', 'doc'), '{\n  "n": 12345678901234567890\n}')
    assert.equal(
      (await fetch(url, { method: 'HEAD', headers })).headers.get('content-type'),
      'application/ld+json',
    )
  })

  test('an edit overwrites nothing unseen, and outlasts its key', async () => {
    await redis('SET', 'race', 'first')
    await open('race')
    await field('Value').fill('mine')
    await redis('SET', 'race', 'theirs')
    await save()
    await page.getByRole('alert').getByText('theirs').waitFor()
    assert.equal(await redis('GET', 'race'), 'theirs')
    await visit.screenshot('keys-conflict')
    await save('Overwrite')
    assert.equal(await redis('GET', 'race'), 'mine')
    await sees('4 B')
    await field('Value').fill('late')
    await redis('DEL', 'race')
    await redis('SADD', 'race', 'a')
    await save()
    assert.equal(await field('Your edit').inputValue(), 'late')
    assert.equal(await redis('TYPE', 'race'), 'set')
  })

  test('a large value is shown in part, and not edited', async () => {
    await redis('SET', 'large', 'a line of €\n'.repeat(80_000))
    await open('large')
    assert.equal(await field('Value').isEditable(), false)
    assert.match((await field('Value').inputValue()).slice(0, 20), /^a line of €\n/)
  })
}

function testCollections(): void {
  test('a hash is edited with the lifetimes of its fields, and stays text', async () => {
    await redis('HSET', HOSTILE, HOSTILE, HOSTILE, 'bytes', ALL_BYTES, 'city', 'London')
    await redis('HEXPIRE', HOSTILE, 3_600, 'FIELDS', 1, 'bytes')
    await open(HOSTILE_SHOWN)
    await submit('Edit bytes', { Value: '\\xff\\x0d\n' })
    assert.equal(await redis('HGET', HOSTILE, 'bytes'), '\xff\r\n')
    assert.ok(Number(await redis('HTTL', HOSTILE, 'FIELDS', 1, 'bytes')) > 3_000)
    await sees('\\xff\\x0d')
    await redis('HSET', HOSTILE, 'city', 'Paris')
    await submit('Edit city', { Value: 'Rome' }, /was changed or removed/)
    await submit('Add field', { Field: 'city', Value: 'Rome' }, /already/)
    assert.equal(await redis('HGET', HOSTILE, 'city'), 'Paris')
    assert.equal(await page.locator('img').count(), 0)
    await visit.screenshot('keys-hash')
    await visit.audit()
    await submit(`Remove ${HOSTILE_SHOWN}`, { Name: HOSTILE_SHOWN })
    assert.equal(await redis('HEXISTS', HOSTILE, HOSTILE), 0)
  })

  test('a member is found in a large set', async () => {
    await redis('SADD', 'crowd', ...numbered('m', 5_000), 'a[*]', 'a*')
    await open('crowd')
    await field('Filter members').fill('[*')
    await submit('Remove a[*]', { Name: 'a[*]' })
    assert.deepEqual(await redis('SMISMEMBER', 'crowd', 'a[*]', 'a*'), [0, 1])
  })

  test('scores are edited, and entries of a stream removed', async () => {
    await redis('ZADD', 'ranks', '-inf', 'low', '0.1', 'mid')
    await open('ranks')
    await submit('Edit low', { Score: '1e30' })
    await field('Filter members').fill('mi')
    await submit('Edit mid', { Score: 'x' }, /float/)
    await submit('Edit mid', { Score: '2.5' })
    assert.deepEqual(await redis('ZMSCORE', 'ranks', 'low', 'mid'), [1e30, 2.5])
    await Promise.all(numbered('1-', 60).map((id) => redis('XADD', 'events', id, 'f', 'v')))
    await open('events')
    await sees('1-1059')
    await press('Next')
    await submit('Remove 1-1009', { Name: '1-1009' })
    assert.deepEqual(await redis('XRANGE', 'events', '1-1009', '1-1009'), [])
  })
}

function testLists(): void {
  test('a list that has shifted is left alone', async () => {
    await redis('RPUSH', 'queue', 'a', ALL_BYTES, 'a', 'c')
    await open('queue')
    await button('Edit 3').waitFor()
    await redis('LPUSH', 'queue', 'new')
    await submit('Remove 3', { Name: '3' }, /was changed or removed/)
    await sees(/^new$/)
    await submit('Edit 2', { Value: 'b' })
    await field('Start at index').fill('3')
    await submit('Remove 3', { Name: '3' })
    assert.deepEqual(await redis('LRANGE', 'queue', 0, -1), ['new', 'a', 'b', 'c'])
  })
}

function testMaking(): void {
  test('keys of every type are made, and none over another', async () => {
    const kinds: [string, Record<string, string>, [string, ...Argument[]], unknown][] = [
      ['string', { Value: 'v' }, ['GET'], 'v'],
      ['JSON', { Value: '[1.10]' }, ['GET'], '[1.10]'],
      ['hash', { Field: 'f', Value: 'v' }, ['HGET', 'f'], 'v'],
      ['list', { Value: 'v' }, ['LRANGE', 0, -1], ['v']],
      ['set', { Member: 'm' }, ['SMEMBERS'], ['m']],
      ['zset', { Member: 'm', Score: '2' }, ['ZSCORE', 'm'], 2],
      ['stream', { Field: 'f', Value: 'v' }, ['XLEN'], 1],
    ]
    await visit.go('keys?q=new:')
    for (const [Type, fields, [command, ...args], expected] of kinds) {
      const Name = `new:${Type}`
      await submit('New key', { Name, Type, ...fields, TTL: Type === 'set' ? '' : '1h' })
      assert.deepEqual(await redis(command, Name, ...args), expected)
      if (Type !== 'set') await assertEnds(Name)
    }
    await submit('New key', { Name: 'new:hash' }, /already/)
    await submit('New key', { Name: 'new:list', Type: 'list' }, /already/)
    await sees('7 keys')
  })

  test('a lifetime is taken away, and deleting asks for the name', async () => {
    await redis('SET', 'doomed', 'v', 'EX', 3_600)
    await open('doomed')
    await submit('Set TTL', { 'Expires in': '' })
    assert.equal(await redis('TTL', 'doomed'), -1)
    await press('Delete')
    await field('Name').fill('doome')
    await page.keyboard.press('Enter')
    await visit.screenshot('keys-delete')
    await visit.audit()
    assert.equal(await redis('EXISTS', 'doomed'), 1)
    await field('Name').fill('doomed')
    await page.locator('dialog [type=submit]').click()
    await sees('Select a key')
    assert.equal(await redis('EXISTS', 'doomed'), 0)
  })
}

function testWatchAndRights(): void {
  test('the watch keeps the list and the chosen key true', async () => {
    await visit.go('keys?key=live&watch=1')
    await sees('Nothing has changed yet')
    await redis('SET', 'live', HOSTILE)
    await page.getByRole('cell', { name: HOSTILE_SHOWN }).waitFor()
    await sees(`${HOSTILE.length} B`)
    assert.equal(await field('Value').inputValue(), HOSTILE_SHOWN)
    await page.locator('.found').getByText('live').waitFor()
    await visit.screenshot('keys-watch')
    await redis('PEXPIRE', 'live', 1)
    await sees('Key not found')
    await redis('FLUSHDB')
    await sees('This database has no keys')
    await visit.end()
  })

  test('an account sees its keys, and a refusal leaves nothing half done', async () => {
    await redis('ACL', 'SETUSER', 'ada', 'on', `>${PASSWORD}`, '~app:*', '+@all', '-lrem')
    await redis('RPUSH', 'app:list', 'a')
    await redis('SET', 'secret', 'v')
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
    await visit.logIn(PASSWORD, 'ada')
    await visit.go('keys?key=secret&watch=1')
    await sees('cannot list')
    await sees('does not have permission')
    await sees('cannot watch')
    await visit.screenshot('keys-refused')
    await field('Search keys').fill('app:')
    await sees('Nothing has changed yet')
    await page.locator('.found a[href*="key=app:list"]').click()
    await submit('Remove 0', { Name: '0' }, /\blrem\b/i)
    assert.deepEqual(await redis('LRANGE', 'app:list', 0, -1), ['a'])
    await submit('New key', { Name: 'foreign' }, /permission|may not/i)
    await visit.end()
  })
}
