/**
 * Tests of deploy/systemd. systemd itself analyzes the unit. The service is then started as
 * docs/operations/deployment.md describes, by a fake systemctl that follows the unit except for its sandbox.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { blocksOf, blocksOfPage } from '../docs/code-blocks.ts'
import { runPage } from '../docs/run-page.ts'
import { Sandbox } from '../docs/sandbox.ts'
import { fakeExecutable } from '../docs/service-machines.ts'
import { SYSTEMCTL } from '../docs/systemctl.ts'
import { lacksExecutables, runWithInput } from '../processes/executables.ts'
import { DEPLOY_DIRECTORY } from './prometheus.ts'

const ROOT = join(DEPLOY_DIRECTORY, '..')
const UNIT = join(DEPLOY_DIRECTORY, 'systemd', 'kvorum.service')
/** On a scale of 100. A service without any sandbox scores 96. */
const EXPOSURE = 20

const skip = lacksExecutables('systemd-analyze') ?? false
const isRoot = process.env.CI !== undefined || process.getuid?.() === 0

test('systemd understands the unit, and finds it well protected', { skip }, async () => {
  assert.deepEqual(await runWithInput('systemd-analyze', ['verify', UNIT]), { status: 0, output: '' })
  const words = ['security', '--offline=true', `--threshold=${EXPOSURE}`, '--no-pager', UNIT]
  const { status, output } = await runWithInput('systemd-analyze', words)
  assert.equal(status, 0, output)
})

test('the service starts as docs/operations/deployment.md says', {
  skip: !isRoot && 'needs root',
}, async () => {
  const machine = await Sandbox.start({ root: ROOT, hasUsers: true })
  try {
    const blocks = [
      ...blocksOfPage(ROOT, 'docs/operations/deployment.md'),
      ...blocksOf('kvorum-admin', BUCKET),
    ]
    await runPage(machine, blocks, {
      before: WITH_SYSTEMCTL,
      isRunnable: ({ marks, language, text }) => marks.includes('systemd') || isConfiguration(language, text),
    })
  } finally {
    await machine.close()
  }
})

function isConfiguration(language: string, text: string): boolean {
  return language === 'toml' && text.startsWith('# /etc/kvorum/')
}

/** kvorum-admin must see the same bucket settings as the service. Here only some of them are set. */
const BUCKET = `\`\`\`console systemd
$ echo AWS_REGION=here > /etc/kvorum/environment; kvorum-admin backup list s3://bucket
error: ...AWS_ACCESS_KEY_ID is not set
\`\`\``

const WITH_SYSTEMCTL = `mkdir -p /run/programs
${fakeExecutable('systemctl', SYSTEMCTL)}
export PATH=/run/programs:$PATH`
