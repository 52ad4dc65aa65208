/** Checks of the shard scenario: what a node holds after the faults, and what a backup from the middle restores. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import {
  checkAccountHistory,
  type MarkedChange,
  type MarkedRows,
  type MarkedWrite,
} from '../checkers/account-history.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import type { TestCluster } from '../processes/cluster.ts'
import { askKvorum, runKvorumOrThrow } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import type { ShardAccount } from './shards-account.ts'

const BATCH_SIZE = 25
const LAST_PROBE = -1_000_000
/** The tables of the writes that measure pauses and order the groups. */
export const PROBE_SCHEMA = [
  'CREATE TABLE shared_probes (id INT PRIMARY KEY)',
  'CREATE USER TABLE probes (id INT PRIMARY KEY)',
  'CREATE TOPIC last_probes',
  `ALTER TOPIC last_probes ADD SOURCE probes ON INSERT WHERE id = ${LAST_PROBE}`,
]

/** A table in one group, and the login of an account that is never revoked. */
export interface GroupProbe {
  readonly table: string
  readonly options: { readonly login?: string }
}

interface AccountWrites {
  readonly name: string
  readonly writes: readonly MarkedWrite[]
}

/** Concurrent requests share their commits and read barriers. */
export async function inBatches<T>(items: readonly T[], visit: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += BATCH_SIZE)
    await Promise.all(items.slice(at, at + BATCH_SIZE).map(visit))
}

export async function writeProbe(
  node: NodeProcess,
  { table, options }: GroupProbe,
  id: number,
): Promise<void> {
  await until(`a write to ${table}`, () =>
    runSql(node, `INSERT INTO ${table} VALUES (${id}) ON CONFLICT DO NOTHING`, options),
  )
}

/** Waits for one last message from each shard. Outboxes deliver in order, so all others have then arrived. */
export async function drainOutboxes(node: NodeProcess, [, ...shards]: readonly GroupProbe[]): Promise<void> {
  for (const probe of shards) await writeProbe(node, probe, LAST_PROBE)
  await until(
    'a message from each shard',
    async () => (await rowsOf(node, 'CONSUME FROM last_probes FROM EARLIEST')).length >= shards.length,
  )
}

export async function readNotes(node: NodeProcess, name: string): Promise<MarkedRows> {
  return new Map(
    (await rowsOf(node, `EXECUTE AS USER '${name}' (SELECT id, marks FROM notes)`)) as [number, string][],
  )
}

/** Compares the rows and the topic on `node` with the writes. Returns the number of messages. */
export async function checkNode(node: NodeProcess, accounts: readonly AccountWrites[]): Promise<number> {
  assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), [])
  const changes = new Map(accounts.map(({ name }): [string, MarkedChange[]] => [name, []]))
  let count = 0
  for (;;) {
    const batch = await rowsOf(node, `CONSUME FROM changes FROM ${count} LIMIT 1000`)
    if (batch.length === 0) break
    for (const [, , offset, , payload, , owner, operation] of batch) {
      assert.equal(Number(offset), count++)
      const { id, marks } = JSON.parse(Buffer.from(payload as number[]).toString())
      must(changes.get(String(owner)), 'owner').push({ id, marks: operation === 'delete' ? null : marks })
    }
  }
  await inBatches(accounts, async ({ name, writes }) =>
    checkAccountHistory(
      `${name} on ${node.name}`,
      writes,
      must(changes.get(name), 'changes'),
      await readNotes(node, name),
    ),
  )
  return count
}

/** Makes the rows of dropped accounts readable again. */
export async function restoreAccounts(node: NodeProcess, names: readonly string[]): Promise<void> {
  for (const name of names) await runSql(node, `ALTER USER ${name} RESTORE`)
}

/**
 * Takes a backup under load, while one gateway writes successive numbers to the groups in rotation. The result restores
 * it into a new node, checks M20, and returns the number of messages in its topic.
 */
export async function takeBackup(
  cluster: TestCluster,
  accounts: readonly ShardAccount[],
  probes: readonly GroupProbe[],
  dropped: readonly string[],
): Promise<() => Promise<number>> {
  const destination = join(cluster.folder, 'backups')
  const decided = new Set(
    accounts.flatMap(({ writes }) => writes.filter(({ outcome }) => outcome !== 'unknown')),
  )
  const revoked = accounts.filter(({ isRevoked }) => isRevoked)
  let isTaken = false
  const rotate = async (): Promise<void> => {
    for (let id = 0; !isTaken; id++)
      await writeProbe(cluster.node(1), must(probes[id % probes.length], 'probe'), id)
  }
  const backup = askKvorum(cluster.node(0), 'backup', '--to', destination).finally(() => {
    isTaken = true
  })
  await Promise.all([backup, rotate()])
  const expected = accounts.map(({ name, writes }) => ({
    name,
    writes: writes.map(
      (write): MarkedWrite =>
        decided.has(write) || write.outcome === 'refused' ? write : { ...write, outcome: 'unknown' },
    ),
  }))
  return async () => {
    const node = await cluster.addProcess('restored', '')
    await runKvorumOrThrow('restore', destination, '--data', node.options.data, '--node-id', node.name)
    await node.restart()
    const ids: number[] = []
    for (const { table, options } of probes)
      for (const [id] of await rowsOf(node, `SELECT id FROM ${table} WHERE id >= 0`, options))
        ids.push(Number(id))
    assert.equal(ids.length, Math.max(-1, ...ids) + 1, 'the backup has a write without an earlier one')
    for (const account of revoked) await account.checkNoAccess(node)
    await restoreAccounts(node, dropped)
    await drainOutboxes(node, probes)
    return checkNode(node, expected)
  }
}
