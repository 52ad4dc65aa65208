/** Tests of raising the cluster version: all members must support it, and a silent member holds it back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MINIMUM_LEVEL as MIN } from '../../protocol/cluster-versions.ts'
import { Configuration } from '../members/configuration.ts'
import { ClusterVersionUpgrader, olderBinaryError } from './cluster-version.ts'

function fixture() {
  const members = [1, 2, 3].map((peerId) => ({
    peerId,
    name: `n${peerId}`,
    incarnation: '0',
    peerAddress: '',
  }))
  const confState = { voters: [1, 2], votersOutgoing: [], learners: [3], learnersNext: [], autoLeave: false }
  const proposed: number[] = []
  const known = new Map<number, number>([
    [2, MIN + 2],
    [3, MIN + 2],
  ])
  const state = { leading: true, level: MIN, confPending: false }
  const levels = new ClusterVersionUpgrader({
    self: 1,
    levelMax: MIN + 2,
    configuration: new Configuration(confState, members),
    leaderState: {
      get leading() {
        return state.leading
      },
      get level() {
        return state.level
      },
      proposeLevel: (level) => {
        if (level > state.level) proposed.push(level)
      },
    },
    confPending: () => state.confPending,
    levelOf: (peer) => known.get(peer) ?? null,
  })
  return { levels, proposed, known, state }
}

test('the highest level that every member knows is proposed', () => {
  const { levels, proposed, known } = fixture()
  known.set(2, MIN + 1)
  levels.maybeUpgrade()
  known.set(2, MIN + 9)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [MIN + 1, MIN + 2])
})

test('a learner counts, and a member that is not connected holds the level back', () => {
  const { levels, proposed, known } = fixture()
  known.set(3, MIN)
  levels.maybeUpgrade()
  known.delete(3)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [])
  known.set(3, MIN + 2)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [MIN + 2])
})

test('nothing is proposed by a follower, while members change, or above the level that is on its way', () => {
  const { levels, proposed, state } = fixture()
  state.leading = false
  levels.maybeUpgrade()
  Object.assign(state, { leading: true, confPending: true })
  levels.maybeUpgrade()
  Object.assign(state, { confPending: false, level: MIN + 2 })
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [])
})

test('the minimum waits neither for a member that is not connected nor for a change of the members', () => {
  const { levels, proposed, known, state } = fixture()
  Object.assign(state, { level: 1, confPending: true })
  levels.maybeUpgrade()
  state.confPending = false
  known.delete(3)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [MIN, MIN])
})

test('it looks now and then, not in every tick', () => {
  const { levels, proposed } = fixture()
  levels.tick(1_000)
  levels.tick(1_050)
  assert.equal(proposed.length, 1)
  levels.tick(1_100)
  assert.equal(proposed.length, 2)
})

test('an older program is told both levels and the remedy', () => {
  const peer = { name: 'n2', engineLevel: 1 } as Parameters<typeof olderBinaryError>[0]
  assert.equal(olderBinaryError(peer, 1), null)
  assert.match(
    olderBinaryError(peer, 2) ?? '',
    /up to 1, but the cluster is at version 2; upgrade n2 to the Kvorum version of the other/,
  )
})
