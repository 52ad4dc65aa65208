/** Tests of the data directories and backups of every released version, on nodes in this process. */
import { after, test } from 'node:test'
import { fromCallback } from '../../cli/from-callback.ts'
import { withBackup } from '../../cli/restore/choose-backup.ts'
import { FIRST_LEVEL } from '../../engine/level.ts'
import type { NodeSeams } from '../../node/node-options.ts'
import { restoreInto } from '../../node/restore/restore.ts'
import { fileJobCatalogModule, jobCatalogModule } from '../../server/job-catalog.ts'
import { realPasswordWork } from '../../server/seams/password-work.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealDisk } from '../../server/seams/real-disk.ts'
import { RealJobs } from '../../server/seams/real-jobs.ts'
import { RealNetwork } from '../../server/seams/real-network.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import { BACKUP_LEVEL, LAST_STORED_LEVEL } from './fixtures.ts'
import { withLocalNode } from './local-node.ts'
import { type FixtureRunner, verifyBackup, verifyDirectory } from './stored-data.ts'

/** All nodes share these, because each has a thread to start. */
const threads = {
  disk: new RealDisk(),
  jobs: new RealJobs(jobCatalogModule),
  logJobs: new RealJobs(jobCatalogModule),
  fileJobs: new RealJobs(fileJobCatalogModule),
}

after(() => {
  for (const seam of Object.values(threads)) seam.close()
})

function seamsAt(aheadMs: number): NodeSeams {
  const clock = Object.assign(new RealClock(), { wallMs: () => Date.now() + aheadMs })
  return {
    ...threads,
    clock,
    random: new RealRandom(),
    network: new RealNetwork(),
    passwordWork: realPasswordWork(),
  }
}

const inProcess: FixtureRunner = {
  withNode: (data, aheadMs, use) => withLocalNode(data, seamsAt(aheadMs), use),
  restore: (backup, keyFile, folder, aheadMs) =>
    withBackup({ backup, keyFile, untilMs: null }, ({ source, entries, untilMs }) => {
      const nodes = [{ name: '', folder, peerAddress: '' }]
      return fromCallback((done) =>
        restoreInto({ backup: source, entries, untilMs, nodes, seams: seamsAt(aheadMs) }, done),
      )
    }),
}

for (let level = FIRST_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: a data folder of engine level ${level} opens whole, twice`, () =>
    verifyDirectory(inProcess, level))
  if (level < BACKUP_LEVEL) continue
  test(`R7: a backup of engine level ${level} is restored whole`, () =>
    verifyBackup(inProcess, 'backup', level))
  test(`R7: an encrypted backup of engine level ${level} is restored whole`, () =>
    verifyBackup(inProcess, 'encrypted', level))
}
