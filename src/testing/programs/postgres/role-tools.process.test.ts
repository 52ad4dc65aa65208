/** Test of createuser and of psql's commands for roles, which must print the same for Kvorum as for PostgreSQL. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { extendedTest as test } from '../../extended.ts'
import { lacksExecutables } from '../../processes/executables.ts'
import { withSharedCluster } from '../../processes/shared-cluster.ts'
import { prepareKvorum, runOnce, type TestEndpoint, withPostgres } from './servers.ts'

const skip = lacksExecutables('createuser', 'createdb', 'dropuser', 'psql', 'setsid') ?? false
const [FIRST, SECOND] = ['tea-for-two', 'two-for-tea']

const AS_ROOT = `CREATE ROLE readers NOINHERIT; GRANT readers TO clerk;
  ALTER ROLE shop SET client_encoding TO 'utf8';
  ALTER ROLE shop SET default_transaction_isolation TO 'read committed';
  ALTER USER shop SET timezone TO 'Asia/Tokyo';
  ALTER ROLE clerk IN DATABASE shop SET search_path = "A b", public;
  ALTER DATABASE shop SET datestyle = "ISO,MDY";
  \\du (shop|clerk|readers)
  \\drds
`
const AS_OWNER = `CREATE TABLE orders (id serial PRIMARY KEY, seller text);
  CREATE VIEW totals AS SELECT count(*) FROM orders;
  GRANT SELECT ON orders, totals TO readers; GRANT INSERT, UPDATE ON orders TO clerk WITH GRANT OPTION;
  GRANT USAGE ON orders_id_seq TO PUBLIC; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO readers;
  CREATE POLICY own ON orders AS RESTRICTIVE FOR UPDATE TO clerk USING (seller = current_user) WITH CHECK (id > 0);
  SHOW timezone;
  \\dp
  \\ddp
  \\du shop
`

/** Returns the output, or throws it. Without a terminal of their own, the tools read passwords from their input. */
function tool({ port }: TestEndpoint, login: string, command: string, input = ''): string {
  const [PGUSER, PGPASSWORD] = login.split(':')
  const env = { ...process.env, PGHOST: '127.0.0.1', PGPORT: `${port}`, PGUSER, PGPASSWORD }
  const { status, stdout, stderr } = spawnSync('setsid', ['-w', ...command.split(' ')], {
    env,
    input,
    encoding: 'utf8',
  })
  assert.equal(status, 0, `${command}: ${stderr}`)
  return stdout
}

function outputOn(server: TestEndpoint): string {
  const psql = 'psql -Xq -vON_ERROR_STOP=1 shop'
  return [
    tool(server, 'root', 'createuser -P -d shop', `${FIRST}\n${FIRST}\n`),
    tool(server, 'root', 'createuser clerk'),
    tool(server, 'root', 'createuser guest'),
    tool(server, 'root', 'dropuser guest'),
    tool(server, `shop:${FIRST}`, 'createdb shop'),
    tool(server, 'root', psql, AS_ROOT),
    tool(server, `shop:${FIRST}`, `${psql} -c\\password`, `${SECOND}\n${SECOND}\n`),
    tool(server, 'root', `${psql} -c\\password\tclerk`, `${FIRST}\n${FIRST}\n`),
    tool(server, `shop:${SECOND}`, psql, AS_OWNER),
  ].join('')
}

test('F24: createuser, \\password, \\du, \\dp and \\drds work as they do on PostgreSQL', { skip }, () =>
  withPostgres(async (postgres) => {
    await runOnce(postgres, 'postgres', 'CREATE ROLE root SUPERUSER LOGIN')
    const expected = outputOn(postgres)
    await withSharedCluster(3, async (cluster) => {
      const server = await prepareKvorum(cluster)
      assert.equal(outputOn(server), expected)
      tool(server, `clerk:${FIRST}`, 'psql -X postgres')
      assert.throws(() => tool(server, `shop:${FIRST}`, 'psql -X shop'), /password authentication failed/)
    })
  }),
)
