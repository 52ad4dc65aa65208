/** Test of scheduled backups to one destination, on real nodes whose leader is killed repeatedly. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import type { Connection } from '../../client/connection.ts'
import { replyText } from '../../client/reply.ts'
import { compareIds, idOfBackup, isCleanupMarker, parseBackupId } from '../../storage/backup/names.ts'
import { CLEANUP_TTL_MS } from '../../storage/backup/take-backup.ts'
import { extendedTest as test } from '../extended.ts'
import { SMALL_STORAGE, withCluster } from '../processes/cluster.ts'
import { makeTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'

const EVERY_MS = 4_000
const KEEP = 3
const ROUNDS = 4
/** Backup ids have a resolution of one second, and so do the checks here. */
const SECOND_MS = 1_000

/** Whether the node is taking a backup or removing old ones. */
async function isBusy(client: Connection): Promise<boolean> {
  return replyText(await client.command('INFO', 'persistence'))?.includes('rdb_bgsave_in_progress:1') === true
}

test('a backup is made in every period and none twice, while the leader is killed again and again', async () => {
  const destination = await makeTemporaryFolder('place')
  const flags = {
    'backup-to': destination,
    'backup-every': `${EVERY_MS / 1000}s`,
    'backup-keep': KEEP,
    'backup-log': 'true',
  }
  /** Every backup that was ever seen, oldest first. */
  const seen = new Set<string>()
  const poll = (): string[] => {
    const ids = readdirSync(destination).flatMap((name) => idOfBackup(name) ?? [])
    for (const id of ids) seen.add(id)
    return ids
  }
  // Keep polling, so that no backup is missed while a node is slow to start.
  const polling = setInterval(poll, 200)
  const begun = (): string[] => readdirSync(destination).filter((name) => name.endsWith('.begun'))
  try {
    await withCluster({ flags: { ...SMALL_STORAGE, ...flags } }, async (cluster) => {
      /** The periods in which no node could take a backup. */
      const outages: number[] = []
      for (let round = 0; round < ROUNDS; round++) {
        const leader = await cluster.leader()
        const client = await leader.connect()
        for (let i = 0; i < 50; i++) await client.command('SET', `k${i}`, `${round}`.repeat(5_000))
        poll()
        const known = seen.size
        const dead = begun()
        if (round % 2 === 0)
          await until('a backup to begin', () => begun().some((name) => !dead.includes(name)))
        else
          await until(
            'a backup',
            async () => poll().length > 0 && seen.size > known && !(await isBusy(client)),
          )
        client.close()
        const killedMs = performance.now()
        await leader.kill()
        // It had begun to remove old backups, and for all the others know it might still be doing so.
        const heldUpMs = readdirSync(destination).some(isCleanupMarker) ? CLEANUP_TTL_MS : 0
        await cluster.leader(cluster.others(leader), leader)
        outages.push(performance.now() - killedMs + heldUpMs)
        await leader.restart()
      }
      const count = seen.size
      await until('one more backup', () => poll().length > 0 && seen.size > count)
      const times = [...seen].sort(compareIds).map((id) => parseBackupId(id)?.timeMs ?? 0)
      const gaps = times.slice(1).map((time, at) => time - (times[at] as number))
      const longestMs = outages.reduce((sum, ms) => sum + ms, 2 * EVERY_MS)
      const details = `${gaps.join()} with outages of ${outages.map(Math.round).join()}`
      assert.ok(
        gaps.every((gap) => gap >= EVERY_MS - SECOND_MS),
        `twice in a period: ${details}`,
      )
      assert.ok(
        gaps.every((gap) => gap <= longestMs),
        `none in a period: ${details}`,
      )
      await until('the old ones to go', () => poll().length <= KEEP)
    })
  } finally {
    clearInterval(polling)
    await rm(destination, { recursive: true, force: true })
  }
})
