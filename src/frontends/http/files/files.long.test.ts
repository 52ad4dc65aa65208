/** Tests of uploads and downloads over HTTP, on one node with the real engine. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { fileCommands } from '../../../engine/files/commands.ts'
import { FILES_RANGE } from '../../../engine/files/file-records.ts'
import { limits } from '../../../protocol/limits.ts'
import { type FileRef, parseFileRef } from '../../../sql/types/file-ref.ts'
import type { TestHttpResponse } from '../../../testing/clients/http-client.ts'
import {
  FORM_HEADERS,
  formHead,
  formOf,
  patternOf,
  type TestPart,
} from '../../../testing/clients/multipart-form.ts'
import { eventually, type FrontendFixture, fixtureFor } from '../../../testing/frontends/frontend-fixture.ts'
import type { FrontendConfig } from '../../settings/config.ts'
import { contentHeadersOf } from './content-headers.ts'

type Headers = Record<string, string>

const MiB = 1024 * 1024
const INSERT: TestPart = ['sql', 'INSERT INTO app.docs VALUES (1, FILE("a")) RETURNING att']
const FILE: TestPart = ['file:a', 'hello', 'a.txt', 'text/plain']

function as(user: string): Headers {
  return { authorization: `Basic ${btoa(`${user}:secret of ${user}`)}` }
}

class FilesNode {
  readonly fixture: FrontendFixture

  constructor(fixture: FrontendFixture) {
    this.fixture = fixture
  }

  static async open(t: TestContext, config: Partial<FrontendConfig> = {}): Promise<FilesNode> {
    const fixture = await fixtureFor(t, config)
    await fixture.sql('CREATE NAMESPACE app; CREATE TABLE app.docs (id INT PRIMARY KEY, att FILE)')
    return new FilesNode(fixture)
  }

  get storedBytes(): number {
    const records = this.fixture.executor.store.range(
      FILES_RANGE.from,
      FILES_RANGE.to,
      Number.POSITIVE_INFINITY,
    )
    return records.reduce((sum, { value }) => sum + 1 + value.length, 0)
  }

  post(body: Buffer, headers: Headers = {}): Promise<TestHttpResponse> {
    const options = {
      method: 'POST',
      body,
      headers: { ...FORM_HEADERS, connection: 'keep-alive', ...headers },
    }
    return this.fixture.http('/v1/api/sql', options)
  }

  async upload(parts: readonly TestPart[], headers: Headers = {}): Promise<FileRef> {
    return refIn(await this.post(formOf(...parts), headers))
  }

  get({ sub, id }: FileRef, headers: Headers = {}, table = 'docs', query = ''): Promise<TestHttpResponse> {
    return this.fixture.http(`/v1/files/app/${table}/${sub}/${id}-name.ext${query}`, { headers })
  }
}

/** The first cell of the answer. */
function refIn(answer: TestHttpResponse): FileRef {
  assert.equal(answer.status, 200, answer.text)
  return parseFileRef(answer.json<{ results: [{ rows: [[string]] }] }>().results[0].rows[0][0])
}

function codeOf({ status, text }: TestHttpResponse): string {
  return `${status} ${/"code":"(\w+)"/.exec(text)?.[1]}`
}

test('a file comes back as it was sent, whatever its size and the order of the parts', async (t) => {
  const node = await FilesNode.open(t)
  for (const [id, size] of [0, 1, MiB, 2 * MiB + 1].entries()) {
    const content = patternOf(size)
    const parts: TestPart[] = [
      ['sql', 'INSERT INTO docs VALUES ($1, FILE("a")) RETURNING att'],
      ['params', `[${id}]`],
      ['namespace_id', 'app'],
      ['file:a', content, 'Größe.png', 'image/png'],
    ]
    const ref = await node.upload(id % 2 === 0 ? parts : parts.reverse())
    const sha256 = createHash('sha256').update(content).digest('hex')
    assert.deepEqual(ref, { id: ref.id, sub: 'f0001', name: 'Größe.png', size, mime: 'image/png', sha256 })
    const { status, headers, body } = await node.get(ref)
    assert.deepEqual(
      [status, headers['content-type'], headers['content-length']],
      [200, 'image/png', `${size}`],
    )
    assert.ok(body.equals(content))
  }
})

test("the requests of KalamDB's SDK work: queryWithFiles(), and both forms of getDownloadUrl()", async (t) => {
  const node = await FilesNode.open(t)
  const origin = `http://127.0.0.1:${node.fixture.frontends.httpPort}`
  const body = new FormData()
  body.append(
    'sql',
    'insert into app.docs (id, att) values ($1, FILE("up")) on conflict (id) do update set att = FILE("up")',
  )
  body.append('params', '[7]')
  body.append('file:up', new Blob(['# Read'], { type: 'text/markdown' }), 'Read Me.md')
  for (let round = 0; round < 2; round++)
    assert.equal((await fetch(`${origin}/v1/api/sql`, { method: 'POST', body })).status, 200)
  const read = await node.fixture.http('/v1/api/sql', {
    method: 'POST',
    body: { sql: 'SELECT att FROM app.docs' },
  })
  const { id, sub, name, mime } = refIn(read)
  assert.deepEqual([name, mime], ['Read Me.md', 'text/markdown'])
  for (const stored of [`${id}-read-me.md`, `${id}.md`])
    assert.equal(await (await fetch(`${origin}/v1/files/app/docs/${sub}/${stored}`)).text(), '# Read')
  assert.equal(await (await fetch(`${origin}/api/v1/files/app/docs/${sub}/${id}`)).text(), '# Read')
})

test('a refused request says why, and leaves nothing', async (t) => {
  const node = await FilesNode.open(t)
  const many = Array.from({ length: limits.requestFiles + 1 }, (_, at): TestPart => [`file:${at}`, 'x'])
  const cases: readonly (readonly [string, Buffer, Headers?])[] = [
    ['400 FILE_TOO_LARGE', formOf(INSERT, ['file:a', Buffer.alloc(limits.uploadedFileBytes + 1)])],
    ['400 TOO_MANY_FILES', formOf(INSERT, ...many)],
    ['400 MISSING_FILE', formOf(INSERT)],
    ['400 EXTRA_FILE', formOf(INSERT, FILE, ['file:b', 'x'])],
    ['400 TABLE_NOT_FOUND', formOf(FILE, ['sql', 'INSERT INTO app.nowhere VALUES (1, FILE("a"))'])],
    ['400 EMPTY_SQL', formOf(FILE)],
    ['400 INVALID_PARAMETER', formOf(FILE, INSERT, ['params', '{}'])],
    ['400 INVALID_PARAMETER', formOf(FILE, INSERT, ['params', '['])],
    ['400 SQL_EXECUTION_ERROR', formOf(FILE, ['sql', 'INSERT INTO app.docs VALUES (NULL, FILE("a"))'])],
    ['400 INVALID_INPUT', formOf(INSERT, FILE, FILE)],
    ['400 INVALID_INPUT', formOf(INSERT, FILE, INSERT)],
    ['400 INVALID_INPUT', formOf(INSERT, FILE, ['a', 'x'])],
    ['400 INVALID_INPUT', formOf(FILE, ['sql', Buffer.of(0xff)])],
    ['400 INVALID_INPUT', formOf(INSERT, ['file:a', patternOf(2 * MiB)]).subarray(0, -10)],
    ['400 INVALID_INPUT', formOf(INSERT, FILE), { 'content-type': 'multipart/form-data' }],
    ['413 INVALID_INPUT', formOf(FILE, ['sql', ' '.repeat(limits.formTextBytes + 1)])],
    ['403 PERMISSION_DENIED', formOf(INSERT, FILE), { origin: 'https://other.example' }],
    ['403 PERMISSION_DENIED', formOf(INSERT, FILE), { 'sec-fetch-site': 'same-site' }],
  ]
  for (const [expected, body, headers] of cases) {
    const answer = await node.post(body, headers)
    assert.equal(codeOf(answer), expected, answer.text)
    assert.match(answer.text, /"effect":"none"/)
    await eventually(() => node.storedBytes === 0)
  }
  assert.deepEqual(
    node.fixture.logs.filter(({ level }) => level === 'error'),
    [],
  )
})

test('R19: without credentials, neither route is reached', async (t) => {
  const node = new FilesNode(await fixtureFor(t, { password: 'secret' }))
  const client = await node.fixture.webClient()
  client.send(formHead(MiB))
  assert.equal(await client.take(12), 'HTTP/1.1 401')
  for (const prefix of ['/v1', '/api/v1'])
    assert.equal(
      codeOf(await node.fixture.http(`${prefix}/files/app/docs/f0001/1`)),
      '401 MISSING_AUTHORIZATION',
    )
})

test('a client that disconnects or stalls leaves nothing', async (t) => {
  const node = await FilesNode.open(t, { httpHeadersMs: 500 })
  const body = formOf(INSERT, ['file:a', patternOf(3 * MiB)])
  for (const isGone of [true, false]) {
    const client = await node.fixture.webClient()
    client.send(formHead(body.length))
    // Even a form that is complete must not run before its request is.
    client.send(body.subarray(0, isGone ? -MiB : -1))
    await eventually(() => node.storedBytes > MiB)
    if (isGone) client.destroy()
    else assert.match(await client.rest(), /^HTTP\/1.1 408 .*REQUEST_TIMEOUT/s)
    await eventually(() => node.storedBytes === 0)
  }
})

test('the limit of a form, not that of JSON, decides whether the client is asked for the body', async (t) => {
  const node = await FilesNode.open(t)
  for (const [length, status] of [
    [limits.jsonBodyBytes + 1, 100],
    [1024 * MiB, 413],
  ] as const) {
    const client = await node.fixture.webClient()
    client.send(formHead(length, 'Expect: 100-continue\r\n'))
    assert.equal(await client.take(12), `HTTP/1.1 ${status}`)
  }
})

test('R20: slow uploads leave room for other requests, and for each other once they end', async (t) => {
  const node = await FilesNode.open(t, { clientBytes: 64 * MiB })
  const clients = await Promise.all(Array.from({ length: 20 }, () => node.fixture.webClient()))
  for (const client of clients) client.send(formHead(25 * MiB, 'Expect: 100-continue\r\n'))
  assert.equal(await clients[0]?.take(12), 'HTTP/1.1 100')
  const body = { sql: 'SELECT length($1)', params: ['x'.repeat(50_000)] }
  assert.equal((await node.fixture.http('/v1/api/sql', { method: 'POST', body })).status, 200)
  assert.ok(clients.every(({ socket }) => !socket.readableEnded && !socket.destroyed))
  for (const client of clients) client.destroy()
  // The budget and the body parser must agree on what is a form.
  const type = FORM_HEADERS['content-type'].replace('multipart/form-data;', 'Multipart/Form-Data ;')
  await node.upload([INSERT, ['file:a', patternOf(MiB)]], { 'content-type': type })
})

test('a repeated request with an Idempotency-Key stores its file once', async (t) => {
  const node = await FilesNode.open(t)
  const key = { 'idempotency-key': 'k' }
  const first = await node.upload([INSERT, FILE], key)
  const { storedBytes } = node
  const again = formOf(INSERT, FILE).toString().replaceAll('b0undary', 'other')
  const answer = await node.post(Buffer.from(again), {
    ...key,
    'content-type': 'multipart/form-data; boundary=other',
  })
  assert.equal(answer.headers['idempotency-replayed'], 'true')
  assert.ok(answer.text.includes(first.id), answer.text)
  assert.equal((await node.post(formOf(INSERT, ['file:a', 'other', 'a.txt', 'text/plain']), key)).status, 422)
  await eventually(() => node.storedBytes === storedBytes)
  assert.equal((await node.get(first)).text, 'hello')
})

test('HEAD, ETag and a single range', async (t) => {
  const node = await FilesNode.open(t)
  const content = patternOf(2 * MiB)
  const ref = await node.upload([INSERT, ['file:a', content]])
  const etag = `"${ref.sha256}"`
  const head = await node.fixture.http(`/v1/files/app/docs/f0001/${ref.id}.bin`, { method: 'HEAD' })
  assert.deepEqual(
    [head.status, head.headers.etag, head.headers['content-length']],
    [200, etag, `${2 * MiB}`],
  )
  assert.equal((await node.get(ref, { 'if-none-match': `"x", W/${etag}` })).status, 304)
  for (const [range, start, end] of [
    ['0-0', 0, 1],
    ['5-1500000', 5, 1_500_001],
    [`${MiB}-`, MiB, 2 * MiB],
    ['-3', 2 * MiB - 3, 2 * MiB],
    ['7-99999999', 7, 2 * MiB],
  ] as const) {
    const { status, headers, body } = await node.get(ref, { range: `bytes=${range}`, 'if-range': etag })
    assert.deepEqual([status, headers['content-range']], [206, `bytes ${start}-${end - 1}/${2 * MiB}`])
    assert.ok(body.equals(content.subarray(start, end)), range)
  }
  for (const [status, range] of [
    [416, `${2 * MiB}-`],
    [416, '-0'],
    [200, '0-1,5-6'],
    [200, '5-1'],
  ] as const)
    assert.equal((await node.get(ref, { range: `bytes=${range}` })).status, status, range)
  assert.equal((await node.get(ref, { range: 'bytes=0-0', 'if-range': '"x"' })).status, 200)
})

test('a URL that names no file gets the answers of KalamDB', async (t) => {
  const node = await FilesNode.open(t)
  const ref = await node.upload([INSERT, FILE])
  await node.fixture.sql('CREATE TABLE app.other (id INT PRIMARY KEY, att FILE)')
  const missing = await node.get({ ...ref, id: '1' })
  assert.deepEqual(
    [missing.status, missing.json()],
    [404, { error: 'File not found', code: 'FILE_NOT_FOUND' }],
  )
  assert.equal(codeOf(await node.get({ ...ref, sub: 'f0002' })), '404 FILE_NOT_FOUND')
  assert.equal(codeOf(await node.get(ref, {}, 'other')), '404 FILE_NOT_FOUND')
  assert.equal(codeOf(await node.get(ref, {}, 'none')), '404 TABLE_NOT_FOUND')
  assert.equal(codeOf(await node.get({ ...ref, sub: '%2e%2e' })), '400 INVALID_INPUT')
  assert.equal(codeOf(await node.get({ ...ref, id: '..%2F..%2Fidentity' })), '400 INVALID_INPUT')
  assert.equal(codeOf(await node.get(ref, {}, 'docs', '?user_id=root')), '400 INVALID_INPUT')
  await node.fixture.sql('DELETE FROM app.docs')
  assert.equal(codeOf(await node.get(ref)), '404 FILE_NOT_FOUND')
})

test('R18: no name breaks a header, and no type lets the content run', async (t) => {
  const node = await FilesNode.open(t)
  const name = '../../a%22%0D%0ASet-Cookie: x=1;é.html'
  for (const type of [
    'text/html',
    'IMAGE/SVG+XML',
    'text/javascript',
    'text/css',
    'text/xml',
    'video/x+xml',
  ]) {
    const ref = await node.upload([INSERT, ['file:a', '<script>', name, type]])
    assert.equal(ref.name, 'a"\r\nSet-Cookie: x=1;é.html')
    const { headers } = await node.get(ref)
    assert.deepEqual(
      [headers['content-type'], headers['x-content-type-options']],
      ['application/octet-stream', 'nosniff'],
    )
    assert.match(headers['content-security-policy'] ?? '', /^sandbox;/)
    assert.equal(
      headers['content-disposition'],
      `attachment; filename="a___Set-Cookie_ x=1__.html"; filename*=UTF-8''a%22__Set-Cookie%3A%20x%3D1%3B%C3%A9.html`,
    )
    await node.fixture.sql('DELETE FROM app.docs')
  }
})

test('R18: a list of types, of which a browser would take the last, is never sent', async (t) => {
  const node = await FilesNode.open(t)
  const mime = 'image/png,text/html'
  // A part of a form without a valid type is plain text (RFC 7578, 4.4).
  const { headers } = await node.get(await node.upload([INSERT, ['file:a', '<script>', 'a.html', mime]]))
  assert.deepEqual([headers['content-type'], headers['x-content-type-options']], ['text/plain', 'nosniff'])
  assert.match(headers['content-security-policy'] ?? '', /^sandbox;/)
  // A stored file may have such a type.
  const stored = contentHeadersOf({ name: 'a.html', mime })
  assert.equal(stored['content-type'], 'application/octet-stream')
  assert.equal(stored['content-disposition'], 'attachment; filename="a.html"')
})

test("one user never reaches another's files", async (t) => {
  const node = await FilesNode.open(t)
  await node.fixture.sql(`CREATE USER ann WITH PASSWORD 'secret of ann'; CREATE USER bob WITH PASSWORD 'secret of bob';
    CREATE USER svc WITH PASSWORD 'secret of svc' ROLE service`)
  const shared = await node.upload([INSERT, FILE])
  assert.equal(codeOf(await node.get(shared, as('bob'))), '403 PERMISSION_DENIED')
  const { storedBytes } = node
  assert.equal(codeOf(await node.post(formOf(INSERT, FILE), as('bob'))), '403 PERMISSION_DENIED')
  await eventually(() => node.storedBytes === storedBytes)

  await node.fixture.sql("CREATE TABLE app.own (id INT PRIMARY KEY, att FILE) WITH (TYPE = 'USER')")
  const ref = await node.upload(
    [['sql', 'INSERT INTO app.own VALUES (1, FILE("a")) RETURNING att'], FILE],
    as('ann'),
  )
  const ask = (user: string, query = '', headers = {}): Promise<TestHttpResponse> =>
    node.get(ref, { ...as(user), ...headers }, 'own', query)
  for (const answer of [await ask('ann'), await ask('ann', '?user_id=ann'), await ask('svc', '?user_id=ann')])
    assert.equal(answer.text, 'hello')
  assert.equal(codeOf(await ask('bob')), '404 FILE_NOT_FOUND')
  assert.equal(codeOf(await ask('svc')), '404 FILE_NOT_FOUND')
  assert.equal(codeOf(await ask('bob', '', { 'if-none-match': '*' })), '404 FILE_NOT_FOUND')
  assert.equal(codeOf(await ask('bob', '?user_id=ann')), '403 PERMISSION_DENIED')
  assert.equal(codeOf(await ask('bob', '?user_id=nobody')), '403 PERMISSION_DENIED')
  for (const stolen of [ref, shared]) {
    const body = { sql: 'INSERT INTO app.own VALUES (1, $1)', params: [JSON.stringify(stolen)] }
    const copy = await node.fixture.http('/v1/api/sql', { method: 'POST', body, headers: as('bob') })
    assert.equal(copy.status, 400, copy.text)
    assert.equal(codeOf(await node.get(stolen, as('bob'), 'own')), '404 FILE_NOT_FOUND')
  }
})

test('a file may have the largest size, and its download is cut off if it is removed', async (t) => {
  const node = await FilesNode.open(t)
  const ref = await node.upload([INSERT, ['file:a', Buffer.alloc(limits.uploadedFileBytes)]])
  const response = await fetch(
    `http://127.0.0.1:${node.fixture.frontends.httpPort}/v1/files/app/docs/f0001/${ref.id}`,
  )
  // The fixture runs no GC.
  node.fixture.executor.store.dropRange(FILES_RANGE.from, FILES_RANGE.to)
  await assert.rejects(response.arrayBuffer(), /terminated/)
})

test('no byte of an upload is logged if the parts before it show that it must fail', async (t) => {
  const node = await FilesNode.open(t)
  await node.fixture.sql(`CREATE USER ann PASSWORD 'secret of ann'; CREATE NAMESPACE own;
    CREATE TABLE app.open (id INT PRIMARY KEY, att FILE) WITH (ACCESS_LEVEL = 'public')`)
  const { mock } = t.mock.method(node.fixture.executor.engine, 'executeWrite')
  const chunks = (): number =>
    mock.calls.filter(({ arguments: [{ code }] }) => code === fileCommands.storeFileChunk.code).length
  const into = (table: string, rest = ''): TestPart => [
    'sql',
    `INSERT INTO ${table} VALUES (1, FILE("a")) ${rest}`,
  ]
  const refuse = async (status: number, parts: readonly TestPart[], headers: Headers = {}): Promise<void> => {
    const answer = await node.post(formOf(...parts), headers)
    assert.deepEqual([answer.status, chunks()], [status, 0], answer.text)
    assert.doesNotMatch(answer.text, /23503/)
  }
  await refuse(403, [FILE, into('app.open')], as('ann'))
  await node.fixture.sql('CREATE USER TABLE own.open (id INT PRIMARY KEY, att FILE)')
  await refuse(403, [into('app.open'), FILE], as('ann'))
  await refuse(403, [into('open'), ['namespace_id', 'app'], FILE], as('ann'))
  await refuse(403, [['sql', `EXECUTE AS USER 'bob' (${into('own.open')[1]})`], FILE], as('ann'))
  for (const table of ['nowhere', 'app.docs (att, id)', 'app.docs (nothing, att)', '('])
    await refuse(400, [into(table), FILE])
  await refuse(400, [into('app.docs', '; SELECT 1'), FILE])
  await refuse(400, [into('app.docs', 'RETURNING $1'), ['params', '[]'], FILE])
  await refuse(400, [INSERT, ['file:b', 'x'], FILE])
  await refuse(400, [INSERT, ['params', '{}'], FILE])
  await refuse(400, [INSERT, ['dialect', 'other'], FILE])
  await refuse(400, [INSERT, FILE], { 'idempotency-key': 'k'.repeat(2_000) })
  await refuse(400, [INSERT, ['file:a', Buffer.alloc(limits.uploadedFileBytes + 2 * MiB)]])

  // The parts that follow a file can still make its statement valid.
  await node.upload([into('open', 'RETURNING att'), FILE, ['namespace_id', 'own']], as('ann'))
  await node.upload([
    ['sql', 'INSERT INTO app.docs VALUES ($1, FILE("a")) RETURNING att'],
    FILE,
    ['params', '[1]'],
  ])
  await node.fixture.sql('CREATE TABLE plain (id INT PRIMARY KEY, att FILE)')
  await node.upload([into('public.plain', 'RETURNING att'), FILE, ['dialect', 'postgres']])
  await node.upload([
    ['sql', 'UPDATE app.docs SET att = FILE("a") WHERE id IN (SELECT id FROM plain) RETURNING att'],
    FILE,
  ])
  await node.upload([['sql', `EXECUTE AS USER 'bob' (${into('own.open', 'RETURNING att')[1]})`], FILE])
  assert.equal(chunks(), 5)
})

test('P3: a database with uploaded files cannot be a template', async (t) => {
  const node = await FilesNode.open(t)
  await node.upload([INSERT, FILE])
  const body = JSON.stringify({ sql: 'CREATE DATABASE copy TEMPLATE kvorum', dialect: 'postgres' })
  const answer = await node.post(Buffer.from(body), { 'content-type': 'application/json' })
  assert.match(answer.text, /has uploaded files in column/)
})
