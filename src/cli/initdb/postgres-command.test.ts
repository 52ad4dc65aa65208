/** Tests of the command lines that Compose files give to PostgreSQL's image. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readPostgresCommand } from './postgres-command.ts'

const read = (line: string) => readPostgresCommand(line.split(' '), { KVORUM_INITDB: '/init' })

test('every spelling of a setting is read, and only the port has an effect', () => {
  assert.deepEqual(read('postgres'), { flags: {}, ignored: [] })
  assert.deepEqual(read('postgres -c fsync=off -cWork_Mem=1MB --log-statement=all -N 9 -p 5433'), {
    flags: { 'postgres-port': '5433' },
    ignored: ['fsync', 'work_mem', 'log_statement', 'max_connections'],
  })
  for (const line of ['-c ssl=off', '--max_connections=9', "-c listen_addresses='*' -c TimeZone=UTC"])
    assert.notEqual(read(line), null)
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
    '-c default_text_search_config=secret',
    '-c primary_conninfo=secret',
  ])
    assert.throws(() => read(`postgres ${words}`), /: Cannot ignore PostgreSQL's setting (?!.*secret)/)
  for (const words of ['-l', '-l -c a=b', '-c', '-p', '-c ssl', 'password=secret', '--single'])
    assert.throws(() => read(`postgres ${words}`), /: Cannot use (?!.*secret).*expected -c NAME=VALUE/)
})
