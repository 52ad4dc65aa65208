/**
 * Deployment tests (`npm run tool -- deploy [--rounds N] [--clients N]`): runs the files in deploy/ with Debian's
 * Prometheus and HAProxy, and with the Kubernetes servers, which it installs. It runs their own validators, scrapes a
 * cluster, and measures failover through HAProxy. `-- kubernetes` runs only that part. If a program is missing, it
 * reports this and exits with status 2. The regular tests check what they can without these servers.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { failover } from '../testing/deploy/failover.ts'
import { quietWatches } from '../testing/deploy/watches.ts'
import { installKubernetes } from '../testing/kubernetes/control-plane.ts'
import { findExecutable } from '../testing/processes/executables.ts'
import { hasNamespaces } from '../testing/processes/network-namespaces.ts'

const EXECUTABLES = ['prometheus', 'promtool', 'haproxy']
const TESTS = ['prometheus-files', 'prometheus', 'haproxy', 'cluster-script', 'systemd'].map(
  (name) => `../testing/deploy/${name}.process.test.ts`,
)
const KUBERNETES = '../testing/deploy/kubernetes-run.ts'
/** HAProxy's idle timeout, and an idle period that is much longer. */
const QUIET = { timeoutSeconds: 20, seconds: 65 } as const

process.exitCode = await main()

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    options: { rounds: { type: 'string', default: '10' }, clients: { type: 'string', default: '6' } },
    allowPositionals: true,
  })
  const isKubernetesAlone = positionals.join() === 'kubernetes'
  if (positionals.length > 0 && !isKubernetesAlone) {
    console.error(`There is no ${positionals.join(' ')} to choose; 'kubernetes' there is`)
    return 2
  }
  if (!((await hasNamespaces()) && installKubernetes())) {
    console.error('Cannot run Kubernetes here: it needs root, iproute2 and micromamba')
    return 2
  }
  if (isKubernetesAlone) return runTests([KUBERNETES]) ? 0 : 1
  const missing = EXECUTABLES.filter((name) => findExecutable(name) === null)
  if (missing.length > 0) {
    console.error(`Cannot run here: ${missing.join(', ')} missing; apt-get install prometheus haproxy`)
    return 2
  }
  if (!runTests([...TESTS, KUBERNETES])) return 1
  // Run all commands of the page, including those that the regular tests skip, and disaster recovery with a bucket.
  const pages = ['manual', 'disasters'].map((part) => `../cli/${part}.docs.test.ts`)
  if (!runTests(pages, '--test-name-pattern=docs/operations/deployment.md|with a bucket')) return 1
  console.log(await quietWatches(QUIET.timeoutSeconds, QUIET.seconds))
  for (const via of ['redis', 'redisLeader'] as const) {
    for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
      console.log(
        await failover({ via, signal, rounds: Number(values.rounds), clients: Number(values.clients) }),
      )
    }
  }
  return 0
}

/** Runs these test files one after another and returns whether all passed. */
function runTests(files: readonly string[], ...flags: readonly string[]): boolean {
  const paths = files.map((file) => fileURLToPath(new URL(file, import.meta.url)))
  const args = ['--test', '--test-concurrency=1', '--test-reporter=spec', ...flags, ...paths]
  const env = { ...process.env, TEST_LONG_DOCUMENTS: 'true' }
  return spawnSync(process.execPath, args, { stdio: 'inherit', env }).status === 0
}
