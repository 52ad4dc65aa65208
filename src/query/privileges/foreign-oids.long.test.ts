/** Tests that no function which takes an OID names an object of another database (F27). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postgresFunctions } from '../../sql/functions/function-table.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'

const SECRETS = `
  CREATE SCHEMA secret_schema; SET search_path = secret_schema;
  CREATE TYPE secret_enum AS ENUM ('secret'); CREATE TYPE secret_pair AS (secret int);
  CREATE DOMAIN secret_domain AS text DEFAULT 'secret' CHECK (VALUE <> 'secret');
  CREATE TABLE secret_table (secret int PRIMARY KEY CHECK (secret > 0)) PARTITION BY RANGE (secret);
  CREATE TABLE secret_part PARTITION OF secret_table DEFAULT;
  CREATE VIEW secret_view AS TABLE secret_table; COMMENT ON VIEW secret_view IS 'secret';
  CREATE FUNCTION secret_function() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
  CREATE TRIGGER secret_trigger AFTER INSERT ON secret_part EXECUTE FUNCTION secret_function()`
const OIDS = ['class', 'type', 'proc', 'namespace', 'constraint', 'trigger']
  .map((catalog) => `SELECT oid FROM pg_${catalog}`)
  .join(' UNION ')
const ARGUMENTS: Readonly<Record<string, string>> = { text: "'SELECT'", boolean: 'true' }

/** A call of each signature that has an OID parameter, with `$` for the OID. */
const CALLS = postgresFunctions.flatMap(({ names: [name], signatures }) =>
  signatures.flatMap(({ parameters }) => {
    const args = parameters.map((type) => (/^(oid|reg\w+)$/.test(type) ? '$' : (ARGUMENTS[type] ?? '1')))
    return name !== undefined && args.includes('$') ? `${name}(${args.join()})` : []
  }),
)
const CASTS = ['regclass', 'regtype', 'regproc', 'regprocedure', 'regnamespace'].map((type) => `$::${type}`)
/** Replicas, local runs and stored defaults draw from sequences by themselves. */
const WRITES = [
  'INSERT INTO own VALUES (nextval($))',
  'INSERT INTO own VALUES (currval($))',
  'UPDATE own SET n = nextval(($::bigint + n)::oid)',
  'BEGIN; INSERT INTO own VALUES (nextval($)); SELECT 1 / 0',
  'CREATE TEMP TABLE later (n bigint DEFAULT nextval($)); INSERT INTO later DEFAULT VALUES; SELECT 1 / 0',
]

function start(): Promise<RoleNode> {
  return new RoleNode().run(
    'root',
    "CREATE ROLE tenant LOGIN PASSWORD 'long enough'",
    'CREATE DATABASE mine OWNER tenant',
    'CREATE DATABASE theirs',
  )
}

test('F27: no result or error of a function names an object of another database', async () => {
  const node = await start()
  await node.run('tenant@mine', 'CREATE TABLE own (n bigint)', 'INSERT INTO own VALUES (0)')
  const known = new Set((await node.ask('root@theirs', OIDS)).split(', '))
  // Without any foreign sequence, a write plan may draw from an OID that it computes.
  for (const secrets of [SECRETS, 'CREATE SEQUENCE secret_sequence']) {
    await node.run('root@theirs', secrets)
    const oids = (await node.ask('root@theirs', OIDS)).split(', ').filter((oid) => !known.has(oid))
    assert.ok(oids.length > 0 && CALLS.includes('setval($,1,true)'))
    const leaks = new Set<string>()
    for (const oid of oids) {
      known.add(oid)
      for (const text of [...[...CALLS, ...CASTS].map((call) => `SELECT ${call}`), ...WRITES]) {
        const answer = await node.ask('tenant@mine', text.replaceAll('$', `${oid}::oid`))
        if (answer.includes('secret')) leaks.add(text)
        if (text.startsWith('BEGIN')) await node.run('tenant@mine', 'ROLLBACK')
      }
    }
    assert.deepEqual([...leaks], [])
  }
  for (const name of ['nextval', 'currval'])
    assert.equal(
      await node.ask('tenant@mine', `SELECT ${name}('own'::regclass::oid)`),
      'ERROR 42809 "own" is not a sequence',
    )
})

test('F27: a default cannot draw from a sequence that another database creates later', async () => {
  const node = await start()
  await node.run('root@theirs', 'CREATE TABLE latest ()')
  const latest = Number(await node.ask('root@theirs', "SELECT 'latest'::regclass::oid"))
  for (const oid of [`${latest + 1_000}`, `(${latest} + extract(year FROM now())::int)`])
    assert.match(
      await node.ask('tenant@mine', `CREATE TABLE t (n bigint DEFAULT nextval(${oid}::oid))`),
      /^ERROR 42501/,
    )
  await node.run(
    'tenant@mine',
    'CREATE SEQUENCE s',
    "CREATE TABLE t (id serial, n bigint DEFAULT nextval('s'))",
  )
})
