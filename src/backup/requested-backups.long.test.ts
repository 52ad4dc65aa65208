/** Tests of BACKUP DATABASE on simulated nodes, each of which has its own backup root. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isUnfinished, jobNumber, type TableJob } from '../engine/tables/maintenance/definitions.ts'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import { idOfBackup, isSSTableObject } from '../storage/backup/names.ts'
import { BACKUP_ROOT, type Machine } from '../testing/node-sim/machine.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { runSql, runSqlAtOnce } from '../testing/node-sim/sql-client.ts'

describe('BACKUP DATABASE', () => {
  const cluster = new SmallCluster()
  const run = (text: string) => String(runSql(cluster, cluster.follower, text))
  const begin = (path: string): string => run(`BACKUP DATABASE TO '${path}'`).slice(-15)
  const jobAt = ({ node }: Machine, id: string) => node?.engine.tables.maintenance.job(jobNumber(id)) ?? null
  const ended = (id: string): TableJob => {
    cluster.until(`${id} to end`, () =>
      cluster.machines.every((machine) => !isUnfinished(jobAt(machine, id) ?? { state: 'queued' })),
    )
    return must(jobAt(cluster.leader, id), 'job')
  }
  const namesIn = ({ sim }: Machine, folder: string): string[] => {
    const prefix = `${BACKUP_ROOT}/${folder}/`
    return sim.disk.folders
      .paths()
      .flatMap((path) => (path.startsWith(prefix) ? path.slice(prefix.length) : []))
  }
  const backupsIn = (machine: Machine, folder: string) =>
    namesIn(machine, folder).flatMap((name) => idOfBackup(name) ?? [])
  const untilCopying = (folder: string): void =>
    cluster.until('an SSTable to be copied', () => namesIn(cluster.leader, folder).some(isSSTableObject))

  test('fails if the root is missing, and otherwise tells where the backup is', () => {
    assert.equal(ended(begin('a')).message, `the backup root ${BACKUP_ROOT} does not exist`)
    for (const machine of cluster.machines)
      cluster.ask(machine, (_node, answer) =>
        machine.sim.disk.mount(machine.sim.process).makeFolder(BACKUP_ROOT, () => answer(true)),
      )
    for (let i = 0; i < 8; i++)
      cluster.run(cluster.leader, ['set', `key ${i}`, cluster.world.random.bytes(20_000).toString('hex')])
    const { state, message } = ended(begin(`${BACKUP_ROOT}/a/b/`))
    const { leader } = cluster
    const where = `Wrote backup ${backupsIn(leader, 'a/b')} to ${BACKUP_ROOT}/a/b on ${leader.name}`
    assert.deepEqual([state, message], ['completed', where])
    assert.deepEqual(backupsIn(cluster.follower, 'a/b'), [])
    assert.equal(
      run("SELECT target FROM system.audit_log WHERE action = 'BACKUP_DATABASE'"),
      `a,${BACKUP_ROOT}/a/b/`,
    )
  })

  test('refuses paths that are not plainly below the root', () => {
    const escapes = ['..', 'a/../../b', `${BACKUP_ROOT}/../data`, '/data', `${BACKUP_ROOT}2/a`, 'a\\..\\b']
    for (const path of [...escapes, '', 'a//b', '.hidden', '~/a', 's3://bucket', 'a.tar.gz', 'a'.repeat(256)])
      assert.throws(() => begin(path), { code: 'INVALID_BACKUP_PATH' }, path)
  })

  test('starts again on the next leader', () => {
    const id = begin('failover')
    untilCopying('failover')
    const first = cluster.leader
    first.crash()
    cluster.until('another leader', () =>
      cluster.machines.some(({ node }) => node?.status().role === 'leader'),
    )
    cluster.startAll()
    const { state, node } = ended(id)
    assert.deepEqual([state, node], ['completed', cluster.leader.name])
    assert.deepEqual(
      [backupsIn(first, 'failover').length, backupsIn(cluster.leader, 'failover').length],
      [0, 1],
    )
  })

  test('survives a restart of all nodes, but not one during every attempt', () => {
    const restartDuring = (id: string, attempt: number): void => {
      cluster.until('the attempt', () =>
        cluster.machines.some((machine) => jobAt(machine, id)?.file === attempt),
      )
      for (const machine of cluster.machines) machine.crash()
      cluster.startAll()
    }
    const once = begin('restart')
    restartDuring(once, 0)
    assert.equal(ended(once).state, 'completed')
    const always = begin('restarts')
    for (let attempt = 0; attempt < 5; attempt++) restartDuring(always, attempt)
    assert.equal(ended(always).message, 'the leader changed or restarted during each of 5 attempts')
  })

  test('leaves nothing behind if it is killed', () => {
    const id = begin('killed')
    untilCopying('killed')
    runSql(cluster, cluster.leader, `KILL JOB '${id}'`)
    assert.equal(ended(begin('a/b')).state, 'completed')
    assert.deepEqual([ended(id).state, namesIn(cluster.leader, 'killed')], ['cancelled', []])
    assert.equal(cluster.leader.node?.backups.size, 0)
  })

  test('bounds the queue, in which equal requests share a job', () => {
    const paths = Array.from({ length: limits.sqlTasks + 1 }, (_, i) => `many/${i}`)
    const requests = ['many/1', ...paths].map(
      (path) => [cluster.leader, `BACKUP DATABASE TO '${path}'`] as const,
    )
    const answers = runSqlAtOnce(cluster, requests).map(String)
    assert.equal(
      answers.filter((answer) => answer.includes('16 backup jobs are already unfinished')).length,
      1,
    )
    const ids = new Set(answers.flatMap((answer) => /BK-\w+/.exec(answer) ?? []))
    assert.equal(ids.size, limits.sqlTasks)
    for (const id of [...ids].sort().reverse().slice(0, -1)) run(`KILL JOB '${id}'`)
    for (const id of ids) ended(id)
  })
})
