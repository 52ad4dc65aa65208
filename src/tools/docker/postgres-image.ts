/** The container scenarios for a Compose file that was written for `image: postgres`. */
import assert from 'node:assert/strict'
import { chmod, mkdir, readdir, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { until } from '../../testing/processes/wait.ts'
import { docker } from './docker-cli.ts'
import { image, type ScenarioMetrics } from './scenarios.ts'

export const POSTGRES_TAG = process.env.KVORUM_POSTGRES_IMAGE ?? 'kvorum:postgres'
const UNPRIVILEGED = /^Uid:(\s1000){4}\nGid:(\s1000){4}$.*^CapEff:\s0+$/ms

export function postgresImage(): Promise<ScenarioMetrics> {
  return withTemporaryFolder('docker', async (folder) => {
    const file = join(folder, 'compose.json')
    const compose = (...words: string[]): Promise<string> => docker('compose', '-f', file, ...words)
    const sql = (text: string): Promise<string> =>
      compose('exec', '-T', '-e', 'KVORUM_PASSWORD=tea-for-two', 'db', 'kvorum', 'sql', '--format=csv', text)
    const script = 'SELECT pg_sleep(3); CREATE TABLE IF NOT EXISTS runs (n int); INSERT INTO runs VALUES (1);'
    await writeFile(join(folder, 'init.sql'), script)
    await chmod(join(folder, 'init.sql'), 0o644)
    const cases = [
      [image(), 'data:/var/lib/postgresql/data'],
      [image(), 'data:/var/lib/postgresql'],
      [image(), 'data:/var/lib/postgresql/18'],
      [image(), 'data:/bitnami/postgresql'],
      [POSTGRES_TAG, './bind:/var/lib/postgresql/18'],
      [POSTGRES_TAG, './bind:/bitnami/postgresql'],
      [POSTGRES_TAG, './bind:/var/lib/postgresql/data'],
      [POSTGRES_TAG, './bind:/var/lib/postgresql'],
    ]
    for (const [name, volume] of cases) {
      const db = {
        image: name,
        command: 'postgres -c max_connections=200',
        environment: { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'tea-for-two' },
        volumes: [volume, './init.sql:/docker-entrypoint-initdb.d/init.sql:ro'],
        healthcheck: { test: ['CMD-SHELL', 'pg_isready -U shop -d shop'], interval: '1s', retries: 60 },
        network_mode: 'none',
      }
      await writeFile(
        file,
        JSON.stringify({ name: 'kvorum-postgres', services: { db }, volumes: { data: {} } }),
      )
      try {
        await compose('up', '-d', '--wait')
        await sql('INSERT INTO "shop.public".runs VALUES (10)')
        await assert.rejects(compose('exec', '-T', 'db', 'pg_isready', '-p', '5433'), /no response/)
        assert.doesNotMatch(await compose('logs'), /tea-for-two/)
        await compose('down')
        await compose('up', '-d', '--wait')
        assert.match(await sql('SELECT sum(n) FROM "shop.public".runs'), /^11\r?$/m)
        assert.match(await compose('exec', '-T', 'db', 'cat', '/proc/1/status'), UNPRIVILEGED)
      } finally {
        await compose('down', '-v')
        // The files of a bind mount belong to another user than the one who runs the test.
        await docker(
          'run',
          '--rm',
          '-u0',
          '-v',
          `${folder}:/mnt`,
          '--entrypoint=rm',
          image(),
          '-rf',
          '/mnt/bind',
        )
      }
    }
    return {}
  })
}

/** The images report the version in their tag, or else 15, and sort text as PostgreSQL's image does. */
export async function postgresVersions(): Promise<ScenarioMetrics> {
  const query = `SELECT current_setting('server_version_num')::int / 10000, string_agg(name, ' ' ORDER BY name)
    FROM unnest('{Zoe,apple,Émile}'::text[]) name`
  for (const tag of ['', '-15', '-16', '-17', '-18']) {
    const [target, version] = [`postgres${tag}`, tag.slice(1) || '15']
    await docker('build', '-f', 'deploy/docker/Dockerfile', '-t', `kvorum:${target}`, '--target', target, '.')
    const flags = ['--network=none', '-e', 'POSTGRES_PASSWORD=tea', '-e', 'PGPASSWORD=tea']
    const id = (await docker('run', '-d', ...flags, `kvorum:${target}`)).trim()
    try {
      await until('the node is up', () => docker('exec', id, 'pg_isready').catch(() => null))
      const answer = await docker('exec', id, 'psql', '-U', 'postgres', '-Atc', query)
      assert.equal(answer.trim(), `${version}|apple Émile Zoe`)
    } finally {
      await docker('rm', '-f', '-v', id)
    }
  }
  return {}
}

/** A node with a password of its own uses PostgreSQL's volume too, unless it has data in /data. */
export async function postgresVolumes(): Promise<ScenarioMetrics> {
  const [own, theirs] = ['kvorum-test-own:/data', 'kvorum-test-theirs:/var/lib/postgresql/data']
  const variables = ['KVORUM_PASSWORD=tea', 'KVORUM_CLUSTER_SECRET=cake', 'POSTGRES_PASSWORD=tea']
  /** Counts the starts on these volumes in a new container. Returns the count, and whether the node has warned. */
  const start = async (...volumes: string[]): Promise<[string, boolean]> => {
    const flags = [...volumes.flatMap((one) => ['-v', one]), ...variables.flatMap((one) => ['-e', one])]
    const command = ['--entrypoint=sh', image(), '-c', 'exec kvorum start 2>&1']
    const id = (await docker('run', '-d', '--network=none', ...flags, ...command)).trim()
    try {
      await until('the node is up', () => docker('exec', id, 'kvorum', 'health').catch(() => null))
      const count = await docker('exec', id, 'kvorum', '--', 'INCR', 'starts')
      return [count.replace(/\D/g, ''), (await docker('logs', id)).includes('The data is in /data')]
    } finally {
      await docker('rm', '-f', '-v', id)
    }
  }
  try {
    for (const count of ['1', '2']) assert.deepEqual(await start(theirs), [count, false])
    assert.deepEqual(await start(own), ['1', false])
    assert.deepEqual(await start(own, theirs), ['2', true])
    assert.deepEqual(await start(theirs), ['3', false])
  } finally {
    await docker('volume', 'rm', '-f', 'kvorum-test-own', 'kvorum-test-theirs')
  }
  return {}
}

/** The image that starts as root leaves a directory with files alone, and never runs a node as root. */
export function postgresOwners(): Promise<ScenarioMetrics> {
  return withTemporaryFolder('docker', async (folder) => {
    const data = join(folder, 'data')
    await mkdir(data)
    await writeFile(join(data, 'PG_VERSION'), '16\n')
    const { uid } = await stat(data)
    const flags = ['--network', 'none', '-v', `${data}:/var/lib/postgresql/data`]
    const refused = docker('run', '--rm', ...flags, '-e', 'POSTGRES_PASSWORD=tea', POSTGRES_TAG)
    await assert.rejects(refused, /contains the files of PostgreSQL/)
    assert.deepEqual([(await stat(data)).uid, await readdir(data)], [uid, ['PG_VERSION']])
    await assert.rejects(docker('run', '--rm', '--cap-drop=ALL', POSTGRES_TAG), /Cannot become user 1000/)
    const id = (await docker('run', '-d', ...flags, '-e', 'KVORUM_INSECURE=true', POSTGRES_TAG)).trim()
    try {
      await until('the node is up', async () => (await docker('logs', id)).includes('node_started'))
      assert.match(await docker('exec', id, 'cat', '/proc/1/status'), UNPRIVILEGED)
    } finally {
      await docker('rm', '-f', '-v', id)
    }
    return {}
  })
}

/** The usual kinds of initialization files. Those with a #! line are executable. */
const SCRIPTS: Readonly<Record<string, string>> = {
  '1-databases.sh': `#!/bin/bash
set -eu
for name in \${DATABASES//,/ }; do
psql -v ON_ERROR_STOP=1 --username "$POSTGRES_USER" <<-EOSQL
\tCREATE USER $name;
\tCREATE DATABASE $name;
\tGRANT ALL PRIVILEGES ON DATABASE $name TO $name;
EOSQL
psql -U $name -c 'SELECT current_user'
done`,
  '2-rows.sql': "CREATE TABLE t (n int);\n\\copy t FROM 'docker-entrypoint-initdb.d/rows.csv' CSV HEADER\n",
  'rows.csv': 'n\n1\n2\n',
  '3-restore.sh': `until pg_isready; do sleep 1; done
createuser ann
createdb -O ann copy
pg_dump -Fc postgres | pg_restore --exit-on-error -d copy`,
  '4-functions.sh': `#!/bin/bash
source /usr/local/bin/docker-entrypoint.sh
docker_process_sql --dbname copy --set n=4 <<< 'INSERT INTO t VALUES (:n)'
echo halfway
until [ -e /dev/shm/continue ]; do sleep 0.2; done`,
}

/** Scripts run in a read-only container, whose health checks fail until they have ended. */
export function postgresScripts(): Promise<ScenarioMetrics> {
  return withTemporaryFolder('docker', async (folder) => {
    await chmod(folder, 0o755)
    for (const [name, text] of Object.entries(SCRIPTS)) {
      await writeFile(join(folder, name), text)
      await chmod(join(folder, name), text.startsWith('#!') ? 0o755 : 0o644)
    }
    const mount = `${folder}:/docker-entrypoint-initdb.d:ro`
    const flags = ['--network=none', '--read-only', '-v', mount, '-ePOSTGRES_PASSWORD=tea', '-eDATABASES=a,b']
    await assert.rejects(docker('run', '--rm', ...flags, image()), /this image has no psql/)
    const id = (await docker('run', '-d', ...flags, POSTGRES_TAG)).trim()
    const exec = (command: string): Promise<string> => docker('exec', id, 'sh', '-c', command)
    try {
      await until('a script waits', async () => (await docker('logs', id)).includes('halfway'))
      for (const check of ['pg_isready', 'kvorum health', 'psql -U postgres -l'])
        await assert.rejects(exec(check), /no response|not opened its ports|Connection refused/)
      await exec('touch /dev/shm/continue')
      await until('the node is up', () => exec('kvorum health').catch(() => null))
      assert.equal(await exec('PGPASSWORD=tea psql -U postgres copy -Atc "SELECT sum(n) FROM t"'), '7\n')
      await assert.rejects(exec('psql -w -U postgres -l'), /no password supplied/)
      assert.equal(await exec('find /tmp /dev/shm /run -type s'), '')
    } finally {
      await docker('rm', '-f', '-v', id)
    }
    return {}
  })
}

/** A second container in a network namespace finds the default ports taken, and must not mistake them for its own. */
export async function postgresPorts(): Promise<ScenarioMetrics> {
  const other = (await docker('run', '-d', '--network=none', '-eKVORUM_INSECURE=true', image())).trim()
  const ids = [other]
  const flags = [`--network=container:${other}`, '-ePOSTGRES_PASSWORD=tea']
  const healthy = (id: string): Promise<unknown> =>
    until('the node is up', () => docker('exec', id, 'kvorum', 'health').catch(() => null))
  try {
    await healthy(other)
    for (const port of ['REDIS_PORT=6379', 'HTTP_PORT=8080', 'PEER_PORT=9090'])
      await assert.rejects(docker('run', '--rm', ...flags, `-eKVORUM_${port}`, POSTGRES_TAG), /EADDRINUSE/)
    const id = (await docker('run', '-d', ...flags, POSTGRES_TAG)).trim()
    ids.unshift(id)
    await until('the node has started', async () => (await docker('logs', id)).includes('initdb_pending'))
    await healthy(id)
    await docker('exec', id, 'pg_isready')
    const users = ['kvorum', 'sql', '--format=csv', 'SELECT username FROM system.users']
    assert.match(await docker('exec', '-eKVORUM_PASSWORD=tea', id, ...users), /^postgres\r?$/m)
    await assert.rejects(docker('run', '--rm', ...flags, POSTGRES_TAG), /5432 \(--postgres-port\)/)
    await docker('kill', other)
    await docker('exec', id, 'kvorum', 'health')
  } finally {
    await docker('rm', '-f', '-v', ...ids)
  }
  return {}
}
