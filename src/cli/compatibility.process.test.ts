/**
 * Tests of docs/reference/redis.md: it covers every Redis command and names only existing ones, and the docs and the
 * binary agree on the version and the limits.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { refusedCommands } from '../frontends/registry/redis-commands.ts'
import { keysWithFlags } from '../protocol/command-keys.ts'
import { limits } from '../protocol/limits.ts'
import { REDIS_VERSION } from '../protocol/redis-version.ts'
import { projectRoot } from '../testing/project-root.ts'
import { findRedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import { publicSpecs } from './compatibility.ts'

const served = new Set(publicSpecs().map(({ name }) => name))
const refused = new Set(refusedCommands.flatMap(({ names }) => names.split(' ')))

/** Commands that the reported Redis version has and Debian's 7.0 lacks. */
const SINCE_7_0 =
  'client|no-touch client|setinfo waitaof hexpire hexpireat hexpiretime hpersist hpexpire hpexpireat hpexpiretime ' +
  'hpttl httl'

/** Subcommands that do not apply, because their container command is implemented differently. */
const ELSEWHERE = new Set(['pubsub|help', 'object|help'])

test('every command of redis-server is either served or refused with a reason', async (t) => {
  const path = findRedisServer()
  if (path === null && process.env.CI === undefined) return t.skip('redis-server is not installed')
  const redis = await startRedisServer(path ?? '')
  try {
    const list = execFileSync('redis-cli', ['-p', String(redis.port), 'command', 'list'], { timeout: 60_000 })
    const names = [...list.toString().trim().split('\n'), ...SINCE_7_0.split(' ')]
    const missing = names.filter((name) => {
      const [container = ''] = name.split('|')
      const isThere = served.has(name) || refused.has(name) || refused.has(container) || ELSEWHERE.has(name)
      const isContainer = [...names, ...served].some((other) => other.startsWith(`${name}|`))
      return !isThere && !isContainer
    })
    assert.deepEqual(missing, [])
  } finally {
    await redis.stop()
  }
  return undefined
})

test('COMMAND GETKEYSANDFLAGS names the keys and their uses as redis-server does', async (t) => {
  const path = findRedisServer('7.4')
  const missing = skipWithout(path)
  if (missing !== false) return t.skip(missing)
  const redis = await startRedisServer(path)
  try {
    const different: string[] = []
    for (const spec of publicSpecs()) {
      if (spec.keys[0] === 0 || ['delete', 'xrestoregroups'].includes(spec.name) || spec.since >= '8.0.0')
        continue
      const words = spec.name.split('|')
      // Redis runs PFMERGE without a source, but cannot name its keys.
      const length = spec.name === 'pfmerge' ? 2 : Math.abs(spec.arity) - words.length
      const args = Array.from({ length }, (_, i) => (i === spec.keyCount ? '1' : `k${i}`))
      const reply = await redis.client.text('COMMAND', 'GETKEYSANDFLAGS', ...words, ...args)
      const theirs = reply.split('\r\n').filter((line) => line !== '' && !/^[*$~-]/.test(line))
      const ours = keysWithFlags(
        spec,
        args.map((arg) => Buffer.from(arg)),
      )
      const lines = ours.flatMap(({ key, flags }) => [key.toString(), ...flags.map((flag) => `+${flag}`)])
      if (lines.join() !== theirs.join()) different.push(`${spec.name}: ${lines} instead of ${theirs}`)
    }
    assert.deepEqual(different, [])
  } finally {
    await redis.stop()
  }
  return undefined
})

test('nothing is served and refused at once', () => {
  assert.deepEqual(
    [...refused].filter((name) => served.has(name)),
    [],
  )
})

const page = (name: string): string => readFileSync(join(projectRoot(), 'docs', name), 'utf8')

test('the pages speak of the version that INFO, HELLO and scripts name', () => {
  const [version = ''] = /^\d+\.\d+/.exec(REDIS_VERSION) ?? []
  assert.ok(page('reference/redis.md').includes(`answers as Redis ${version} does`))
  for (const name of ['reference/redis.md', 'guides/pubsub.md', 'guides/scripts.md']) {
    const named = [...page(name).matchAll(/Redis (\d+\.\d+)/g)].map((match) => match[1])
    assert.deepEqual(new Set([version, ...named]), new Set([version]), name)
  }
})

test('docs/guides/scripts.md leads to the limits of the program', () => {
  assert.match(page('guides/scripts.md'), /reference\/limits\.md#lua-scripts-and-functions/)
  const mebibytes = (bytes: number): string => `${bytes / 2 ** 20} MiB`
  const text = page('reference/limits.md')
  for (const name of ['scriptBytes', 'libraryBytes', 'libraryTotalBytes'] as const)
    assert.ok(text.includes(`| ${limits[name] / 1024} KiB | \`${name}\` |`), name)
  for (const name of [
    'scriptCacheBytes',
    'commandMemoryBytes',
    'libraryMemoryBytes',
    'scriptReplyBytes',
  ] as const)
    assert.ok(text.includes(`| ${mebibytes(limits[name])} | \`${name}\` |`), name)
  for (const name of ['scripts', 'commandCost', 'libraries', 'functions'] as const)
    assert.ok(text.includes(`| ${limits[name].toLocaleString('en-US')} | \`${name}\` |`), name)
})
