/** Tests of ACL rules for which redis-server is no oracle: key ranges and size limits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toByteString } from '../../../lib/bytes.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { commandTable } from '../../commands/command-table.ts'
import type { AclCommandKind } from './command-rules.ts'
import { AclRules } from './rules.ts'

const get = commandTable.get('get') as NonNullable<ReturnType<typeof commandTable.get>>

function covers(text: string, prefix: string): boolean {
  return AclRules.of(text).covers(get, Buffer.from(prefix))
}

test('a range is covered by one pattern, in a selector that allows the command', () => {
  assert.equal(covers('~user:* resetchannels -@all +get', 'user:1'), true)
  assert.equal(covers('~user:1 resetchannels -@all +get', 'user:1'), false)
  assert.equal(covers('~user:* resetchannels -@all +get|user:1', 'user:1'), false)
  assert.equal(covers('~user:\\* resetchannels -@all +get', 'user:*'), false)
  assert.equal(covers('~user:[*] resetchannels -@all +get', 'user:*'), false)
  assert.equal(covers('%W~* resetchannels -@all +get', ''), false)
  assert.equal(covers('%R~* resetchannels -@all +get', ''), true)
  assert.equal(covers('~a* resetchannels -@all +get', ''), false)
  assert.equal(covers('~a* resetchannels -@all\n~* resetchannels -@all +set', 'a'), false)
  assert.equal(covers('~* resetchannels -@all\n~a* resetchannels -@all +get', 'ab'), true)
})

test('whatever pattern covers a range opens every key in it', () => {
  const random = new SeededRandom(15)
  const text = (letters: string, most: number): string =>
    Array.from({ length: random.below(most) }, () => letters[random.below(letters.length)]).join('')
  let covered = 0
  for (let i = 0; i < 10_000; i++) {
    const [pattern, prefix] = [text('ab*?\\[]^-', 7), text('ab*\\', 4)]
    const rules = AclRules.of(`~${pattern} resetchannels -@all +get`)
    if (!rules.covers(get, Buffer.from(prefix))) continue
    covered++
    const key = `${prefix}${text('ab*\\[]', 5)}`
    if (key !== '')
      assert.equal(rules.refusal(get, [Buffer.from(key)]), null, `${pattern}: ${prefix}, ${key}`)
  }
  assert.ok(covered > 100, `${covered} were covered`)
})

test('names may have any letters, and no rule hides behind a space', () => {
  const findAll = (): AclCommandKind => 'command'
  const name = toByteString(Buffer.from('à:Р'))
  let rules = AclRules.of('')
  for (const word of [`~${name}`, `&${name}`, '+get']) {
    const changed = rules.changed(word, findAll)
    if (typeof changed === 'string') assert.fail(`${word}: ${changed}`)
    rules = changed
  }
  // Parse the rules again, as when they are read from the account's row.
  const again = AclRules.of(rules.text)
  assert.equal(again.refusal(get, [Buffer.from('à:Р')]), null)
  assert.notEqual(again.refusal(get, [Buffer.from('other')]), null)
  assert.equal(typeof rules.changed('+select|0 +@all', findAll), 'string')
})

test('rules of many patterns are read as they were given', () => {
  const words = Array.from({ length: 2_000 }, (_none, i) => `~${i.toString(36)}`)
  const text = `${words.join(' ')} resetchannels &c -@all +get +set|a`
  assert.equal(AclRules.of(text).text, text)
})

test('the rules of one user are bounded (R20)', () => {
  let rules: AclRules | string = AclRules.of('')
  for (let i = 0; typeof rules !== 'string'; i++) {
    assert.ok(rules.text.length <= limits.aclBytes)
    rules = rules.changed(`~${String(i).padStart(1_000, 'x')}`, () => null)
  }
  assert.match(rules, /may not exceed \d+ bytes/)
})
