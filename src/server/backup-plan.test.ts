/** Tests of the backup plan derived from the settings, including changes at run time. */
import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import type { BackupPlan } from '../api/backup-plan.ts'
import { SimNetwork } from '../testing/sim/network.ts'
import { SimNode } from '../testing/sim/node.ts'
import { SimWorld } from '../testing/sim/world.ts'
import { backupPlans } from './backup-plan.ts'
import { resolveConfig } from './config.ts'
import type { NodeConfig } from './config-settings.ts'

function configOf(flags: Record<string, string>): NodeConfig {
  return resolveConfig({ flags, env: {}, readFile: () => '' }).config
}

function openError(plan: BackupPlan | null): Promise<string> {
  return new Promise((done) => plan?.open((error, _) => done(error?.message ?? '')))
}

test('a plan holds until one of its own settings changes', async () => {
  const seams = new SimNode(new SimNetwork(new SimWorld(1)), 'n').start()
  let config = configOf({})
  const plan = backupPlans(() => config, seams)
  assert.equal(plan(), null)
  const flags = { 'backup-to': 'backups', 'backup-every': '2h', 'backup-keep': '5' }
  config = configOf(flags)
  const first = plan()
  const { destination, folder, everyMs, keep, log } = first as BackupPlan
  assert.deepEqual([destination, folder], [resolve('backups'), resolve('backups')])
  assert.deepEqual([everyMs, keep, log], [7_200_000, 5, false])
  assert.equal(await openError(first), '')
  config = configOf({ ...flags, password: 'p' })
  assert.equal(plan(), first)
  config = configOf({ ...flags, 'backup-key-file': '/nowhere/key' })
  assert.notEqual(plan(), first)
  assert.match(await openError(plan()), /the key file \/nowhere\/key/)
  config = configOf({})
  assert.equal(plan(), null)
})
