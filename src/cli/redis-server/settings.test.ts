/** Tests of the node's configuration that follows from a command of `redis-server`. */
import assert from 'node:assert/strict'
import { basename, dirname } from 'node:path'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { type ResolvedConfig, resolveConfig } from '../../server/config.ts'
import { readDirectives } from './directives.ts'
import { type RedisServerCommand, translateDirectives } from './settings.ts'

type Files = Readonly<Record<string, string | Buffer>>

function command(line: string | readonly string[], files: Files = {}): RedisServerCommand {
  const words = typeof line === 'string' ? line.split(' ').filter(Boolean) : line
  const directives = readDirectives(words, {
    workingDirectory: '/data',
    read: (path) => Buffer.from(must(files[path], path)),
    list: (directory) =>
      Object.keys(files).flatMap((path) => (dirname(path) === directory ? basename(path) : [])),
  })
  return translateDirectives(directives, '/data')
}

function resolved(line: string | readonly string[], files: Files = {}, env = {}): ResolvedConfig {
  return resolveConfig({ flags: {}, env, readFile: () => '', redisCommand: command(line, files) })
}

test('without a password, only the Redis port is open, with a warning', () => {
  for (const line of [[], ['--requirepass', '']]) {
    const { config, redisImagePorts: ports, warnings } = resolved(line, {}, { REDIS_PASSWORD: 'tea' })
    assert.deepEqual(
      [config.host, config.insecure, ports?.closed],
      ['0.0.0.0', true, ['httpPort', 'peerPort']],
    )
    assert.match(warnings.join('\n'), /^There is no password.*REDIS_PASSWORD has no effect$/)
  }
  assert.throws(() => resolved('', {}, { KVORUM_POSTGRES_PORT: '5432' }), /Refusing to listen/)
  assert.throws(() => resolved('', {}, { KVORUM_INSECURE: 'false' }), /Refusing to listen/)
  assert.throws(() => resolved('', {}, { KVORUM_CLUSTER: 'node1=a:1,b=b:1,c=c:1' }), /CLUSTER_SECRET/)
  assert.deepEqual(resolved('', {}, { KVORUM_INSECURE: 'true' }).redisImagePorts?.closed, ['peerPort'])
})

test("a password opens the HTTP port, and the node's own settings take precedence", () => {
  const { config, redisImagePorts: ports, warnings } = resolved('--requirepass --tea --port 6380')
  assert.deepEqual([config.password, config.redisPort, config.insecure], ['--tea', 6380, false])
  assert.deepEqual([ports?.closed, warnings], [['peerPort'], []])
  const own = resolved('--requirepass tea', {}, { KVORUM_PASSWORD: 'cake', KVORUM_CLUSTER_SECRET: 's' })
  assert.deepEqual([own.config.password, own.redisImagePorts?.closed], ['cake', []])
  assert.deepEqual(own.warnings, ['KVORUM_PASSWORD overrides requirepass (the command)'])
})

test('the settings of Redis 8.12 and Valkey 9.2 are ignored, unless they choose data or protection', () => {
  const names = `backupdirname backup-sealed-ttl off-cpu-tracking hash-min-template-entries stream-stats
    hash-rdb-load-template-disassembly-threshold io-threads-client-types forkless-policy hotkeys-top-k`.split(
    /\s+/,
  )
  assert.deepEqual(command(names.flatMap((name) => [`--${name}`, '0'])).ignored, names)
  const tls = '--port 0 --tls-port 6380'
  for (const name of ['preload-file', 'tls-groups', 'tls-alt-cert-file'])
    assert.throws(() => command(`${tls} --${name} x`), new RegExp(`Cannot honor ${name}`))
})

test('options are read as Redis reads them', () => {
  const words = ['--save', '--LogLevel', 'WARNING', '--save', '60', '1', '--timeout 30', '--maxclients', '50']
  const { config } = resolved([...words, '--notify-keyspace-events', 'Ex', '--slowlog-max-len', '99999'])
  assert.deepEqual(
    [config.logLevel, config.clientTimeout, config.maxClients, config.slowlogMaxLen],
    ['warn', '30', 50, '10000'],
  )
  assert.notEqual(config.notifyKeyspaceEvents, '')
  assert.deepEqual(command(words).ignored, ['save'])
  const cache = resolved('--maxmemory 2m --maxmemory-policy allkeys-lru --maxmemory-databases 1').config
  assert.deepEqual(
    [cache.maxmemory, cache.maxmemoryPolicy, cache.maxmemoryDatabases],
    ['2000000', 'allkeys-lru', '1'],
  )
  assert.throws(() => command('--requirepass'), /requirepass \(the command\) requires one value, but has 0/)
  assert.throws(
    () => command('--requirepass=tea'),
    /^CliError: Write a space instead of = after requirepass \(/,
  )
  assert.throws(() => command('--appendonly true'), /must be yes or no/)
  assert.throws(() => resolved('--port many'), /Invalid value 'many' for port \(the command\)/)
})

test('a file may have quotes, a byte order mark, CRLF and includes, and the last value counts', () => {
  const files = {
    '/etc/redis.conf':
      '\uFEFFport 1\r\n  # it\'s a comment\r\n\r\nRequirePass "a b\\x21\\"#"\r\ndir /srv\r\ninclude conf.d/*.conf\r\n',
    '/srv/conf.d/2.conf': "port 3\ndbfilename 'it\\'s.rdb'\ntimeout 5",
    '/srv/conf.d/1.conf': Buffer.from('# caf\xe9\nport 2\nappendonly YES', 'latin1'),
    '/srv/conf.d/3.txt': 'port 4',
    '-': 'timeout 6',
  }
  const { config, origins } = resolved('/etc/redis.conf --timeout 7', files)
  assert.deepEqual([config.password, config.redisPort, config.clientTimeout], ['a b!"#', 3, '7'])
  assert.equal(origins.redisPort, '/srv/conf.d/2.conf:1')
  const { directory, snapshot, isAppendOnly } = command('/etc/redis.conf', files).files
  assert.deepEqual([directory, snapshot, isAppendOnly], ['/srv', "it's.rdb", true])
  for (const line of ['-', '/etc/redis.conf -']) assert.equal(resolved(line, files).config.clientTimeout, '6')
  const refusal = (text: string | Buffer) => () => command('r.conf', { '/data/r.conf': text })
  assert.throws(refusal('\nrequirepass "tea'), /^CliError: Unbalanced quotes in \/data\/r.conf:2$/)
  assert.throws(refusal(Buffer.from('requirepass caf\xe9', 'latin1')), /r.conf:1 is not UTF-8/)
  assert.throws(refusal('requirepass "\\xff"'), /is not UTF-8/)
  assert.throws(refusal('include r.conf'), /includes itself/)
  assert.throws(refusal('include absent.conf'), /Cannot read the configuration file \/data\/absent.conf/)
})

test('bind and protected-mode never expose more than they do in Redis', () => {
  const hosts = {
    '--bind 127.0.0.1 -::1': '127.0.0.1',
    '--bind localhost --bind 0.0.0.0': '0.0.0.0',
    '--bind * -::*': '0.0.0.0',
    '--bind 0.0.0.0 ::': '::',
    '--bind cache': 'cache',
    '--bind 0.0.0.0 --protected-mode yes': '127.0.0.1',
    '--protected-mode yes --requirepass tea': '0.0.0.0',
  }
  for (const [line, host] of Object.entries(hosts)) assert.equal(resolved(line).config.host, host, line)
  assert.throws(() => command('--bind 127.0.0.1 10.0.0.1'), /Cannot honor bind/)
})

test('TLS replaces the plain port, and requires client certificates by default', () => {
  const tls = '--tls-port 6380 --tls-cert-file c --tls-key-file k --tls-ca-cert-file a'
  const { config } = resolved(`${tls} --port 0`)
  assert.deepEqual([config.redisPort, config.tlsCert, config.tlsClients], [6380, 'c', 'required'])
  assert.equal(resolved(`${tls} --port 0 --tls-auth-clients no`).config.tlsClients, 'none')
  assert.equal(resolved('--tls-cert-file c --tls-ciphers HIGH').config.tlsCert, '')
  for (const line of [tls, '--port 0']) assert.throws(() => command(line), /There is one Redis port/)
  assert.throws(() => command(`${tls} --port 0 --tls-protocols TLSv1.3`), /Cannot honor tls-protocols/)
})

test("Redis' default limits of output buffers are accepted", () => {
  const lines = ['normal 0 0 0', 'replica 256mb 64mb 60', 'pubsub 32mb 8mb 60']
  const { config } = resolved(lines.map((line) => `--client-output-buffer-limit ${line}`).join(' '))
  assert.match(config.clientOutputBufferLimit, /^normal 268435456 0 0 +pubsub 32mb 8mb 60$/)
})

test('what would change behavior if it were ignored is refused by name, all at once and without its value', () => {
  const refused = [
    'replicaof secret 6379',
    'cluster-enabled yes',
    'rename-command FLUSHALL secret',
    'user ann on >secret',
    'aclfile /secret',
    'loadmodule /secret.so',
    'unixsocket /secret',
    'databases 17',
    'daemonize yes',
    'min-replicas-to-write 1',
    'requirepas secret',
  ]
  assert.throws(
    () => command('/r.conf', { '/r.conf': refused.join('\n') }),
    ({ message }: Error) => {
      const named = message.split('\n').map((line) => /(\S+) \(\/r.conf:\d+\)/.exec(line)?.[1])
      assert.deepEqual(
        named,
        refused.map((line) => line.split(' ')[0]),
      )
      return !message.includes('secret')
    },
  )
  assert.equal(
    command('--replicaof no one --cluster-enabled no --databases 1 --daemonize no').ignored.length,
    4,
  )
})

test('a password that is mistaken for a directive is not shown', () => {
  for (const text of ['requirepass\nsecret', 'requirepass:secret', 'requirepass=secret'])
    assert.throws(
      () => command('/r.conf', { '/r.conf': text }),
      ({ message }: Error) => message.includes('/r.conf:') && !message.includes('secret'),
    )
})

test("Redis' port may be the default of one of the node's other ports", () => {
  for (const port of [8080, 9090])
    for (const more of ['', '--requirepass tea'])
      assert.equal(resolved(`--port ${port} ${more}`).config.redisPort, port)
})
