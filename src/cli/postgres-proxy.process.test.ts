/** Tests of PostgreSQL connections to a node that loses or lacks the account's shard (M26), with real processes. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replyText } from '../client/reply.ts'
import { must } from '../lib/assert.ts'
import { extendedTest } from '../testing/extended.ts'
import { COPY_DONE, cancelRequest, copyData, exchange, query } from '../testing/postgres/messages.ts'
import { logInAsRoot, rawClient } from '../testing/postgres/port-fixture.ts'
import { scramLogin } from '../testing/postgres/scram-client.ts'
import { answerOf, answerText, WireClient, wireMessage } from '../testing/postgres/wire-client.ts'
import { NO_REFUSALS, withCluster } from '../testing/processes/cluster.ts'
import { runKvorumOrThrow, urlOf } from '../testing/processes/kvorum.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { until } from '../testing/processes/wait.ts'

const flags = { ...NO_REFUSALS, 'postgres-port': 0, shards: 1, replicas: 2 }
const OWN_NODE = 'SELECT node FROM pg_stat_activity WHERE pid = pg_backend_pid()'

const portOf = (node: NodeProcess) => Number([...node.output.matchAll(/postgresPort\W+(\d+)/g)].at(-1)?.[1])
const connect = (node: NodeProcess) => logInAsRoot(rawClient(portOf(node)))
const ask = async (client: WireClient, text: string) => answerText(await client.query(text))
const next = async (client: WireClient) => answerText(answerOf(await client.untilReady()))

extendedTest('M26: a login goes to another replica if the first has reached its client limit', () =>
  withCluster({ flags: { ...flags, 'max-clients': 20 } }, async ({ nodes }) => {
    await runKvorumOrThrow('shards', 'wait', '--url', urlOf(must(nodes[0], 'node')))
    const homeOf = async (node: NodeProcess) => {
      const home = await ask(await connect(node), OWN_NODE)
      return must(
        nodes.find(({ name }) => name === home),
        home,
      )
    }
    const logIn = (node: NodeProcess) =>
      WireClient.open({ host: node.options.host, port: portOf(node) }, { user: 'root', database: 'kvorum' })
    const fill = (node: NodeProcess) =>
      assert.rejects(async () => {
        for (;;) await logIn(node)
      }, /53300/)
    const homes = await Promise.all(nodes.map(homeOf))
    const proxy = must(
      nodes.find((node) => !homes.includes(node)),
      'proxy',
    )
    await fill(await homeOf(proxy))
    await fill(await homeOf(proxy))
    await assert.rejects(logIn(proxy), /53300/)
  }),
)

test('M26: proxied connections', (t) =>
  withCluster({ flags }, async (cluster) => {
    const { nodes } = cluster
    const connectAll = () => Promise.all(nodes.map(connect))
    await ask(await connect(cluster.node(0)), 'CREATE USER TABLE notes (id INT PRIMARY KEY, body TEXT)')

    await t.test(
      'a departing replica ends only the connections that use it, between transactions',
      async () => {
        const [idle, busy, unrelated] = [await connectAll(), await connectAll(), await connectAll()]
        const homes = await Promise.all(unrelated.map((client) => ask(client, OWN_NODE)))
        for (const client of idle) await ask(client, 'TABLE notes')
        for (const [at, client] of busy.entries())
          await ask(client, `BEGIN; INSERT INTO notes VALUES (${-at})`)
        await cluster.node(0).command('KVORUM', 'SHARDS', 'SET', 'REPLICAS', '1')
        const ends = idle.flatMap((client, at) =>
          homes[at] === nodes[at]?.name ? next(client).then((end) => ({ end, at })) : [],
        )
        const { end, at } = await Promise.race(ends)
        for (const client of busy) assert.equal(await ask(client, 'COMMIT'), 'COMMIT')
        assert.deepEqual([end, await next(must(busy[at], 'client'))], ['FATAL 57P01', 'FATAL 57P01'])
        assert.equal(await ask(await connect(cluster.node(at)), 'DELETE FROM notes'), 'DELETE 3')
        const late = must(unrelated[at], 'client')
        assert.deepEqual([await ask(late, 'SELECT 1'), await ask(late, 'TABLE notes')], ['1', 'FATAL 57P01'])
      },
    )

    const home = await ask(await connect(cluster.node(0)), OWN_NODE)
    const target = must(
      nodes.find(({ name }) => name === home),
      'target',
    )
    const [proxy, third] = cluster.others(target) as [NodeProcess, NodeProcess]
    /** Resolves to a proxied connection on which the statement is running. */
    const running = async (text: string, ...following: Buffer[]) => {
      const [client, observer] = [await connect(proxy), await connect(target)]
      client.socket.write(Buffer.concat([query(text), ...following]))
      const state = `SELECT query FROM pg_stat_activity WHERE pid = ${client.key.readInt32BE()}`
      await until('it runs', async () => (await ask(observer, state)) === text)
      observer.close()
      return client
    }
    const admin = await connect(third)

    await t.test('large input and output wait for their readers', async () => {
      const client = await connect(proxy)
      assert.equal(await ask(client, 'SELECT inet_client_port()'), `${client.socket.localPort}`)
      const lines = Array.from({ length: 300 }, (_, id) => copyData(`${id}\t${'x'.repeat(10_000)}\n`))
      client.socket.write(Buffer.concat([query('COPY notes FROM STDIN'), ...lines, COPY_DONE]))
      assert.equal(await next(client), 'COPY 300')
      const reader = await running("SELECT repeat('x', 10000) FROM generate_series(1, 3000)")
      await until('the proxy is full', async () =>
        /omem=[1-9].*cmd=proxy/.test(replyText(await proxy.command('CLIENT', 'LIST')) ?? ''),
      )
      assert.equal(
        await ask(admin, `SELECT state FROM pg_stat_activity WHERE pid = ${reader.key.readInt32BE()}`),
        'active',
      )
      assert.equal((await reader.untilReady()).filter(({ type }) => type === 'D').length, 3_000)
      client.socket.end(Buffer.concat([query('DELETE FROM notes'), wireMessage('X')]), () => client.close())
      await until('the last write', async () => (await ask(admin, 'SELECT count(*) FROM notes')) === '0')
    })

    await t.test('they are canceled, terminated, killed and revoked', async () => {
      const client = await running('SELECT pg_sleep(60)')
      await exchange(rawClient(portOf(third)), cancelRequest(client.key))
      assert.equal(await next(client), 'ERROR 57014')
      await ask(admin, `SELECT pg_terminate_backend(${client.key.readInt32BE()})`)
      assert.deepEqual([await next(client), await client.next()], ['FATAL 57P01', null])
      for (const node of [proxy, target]) {
        const killed = await connect(proxy)
        assert.equal(await ask(killed, 'BEGIN; INSERT INTO notes VALUES (1)'), 'INSERT 0 1')
        await node.command('CLIENT', 'KILL', `127.0.0.1:${killed.socket.localPort}`)
        assert.match(await next(killed), node === proxy ? /08006/ : /57P01/)
      }
      await ask(admin, "CREATE USER ann WITH PASSWORD 'tea-for-two' ROLE user")
      const ann = rawClient(portOf(proxy))
      await scramLogin(ann, 'ann', 'tea-for-two')
      assert.equal(await ask(ann, 'SELECT current_user, count(*) FROM notes'), 'ann,0')
      await ask(admin, "ALTER USER ann SET PASSWORD 'tea-for-three'")
      assert.equal(await ask(ann, 'SELECT count(*) FROM notes'), '0')
      await ask(admin, 'ALTER USER ann SET LOCKOUT ON')
      assert.equal(await next(ann), 'FATAL 57P01')
    })

    await t.test(
      'P20: a dead target ends them truthfully, and a local one ends when the shard is back',
      async () => {
        await until('the old replica is gone', async () =>
          (await Promise.all([proxy.status(), third.status()])).every(({ groups }) => groups.length === 1),
        )
        const [idle, busy] = [await connect(proxy), await running('SELECT pg_sleep(60)')]
        await ask(idle, 'INSERT INTO notes VALUES (1)')
        await target.kill()
        assert.deepEqual([await next(idle), await next(busy)], ['FATAL 57P01', 'FATAL 08007'])
        const local = await connect(proxy)
        assert.deepEqual(
          [await ask(local, 'TABLE notes'), await ask(local, 'SELECT 1')],
          ['ERROR 57P03', '1'],
        )
        target.start()
        await target.ready()
        await until('it ends', async () => (await ask(local, 'TABLE notes')) === 'FATAL 57P01')
      },
    )

    await t.test('R15: a Terminate does not keep a session running that has lost its proxy', async () => {
      const { key } = await running('SELECT pg_sleep(600)', query('DELETE FROM notes'), wireMessage('X'))
      const observer = await connect(target)
      await proxy.kill()
      proxy.start()
      await proxy.ready()
      const sessions = `SELECT count(*) FROM pg_stat_activity WHERE pid = ${key.readInt32BE()}`
      await until('it ends', async () => (await ask(observer, sessions)) === '0')
      assert.equal(await ask(observer, 'SELECT count(*) FROM notes'), '1')
    })

    await t.test('R17: either node finishes the running statement before it stops', async () => {
      for (const node of [proxy, target]) {
        const client = await running('SELECT 7 FROM pg_sleep(1)')
        node.signal('SIGTERM')
        assert.deepEqual([await next(client), await next(client)], ['7', 'FATAL 57P01'])
        assert.equal(await node.exited(), 0)
        if (node === proxy) node.start()
        await proxy.ready()
      }
    })
  }))
