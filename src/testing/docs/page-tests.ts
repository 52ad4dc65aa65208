/**
 * Documentation tests: run every command in the docs verbatim, in sandboxes where ports and addresses are free.
 * page-setups.ts sets up what a reader already has. Everything else must be on the page.
 */
import { type DeclareTest, extendedTest } from '../extended.ts'
import { lacksExecutables } from '../processes/executables.ts'
import { skipWithoutS3 } from '../s3-server.ts'
import { blocksOfPage, pagePaths } from './code-blocks.ts'
import { disastersWithBucket, LOCAL_CLUSTER, PAGE_SETUPS } from './page-setups.ts'
import { isRunnable, runPage } from './run-page.ts'
import { lacksSandbox, Sandbox } from './sandbox.ts'

/** Each part has its own test file, so that they run in parallel. */
export type DocsPart = 'manual' | 'migration' | 'disasters'

const DISASTERS = 'docs/operations/disaster-recovery.md'
const EXECUTABLES = [
  'redis-cli',
  'redis-server',
  'psql',
  'curl',
  'nc',
  'jq',
  'openssl',
  'haproxy',
  'prometheus',
  'ip',
  'unshare',
  'nsenter',
]
/** These start many clusters, so their tests are extended. */
export const SLOW_PAGES: readonly string[] = [
  'docs/guides/embedded.md',
  'docs/guides/replication.md',
  'docs/operations/backup.md',
  'docs/operations/scale-out.md',
  'docs/operations/security.md',
  'docs/operations/shards.md',
]
/** Pages that run one after another in the same sandbox, so that its cluster is started only once. */
export const TOGETHER: readonly (readonly string[])[] = [
  [
    'docs/guides/http-api.md',
    'docs/guides/consistency.md',
    'docs/guides/retries.md',
    'docs/guides/pubsub.md',
    'docs/guides/scripts.md',
    'docs/guides/queues.md',
    'docs/guides/client.md',
    'docs/guides/cli.md',
    'docs/operations/deployment.md',
    'docs/guides/sql.md',
    'docs/guides/live-queries.md',
    'docs/guides/topics.md',
    'docs/guides/files.md',
    'docs/guides/import-export.md',
    'docs/operations/users.md',
    'docs/operations/oidc.md',
  ],
  ['docs/migration/simple-kv.md', 'docs/operations/docker.md'],
]

/** Pages with commands to run. */
export function pagesToRun(root: string): string[] {
  return pagePaths(root).filter((page) => blocksOfPage(root, page).some(isRunnable))
}

export async function testPages(root: string, part: DocsPart, test: DeclareTest): Promise<void> {
  const skip = lacksExecutables(...EXECUTABLES) ?? (await lacksSandbox({ root })) ?? false
  const alone = pagesToRun(root).filter((page) => !TOGETHER.flat().includes(page))
  const groups = [...TOGETHER, ...alone.map((page) => [page])].filter(([page = '']) => partOf(page) === part)
  const run = async (group: readonly string[], readers = PAGE_SETUPS): Promise<void> => {
    const hasUsers = process.getuid?.() === 0 && group.some((page) => readers[page]?.hasUsers === true)
    const machine = await Sandbox.start({ root, hasUsers })
    try {
      for (const page of group)
        await runPage(machine, blocksOfPage(root, page), readers[page] ?? { before: LOCAL_CLUSTER })
    } finally {
      await machine.close()
    }
  }
  for (const group of groups) {
    const declare = group.some((page) => SLOW_PAGES.includes(page)) ? extendedTest : test
    declare(`every command of ${group.join(', ')}`, { skip }, () => run(group))
  }
  // For npm run tool -- deploy.
  if (part === 'disasters' && process.env.TEST_LONG_DOCUMENTS !== undefined)
    test(`every command of ${DISASTERS}, with a bucket`, { skip: skip || skipWithoutS3() }, () =>
      run([DISASTERS], { [DISASTERS]: disastersWithBucket() }),
    )
}

function partOf(page: string): DocsPart {
  if (page === DISASTERS) return 'disasters'
  return page.startsWith('docs/migration/') ? 'migration' : 'manual'
}
