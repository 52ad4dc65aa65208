/** The container scenarios for Compose files that were written for `image: redis` or `image: valkey/valkey`. */
import assert from 'node:assert/strict'
import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { encodeRequest } from '../../testing/clients/resp-client.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { until } from '../../testing/processes/wait.ts'
import { docker } from './docker-cli.ts'
import type { ScenarioMetrics } from './scenarios.ts'

export const REDIS_TAG = 'kvorum:redis'
const PASSWORD = 'tea-for-two'
const UNPRIVILEGED = /^Uid:(\s[1-9]\d*){4}$.*^CapEff:\s0+$/ms
/** Prints the ports on which the container listens, in hexadecimal. Docker's resolver has an address of its own. */
const LIST_PORTS =
  "grep -v 0B00007F /proc/net/tcp | sed -nE 's/^.*: [0-9A-F]+:([0-9A-F]+) [0-9A-F:]+ 0A .*/\\1/p' | sort"

interface Service {
  readonly hasPassword?: true
  /** The health check. */
  readonly test: string | readonly string[]
  /** The rest of the service. */
  readonly [key: string]: unknown
}

/** The first five have the forms of Authentik, Dify, Immich, Mastodon and NetBox. */
const SERVICES: Readonly<Record<string, Service>> = {
  'bare-options': { command: '--save 60 1 --loglevel warning', test: 'redis-cli ping | grep PONG' },
  password: {
    hasPassword: true,
    command: `redis-server --requirepass ${PASSWORD}`,
    environment: { REDISCLI_AUTH: PASSWORD },
    volumes: ['./password:/data'],
    test: `redis-cli -a ${PASSWORD} ping | grep -q PONG`,
  },
  plain: { environment: { POSTGRES_PASSWORD: 'of another service' }, test: 'redis-cli ping || exit 1' },
  'bind-mount': { volumes: ['./bind-mount:/data'], test: ['CMD', 'redis-cli', 'ping'] },
  shell: {
    hasPassword: true,
    command: ['sh', '-c', 'valkey-server --appendonly yes --requirepass $$SECRET'],
    environment: { SECRET: PASSWORD },
    test: '[ $$(valkey-cli --pass "$${SECRET}" ping) == PONG ]',
  },
  file: {
    hasPassword: true,
    command: ['/etc/redis.conf', '--maxmemory', '64mb', '--maxmemory-policy', 'allkeys-lru'],
    volumes: ['file:/data', './redis.conf:/etc/redis.conf:ro'],
    test: ['CMD', 'redis-cli', '--raw', 'incr', 'ping'],
  },
  'own-user': { user: '1234:1234', read_only: true, cap_drop: ['ALL'], test: 'redis-cli ping' },
  'no-chown': {
    command: 'valkey-server --save 30 1',
    cap_drop: ['ALL'],
    cap_add: ['SETUID', 'SETGID', 'DAC_OVERRIDE'],
    test: ['CMD', 'bash', '-c', 'valkey-cli ping'],
  },
}

/** The files of a bind mount may belong to another user than the one who runs the test. */
function withMounts<T>(use: (folder: string) => Promise<T>): Promise<T> {
  return withTemporaryFolder('docker', (folder) =>
    use(folder).finally(() =>
      docker('run', '--rm', '-v', `${folder}:/mnt`, REDIS_TAG, 'sh', '-c', 'rm -rf /mnt/*'),
    ),
  )
}

/** Each service becomes healthy, serves another container, stops cleanly, and keeps its data. */
export function redisImage(): Promise<ScenarioMetrics> {
  return withMounts(async (folder) => {
    const file = join(folder, 'compose.json')
    const compose = (...words: string[]): Promise<string> => docker('compose', '-f', file, ...words)
    const services = Object.entries(SERVICES).map(([name, { hasPassword: _, test, ...rest }]) => {
      const healthcheck = { test, interval: '1s', retries: 120 }
      return [name, { image: REDIS_TAG, volumes: [`${name}:/data`], healthcheck, ...rest }]
    })
    const volumes = Object.fromEntries(services.map(([name]) => [name, {}]))
    await writeFile(
      file,
      JSON.stringify({ name: 'kvorum-redis', services: Object.fromEntries(services), volumes }),
    )
    const text = `\uFEFFbind * -::*\r\nprotected-mode yes\r\nrequirepass "${PASSWORD}"\r\nsave ""\r\n`
    await writeFile(join(folder, 'redis.conf'), text, { mode: 0o600 })
    const cli = (name: string, ...words: string[]): Promise<string> => {
      const login = SERVICES[name]?.hasPassword ? ['-a', PASSWORD] : []
      const client = name === 'plain' ? 'bind-mount' : 'plain'
      return compose('exec', '-T', client, 'redis-cli', '-h', name, ...login, ...words)
    }
    try {
      for (const count of ['1\n', '2\n']) {
        await compose('up', '-d', '--wait')
        for (const [name, { hasPassword }] of Object.entries(SERVICES)) {
          assert.equal(await cli(name, 'INCR', 'starts'), count, name)
          const facts = await compose('exec', '-T', name, 'sh', '-c', `${LIST_PORTS}; cat /proc/1/status`)
          assert.match(facts, UNPRIVILEGED, name)
          assert.match(facts, hasPassword ? /^18EB\n1F90\nName/ : /^18EB\nName/, name)
          assert.equal((await compose('logs', name)).includes('There is no password'), !hasPassword, name)
        }
        assert.match(await compose('exec', '-T', 'shell', 'redis-cli', 'GET', 'starts'), /NOAUTH/)
        assert.equal(await cli('file', 'CONFIG', 'GET', 'maxmemory'), 'maxmemory\n67108864\n')
        assert.doesNotMatch(await compose('logs'), new RegExp(PASSWORD))
        // A second server shares the first one's network, in which the HTTP port is taken.
        const second = `redis-server --port 6380 --dir /tmp --requirepass ${PASSWORD}`
        await compose('exec', '-d', 'password', ...second.split(' '))
        await until('the second server answers', () =>
          cli('password', '-p', '6380', 'PING').catch(() => null),
        )
        await compose('stop')
        assert.match(await compose('ps', '-a', '--format', '{{.ExitCode}}'), /^(?:0\n)+$/)
        await compose('down')
      }
    } finally {
      await compose('down', '-v')
    }
    return { services: services.length }
  })
}

/** A container that is killed during the import begins again, and leaves a file that only root can read unchanged. */
export function redisImport(): Promise<ScenarioMetrics> {
  return withMounts(async (folder) => {
    const data = join(folder, 'data')
    const log = join(data, 'appendonly.aof')
    const count = 300_000
    const text = `${encodeRequest(['INCR', 'n'])}`.repeat(count)
    await mkdir(data)
    await chmod(data, 0o755)
    await writeFile(log, text, { mode: 0o600 })
    const changes = async (): Promise<number[]> => [(await stat(log)).ctimeMs, (await stat(data)).uid]
    const before = await changes()
    const flags = ['--network', 'none', '-v', `${data}:/data`, REDIS_TAG]
    await assert.rejects(docker('run', '--rm', ...flags), /add --appendonly yes/)
    await assert.rejects(
      docker('run', '--rm', ...flags, '--replicaof', 'other', '6379'),
      /Cannot honor replicaof/,
    )
    await assert.rejects(docker('run', '--rm', '--cap-drop=ALL', REDIS_TAG), /Cannot become user 999/)
    const id = (await docker('run', '-d', ...flags, '--appendonly', 'yes')).trim()
    const inside = (command: string) => docker('exec', id, 'sh', '-c', command).catch(() => null)
    try {
      await until('the import has begun', () => inside('test -s kvorum/INITIALIZING && sleep 0.5'))
      assert.equal(await inside('redis-cli ping'), null)
      for (const more of [1, 2]) {
        await docker('kill', id)
        await docker('start', id)
        await until('the node is up', () => inside('redis-cli ping'))
        assert.equal(await inside('redis-cli incr n'), `${count + more}\n`)
      }
      assert.deepEqual((await docker('logs', id)).match(/redis_import_(?:discarded|finished)/g), [
        'redis_import_discarded',
        'redis_import_finished',
      ])
    } finally {
      await docker('rm', '-f', '-v', id)
    }
    assert.deepEqual([await changes(), await readFile(log, 'utf8')], [before, text])
    return {}
  })
}
