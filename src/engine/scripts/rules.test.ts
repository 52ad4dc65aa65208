/** Tests of ACL checks in scripts. A read carries the account's rules, and a write its authorization stamp. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { withCostLimit } from '../../testing/cost/script-meter.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { type Account, newAccount } from '../accounts/account.ts'
import { AclRules } from '../accounts/acl/rules.ts'
import { accountChange } from '../accounts/commands.ts'
import { internalCommands } from '../commands/command-table.ts'
import { COST_METER_LEVEL } from '../history/versions.ts'

const ACL = '~own:* resetchannels &own -@all +eval +eval_ro +get +set +publish +ping'
const ANN: Account = { ...newAccount('ann', null), acl: ACL }

/** Calls, and the error that redis.pcall() returns for each; null for none. */
const CALLS: readonly (readonly [call: string, error: string | null])[] = [
  ["'get', 'own:1'", null],
  ["'get', 'other'", 'No permissions to access a key'],
  ["'ping'", null],
  ["'select', '1'", "No permissions to run the 'select' command"],
  ["'time'", "No permissions to run the 'time' command"],
  ["'mget', 'own:1'", "No permissions to run the 'mget' command"],
]
const WRITES: typeof CALLS = [
  ["'set', 'own:1', 'x'", null],
  ["'set', 'other', 'x'", 'No permissions to access a key'],
  ["'publish', 'own', 'x'", null],
  ["'publish', 'other', 'x'", 'No permissions to access a channel'],
]

function script(call: string): string {
  return `local r = redis.pcall(${call}) return type(r) == 'table' and r.err or 'fine'`
}

function expected(error: string | null): string {
  const text = error === null ? 'fine' : `ERR ACL failure in script: ${error}`
  return `$${text.length}\r\n${text}\r\n`
}

test('in a read', () => {
  const client = new EngineClient()
  const { engine } = client
  for (const [call, error] of CALLS) {
    const command = must(client.command('EVAL_RO', script(call), 0), 'EVAL_RO')
    const outcome = engine.executeRead(command, engine.stampMs, false, AclRules.of(ACL))
    assert.ok(outcome.kind === 'reply', outcome.kind)
    assert.equal(toByteString(outcome.reply), expected(error), call)
    assert.equal(toByteString(client.read(command)), expected(null), `root: ${call}`)
  }
})

test('in a write', () => {
  const client = new EngineClient()
  client.write({ code: internalCommands.changeAccount.code, database: 0, args: accountChange(0, ANN) })
  const authStamp = encodeAuthStamp({
    account: 'ann',
    revision: client.engine.revision,
    note: Buffer.alloc(0),
  })
  for (const [call, error] of [...CALLS, ...WRITES]) {
    const { spec, args } = must(client.command('EVAL', script(call), 0), 'EVAL')
    const reply = client.write({ code: spec.code, database: 0, args, authStamp })
    assert.equal(toByteString(reply), expected(error), call)
  }
})

function readAs(client: EngineClient, acl: string, source: string): string {
  const command = must(client.command('EVAL_RO', source, 0), 'EVAL_RO')
  const outcome = client.engine.executeRead(command, client.engine.stampMs, false, AclRules.of(acl))
  assert.ok(outcome.kind === 'reply', outcome.kind)
  return toByteString(outcome.reply)
}

test('redis.acl_check_cmd() answers as the call would be authorized', () => {
  const client = new EngineClient()
  for (const [call, error] of [...CALLS, ...WRITES, ["'config', 'get', 'x'", 'not granted']]) {
    const source = `return redis.acl_check_cmd(${call})`
    assert.equal(readAs(client, ACL, source), error === null ? ':1\r\n' : '$-1\r\n', source)
    assert.equal(client.run('EVAL', source, 0), ':1\r\n', `root: ${source}`)
  }
  assert.match(readAs(client, ACL, "redis.acl_check_cmd('nosuch')"), /^-ERR Invalid command passed/)
  assert.match(readAs(client, ACL, "redis.acl_check_cmd('get')"), /^-ERR Wrong number of args/)
  const older = new EngineClient(undefined, undefined, COST_METER_LEVEL - 1)
  assert.equal(readAs(older, ACL, "return redis.acl_check_cmd('get', 'other')"), ':1\r\n')
})

test('R20: matching keys against the rules is charged', () => {
  const acl = `~*${'a'.repeat(500)}b +@all`
  const source = "for i = 1, 100 do redis.pcall('get', ('a'):rep(1000)) end"
  const reply = withCostLimit(20_000_000, () => readAs(new EngineClient(), acl, source))
  assert.match(reply, /^-ERR .*CPU time/)
})
