/** Tests of the HTTP API, import and export through a node that has only one of three shards (M26). */
import assert from 'node:assert/strict'
import { connect } from '../client/web.ts'
import { groupOfOwner } from '../protocol/shards.ts'
import { httpRequest } from '../testing/clients/http-client.ts'
import { FORM_HEADERS, formOf } from '../testing/clients/multipart-form.ts'
import { rowsOf, runSql } from '../testing/clients/sql-request.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { freePorts } from '../testing/free-ports.ts'
import { withCluster } from '../testing/processes/cluster.ts'
import { runKvorumOrThrow, urlOf } from '../testing/processes/kvorum.ts'
import { errorsOf, Workbench } from './testing/workbench.ts'

const USERS = [1, 2, 3].map((shard) => [...'abcdefghijklm'].find((name) => groupOfOwner(name, 3) === shard))

test('M26: any node serves the rows, files and keys of every shard', async (t) => {
  const first = await freePorts(9)
  const nodeFlags = [0, 3, 6].map((offset) => ({ 'redis-cluster-port': first + offset }))
  await withCluster({ flags: { shards: 3, replicas: 1 }, nodeFlags }, async (cluster) => {
    const node = cluster.node(0)
    const { httpPort, redisPort } = node.options
    const bench = new Workbench(cluster.folder, redisPort)
    await runKvorumOrThrow('shards', 'wait', '--url', urlOf(node))
    await runSql(node, 'CREATE USER TABLE notes (id INT PRIMARY KEY, doc FILE)')

    await t.test('transactions on multiplexed connections', async () => {
      for (const [at, { options }] of cluster.nodes.entries()) {
        const client = await connect(`http://${options.host}:${options.httpPort}`)
        await client
          .sqlTransaction((transaction) => transaction.query(`INSERT INTO notes (id) VALUES (${at})`))
          .finally(() => client.close())
      }
      assert.equal((await rowsOf(node, 'SELECT id FROM notes')).length, 3)
    })

    await t.test('uploads and downloads', async () => {
      for (const user of USERS) {
        const content = `${user}`.repeat(600_000)
        await runSql(node, `CREATE USER ${user} WITH PASSWORD 'a long password'`)
        const sql = `EXECUTE AS USER '${user}' (INSERT INTO notes VALUES (1, FILE("a")) RETURNING doc)`
        const body = formOf(['sql', sql], ['file:a', content, 'a.txt', 'text/plain'])
        const { text } = await httpRequest(httpPort, '/v1/api/sql', {
          method: 'POST',
          headers: FORM_HEADERS,
          body,
        })
        const file = await httpRequest(
          httpPort,
          `/v1/files/default/notes/f0001/${/\d{30}/.exec(text)}?user_id=${user}`,
        )
        assert.ok(file.text === content, text)
        await runSql(node, `EXECUTE AS USER '${user}' (UPDATE notes SET doc = NULL)`)
      }
    })

    await t.test('export and import of rows', async () => {
      for (const { name, options } of cluster.nodes) {
        const through = new Workbench(cluster.folder, options.redisPort)
        await through.export(`${name}.sql`)
        await runSql(node, 'DROP TABLE notes')
        assert.deepEqual(errorsOf(await through.import(through.path(`${name}.sql`))), [])
        assert.equal((await rowsOf(node, 'SELECT id FROM notes')).length, 3)
      }
    })

    await t.test('Redis Cluster keys', async () => {
      const keys = Array.from({ length: 30 }, (_, at) => `key${at}`).sort()
      const source = bench.write('keys.csv', `key,value\n${keys.map((key) => `${key},v\n`).join('')}`)
      assert.deepEqual(errorsOf(await bench.import(source, { redisCluster: true })), [])
      await bench.export('keys.jsonl', { redisCluster: true })
      assert.deepEqual(
        bench
          .read('keys.jsonl')
          .match(/key\d+/g)
          ?.sort(),
        keys,
      )
      let [listed, scanned] = ['', '']
      for (const shard of [1, 2, 3]) {
        const body = ['SCAN', 0, 'COUNT', 100]
        scanned += (await httpRequest(httpPort, `/v1/command?db=shard${shard}`, { method: 'POST', body }))
          .text
        for (let query: string | null = `db=shard${shard}`; query;) {
          const { text } = await httpRequest(httpPort, `/v1/kv?${query}&limit=4`)
          const page = JSON.parse(text) as { items: unknown; next_cursor: string | null }
          listed += JSON.stringify(page.items)
          query = page.next_cursor && `cursor=${page.next_cursor}`
        }
      }
      for (const found of [listed, scanned]) assert.deepEqual(found.match(/key\d+/g)?.sort(), keys)
    })
  })
})
