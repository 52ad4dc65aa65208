/** Tests that roles, owners, grants and the authors of code survive every kind of dump (F24, F26). */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after, before } from 'node:test'
import { extendedTest as test } from '../testing/extended.ts'
import { FIXTURE_GRANTS, FIXTURE_PRIVILEGES, FIXTURE_ROLES } from '../testing/postgres/fixture-roles.ts'
import { WireClient } from '../testing/postgres/wire-client.ts'
import type { TestCluster } from '../testing/processes/cluster.ts'
import { lacksExecutables } from '../testing/processes/executables.ts'
import { openSharedCluster, postgresPortOf } from '../testing/processes/shared-cluster.ts'
import { runOnce, type TestEndpoint, withPostgres } from '../testing/programs/postgres/servers.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { errorsOf, Workbench } from './testing/workbench.ts'

const skip = lacksExecutables('pg_dump', 'psql') ?? false
const folder = testDirectory()
const clusters: TestCluster[] = []

async function open(): Promise<TestEndpoint & { readonly files: Workbench }> {
  const cluster = await openSharedCluster(1)
  clusters.push(cluster)
  const node = cluster.node(0)
  return { port: postgresPortOf(node), admin: 'root', files: new Workbench(folder, node.options.redisPort) }
}

async function privilegesOf({ port, admin }: TestEndpoint): Promise<string[]> {
  const client = await WireClient.open({ host: '127.0.0.1', port }, { user: admin, database: 'store' })
  const answer = await client.query(FIXTURE_PRIVILEGES)
  client.close()
  assert.ok('rows' in answer, JSON.stringify(answer))
  return answer.rows.map(String).sort()
}

function tool(command: string, { port, admin }: TestEndpoint, args: string[], input = ''): string {
  return execFileSync(command, ['-h127.0.0.1', `-p${port}`, `-U${admin}`, ...args], {
    input,
    encoding: 'utf8',
  })
}

function marks(text: string): string[] {
  return text.match(/\/\* (OWNER|written by) \S+/g) ?? []
}

async function exportOf({ files }: typeof source): Promise<string> {
  await files.export('all.sql', { force: true })
  return files.read('all.sql')
}

let source: Awaited<ReturnType<typeof open>>

before(async () => {
  source = await open()
  for (const text of FIXTURE_ROLES) await runOnce(source, 'postgres', text)
  await runOnce(source, 'store', FIXTURE_GRANTS)
})
after(() => Promise.all(clusters.map((cluster) => cluster.close())))

test('an export has the roles, their privileges and the authors of code', async () => {
  const target = await open()
  const text = await exportOf(source)
  assert.equal(marks(text).filter((mark) => mark.endsWith(' app')).length, 9)
  assert.match(text, /OWNER o'dd%20\*%2F%20one \*\/ EXECUTE/)
  assert.deepEqual(errorsOf(await target.files.import(source.files.path('all.sql'))), [])
  assert.deepEqual(await privilegesOf(target), await privilegesOf(source))
  assert.deepEqual(marks(await exportOf(target)), marks(text))
})

test('the output of pg_dump gives the same privileges in Kvorum and in PostgreSQL', { skip }, async () => {
  const dump = tool('pg_dump', source, ['store'])
  const expected = await privilegesOf(source)
  const restore = async (target: TestEndpoint): Promise<void> => {
    for (const text of FIXTURE_ROLES) await runOnce(target, 'postgres', text)
    tool('psql', target, ['-Xq', '-vON_ERROR_STOP=1', 'store'], dump)
    assert.deepEqual(await privilegesOf(target), expected)
  }
  const target = await open()
  await restore(target)
  assert.deepEqual(marks(tool('pg_dump', target, ['store'])), marks(dump))
  await withPostgres(async (postgres) => {
    await runOnce(postgres, 'postgres', 'ALTER ROLE app RENAME TO root')
    await restore({ ...postgres, admin: 'root' })
  })
})

test('an import skips the grants of missing roles, but never adopts the code of one', async () => {
  const importing = async (...lines: string[]) => {
    const text = ['-- PostgreSQL database dump', ...lines, '-- PostgreSQL database dump complete', ''].join(
      '\n',
    )
    return source.files.import(source.files.write('missing.sql', text))
  }
  const summary = await importing(
    'CREATE ROLE app;',
    'ALTER ROLE app WITH NOCREATEDB;',
    'CREATE TABLE public.kept (id integer);',
    'GRANT SELECT ON TABLE public.kept TO nobody;',
    'GRANT SELECT ON TABLE public.kept TO app;',
  )
  assert.deepEqual(errorsOf(summary), [])
  const kept =
    "SELECT rolcreatedb AND has_table_privilege(oid, 'kept', 'SELECT') FROM pg_roles WHERE rolname = 'app'"
  assert.equal(await runOnce(source, 'postgres', kept), 't')
  const trigger = `CREATE TRIGGER t BEFORE UPDATE ON public.kept FOR EACH ROW /* OWNER nobody */
    EXECUTE FUNCTION suppress_redundant_updates_trigger();`
  assert.match(errorsOf(await importing(trigger)).join(), /written by the role "nobody"/)
})
