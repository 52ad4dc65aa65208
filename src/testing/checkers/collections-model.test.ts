/** Tests of the model of hashes and sets: which histories it accepts and which it rejects. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CollectionsReply, collectionsModel } from './collections-model.ts'
import { ILLEGAL } from './linearizability-models.ts'

/** Commands with their replies; undefined = unknown. */
type Steps = readonly (readonly [words: string, reply: CollectionsReply | undefined])[]

function isPossible(steps: Steps): boolean {
  let state = collectionsModel.initial
  for (const [words, reply] of steps) {
    const input = { kind: 'collections', commands: [words.split(' ')] } as const
    const next = collectionsModel.step(
      state,
      input,
      reply === undefined ? null : { kind: 'replies', replies: [reply] },
    )
    if (next === ILLEGAL) return false
    state = next
  }
  return true
}

const THREE: Steps = [['sadd s a b c', 3]]
const EXPIRES: Steps = [
  ['hset h f 1 g 2', 2],
  ['hpexpire h 9 FIELDS 1 f', [1]],
]

const cases: readonly (readonly [what: string, steps: Steps, isPossible: boolean])[] = [
  ['contents in any order', [...THREE, ['smembers s', ['c', 'a', 'b']]], true],
  ['a member that nobody added', [...THREE, ['smembers s', ['a', 'b', 'c', 'd']]], false],
  ['a count that is off by one', [...THREE, ['scard s', 2]], false],
  [
    'a member taken whose name nobody was told',
    [...THREE, ['spop s', undefined], ['smembers s', ['a', 'c']]],
    true,
  ],
  ['two members gone for one taken', [...THREE, ['spop s', undefined], ['smembers s', ['c']]], false],
  ['one taken twice', [...THREE, ['spop s', 'a'], ['spop s', 'a']], false],
  ['a key under its new name', [...THREE, ['rename s t', 'OK'], ['scard t', 3], ['scard s', 0]], true],
  ['a key under both names', [...THREE, ['rename s t', 'OK'], ['scard s', 3]], false],
  [
    'a field that has expired',
    [...EXPIRES, ['hget h f', null], ['hlen h', 2], ['hgetall h', ['g', '2']]],
    true,
  ],
  ['a field that comes back', [...EXPIRES, ['hget h f', null], ['hget h f', '1']], false],
  ['one that expires without a time', [...EXPIRES, ['hget h g', null]], false],
  ['one that is not deleted any more and still counts', [...EXPIRES, ['hdel h f', 0], ['hlen h', 2]], true],
  ['one that is deleted and still counts', [...EXPIRES, ['hdel h f', 1], ['hlen h', 2]], false],
  ['one that was set again and expires', [...EXPIRES, ['hset h f 3', 0], ['hget h f', null]], false],
]

for (const [what, steps, expected] of cases) {
  test(`${what}: ${expected ? 'possible' : 'never'}`, () => assert.equal(isPossible(steps), expected))
}
