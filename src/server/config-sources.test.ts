/** Tests of configuration files and variables as users write them: accepted, or rejected with advice. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ConfigError, type ResolvedConfig, resolveConfig } from './config.ts'

interface Given {
  readonly env?: Record<string, string>
  readonly flags?: Record<string, string>
  readonly password?: Uint8Array
}

/** Resolves a configuration with `file` as k.toml. */
function resolve(file: Uint8Array | string, { env = {}, flags = {}, password }: Given = {}): ResolvedConfig {
  const readFile = (path: string): Uint8Array =>
    path === 'k.toml' ? Buffer.from(file) : (password as Uint8Array)
  return resolveConfig({ flags: { config: 'k.toml', ...flags }, env, readFile })
}

function problems(file: Uint8Array | string, given?: Given): readonly string[] {
  try {
    resolve(file, given)
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    return error.problems
  }
  return assert.fail('the configuration was accepted')
}

const FILE = 'node_id = "n1" # mine\r\nlog_level = "WARN"\r\npassword = "pässword"\r\n'

describe('the configuration file', () => {
  test('means the same in every encoding that it says it has', () => {
    const marked = `\uFEFF${FILE}`
    const utf16 = Buffer.from(marked, 'utf16le')
    const old = Buffer.from(FILE.replaceAll('\r\n', '\r'))
    for (const bytes of [Buffer.from(FILE), old, Buffer.from(marked), utf16, Buffer.from(utf16).swap16()]) {
      const { config } = resolve(bytes)
      assert.deepEqual([config.nodeId, config.logLevel, config.password], ['n1', 'warn', 'pässword'])
    }
  })

  test('in another one is named, with the line', () => {
    const { config, warnings } = resolve(Buffer.from(`# f\u00FCr alle\n${FILE}`, 'latin1'))
    assert.match(warnings.join(), / k\.toml, line 1 is not UTF-8: .*Latin-1.*is read as U\+FFFD/)
    assert.deepEqual(
      [config.nodeId, config.password, config.previousPassword],
      ['n1', 'pässword', 'p\uFFFDssword'],
    )
    assert.match(problems(Buffer.from(FILE, 'utf16le')).join(), / k\.toml: it looks like UTF-16 without/)
  })

  test('of another format is told what TOML wants, every line of it, without what is in it', () => {
    const cases: readonly (readonly [string, RegExp])[] = [
      ['host = 127.0.0.1', /TOML requires quotes around strings, e\.g\. host = "127\.0\.0\.1"/],
      ['host: 127.0.0.1', /TOML requires = after the name and quotes around strings/],
      ['---', /TOML requires/],
      ['{ "host": "127.0.0.1" }', /must be TOML, not JSON/],
      ['host = “127.0.0.1”', /typographic quotes/],
      ["host = ‘127.0.0.1'", /typographic quotes/],
      ['host "127.0.0.1"', /expected name = value/],
      ['host = "127.0.0.1";', /remove the comma or semicolon/],
      ['; mine', /comments begin with #/],
      ['--redis-port 7000', /expected name = value/],
      ['host =', /the value after = is missing/],
      ['host = "127.0.0.1', /the closing quote is missing/],
      ['insecure = True', /lowercase/],
      [
        'data = "C:\\kvorum"',
        /a backslash starts an escape sequence in double quotes; put paths in single quotes/,
      ],
      ['host\u00A0= "127.0.0.1"', /non-breaking or invisible space/],
      ['redis_port = 1\nredis_port = 1', /already defined/],
    ]
    for (const [line, wanted] of cases) {
      const found = problems(`# a comment\n${line}\npassword = "hunter2"\n`)
      assert.equal(found.length, 1, line)
      assert.match(found[0] ?? '', wanted)
      assert.match(found[0] ?? '', /k\.toml: line [23], column/)
    }
    const all = problems('host = 127.0.0.1\npassword = hunter2\nlog_level: warn\n')
    assert.deepEqual(
      all.map((text) => /line \d/.exec(text)?.[0]),
      ['line 1', 'line 2', 'line 3'],
    )
    assert.doesNotMatch(all.join(), /hunter2/)
  })

  test('says where a wrong value and an unknown name stand', () => {
    const found = problems(
      '\nredis_port = 70000\nKVORUM_HTTP_PORT = 1\nHost_ = "x"\n[servers]\nhost = "x"\n',
    ).join('\n')
    assert.match(found, /Invalid value '70000' for redis_port \(k\.toml:2\): expected a port/)
    assert.match(found, /Unknown setting KVORUM_HTTP_PORT \(k\.toml:3\) \(did you mean http_port\?\)/)
    assert.match(found, /Unknown setting Host_ \(k\.toml:4\) \(did you mean host\?\)/)
    assert.match(found, /servers \(k\.toml:5\): unknown section; settings belong above/)
  })

  test('[backup] has its settings in a table, above all others or below them', () => {
    const table = '[backup]\nto = "/b"\nevery = "1d12h"\nkeep = 3 # days\nlog = true\nkey_file = "/k"\n'
    for (const file of [table, `node_id = "n1"\n[cluster]\nn1 = "10.0.0.1:1"\n${table}`]) {
      const { config, origins } = resolve(file, { env: { KVORUM_BACKUP_KEEP: '5' } })
      const { backupTo, backupEvery, backupKeep, backupLog, backupKeyFile } = config
      assert.deepEqual(
        [backupTo, backupEvery, backupKeep, backupLog, backupKeyFile],
        ['/b', 36 * 3_600_000, 5, true, '/k'],
      )
      assert.equal(origins.backupEvery, `k.toml:${file === table ? 3 : 6}`)
    }
    assert.equal(resolve('backup_to = "/b"').config.backupTo, '/b')
    assert.equal(resolve('backup = { to = "/b" }').config.backupTo, '/b')
    assert.equal(
      resolve('[server]\nhost = "::1"\n[backup]\nto = "/b"').config.backupTo,
      '/b',
      'KalamDB configuration',
    )
  })

  test('says where a wrong setting of [backup] stands', () => {
    const found = problems('keep = 1\n[backup]\nto = "/b"\nevery = "1"\nkep = 2\nlog = "perhaps"\n').join(
      '\n',
    )
    assert.match(found, /Unknown setting keep \(k\.toml:1\)/)
    assert.match(
      found,
      /Invalid value '1' for \[backup\] every \(k\.toml:4\): expected a duration from 1s to 366d, e\.g\. 90s/,
    )
    assert.match(found, /Unknown setting \[backup\] kep \(k\.toml:5\) \(did you mean backup_keep\?\)/)
    assert.match(found, /Invalid value 'perhaps' for \[backup\] log \(k\.toml:6\): expected true or false/)
    const twice = problems('backup_to = "/a"\n[backup]\nto = "/b"\n').join()
    assert.equal(twice, 'Both backup_to (k.toml:1) and [backup] to (k.toml:3) are set: use only one')
  })

  test('a setting below [cluster] is no member, and its value is not told', () => {
    const members = '[cluster]\nnode1 = "10.0.0.1:9090"\n'
    assert.match(problems(`${members}password = "hunter2"\n`).join(), /password is inside the \[cluster\]/)
    assert.doesNotMatch(problems(`${members}password = "hunter2"\n`).join(), /hunter2/)
    const misspelled = problems(`${members}pasword = "hunter2"\n`).join()
    assert.match(misspelled, /^Cannot use cluster \(k\.toml:1\): expected "host:port" for pasword$/)
    assert.match(problems(`${members}advertise_http = "db1:8080"\n`).join(), /advertise_http is inside the/)
    const { config } = resolve('node_id = "data"\n[cluster]\ndata = "10.0.0.1:9090"\n')
    assert.equal(config.cluster[0]?.name, 'data', 'a node may be called as a setting')
  })

  test('a name or a secret that TOML reads as another number counts as that, with a warning; a date is refused', () => {
    const cases = { 'password = 0x10': '16', 'password = 1_000': '1000', 'node_id = 1.10': '1.1' }
    for (const [line, text] of Object.entries(cases)) {
      const { config, warnings } = resolve(`${line}\n`)
      assert.equal(line.startsWith('node') ? config.nodeId : config.password, text)
      assert.match(
        warnings.join(),
        /^\w+ \(k\.toml:1\) is read as a number, .*\. Put it in quotes to keep it as written$/,
      )
    }
    assert.match(
      problems('data = 2026-12-23').join(),
      /^Cannot use data \(k\.toml:1\): put the value in quotes$/,
    )
    for (const line of ['password = 1234', 'redis_port = 7_000', 'segment_bytes = 64e6'])
      assert.deepEqual(resolve(line).warnings, [], line)
  })
})

describe("a secret's file", () => {
  const read = (password: Uint8Array, name = 'KVORUM_PASSWORD_FILE'): ResolvedConfig =>
    resolve('#', { password, env: { [name]: 'p' } })

  test('is the same secret with a byte order mark, in UTF-16, and with line ends of any system', () => {
    for (const text of ['pässword', 'pässword\n', 'pässword\r\n', 'pässword\n\n']) {
      const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le')
      for (const bytes of [
        Buffer.from(text),
        Buffer.from(`\uFEFF${text}`),
        utf16,
        Buffer.from(utf16).swap16(),
      ]) {
        assert.equal(read(bytes).config.password, 'pässword')
      }
    }
  })

  test('in Latin-1 is what it says, and what programs make of it that take it for UTF-8', () => {
    const bytes = Buffer.from('p\u00E4ssword\r\n', 'latin1')
    const { config } = read(bytes)
    assert.deepEqual([config.password, config.previousPassword], ['pässword', 'p\uFFFDssword'])
    // Existing nodes already share the latter.
    const { clusterSecret, previousClusterSecret } = read(bytes, 'KVORUM_CLUSTER_SECRET_FILE').config
    assert.deepEqual([clusterSecret, previousClusterSecret], ['p\uFFFDssword', 'pässword'])
  })

  test('is warned of in Latin-1 or as random bytes; unmarked UTF-16 is refused', () => {
    const env = { KVORUM_PASSWORD_FILE: 'p' }
    const { warnings } = read(Buffer.from('p\u00E4ssword', 'latin1'))
    assert.match(
      warnings.join(),
      /^p \(KVORUM_PASSWORD_FILE\): line 1 is not UTF-8: .*Latin-1 or Windows-1252.*is read as U\+FFFD/,
    )
    assert.match(problems('', { env, password: Buffer.from('secret', 'utf16le') }).join(), /UTF-16 without/)
    assert.match(problems('', { env, password: Buffer.from('\uFEFF\r\n') }).join(), /it is empty/)
    const two = problems('', { env, password: Buffer.from('hunter2\nhunter3') }).join()
    assert.match(two, /^Invalid value \(not shown\) for p \(KVORUM_PASSWORD_FILE\): expected one line/)
  })

  test('nodes that take the byte order mark for a part of the cluster secret are still understood', () => {
    const { config } = read(Buffer.from('\uFEFFs\n'), 'KVORUM_CLUSTER_SECRET_FILE')
    assert.deepEqual([config.clusterSecret, config.previousClusterSecret], ['s', '\uFEFFs'])
  })

  test('with blanks or quotes around the secret is warned of', () => {
    assert.match(
      read(Buffer.from('secret \r\n')).warnings.join(),
      /^p \(KVORUM_PASSWORD_FILE\) has surrounding spaces or quotes/,
    )
    assert.match(
      read(Buffer.from('"secret"\n')).warnings.join(),
      /^p \(KVORUM_PASSWORD_FILE\) has surrounding spaces/,
    )
    assert.deepEqual(read(Buffer.from('se cret\n')).warnings, [])
  })
})

test('values are taken in any case, in other usual words, and with blanks or quotes of a variable file', () => {
  const levels = ['WARN', 'Warning', ' warn\r', '"warn"', 'warning']
  for (const KVORUM_LOG_LEVEL of levels)
    assert.equal(resolve('', { env: { KVORUM_LOG_LEVEL } }).config.logLevel, 'warn')
  assert.equal(resolve('', { flags: { 'log-level': 'Error' } }).config.logLevel, 'error')
  assert.equal(resolve('tls_redis = false').config.tlsRedis, 'off')
  assert.equal(resolve('insecure = "Yes"').config.insecure, true)
  for (const line of ['data = "C:\\temp"', 'password = "hunter\u00A02"']) {
    assert.match(resolve(line).warnings.join(), /\(k\.toml:1\) has .* invisible characters/)
  }
})

test('an empty password is warned of, wherever it comes from; an unset one is not', () => {
  const empty = /The password is empty: anyone/
  assert.match(resolve('password = ""').warnings.join(), empty)
  assert.match(resolve('', { flags: { password: '' } }).warnings.join(), empty)
  assert.match(resolve('', { env: { KVORUM_PASSWORD: '' } }).warnings.join(), empty)
  assert.match(resolve('', { env: { KVORUM_CLUSTER_SECRET: '' } }).warnings.join(), /cluster secret is empty/)
  assert.deepEqual(resolve('# nothing').warnings, [])
  assert.match(resolve(' \n').warnings.join(), /k\.toml is empty$/)
  assert.deepEqual(resolve('password = "p"', { env: { KVORUM_PASSWORD: '' } }).warnings, [])
})

test('every value has its origin', () => {
  const { origins } = resolve('\nnode_id = "n1"\n[cluster]\nn1 = "127.0.0.1:1"\n', {
    env: { KVORUM_LOG_LEVEL: 'warn', KVORUM_PASSWORD_FILE: '/p' },
    flags: { addr: '127.0.0.1:1' },
    password: Buffer.from('p'),
  })
  const { nodeId, cluster, logLevel, password, addr, host, redisPort, data } = origins
  assert.deepEqual(
    { nodeId, cluster, logLevel, password, addr, host, redisPort, data },
    {
      nodeId: 'k.toml:2',
      cluster: 'k.toml:3',
      logLevel: 'KVORUM_LOG_LEVEL',
      password: '/p',
      addr: '--addr',
      host: '--addr',
      redisPort: '--addr',
      data: 'default',
    },
  )
})
