/** Tests of the cache flags in situations that a test of real nodes cannot easily produce. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteDone } from '../api/execute.ts'
import type { OwnCommand } from '../api/group.ts'
import type { Logger } from '../lib/logger.ts'
import { errorCodeReply, OK_REPLY } from '../protocol/reply.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { CacheFlags, type CacheFlagsParts } from './cache-flags.ts'
import { resolveConfig } from './config.ts'
import { RealDisk } from './seams/real-disk.ts'

/** A node's group, with its log. Each call of start() is a start of the node with the same data directory. */
class FakeCluster {
  readonly values = new Map<string, string>()
  readonly state = { setting: (name: string) => this.values.get(name) ?? null }
  readonly #folder = testDirectory()
  clusterId = 'first'
  refusals = 0
  onWarning = (_reason: unknown): void => {}

  ownReadOptions(): void {}

  readBarrier(_options: unknown, done: (error: null) => void): void {
    done(null)
  }

  submit({ args }: OwnCommand, done: ExecuteDone): void {
    if (this.refusals-- > 0) return done({ reply: errorCodeReply('NO_LEADER'), error: 'NO_LEADER' })
    for (let i = 0; i < args.length; i += 2) this.values.set(String(args[i]), String(args[i + 1]))
    done({ reply: OK_REPLY, error: null })
  }

  start(flags: Record<string, string>): Promise<void> {
    const node = { group: this, whenStarted: queueMicrotask, status: () => this }
    const clock = { setTimer: (_ms: number, done: () => void) => setImmediate(done) }
    const warn: Logger['warn'] = (_message, fields) => this.onWarning(fields?.reason)
    const logger = { info: () => {}, warn, error: assert.fail }
    const parts = { node, clock, logger, disk: new RealDisk(), folder: this.#folder }
    const { config } = resolveConfig({ flags, env: {}, readFile: () => '' })
    return new CacheFlags(parts as unknown as CacheFlagsParts).apply(config)
  }
}

test('a change that keeps being refused is reported, and the defaults need no command', async () => {
  const cluster = new FakeCluster()
  cluster.refusals = Number.POSITIVE_INFINITY
  await cluster.start({ maxmemory: '0', 'maxmemory-policy': 'noeviction' })
  const warnings: unknown[] = []
  cluster.onWarning = (reason) => {
    warnings.push(reason, cluster.values.size)
    cluster.refusals = 0
  }
  await cluster.start({ maxmemory: '1k' })
  assert.deepEqual(warnings, [errorCodeReply('NO_LEADER').toString('utf8', 1).trimEnd(), 0])
  assert.deepEqual([...cluster.values], [['maxmemory', '1000']])
})

test('a refused change is repeated, and a restored cluster gets the same flags again', async () => {
  const cluster = new FakeCluster()
  cluster.refusals = 2
  await cluster.start({ maxmemory: '1k' })
  assert.equal(cluster.values.get('maxmemory'), '1000')
  cluster.values.set('maxmemory', '5')
  await cluster.start({ maxmemory: '1000' })
  assert.equal(cluster.values.get('maxmemory'), '5')
  cluster.clusterId = 'restored'
  await cluster.start({ maxmemory: '1k' })
  assert.equal(cluster.values.get('maxmemory'), '1000')
})
