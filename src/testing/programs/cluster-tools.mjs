/** redis-cli and redis-benchmark in their cluster modes. REDIS_URL names one node. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { host, port } from './server.mjs'

function run(tool, words, input = '') {
  const { status, stdout, stderr } = spawnSync(tool, words.split(' '), { input, encoding: 'utf8' })
  assert.equal(status, 0, stdout + stderr)
  assert.doesNotMatch(stdout + stderr, /error|warning/i)
  return stdout
}

test('redis-cli -c follows redirections to every shard', () => {
  const lines = 'SET {a}cli 1\nSET {b}cli 2\nSET {c}cli 3\nGET {a}cli\nGET {b}cli\nGET {c}cli\n'
  const output = run('redis-cli', `-c -h ${host} -p ${port}`, lines)
  assert.equal(output.replace(/^-> Redirected.*\n/gm, ''), 'OK\nOK\nOK\n1\n2\n3\n')
})

test('redis-cli --cluster check finds three masters with two replicas each', () => {
  const output = run('redis-cli', `--cluster check ${host}:${port}`)
  assert.equal(output.match(/ slots \| 2 (slaves|replicas)/g)?.length, 3, output)
  assert.match(output, /All nodes agree about slots configuration.*All 16384 slots covered/s)
})

test('redis-benchmark --cluster runs on all masters', () => {
  const output = run('redis-benchmark', `--cluster -h ${host} -p ${port} -n 600 -c 6 -q -t set,get,incr,mset`)
  assert.match(output, /Cluster has 3 master nodes/)
  assert.equal(output.match(/requests per second/g)?.length, 4, output)
})
