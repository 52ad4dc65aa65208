/** Tests of --memory: its sources, the precedence of explicit sizes, and rejection of too small a value. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../protocol/limits.ts'
import { ConfigError, type ResolvedConfig, resolveConfig } from './config.ts'

const MiB = 1024 * 1024

interface Given {
  readonly flags?: Record<string, string>
  readonly env?: Record<string, string>
  /** The contents of k.toml. */
  readonly file?: string
  /** The limit of the container and that of the heap, in MiB. */
  readonly mib?: readonly [number, number]
}

function resolve({ flags = {}, env = {}, file = '#', mib = [65_536, 4_096] }: Given): ResolvedConfig {
  const machine = { limitBytes: mib[0] * MiB, heapBytes: mib[1] * MiB }
  return resolveConfig({ flags: { config: 'k.toml', ...flags }, env, readFile: () => file, machine })
}

function problem(given: Given): string {
  try {
    resolve(given)
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    return error.problems.join('\n')
  }
  return assert.fail('the configuration was accepted')
}

test('one number fits the sizes of all parts, wherever it is given', () => {
  const sources = {
    '--memory': { flags: { memory: '768mb' } },
    KVORUM_MEMORY: { env: { KVORUM_MEMORY: '768mb' } },
    'k.toml:1': { file: 'memory = "768mb"' },
  }
  for (const [source, given] of Object.entries(sources)) {
    const { config, origins, warnings } = resolve(given)
    const { memtableBytes, blockCacheBytes, watchHistoryBytes, entryCacheBytes } = config
    const sizes = [memtableBytes, blockCacheBytes, watchHistoryBytes, entryCacheBytes]
    assert.deepEqual(
      sizes.map((bytes) => bytes / MiB),
      [21, 75, 21, 13],
      source,
    )
    assert.deepEqual([config.snapshotMemoryBytes / MiB, config.clientBytes / MiB], [65, 84])
    assert.deepEqual(
      [origins.memory, origins.memtableBytes, origins.segmentBytes],
      [source, source, 'default'],
    )
    assert.deepEqual(warnings, [])
  }
})

test('sizes that are set themselves win, from whatever source, and the others make room for them', () => {
  const alone = resolve({ flags: { memory: '768mb' } }).config
  const { config, origins } = resolve({
    flags: { memory: '768mb' },
    env: { KVORUM_ENTRY_CACHE_BYTES: '1mb' },
    file: 'block_cache_bytes = "200mb"',
  })
  assert.deepEqual([config.blockCacheBytes, config.entryCacheBytes], [200 * MiB, MiB])
  assert.deepEqual(
    [origins.blockCacheBytes, origins.entryCacheBytes, origins.memtableBytes],
    ['k.toml:1', 'KVORUM_ENTRY_CACHE_BYTES', '--memory'],
  )
  assert.ok(config.memtableBytes < alone.memtableBytes)
  assert.ok(config.clientBytes < alone.clientBytes)
})

test('without it, and with 0, each part has its default', () => {
  for (const memory of ['', '0']) {
    const flags = { 'memtable-bytes': '1mb', ...(memory !== '' && { memory }) }
    const { config, origins } = resolve({ flags })
    assert.deepEqual([config.memtableBytes, config.blockCacheBytes], [MiB, limits.blockCacheBytes])
    assert.deepEqual(
      [config.snapshotMemoryBytes, config.clientBytes],
      [limits.snapshotMemoryBytes, limits.clientBytes],
    )
    assert.equal(origins.blockCacheBytes, 'default')
  }
})

test('too little is refused with what would be enough', () => {
  assert.equal(
    problem({ flags: { memory: '100mb' } }),
    "Invalid value '100mb' for --memory: expected at least 471mb",
  )
  assert.equal(
    problem({ env: { KVORUM_MEMORY: '300mb' }, file: 'memtable_bytes = "64mb"' }),
    "Invalid value '300mb' for KVORUM_MEMORY: expected at least 735mb, because it must also cover memtable_bytes (k.toml:1)",
  )
  assert.match(problem({ flags: { memory: 'much' } }), /'much' for --memory: expected a size from 0 to 1tb/)
  resolve({ flags: { memory: '471mb' } })
})

test('the default budget is three quarters of a small container, and keeps the default sizes if they fit', () => {
  const small = resolve({ mib: [1_024, 560] })
  assert.deepEqual(small.config, resolve({ flags: { memory: '768mb' } }).config)
  assert.match(small.origins.blockCacheBytes, /container/)
  const { config } = resolve({})
  assert.equal(config.memory, 0)
  assert.deepEqual(resolve({ mib: [4_096, 2_096] }).config, { ...config, memory: 3_072 * MiB })
  assert.deepEqual(resolve({ mib: [1_024, 560], flags: { memory: '0' } }).config, config)
  assert.match(resolve({ mib: [1_024, 560], flags: { memory: '2gb' } }).warnings.join(), /--memory exceeds/)
})

test('a heap or a container that cannot replay the largest writes stops the start', () => {
  for (const flags of [{}, { memory: '512mb' }, { memory: '0' }])
    assert.match(
      problem({ mib: [512, 280], flags }),
      /^The JavaScript heap is limited to 280 MiB.*1 GiB of memory[^\n]*$/,
    )
  assert.match(problem({ mib: [512, 608] }), /has 512 MiB of memory.*at least 471mb/)
})
