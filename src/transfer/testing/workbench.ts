/** A test fixture that runs imports and exports in-process, with files in a directory of its own. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Connection } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { ClusterLink } from '../cluster-link.ts'
import { runExport } from '../export.ts'
import { runImport } from '../import.ts'
import type { ExportOptions, ImportOptions } from '../options.ts'
import { bulkBytes, fieldsIn, itemsOf } from '../restore-missing/collection-copiers.ts'
import type { ExportSummary, ImportSummary } from '../summary.ts'
import { textsOf } from '../tables/sql-requests.ts'
import type { TransferContext, TransferReporter } from '../task.ts'

/** A context that is silent and never interrupted, apart from the given overrides. */
export function testContext(listener: Partial<TransferReporter> = {}, stop?: AbortSignal): TransferContext {
  const never = new AbortController().signal
  const silent = { progress: () => {}, note: () => {}, error: () => {} }
  return { stop: stop ?? never, abort: never, listener: { ...silent, ...listener } }
}

/** Follows the Redis at `url`, and resolves after its snapshot. `stop` acts as Ctrl-C and returns the summary. */
export async function follow(
  url: string,
  target: TargetOptions,
  options: ImportOptions = {},
): Promise<{ stop(): Promise<ImportSummary> }> {
  const interruption = new AbortController()
  let note = (_text: string): void => {}
  const isFollowing = new Promise<void>((resolve) => {
    note = (text) => text.includes('following') && resolve()
  })
  const summary = runImport(
    url,
    { ...options, follow: true },
    target,
    testContext({ note }, interruption.signal),
  )
  await Promise.race([isFollowing, summary])
  return {
    stop: () => {
      interruption.abort()
      return summary
    },
  }
}

export class Workbench {
  readonly folder: string
  readonly target: TargetOptions

  constructor(folder: string, redisPort: number) {
    this.folder = folder
    this.target = { url: [`redis://127.0.0.1:${redisPort}`] }
  }

  path(name: string): string {
    return join(this.folder, name)
  }

  /** Returns the file's path. */
  write(name: string, content: string | Buffer): string {
    writeFileSync(this.path(name), content)
    return this.path(name)
  }

  read(name: string): string {
    return readFileSync(this.path(name), 'utf8')
  }

  import(source: string, options: ImportOptions = {}, context = testContext()): Promise<ImportSummary> {
    return runImport(source, options, this.target, context)
  }

  export(name: string, options: ExportOptions = {}, context = testContext()): Promise<ExportSummary> {
    return runExport(this.path(name), options, this.target, context)
  }

  /** Returns the rows of the first result. */
  async sql(text: string, ...params: string[]): Promise<readonly (readonly unknown[])[]> {
    const link = await ClusterLink.open(this.target, testContext())
    try {
      return await textsOf(link, text, ...params)
    } finally {
      link.close()
    }
  }
}

/** The failures in a summary, one string each. */
export function errorsOf({ errors, stopped }: ImportSummary): string[] {
  const messages = errors.map(
    ({ line, row, offset, message }) => `${line ?? row ?? offset ?? '-'}: ${message}`,
  )
  return stopped === null || errors.length > 0 ? messages : [stopped.reason]
}

/** The full state of the keys in `databases`, by `database:key`, read without any export code. */
export async function keysIn(connection: Connection, databases = [0, 3]): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {}
  for (const database of databases) {
    await connection.command('SELECT', database)
    for (const reply of itemsOf(await connection.command('KEYS', '*'))) {
      const key = reply.kind === 'bulk' ? reply.bytes : Buffer.alloc(0)
      const expiresAt = plain(await connection.command('PEXPIRETIME', key))
      found[`${database}:${key.toString('latin1')}`] = { expiresAt, value: await contentOf(connection, key) }
    }
  }
  await connection.command('SELECT', 0)
  return found
}

async function contentOf(connection: Connection, key: Buffer): Promise<unknown> {
  const ask = async (name: string, ...args: (string | Buffer)[]): Promise<unknown[]> =>
    plain(await connection.send([name, key, ...args])) as unknown[]
  switch (plain(await connection.command('TYPE', key))) {
    case 'hash': {
      const pairs = ((await ask('HGETALL')) as string[][]).sort()
      const names = pairs.map(([name = '']) => Buffer.from(name, 'latin1'))
      const times = await ask('HPEXPIRETIME', 'FIELDS', `${names.length}`, ...names)
      return pairs.map((pair, at) => [...pair, Array.isArray(times) ? times[at] : -1])
    }
    case 'set':
      return { set: (await ask('SMEMBERS')).sort() }
    case 'list':
      return ask('LRANGE', '0', '-1')
    case 'zset':
      return ask('ZRANGE', '0', '-1', 'WITHSCORES')
    case 'stream': {
      const info = plain(await connection.command('XINFO', 'STREAM', key)) as string[][]
      return [
        info.filter(([name = '']) => /^(last-gen|max-del|entries)/.test(name)),
        await ask('XRANGE', '-', '+'),
        await groupsOf(connection, key),
      ]
    }
    default:
      // Only Redis caches the count in the header of a HyperLogLog.
      return `${await ask('GET')}`.replace(/^(HYLL.{4}).{8}/s, '$1')
  }
}

/** The consumer groups of a stream, without times, and without the unnamed consumer that stands in for XNACK. */
export async function groupsOf(connection: Connection, key: Buffer): Promise<unknown[]> {
  const groups: unknown[] = []
  for (const group of itemsOf(await connection.command('XINFO', 'GROUPS', key)).map(fieldsIn)) {
    const name = bulkBytes(group.get('name'))
    const consumers = itemsOf(await connection.command('XINFO', 'CONSUMERS', key, name))
    const pending = plain(await connection.command('XPENDING', key, name, '-', '+', 1e9)) as unknown[][]
    groups.push([
      ['name', 'last-delivered-id', 'entries-read'].map((field) => plain(group.get(field) as Reply)),
      consumers.map((one) => plain(fieldsIn(one).get('name') as Reply)).filter((one) => one !== ''),
      pending.map(([id, consumer, , deliveries]) => `${id} ${consumer} ${deliveries}`),
    ])
  }
  return groups
}

function plain(reply: Reply): unknown {
  if (reply.kind === 'bulk') return reply.bytes.toString('latin1')
  if (reply.kind === 'map') return reply.pairs.map((pair) => pair.map(plain))
  if ('items' in reply) return reply.items.map(plain)
  return 'value' in reply ? reply.value : 'text' in reply ? reply.text : null
}
