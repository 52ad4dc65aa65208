/**
 * Tests of deploy/kubernetes: a real API server must accept it under the strictest pod security level, and it must run
 * as docs/operations/kubernetes.md describes, with real controllers and with nodes in containers that are created here.
 * Only npm run tool -- deploy runs them, because they need 650 MB of binaries, root, and several minutes.
 */
import assert from 'node:assert/strict'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { blocksOfPage } from '../docs/code-blocks.ts'
import { runPage } from '../docs/run-page.ts'
import { ControlPlane } from '../kubernetes/control-plane.ts'
import { FakeKubelet } from '../kubernetes/kubelet.ts'
import { runWithInput } from '../processes/executables.ts'
import { DEPLOY_DIRECTORY } from './prometheus.ts'

const ROOT = join(DEPLOY_DIRECTORY, '..')
const PAGE = 'docs/operations/kubernetes.md'
/** The incidents that the page assumes, and this run's replacements for the page's example values. */
const EVENTS = {
  happens: {
    'Restore deleted keys or tables': `export MOMENT=$(${newestOf('.time')})
      kubectl exec kvorum-0 -- kvorum del greeting`,
    'Disaster recovery': `export FORMER=$(${newestOf('.clusterId[:8]')})`,
    'Scale out with shards': `kubectl scale statefulset/kvorum --replicas=0
      kubectl wait --for=delete pod -l app.kubernetes.io/name=kvorum --timeout=120s
      kubectl delete pvc --all`,
  },
  examples: { '14:04+01:00': '$MOMENT', '0123abcd': '$FORMER' },
}
/** On a busy machine, the leader must stay the leader and a slow node must not count as down. */
const LONG_TIMEOUTS = {
  KVORUM_ELECTION_TIMEOUT_MS: '1500',
  KVORUM_SILENCE_MS: '5000',
  KVORUM_HOLD_MS: '30000',
}

describe('Kubernetes', () => {
  let plane: ControlPlane
  before(async () => {
    plane = await ControlPlane.start()
  })
  after(() => plane.close())

  const kubectl = async (...words: readonly string[]): Promise<string> => {
    const [executable = '', ...first] = plane.kubectl
    const { status, output } = await runWithInput(executable, [...first, ...words])
    assert.equal(status, 0, output)
    return output
  }

  test('takes the shipped objects as they are, in a namespace for pods without any rights', async () => {
    const rules = ['enforce', 'warn'].map((mode) => `pod-security.kubernetes.io/${mode}=restricted`)
    await kubectl('label', 'namespace', 'default', ...rules)
    const file = join(DEPLOY_DIRECTORY, 'kubernetes', 'kvorum.yaml')
    const output = await kubectl('apply', '--dry-run=server', '--validate=strict', '-f', file)
    assert.deepEqual(output.trim().split('\n'), [
      'service/kvorum-peers created (server dry run)',
      'service/kvorum created (server dry run)',
      'poddisruptionbudget.policy/kvorum created (server dry run)',
      'statefulset.apps/kvorum created (server dry run)',
    ])
  })

  test(`every command of ${PAGE}`, async () => {
    const machine = await FakeKubelet.start(plane, LONG_TIMEOUTS)
    try {
      await runPage(shellEnvironmentFor(plane, machine), blocksOfPage(ROOT, PAGE), {
        ...EVENTS,
        isRunnable: ({ marks }) => marks.includes('kubernetes'),
      })
    } catch (error) {
      process.stderr.write(machine.logs)
      throw error
    } finally {
      await machine.close()
    }
  })
})

/** A command that prints one field of the newest state in the backups of kvorum-2. */
function newestOf(field: string): string {
  return `kubectl exec kvorum-2 -- kvorum backup list /backup --json | jq -r '.newest[-1]${field}'`
}

/** Creates a directory with the files that the page names, and a kubectl that enters containers itself. */
function shellEnvironmentFor(plane: ControlPlane, machine: FakeKubelet) {
  const [folder, programs, scratch] = ['home', 'programs', 'scratch'].map((name) => {
    const path = join(plane.folder, name)
    mkdirSync(path)
    return path
  }) as [string, string, string]
  symlinkSync(DEPLOY_DIRECTORY, join(folder, 'deploy'))
  writeFileSync(join(programs, 'kubectl'), enteringKubectl(plane.kubectl, machine.pidFolder), { mode: 0o755 })
  return { prefix: [], folder, scratch, path: [programs] }
}

/** `kubectl exec POD -- WORDS` normally asks the pod's machine to run the command. Here that is this machine. */
function enteringKubectl(kubectl: readonly string[], pids: string): string {
  return `#!/bin/bash
[ "$1" = exec ] || exec ${kubectl.join(' ')} "$@"
pod=$2; shift 3
pid=$(cat "${pids}/$pod") || exit 1
mapfile -d '' -t variables < "/proc/$pid/environ"
exec nsenter --target="$pid" --mount --net --root --wd --setuid=1000 --setgid=1000 -- env -i "\${variables[@]}" "$@"
`
}
