/** Tests that the console and `kvorum doctor` tell the same truth about backups, with an S3 that refuses or hangs. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, test } from 'node:test'
import type { Browser } from 'playwright-core'
import type { BackupStatus } from '../../protocol/backup-status.ts'
import { extendedTest } from '../extended.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { runKvorum } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { bucketVariables, S3Server, skipWithoutS3 } from '../s3-server.ts'
import { ConsoleDriver, openBrowser, originOf, skipWithoutBrowser } from './console-driver.ts'

const FLAGS = {
  'backup-to': 's3://bucket/place',
  'backup-every': '1s',
  'backup-keep': 1,
  'backup-log': 'true',
}

describe('the state of backups', { skip: skipWithoutBrowser || skipWithoutS3() }, () => {
  let browser: Browser
  let s3: S3Server
  let cluster: TestCluster
  let visit: ConsoleDriver
  let fault: (asked: IncomingMessage) => 'refuse' | 'hang' | false = () => false
  const proxy = createServer((asked, response) => {
    const { method, headers, url } = asked
    const what = fault(asked)
    if (what === 'refuse') response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>')
    if (what !== false) return void asked.resume()
    const passed = request(`${s3.endpoint}${url}`, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers)),
    )
    asked.pipe(passed.on('error', () => response.destroy()))
  })

  const statusAt = async (node: NodeProcess): Promise<BackupStatus> =>
    ((await node.status()) as unknown as { backups: BackupStatus }).backups

  async function lead(node: NodeProcess): Promise<void> {
    await until(`${node.name} to lead`, async () => {
      await node.command('KVORUM', 'LEADER', 'TRANSFER', node.name).catch(() => null)
      return (await cluster.leader()) === node
    })
  }

  /** Waits until both pages of n1 and the doctor say `text`, and checks that neither page then says "Healthy". */
  async function allSay(text: RegExp): Promise<void> {
    for (const route of ['overview', 'backups']) {
      await visit.go(route)
      await visit.page.getByRole('main').getByText(text).waitFor()
      assert.equal(await visit.page.getByText('Healthy').count(), 0)
    }
    const { host, redisPort } = cluster.node(0).options
    const { stdout } = await runKvorum(['-u', `redis://${host}:${redisPort}`, 'doctor'])
    assert.match(stdout, new RegExp(`WARN +backups .*${text.source}`, 'i'))
  }

  async function recover(): Promise<void> {
    fault = () => false
    await visit.page.getByRole('main').getByText('Healthy').waitFor()
  }

  before(async () => {
    ;[browser, s3] = await Promise.all([openBrowser(), S3Server.open('bucket')])
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    Object.assign(process.env, bucketVariables(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`))
    cluster = await openCluster({ flags: FLAGS })
    await lead(cluster.node(1))
    visit = await ConsoleDriver.begin(browser, cluster)
    // The browser reaches only n1, which never leads.
    for (const node of cluster.others(cluster.node(0)))
      await visit.page.route(`${originOf(node)}/**`, (route) => route.abort())
  })
  after(async () => {
    proxy.close().closeAllConnections()
    await cluster.close()
    await Promise.all([browser.close(), s3.close()])
  })

  test('is known at a follower, with the last success', async () => {
    await visit.page.getByRole('heading', { name: 'Healthy' }).waitFor()
    await visit.page.getByText(/The last successful backup started \d+ seconds? ago/).waitFor()
    await visit.go('backups')
    await visit.page.getByRole('region', { name: 'Backups' }).waitFor()
    await visit.audit()
    await visit.screenshot('backups-healthy')
  })

  extendedTest('tells of a log archive that fails while backups succeed', async () => {
    fault = ({ method, url }) => method === 'PUT' && /\/log\//.test(url ?? '') && 'refuse'
    await cluster.node(0).command('SET', 'k', 'v')
    await allSay(/The log could not be archived: .*AccessDenied/)
    await recover()
  })

  extendedTest('tells of a retention that fails while backups succeed', async () => {
    fault = ({ method, url }) => method === 'DELETE' && /\.backup$/.test(url ?? '') && 'refuse'
    await allSay(/Old backups could not be removed: .*AccessDenied/)
    await recover()
  })

  test('tells of a store that refuses', async () => {
    fault = () => 'refuse'
    await allSay(/The (last backup failed|backup destination cannot be used): .*AccessDenied/)
    await visit.audit()
    await visit.screenshot('backups-refused')
  })

  test('keeps the last success when the leader has restarted without the flags', async () => {
    const [follower, leader] = [cluster.node(0), cluster.node(1)]
    const { lastMs } = await statusAt(follower)
    assert.notEqual(lastMs, 0)
    await lead(cluster.node(2))
    await leader.kill()
    Object.assign(leader.options.flags, { 'backup-to': '' })
    await leader.restart()
    await visit.page.getByText(/will stop if n2 becomes the leader/).waitFor()
    await lead(leader)
    await allSay(/backups have stopped, because the leader n2 runs without --backup-to/)
    for (const node of cluster.nodes) assert.ok((await statusAt(node)).lastMs >= lastMs, node.name)
    await visit.go('overview')
    await visit.audit()
    await visit.screenshot('overview-stopped')
  })

  extendedTest('tells of a store that hangs', async () => {
    await lead(cluster.node(2))
    await cluster.node(1).kill()
    Object.assign(cluster.node(1).options.flags, FLAGS)
    await cluster.node(1).restart()
    await visit.go('backups')
    await recover()
    fault = () => 'hang'
    await allSay(/A backup is overdue\. The last successful backup started \d+ seconds ago/)
    await visit.page.getByText('did not respond in time').waitFor()
    await visit.screenshot('backups-hanging')
  })

  test('causes no error in the page', () => visit.end())
})
