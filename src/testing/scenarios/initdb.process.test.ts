/** Tests of nodes that start with the environment of the container image and the variables of PostgreSQL's. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { chmod, mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { replyText } from '../../client/reply.ts'
import { open } from '../../embedded/index.ts'
import { must } from '../../lib/assert.ts'
import { extendedTest } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { WatchedProcess } from '../postgres/postgres-move.ts'
import { lacksExecutables, type RunResult, runExecutable } from '../processes/executables.ts'
import { ENTRY, NodeProcess } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'

type Files = Readonly<Record<string, string | Buffer>>
type Variables = Readonly<Record<string, string>>

const PASSWORD = "it's a \\secret"
const SHOP = { POSTGRES_USER: 'Shop-1', POSTGRES_PASSWORD: PASSWORD, POSTGRES_DB: 'my shop' }
const COUNTED = 'CREATE TABLE IF NOT EXISTS runs (n int); INSERT INTO runs VALUES (1);\n'
const STALLS = `${COUNTED}\\echo halfway\nSELECT pg_sleep(100);`

interface Containers {
  readonly nodes: readonly NodeProcess[]
  readonly first: NodeProcess
  /** Writes files into the directory of initialization files. Those named *.x.sh are executable. */
  write(files: Files): Promise<void>
}

function withContainers(
  size: number,
  env: Variables,
  use: (all: Containers) => Promise<void>,
): Promise<void> {
  return withTemporaryFolder('initdb', async (folder) => {
    const base = await freePorts(4 * size)
    const names = Array.from({ length: size }, (_, at) => `n${at}`)
    const members = names.map((name, at) => `${name}=127.0.0.1:${base + 4 * at + 2}`).join(',')
    const nodes = names.map((name, at) => {
      const [redisPort, data] = [base + 4 * at, join(folder, name)]
      const ports = { redisPort, httpPort: redisPort + 1, peerPort: redisPort + 2 }
      const own = {
        KVORUM_INITDB: join(folder, 'init'),
        KVORUM_NODE_ID: name,
        KVORUM_REDIS_PORT: String(ports.redisPort),
        KVORUM_HTTP_PORT: String(ports.httpPort),
        KVORUM_PEER_PORT: String(ports.peerPort),
        PGPORT: String(redisPort + 3),
        PGDATA: data,
        ...(size > 1 && { KVORUM_CLUSTER: members, KVORUM_CLUSTER_SECRET: 'between the nodes' }),
      }
      const launch = { flags: {}, words: [], env: { ...own, ...env } }
      return new NodeProcess({ name, host: '127.0.0.1', data, ...ports, ...launch })
    })
    const write = async (files: Files): Promise<void> => {
      for (const [name, content] of Object.entries(files)) {
        await mkdir(dirname(join(folder, 'init', name)), { recursive: true })
        await writeFile(join(folder, 'init', name), content)
        if (name.endsWith('.x.sh')) await chmod(join(folder, 'init', name), 0o755)
      }
    }
    try {
      await use({ nodes, first: must(nodes[0], 'node'), write })
    } finally {
      await Promise.all(nodes.map((node) => node.kill()))
    }
  })
}

/** Runs a client of PostgreSQL, by default as POSTGRES_USER. */
function client(node: NodeProcess, name: string, words: string[], env: Variables = {}): Promise<RunResult> {
  const { PGPORT = '', POSTGRES_USER = 'postgres', POSTGRES_DB = POSTGRES_USER } = node.options.env ?? {}
  const login = { PGUSER: POSTGRES_USER, PGDATABASE: POSTGRES_DB, PGPASSWORD: PASSWORD }
  return runExecutable(name, words, { env: { PGHOST: '127.0.0.1', PGPORT, ...login, ...env } })
}

async function sql(node: NodeProcess, text: string, env: Variables = {}): Promise<string> {
  const { stdout, stderr } = await client(node, 'psql', ['-XAtwc', text], env)
  return (stdout + stderr).trim()
}

async function refusal(node: NodeProcess): Promise<string> {
  const before = node.output.length
  node.start()
  assert.equal(await node.exited(), 1)
  return node.output.slice(before)
}

function stalled(nodes: readonly NodeProcess[]): Promise<NodeProcess> {
  for (const node of nodes) node.start()
  return until('a file is half done', () => nodes.find(({ output }) => output.includes('halfway')) ?? null)
}

function variablesOfStage(name: string): Variables {
  const text = readFileSync(new URL('../../../deploy/docker/Dockerfile', import.meta.url), 'utf8')
  const stage = text.split(/^FROM /m).find((one) => one.split('\n', 1)[0]?.endsWith(` AS ${name}`)) ?? ''
  return Object.fromEntries(
    Array.from(stage.matchAll(/^ENV (\w+)=(\S+)$/gm), ([, key, value]) => [key, value]),
  )
}

const options = { concurrency: 3, skip: lacksExecutables('psql', 'pg_dump', 'pg_isready') ?? false }

describe("in place of PostgreSQL's image", options, () => {
  extendedTest('a node runs files as people save them, once, and its own dump restores', () =>
    withContainers(1, SHOP, async ({ first, write }) => {
      const rows = Array.from({ length: 20_000 }, (_, at) => `${at + 10}\trow ${at}\n`).join('')
      await write({
        '1.sql':
          '\uFEFFCREATE TABLE t (id int PRIMARY KEY, v text);\r\nCOPY t FROM stdin;\r\n1\té;\r\n\\.\r\n' +
          'BEGIN; DELETE FROM t; ROLLBACK;\r\nINSERT INTO t VALUES (2, current_user) -- no semicolon',
        '2.sql.gz': gzipSync(`COPY t (id, v) FROM stdin;\n${rows}\\.\n${COUNTED}`),
        'a.sql': "SELECT 'CREATE DATABASE other'\\gexec\n\\c other\n\\ir parts/table.sql\n",
        'parts/table.sql': 'CREATE TABLE elsewhere AS SELECT 7 AS n;',
        'B.sql': '\\connect "other" root\nINSERT INTO elsewhere VALUES (length(current_user));',
        'README.md': 'not SQL',
      })
      await first.restart()
      assert.equal(await sql(first, 'SELECT v FROM t WHERE id < 10 ORDER BY id'), 'é;\nShop-1')
      const asRoot = { PGUSER: 'root', PGDATABASE: 'other' }
      assert.equal(await sql(first, 'SELECT n FROM elsewhere ORDER BY n', asRoot), '4\n7')
      assert.match(await sql(first, 'SELECT 1', { PGPASSWORD: 'wrong' }), /password authentication failed/)
      assert.match(first.output, /initdb_file_ignored.*README\.md/)
      await first.kill()
      await first.restart()
      assert.equal(await sql(first, 'SELECT count(*) FROM runs'), '1')
      const dump = (await client(first, 'pg_dump', [])).stdout
      assert.doesNotMatch(first.output, /secret/)
      await withContainers(1, SHOP, async (copy) => {
        await copy.write({ 'dump.sql': dump })
        await copy.first.restart()
        assert.equal(await sql(copy.first, 'SELECT count(*) FROM t'), '20002')
      })
    }),
  )

  extendedTest('a new cluster gets its time zone, and an existing one keeps it', () =>
    withContainers(
      1,
      { ...SHOP, KVORUM_SHARDS: '2', TZ: 'Asia/Tokyo', POSTGRES_INITDB_ARGS: '-E UTF8 --wal-segsize 64' },
      async ({ first, write }) => {
        await write({
          'schema.sql': "CREATE TABLE t AS SELECT '2024-01-01 09:00'::timestamptz AS at;",
          'schema_user.sh': `docker_process_sql -c 'CREATE USER TABLE u (n int PRIMARY KEY)'
            docker_process_sql -c 'INSERT INTO u VALUES (1)'`,
          'schema_views.sql': `CREATE VIEW v AS TABLE t;
          \\c template1
          SELECT format('CREATE DATABASE %I', 'from_' || current_database())\\gexec
          CREATE DATABASE own; ALTER DATABASE own SET timezone = 'Europe/Oslo';`,
        })
        await first.restart()
        assert.match(first.output, /initdb_arguments_ignored.*"--wal-segsize"/)
        await first.kill()
        const env = { ...first.options.env, TZ: 'America/Lima', POSTGRES_INITDB_ARGS: '--nonsense' }
        const again = new NodeProcess({ ...first.options, env })
        try {
          await again.restart()
          assert.equal(await sql(again, 'TABLE v'), '2024-01-01 09:00:00+09')
          assert.equal(await sql(again, 'SELECT n FROM u'), '1')
          const zones = ['postgres', 'from_template1', 'own'].map((PGDATABASE) =>
            sql(again, 'SHOW timezone', { PGDATABASE }),
          )
          assert.deepEqual(await Promise.all(zones), ['Asia/Tokyo', 'Asia/Tokyo', 'Europe/Oslo'])
          await sql(again, 'CREATE DATABASE later')
          for (const PGDATABASE of ['postgres', 'later'])
            assert.equal(await sql(again, 'SHOW timezone', { PGUSER: 'root', PGDATABASE }), 'Asia/Tokyo')
          assert.doesNotMatch(again.output, /initdb_/)
        } finally {
          await again.kill()
        }
      },
    ),
  )

  test('the image kvorum:postgres sorts by en_US in every database', () =>
    withContainers(
      1,
      { ...SHOP, ...variablesOfStage('postgres'), KVORUM_POSTGRES_VERSION: '17', LANG: '' },
      async ({ first, write }) => {
        await write({ 'init.sql': 'CREATE DATABASE later;' })
        await first.restart()
        const query =
          "SELECT 'a' < 'B', current_setting('lc_collate'), current_setting('server_version_num')::int / 10000"
        for (const PGDATABASE of ['my shop', 'postgres', 'later'])
          assert.equal(await sql(first, query, { PGDATABASE }), 't|en_US.utf8|17')
      },
    ))

  test('the command sets the defaults of sessions, and the variables of an import do not stop it', () =>
    withContainers(1, { ...SHOP, KVORUM_SOURCE_PASSWORD: 'of another server' }, async ({ first }) => {
      const words = [ENTRY, 'postgres', '-c', 'statement_timeout=2s', '-c', 'lock_timeout=1s']
      const node = new WatchedProcess(spawn(process.execPath, words, { env: first.options.env }))
      try {
        await node.printed(/initdb_finished/)
        await until('the port', async () => (await sql(first, 'SHOW lock_timeout')) === '1s')
        assert.match(await sql(first, 'RESET ALL; SELECT pg_sleep(60)'), /statement timeout/)
        await sql(first, `ALTER DATABASE "my shop" SET statement_timeout = '1min'`)
        assert.equal(await sql(first, 'SHOW statement_timeout'), '1min')
      } finally {
        await node.kill()
      }
    }))

  test('a file can change template1, and no other database gets its objects unasked', () =>
    withContainers(1, SHOP, async ({ first, write }) => {
      await write({
        'init.sql': `\\c template1
        CREATE EXTENSION citext; CREATE TABLE t (v citext); REVOKE CREATE ON SCHEMA public FROM PUBLIC;
        \\c postgres
        CREATE DATABASE copy TEMPLATE template1;`,
      })
      await first.restart()
      assert.match(first.output, /initdb_template_created/)
      const found = ['template1', 'copy', 'postgres'].map((PGDATABASE) =>
        sql(first, "SELECT to_regclass('t') IS NOT NULL", { PGDATABASE }),
      )
      assert.deepEqual(await Promise.all(found), ['t', 't', 'f'])
    }))

  extendedTest('a single node lets nobody in, and starts afresh, until its files have succeeded', () =>
    withContainers(1, { POSTGRES_PASSWORD: PASSWORD, TZ: ':/etc/localtime' }, async ({ first, write }) => {
      await write({ 'init.sql': STALLS })
      await stalled([first])
      assert.equal((await client(first, 'pg_isready', [])).status, 2)
      await assert.rejects(first.connect(PASSWORD), /ECONNREFUSED|refused/i)
      await first.kill()
      const failures = {
        'SELECT * FROM missing;':
          /init\.sql:2: relation .*missing.* does not exist.*start the container again/,
        "CREATE USER ann WITH 'secret';": /init\.sql:2: syntax error at a string/,
        'BEGIN; DELETE FROM runs;': /a transaction is still open/,
        'COPY runs FROM stdin;\n2\n': /init\.sql:2: the data of COPY has no end marker/,
      }
      for (const [text, message] of Object.entries(failures)) {
        await write({ 'init.sql': COUNTED + text })
        assert.match(await refusal(first), message)
      }
      await write({ 'init.sql': COUNTED })
      await first.restart()
      assert.equal((await client(first, 'pg_isready', [])).status, 0)
      assert.equal(await sql(first, 'SELECT count(*), current_user FROM runs'), '1|postgres')
      assert.match(first.output, /initdb_time_zone_ignored/)
      assert.doesNotMatch(first.output, /secret/)
    }),
  )

  extendedTest('a node that has served clients is never discarded, and resumes only between files', () =>
    withContainers(1, SHOP, async ({ first, write }) => {
      await write({ 'init.sql': STALLS })
      await (await stalled([first])).kill()
      const own = new NodeProcess({ ...first.options, words: ['--insecure', '--data', first.options.data] })
      await own.restart().finally(() => own.kill())
      await write({ 'init.sql': COUNTED })
      assert.match(await refusal(first), /n0 stopped while it ran .*init\.sql/)
      // No signal can be timed to land between two files, so write the record that it would leave.
      await own.restart()
      const progress = JSON.stringify({ node: 'n0', finished: ['init.sql'] })
      await own.command('SET', 'kvorum:initdb', progress).finally(() => own.kill())
      await write({ 'next.sql': 'INSERT INTO runs VALUES (10)' })
      await first.restart()
      assert.equal(await sql(first, 'SELECT sum(n) FROM runs'), '11')
    }),
  )

  extendedTest('what an embedded server has written is never discarded', () =>
    withContainers(1, SHOP, async ({ first, write }) => {
      await write({ 'init.sql': STALLS })
      await (await stalled([first])).kill()
      const embedded = await open({ data: first.options.data, nodeId: 'n0' })
      await embedded.client.set('order', 'paid')
      await embedded.client.delete('kvorum:initdb')
      await embedded.close()
      await write({ 'init.sql': COUNTED })
      await first.restart()
      const connection = await first.connect(PASSWORD)
      assert.equal(
        replyText(await connection.command('GET', 'order').finally(() => connection.close())),
        'paid',
      )
    }),
  )

  test('the command postgres starts the node, unless a setting must not be ignored', () =>
    withContainers(1, SHOP, async ({ first }) => {
      const run = (words: string[], env: Variables = {}): Promise<RunResult> =>
        runExecutable(process.execPath, [ENTRY, ...words], { env: { ...first.options.env, ...env } })
      assert.match((await run(['postgres', '-c', 'ssl=on'])).stderr, /Cannot ignore PostgreSQL's setting ssl/)
      assert.match((await run(['postgres'], { KVORUM_INSECURE: 'true' })).stderr, /Remove the command/)
      assert.match((await run(['postgres'], { KVORUM_INITDB: '' })).stderr, /unknown command/)
      await mkdir(first.options.data)
      await writeFile(join(first.options.data, 'PG_VERSION'), '16')
      const { stdout, stderr } = await run(['-c', 'max_connections=200', '-c', 'fsync=off'])
      assert.match(stderr, /have no effect: max_connections, fsync\n/)
      assert.match(stdout, /start_failed.*contains the files of PostgreSQL/)
    }))

  test("PostgreSQL's files, and scripts without psql, are refused before anything is written", () =>
    withContainers(1, { ...SHOP, PATH: '/nowhere' }, async ({ first, write }) => {
      const { data } = first.options
      await write({ '../n0/PG_VERSION': '16\n', 'users.sh': 'psql' })
      assert.match(await refusal(first), /contains the files of PostgreSQL/)
      await rm(join(data, 'PG_VERSION'))
      assert.match(await refusal(first), /users\.sh: this image has no psql/)
      assert.deepEqual(await readdir(data), [])
    }))

  test('scripts and \\copy load data, and their socket ends with the initialization', () =>
    withContainers(1, { ...SHOP, PGHOST: 'db', PGHOSTADDR: '127.0.0.1' }, async ({ first, write }) => {
      const init = first.options.env?.KVORUM_INITDB
      await write({
        '0.sh': '',
        '1.sh': `shared=sourced; echo "socket=$PGHOST"; cat; echo 'fsync = off' >> "$PGDATA/postgresql.conf"
          "\${psql[@]}" <<< 'CREATE TABLE t (v text); CREATE USER ann; CREATE ROLE staff'`,
        '2.x.sh': `#!/bin/sh -e
          createdb -U "$POSTGRES_USER" -O ann own
          PGPASSWORD= psql -U ann own -c 'CREATE TABLE mine AS SELECT current_user AS v'
          for role in staff nobody; do if psql -U $role own -c ''; then exit 1; fi; done
          psql -U "$POSTGRES_USER" template1 -c 'CREATE EXTENSION citext'`,
        '3.sql': `\\copy t FROM '${init}/rows.csv' CSV HEADER;\nCOPY t FROM '${init}/rows.csv' (FORMAT csv, HEADER);
          \\copy t from stdin\ninline\n\\.\n`,
        'rows.csv': 'v\n"a,é"\n',
        '4.sh': `docker_process_sql -c "INSERT INTO t VALUES ('$shared')"; exit 0; false`,
        '5.sh': `mkfifo "$PGDATA/begun"
          docker_process_sql -c BEGIN -c 'DELETE FROM t' -c '\\! echo > "$PGDATA/begun"' -c 'SELECT pg_sleep(100)' &
          read < "$PGDATA/begun"`,
      })
      await first.restart()
      assert.equal(await sql(first, 'UPDATE t SET v = v'), 'UPDATE 4')
      assert.equal(await sql(first, 'TABLE t ORDER BY v'), 'a,é\na,é\ninline\nsourced')
      assert.equal(await sql(first, 'TABLE mine', { PGDATABASE: 'own' }), 'ann')
      assert.match(first.output, /initdb_settings_ignored.*initdb_template_created/s)
      assert.equal(existsSync(must(/socket=([^"]+)/.exec(first.output)?.[1], 'socket')), false)
      assert.match(await sql(first, 'SELECT 1', { PGPASSWORD: '' }), /no password supplied/)
      assert.match(await sql(first, 'SELECT 1', { PGUSER: 'ann' }), /password authentication failed/)
      assert.doesNotMatch(first.output, /secret/)
    }))

  extendedTest('a script that fails or is interrupted leaves nothing behind', () =>
    withContainers(1, SHOP, async ({ first, write }) => {
      const once = `test -e "$PGDATA/done" || docker_process_sql -c '${COUNTED}'; touch "$PGDATA/done"; set +e`
      await write({
        '1.sh': once,
        '2.sh': "pg_isready; docker_process_sql -c '\\echo halfway' -c 'SELECT pg_sleep(100)'",
      })
      await stalled([first])
      assert.equal((await client(first, 'pg_isready', [])).status, 2)
      first.signal('SIGTERM')
      await first.exited()
      const failures = {
        "docker_process_sql <<< 'TABLE missing'; true":
          /missing.* does not exist.*2\.sh ended with status 3/s,
        'false | cat; true': /2\.sh ended with status 1.*start the container again/,
        'kill -9 $$': /2\.sh ended with SIGKILL/,
      }
      for (const [text, message] of Object.entries(failures)) {
        await write({ '2.sh': text })
        assert.match(await refusal(first), message)
      }
      await write({ '2.sh': '', '3.sql': "\\copy runs FROM PROGRAM 'echo 2; false'" })
      assert.match(await refusal(first), /3\.sql:1: the program of COPY ended with status 1/)
      await write({ '3.sql': '' })
      await first.restart()
      assert.equal(await sql(first, 'SELECT count(*) FROM runs'), '1')
    }),
  )

  test('with trust, no account needs its password, and NOLOGIN still holds', () =>
    withContainers(1, { POSTGRES_HOST_AUTH_METHOD: 'trust' }, async ({ first, write }) => {
      const roles = "CREATE ROLE staff; CREATE ROLE bob NOLOGIN PASSWORD 'tea'"
      await write({ 'init.sql': `CREATE USER ann WITH PASSWORD 'tea' ROLE dba; ${roles}` })
      await first.restart()
      for (const PGUSER of ['postgres', 'ann', 'root'])
        assert.equal(await sql(first, 'SELECT current_user', { PGUSER, PGPASSWORD: '' }), PGUSER)
      for (const PGUSER of ['staff', 'bob'])
        assert.match(await sql(first, 'SELECT 1', { PGUSER, PGPASSWORD: 'tea' }), /authentication failed/)
    }))

  test('three nodes initialize once', () =>
    withContainers(
      3,
      { ...SHOP, POSTGRES_USER: 'root', POSTGRES_DB: 'postgres', TZ: 'Asia/Tokyo' },
      async ({ nodes, write }) => {
        await write({ 'init.sql': `SELECT pg_sleep(0.5); ${COUNTED}`, 'last.sh': 'createdb -U root once' })
        const count = async (node: NodeProcess): Promise<string> => {
          await node.restart()
          return sql(node, "SELECT count(*), current_setting('timezone') FROM runs")
        }
        assert.deepEqual(await Promise.all(nodes.map(count)), Array(3).fill('1|Asia/Tokyo'))
        assert.equal(nodes.filter(({ output }) => output.includes('"initdb_file"')).length, 1)
      },
    ))

  extendedTest('no node of a cluster serves after a crash within a file', () =>
    withContainers(3, SHOP, async ({ nodes, write }) => {
      await write({ 'init.sql': STALLS })
      const runner = await stalled(nodes)
      await runner.kill()
      assert.match(await refusal(runner), /stopped while it ran .*init\.sql.*delete the volumes of all nodes/)
      for (const node of nodes) assert.doesNotMatch(node.output, /"listening"/)
    }),
  )
})
