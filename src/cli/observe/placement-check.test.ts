/** Tests of what `kvorum doctor` says that a placement survives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { placementCheck } from './placement-check.ts'

/** A node's failure domain is the first letter of its name. The first group is the meta group. */
function findings(groups: readonly string[], down = '', isBalanced = true) {
  const [meta = [], ...voters] = groups.map((group) => group.split(' '))
  const nodes = [...new Set([meta, ...voters].flat())].map((name) => {
    return {
      name,
      domain: name[0],
      isMetaVoter: meta.includes(name),
      isReachable: name !== down,
      isEligible: true,
    }
  })
  const shards = voters.map((names, at) => ({
    id: at + 1,
    move: null,
    replicas: names.map((node) => ({ node, isVoter: true })),
  }))
  const placement = { nodes, shards, isBalanced, settings: { isPaused: true } }
  return placementCheck({ nodes: [{ status: { placement } }] } as never).map(
    ({ result, message }) => `${result}: ${message}`,
  )
}

test('a spread placement survives a node and a domain', () => {
  assert.deepEqual(findings(['a1 a2 b1 b2 c1', 'a1 b1 c1', 'a2 b2 c2']), [
    'pass: every group survives the loss of any 1 node',
    'pass: every group survives the loss of any one failure domain: a, b, c',
  ])
})

test('two replicas in one domain are named, as are paused moves', () => {
  assert.deepEqual(findings(['a1 b1 c1', 'a1 b1 c1', 'a1 a2 c1'], '', false).slice(1), [
    'warn: the loss of failure domain a would stop shard2',
    'warn: the shards are not balanced (paused)',
  ])
})

test('a node that is down has used up the margin of its groups', () => {
  assert.deepEqual(findings(['a1 b1 c1', 'a1 b1 c1', 'a2 b2 c2'], 'c2'), [
    'warn: the loss of one running node can stop shard2',
    'warn: the loss of failure domain a would stop shard2',
    'warn: the loss of failure domain b would stop shard2',
  ])
})

test('the shards without a quorum are named', () => {
  assert.deepEqual(findings(['a1 b1 c1', 'a1 c1', 'a1 b1', 'b1 c1'], 'c1', false), [
    'warn: the shards are not balanced (paused); c1 is down; no quorum in shard1, shard3',
  ])
})

test('a replacement does not count as the voter whose name it has', () => {
  const nodes = ['a', 'b', 'c', 'c'].map((name, at) => ({
    name,
    domain: name,
    isMetaVoter: at < 3,
    isReachable: at !== 2,
  }))
  const shards = [{ id: 1, replicas: nodes.map(({ name }, at) => ({ node: name, isVoter: at < 3 })) }]
  const placement = { nodes, shards, isBalanced: true, settings: {} }
  const [first] = placementCheck({ nodes: [{ status: { placement } }] } as never)
  assert.equal(first?.message, 'the loss of one running node can stop meta, shard1')
})
