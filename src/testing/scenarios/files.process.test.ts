/** Tests of files with real nodes: the client, kills during an upload, a restored backup, exports, and a browser. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { unzipSync } from 'fflate'
import { type Client, connect, type FileReference, sql } from '../../client/web.ts'
import { must } from '../../lib/assert.ts'
import { httpRequest } from '../clients/http-client.ts'
import { formHead, formOf, patternOf } from '../clients/multipart-form.ts'
import { openBrowser, originOf, skipWithoutBrowser } from '../console/console-driver.ts'
import { extendedTest } from '../extended.ts'
import { RawClient } from '../frontends/frontend-fixture.ts'
import { BrowserPage } from '../processes/browser.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../processes/cluster.ts'
import { runKvorum, runKvorumOrThrow, urlOf } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'

const MiB = 1024 * 1024
const OPTIONS = { timeoutMs: 100_000 }

let cluster: TestCluster
let db: Client

before(async () => {
  cluster = await openCluster({ flags: NO_REFUSALS })
  db = await connect(cluster.nodes.map(originOf), OPTIONS)
  await db.sql`CREATE TABLE docs (id INT PRIMARY KEY, att FILE, note TEXT)`
})

after(async () => {
  await db.close()
  await cluster.close()
})

/** The content of the row's file, or null if there is no such row. */
async function contentOf(client: Client, id: number): Promise<Buffer | null> {
  const [row] = await client.sql<{ att: string }>`SELECT att FROM docs WHERE id = ${id}`
  return row === undefined ? null : Buffer.from(await (await client.download('docs', row.att)).arrayBuffer())
}

async function commitIndexOf(node: NodeProcess): Promise<number> {
  return (await node.status()).commitIndex
}

test('the client uploads a Blob among its parameters, and downloads it', async () => {
  const content = patternOf(MiB + 1)
  const blob = new File([content], 'a "größe".png', { type: 'image/png' })
  const [row] = await db.query<{ att: string; note: string }>(
    sql`INSERT INTO docs (att, note, id) VALUES (${blob}, 'one\n$1', ${1}) RETURNING att, note`,
  )
  const file: FileReference = JSON.parse(row?.att ?? '')
  assert.deepEqual(
    [file.name, file.size, file.mime, row?.note],
    [blob.name, blob.size, 'image/png', 'one\n$1'],
  )
  assert.deepEqual(await contentOf(db, 1), content)

  const stop = new AbortController()
  const unread = await db.download('docs', file, { signal: stop.signal })
  stop.abort()
  await assert.rejects(unread.arrayBuffer(), { name: 'AbortError' })
  await assert.rejects(db.download('..', file), TypeError)
  await assert.rejects(db.batch([sql`UPDATE docs SET att = ${blob}`]), TypeError)

  await db.sql`UPDATE docs SET att = ${new Blob([])} WHERE id = 1`
  assert.deepEqual(await contentOf(db, 1), Buffer.alloc(0))
  await assert.rejects(db.download('docs', file), { code: 'FILE_NOT_FOUND', outcome: 'none' })
})

test('a client downloads from the database that its statements use', async (t) => {
  await db.query('CREATE DATABASE shop', { dialect: 'postgres' })
  const shop = await connect(originOf(cluster.node(0)), {
    ...OPTIONS,
    dialect: 'postgres',
    sqlDatabase: 'shop',
  })
  t.after(() => shop.close())
  await shop.sql`CREATE TABLE docs (id INT PRIMARY KEY, att FILE)`
  await shop.sql`INSERT INTO docs VALUES (1, ${new Blob(['of the shop'])})`
  assert.equal(String(await contentOf(shop, 1)), 'of the shop')
})

extendedTest(
  'the gateway or the leader is killed in the middle of a file, and after its last byte',
  async () => {
    let id = 10
    for (const isGateway of [true, false]) {
      for (const isWhole of [false, true]) {
        const leader = await cluster.leader()
        const gateway = must(cluster.others(leader)[0], 'follower')
        const content = patternOf(2 * MiB, ++id)
        const body = formOf(
          ['sql', `INSERT INTO docs (id, att) VALUES (${id}, FILE("a"))`],
          ['file:a', content],
        )
        const client = await RawClient.open(gateway.options.httpPort)
        const index = await commitIndexOf(leader)
        client.send(formHead(body.length))
        client.send(body.subarray(0, MiB))
        await until('stored chunks', async () => (await commitIndexOf(leader)) >= index + 3)
        if (isWhole) await new Promise((resolve) => client.socket.write(body.subarray(MiB), resolve))
        const victim = isGateway ? gateway : leader
        await victim.kill()
        if (!isWhole) client.send(body.subarray(MiB))
        const isAcknowledged = (await client.take(12)) === 'HTTP/1.1 200'
        client.destroy()
        victim.start()
        await cluster.ready()
        assert.ok(isGateway || isAcknowledged, 'the upload continues under the next leader')
        const found = await contentOf(db, id)
        if (isGateway && !isWhole) assert.equal(found, null)
        else if (isAcknowledged || found !== null) assert.ok(found?.equals(content))
      }
    }
  },
)

test('the client repeats an upload at another node when its own is killed', async () => {
  const [gateway, other] = [cluster.node(0), cluster.node(1)]
  const client = await connect([gateway, other].map(originOf), OPTIONS)
  const content = patternOf(8 * MiB)
  const index = await commitIndexOf(other)
  const inserted = client.sql`INSERT INTO docs (id, att) VALUES (20, ${new Blob([content])})`
  await until('a stored chunk', async () => (await commitIndexOf(other)) > index)
  await gateway.kill()
  assert.equal((await inserted).count, 1)
  assert.ok((await contentOf(client, 20))?.equals(content))
  await client.close()
  gateway.start()
  await cluster.ready()
})

test('kvorum export warns that it leaves the files out', async () => {
  await db.sql`INSERT INTO docs (id, att) VALUES (25, ${new Blob(['x'])})`
  const command = [
    '-u',
    urlOf(cluster.node(1)),
    'export',
    join(cluster.folder, 'docs.csv'),
    '--table',
    'docs',
  ]
  assert.match((await runKvorum(command)).stderr, /warning: Uploaded files are not exported.*docs/)
})

extendedTest('a backup is restored with its files', async (t) => {
  const content = patternOf(3 * MiB + 5)
  await db.sql`INSERT INTO docs (id, att) VALUES (30, ${new Blob([content])})`
  const destination = join(cluster.folder, 'backups')
  await runKvorumOrThrow('-u', urlOf(cluster.node(1)), 'backup', '--to', destination)
  await db.sql`DELETE FROM docs WHERE id = 30`

  const restored = await cluster.addProcess('restored', '')
  cluster.nodes.pop()
  t.after(() => restored.kill())
  await runKvorumOrThrow('restore', destination, '--data', restored.options.data, '--node-id', restored.name)
  restored.start()
  await restored.ready()
  const client = await connect(originOf(restored), OPTIONS)
  t.after(() => client.close())
  assert.ok((await contentOf(client, 30))?.equals(content))
  await client.sql`UPDATE docs SET att = ${new Blob(['new'])} WHERE id = 30`
  assert.equal(String(await contentOf(client, 30)), 'new')
})

test("every node serves a user's export with its files, to that user only", async (t) => {
  await db.query(`CREATE USER TABLE scans (id INT PRIMARY KEY, att FILE);
    CREATE USER ann WITH PASSWORD 'secret of ann'; CREATE USER bob WITH PASSWORD 'secret of bob'`)
  const ann = await connect(cluster.nodes.map(originOf), {
    ...OPTIONS,
    user: 'ann',
    password: 'secret of ann',
  })
  t.after(() => ann.close())
  const content = patternOf(MiB)
  await ann.sql`INSERT INTO scans VALUES (1, ${new Blob([content])})`
  await ann.sql`EXPORT USER DATA`
  let path = ''
  await until('the export', async () => {
    path = (await ann.sql<{ download_url: string }>`SHOW EXPORT`)[0]?.download_url ?? ''
    return path !== ''
  })
  const get = (node: NodeProcess, user: string, url: string): ReturnType<typeof httpRequest> =>
    httpRequest(node.options.httpPort, url, {
      headers: { authorization: `Basic ${btoa(`${user}:secret of ${user}`)}` },
    })
  for (const node of cluster.nodes) {
    const { headers, body } = await get(node, 'ann', path)
    assert.equal(headers['content-type'], 'application/zip')
    assert.match(headers['content-disposition'] ?? '', /^attachment; filename="UE-\w+\.zip"$/)
    assert.ok(Object.values(unzipSync(body)).some((entry) => content.equals(entry)))
  }
  assert.equal((await get(cluster.node(0), 'bob', path)).status, 403)
  const { status, text } = await get(cluster.node(0), 'bob', path.replace('ann', 'bob'))
  assert.deepEqual([status, text], [404, '{"error":"Export not found","code":"EXPORT_NOT_FOUND"}'])
})

extendedTest(
  'R18: in a browser no file runs, and no other site uploads one',
  {
    skip: skipWithoutBrowser,
  },
  async (t) => {
    const [browser, site] = await Promise.all([openBrowser(), BrowserPage.serve()])
    t.after(() => Promise.all([browser.close(), site.close()]))
    const origin = originOf(cluster.node(0))
    const page = await browser.newPage()
    /** A script that posts a form, as a page may do across origins without a preflight. */
    const post = (id: number, content: string, type: string): string => `(() => {
    const body = new FormData()
    body.append('sql', 'INSERT INTO docs (id, att) VALUES (${id}, FILE("a"))')
    body.append('file:a', new File([${JSON.stringify(content)}], 'größe.html', { type: '${type}' }))
    return fetch('${origin}/v1/api/sql', { method: 'POST', mode: 'no-cors', body }).then(({ status }) => status)
  })()`
    site.html = '<!doctype html>'
    await page.goto(site.origin)
    await page.evaluate(post(40, 'x', 'text/plain'))
    assert.equal(await contentOf(db, 40), null)

    const code = 'localStorage.ran = true'
    const html = `<html><script>${code}</script></html>`
    const files = [
      ['text/html', html],
      ['image/svg+xml', `<svg xmlns="http://www.w3.org/2000/svg"><script>${code}</script></svg>`],
      ['text/javascript', code],
      ['text/plain', html],
    ] as const
    for (const [at, [type, content]] of files.entries()) {
      await page.goto(`${origin}/console`)
      assert.equal(await page.evaluate(post(41 + at, content, type)), 200)
      const [row] = await db.sql<{ att: string }>`SELECT att FROM docs WHERE id = ${41 + at}`
      const url = `${origin}/v1/files/default/docs/f0001/${JSON.parse(row?.att ?? '').id}-a.html`
      await assert.rejects(page.addScriptTag({ url }), type)
      if (type === 'text/plain') {
        await page.goto(url)
        assert.deepEqual(await page.evaluate('[origin, document.body.innerText]'), ['null', html])
      } else {
        const [saved] = await Promise.all([page.waitForEvent('download'), page.goto(url).catch(() => {})])
        assert.equal(saved.suggestedFilename(), 'größe.html')
      }
    }
    await page.goto(`${origin}/console`)
    assert.equal(await page.evaluate('localStorage.ran'), undefined)
  },
)
