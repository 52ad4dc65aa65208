/** Real nodes are killed, backed up and inspected in the middle of a COPY (P23). */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { limits } from '../../protocol/limits.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { answerText, WireClient } from '../../testing/postgres/wire-client.ts'
import { SMALL_STORAGE, withCluster } from '../../testing/processes/cluster.ts'
import { runKvorumOrThrow, urlOf } from '../../testing/processes/kvorum.ts'
import { until } from '../../testing/processes/wait.ts'

const ROWS = limits.sqlCommitRows + limits.sqlChangedRows
const LINES = Array.from({ length: ROWS }, (_, at) => `${at + 1}\n`).join('')

test('P23: kill -9 and a backup during a COPY leave none of its rows, and a later backup has them all', async () => {
  const port = await freePorts(1)
  await withCluster({ size: 1, flags: { ...SMALL_STORAGE, 'postgres-port': port } }, async (cluster) => {
    const node = cluster.node(0)
    const connect = () =>
      WireClient.open({ host: node.options.host, port }, { user: 'root', database: 'kvorum' })
    const ask = async (text: string): Promise<string> => {
      const client = await connect()
      return answerText(await client.query(text).finally(() => client.close()))
    }
    const kvorum = (...args: string[]) => runKvorumOrThrow('-u', urlOf(node), ...args)
    const [during, after] = [join(cluster.folder, 'during'), join(cluster.folder, 'after')]
    const copy = [query('COPY t FROM STDIN'), copyData(LINES)]
    await ask('CREATE TABLE t (n int); CREATE INDEX ON t (n); INSERT INTO t VALUES (0)')

    const killed = await connect()
    killed.socket.write(Buffer.concat(copy))
    const progress = 'SELECT tuples_processed FROM pg_stat_progress_copy'
    await until('rows are staged', async () => Number(await ask(progress)) > limits.sqlCommitRows)
    await kvorum('backup', '--to', during)
    await node.kill()
    killed.close()
    assert.match(
      await kvorum('inspect', node.options.data),
      /rows +1 in default\.t\n[\s\S]*No problems found/,
    )
    const restored = await kvorum('restore', during, '--data', join(cluster.folder, 'restored'))
    assert.match(restored, /Restored 0 keys and 1 rows? /)
    await node.restart()
    assert.equal(await ask('SELECT count(*) FROM t WHERE n >= 0'), '1')

    const client = await connect()
    assert.equal(await exchange(client, ...copy, COPY_DONE), `G C(COPY ${ROWS}) Z`)
    client.close()
    await kvorum('backup', '--to', after)
    await ask('DELETE FROM t WHERE n % 1000 = 0')
    await kvorum('restore', after, '--missing', '--table', 'default.t')
    assert.equal(await ask('SELECT count(*), count(DISTINCT n) FROM t'), `${ROWS + 1},${ROWS + 1}`)
  })
})
