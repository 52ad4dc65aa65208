/** Test of pg_dump, which must write the same for Kvorum as for PostgreSQL. */

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import type { TestContext } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { OWN_FUNCTIONS } from '../../../query/catalogs/portability.ts'
import { callableNames } from '../../../sql/functions/function-table.ts'
import { extendedTest as test } from '../../extended.ts'
import { FIXTURE_CODE } from '../../postgres/fixture-code.ts'
import { withSharedCluster } from '../../processes/shared-cluster.ts'
import { PROGRAMS, runApplication, skipWithoutApplication } from '../applications.ts'
import { DRIVERS } from './drivers.ts'
import { prepareKvorum, runOnce, type TestEndpoint, withPostgres } from './servers.ts'

const skip = skipWithoutApplication(
  must(
    DRIVERS.find(({ name }) => name === 'psql'),
    'psql',
  ),
)

/** PostgreSQL has these as syntax or in uuid-ossp, so they are not in its pg_proc. */
const NOT_LISTED =
  /^(coalesce|current_\w+|greatest|least|localtime(stamp)?|nullif|trim|user|uuid_(generate_|nil|ns_)\w*)$/

async function run(command: string, { port }: TestEndpoint, ...args: readonly string[]): Promise<string> {
  const server = { PGHOST: '127.0.0.1', PGPORT: `${port}`, PGUSER: 'root' }
  const { hasPassed, output } = await runApplication({ command, args }, server)
  assert.ok(hasPassed, output)
  return output
}

function runFile(server: TestEndpoint, database: string, file: string): Promise<string> {
  return run('psql', server, '-Xq', '-v', 'ON_ERROR_STOP=1', '-f', file, database)
}

/** The statements of a dump, without its random key. */
async function dump(server: TestEndpoint, ...args: readonly string[]): Promise<string> {
  const text = await run('pg_dump', server, ...args)
  return text.replace(/^(--|\\(un)?restrict).*$/gm, '').replace(/\n+/g, '\n')
}

async function compare(t: TestContext, kvorum: TestEndpoint, postgres: TestEndpoint): Promise<void> {
  const directory = mkdtempSync(`${tmpdir()}/pg-dump-`)
  t.after(() => rmSync(directory, { recursive: true }))
  for (const server of [kvorum, postgres]) {
    await runOnce({ ...server, admin: 'root' }, 'postgres', 'CREATE DATABASE shop')
    await runFile(server, 'shop', `${PROGRAMS}postgres/pg-dump.sql`)
    await run('psql', server, '-Xq', '-c', FIXTURE_CODE, 'shop')
  }

  for (const options of [
    '--create --clean',
    '--data-only --inserts -t shop.notes',
    '-s -n shop --no-owner',
  ]) {
    const args = [...options.split(' '), 'shop']
    await t.test(`with ${options}`, async () =>
      assert.equal(await dump(kvorum, ...args), await dump(postgres, ...args)),
    )
  }

  await t.test('psql describes routines and triggers alike', async () => {
    const commands = ['\\df+ code.*', '\\sf code.ranking', '\\sf code.days(integer)', '\\d code.tasks']
    const args = ['-X', ...commands.flatMap((command) => ['-c', command]), 'shop']
    assert.equal(await run('psql', kvorum, ...args), await run('psql', postgres, ...args))
  })

  await t.test('a parallel restore into PostgreSQL has the same schema and rows', async () => {
    await run('pg_dump', kvorum, '-Fc', '-f', `${directory}/shop.dump`, 'shop')
    await runOnce({ ...postgres, admin: 'root' }, 'postgres', 'CREATE DATABASE restored')
    await run(
      'pg_restore',
      postgres,
      '--exit-on-error',
      '-j',
      '3',
      '-d',
      'restored',
      `${directory}/shop.dump`,
    )
    assert.equal(await dump(postgres, 'restored'), await dump(postgres, 'shop'))
  })

  await t.test('a default that PostgreSQL lacks is a statement of its own', async () => {
    await runOnce(kvorum, 'postgres', 'CREATE TABLE events (id bigint DEFAULT snowflake_id())')
    assert.match(await dump(kvorum, '--create', 'postgres'), /ALTER COLUMN id SET DEFAULT snowflake_id\(\);/)
    const known = await runOnce(postgres, 'postgres', "SELECT string_agg(DISTINCT proname, ' ') FROM pg_proc")
    const theirs = new Set(known.split(' '))
    const ours = callableNames('postgres').filter((name) => /^[a-z]/.test(name) && !NOT_LISTED.test(name))
    assert.deepEqual(new Set(ours.filter((name) => !theirs.has(name))), OWN_FUNCTIONS)
  })
}

test('P25: pg_dump writes what it writes for PostgreSQL', { skip }, (t) =>
  withPostgres(async (postgres) => {
    await runOnce(postgres, 'postgres', 'CREATE ROLE root SUPERUSER LOGIN')
    await withSharedCluster(3, async (cluster) => compare(t, await prepareKvorum(cluster), postgres))
  }),
)
