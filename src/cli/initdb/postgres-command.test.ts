/** Tests of the command lines that Compose files give to PostgreSQL's image. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readPostgresCommand } from './postgres-command.ts'
import { sessionDefaults } from './session-defaults.ts'

const read = (line: string) => readPostgresCommand(line.split(' '), { KVORUM_INITDB: '/init' })

test('every spelling of a setting is read', () => {
  assert.deepEqual(read('postgres'), { flags: {}, settings: {} })
  assert.deepEqual(read('postgres -c fsync=off -cWork_Mem=1MB --log-statement=all -N 9 -p 5433'), {
    flags: { 'postgres-port': '5433' },
    settings: { fsync: 'off', work_mem: '1MB', log_statement: 'all', max_connections: '9' },
  })
  for (const line of ['-c ssl=off', '--max_connections=9', "-c listen_addresses='*' -c TimeZone=UTC"])
    assert.notEqual(read(line), null)
})

test('the settings that a session honors become its defaults, and an invalid one stops the start', () => {
  const defaults = { statement_timeout: '5s', lock_timeout: '100', intervalstyle: 'iso_8601', 'app.key': 'k' }
  const ignored = { work_mem: '1MB', fsync: 'off', shared_preload_libraries: 'pg_cron', 'cron.host': 'h' }
  assert.deepEqual(sessionDefaults({ ...ignored, ...defaults }), { defaults, ignored: Object.keys(ignored) })
  assert.throws(() => sessionDefaults({ statement_timeout: 'soon' }), /Invalid value .* statement_timeout/)
})

test("Kvorum's own commands are left alone", () => {
  for (const line of ['start', '--json start', '--cacert=a_b=c get x', '-n 2 get postgres', '--help'])
    assert.equal(read(line), null)
})

test('a setting that protects or changes data is refused, without showing its value', () => {
  const guarded = ['-c SSL=secret', '--hba-file=secret', '-c config_file=secret', '-h secret', '-D secret']
  for (const words of [
    ...guarded,
    '-c ssl=off -c ssl=on',
    '-c timezone=secret',
    '-c transaction_timeout=5s',
    '-c default_text_search_config=secret',
    '-c primary_conninfo=secret',
  ])
    assert.throws(() => read(`postgres ${words}`), /: Cannot ignore PostgreSQL's setting (?!.*secret)/)
  for (const words of ['-l', '-l -c a=b', '-c', '-p', '-c ssl', 'password=secret', '--single'])
    assert.throws(() => read(`postgres ${words}`), /: Cannot use (?!.*secret).*expected -c NAME=VALUE/)
})
