/**
 * The first start in place of Redis: the import of its files. A private node in a child process does it, so no client
 * sees a part of the data, and no memory limit evicts a key that a later command of the append-only file changes.
 *
 * Until the import is complete, the data directory has the marker of postgres-volume.ts, so the next start discards it
 * and begins again. After that, Redis' files are never read again.
 */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type ExecuteResult, ROOT } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import { must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Logger } from '../../lib/logger.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import type { NodeConfig } from '../../server/config.ts'
import type { NodeInitializer } from '../../server/main.ts'
import type { ImagePorts } from '../../server/postgres-image.ts'
import {
  allowDiscarding,
  beginInitialization,
  endInitialization,
  isUninitialized,
} from '../../server/postgres-volume.ts'
import { ClusterLink } from '../../transfer/cluster-link.ts'
import { ScratchNode } from '../../transfer/dry-run/scratch-node.ts'
import { ImportInput } from '../../transfer/files/input.ts'
import { KeyCommands } from '../../transfer/keys/key-commands.ts'
import { checkKeysFit } from './check-limit.ts'
import { dropRoot } from './drop-root.ts'
import { importRedisFiles, type OpenRedisData } from './import-files.ts'
import { findRedisData, type RedisFileNames, redisFilesIn } from './redis-files.ts'

/** A file in the data directory that describes Redis' files as they were at the import. */
const IMPORTED = 'IMPORTED'
const POLL_MS = 50
/** After this time, the ports open anyway, so that the operator can ask the node what is wrong. */
const REPLAY_MS = 60_000

export class RedisInitializer implements NodeInitializer {
  readonly trustsPostgresClients = false
  readonly ports: ImagePorts
  readonly #config: NodeConfig
  readonly #names: RedisFileNames
  /** The directory has files of Redis that the node has not imported in this form. */
  #hasOtherFiles = false

  constructor(config: NodeConfig, ports: ImagePorts, names: RedisFileNames) {
    this.#config = config
    this.ports = ports
    this.#names = names
  }

  async prepare(logger: Logger): Promise<void> {
    const { data, cluster } = this.#config
    const { directory } = this.#names
    if (!existsSync(directory)) throw new Error(`The directory ${directory} (dir) does not exist`)
    // Only root may be able to open Redis' files. But a root without the capability DAC_OVERRIDE cannot read the files
    // of other users, and takes their data directory for a new one, so nothing is decided before the change of user.
    const early = isUninitialized(data) ? await this.#openFiles().catch((error: Error) => error) : null
    let listing = this.#listing()
    dropRoot(data)
    listing ||= this.#listing()
    if (!isUninitialized(data)) {
      if (!(early instanceof Error)) await closeFiles(early)
      const record = join(data, IMPORTED)
      this.#hasOtherFiles =
        listing !== '' && !(existsSync(record) && readFileSync(record, 'utf8') === listing)
      return
    }
    if (early instanceof Error && !early.message.includes('permission denied')) throw early
    const source = early instanceof Error || early === null ? await this.#openFiles() : early
    if (await beginInitialization(data, cluster.length === 0))
      logger.warn('The last import did not finish, so its data was discarded', {
        event: 'redis_import_discarded',
      })
    if (source === null) await endInitialization(data)
    else await this.#import(source, listing, logger)
  }

  /**
   * A health check sends PING, so a single node first replays its log, which is long after an import. Files that appear
   * after the first start cannot be merged with the node's data, but must not go unnoticed.
   */
  async run(node: Executor, clock: Clock, logger: Logger): Promise<void> {
    const { data, cluster } = this.#config
    const isCurrent = cluster.length === 0 && (await waitUntilReadable(node, clock))
    if (!this.#hasOtherFiles) return
    const { directory } = this.#names
    const message =
      `${directory} has files of Redis that appeared or changed after the first start, and they were not imported. ` +
      `To replace the node's data with them, stop it and delete ${data}. Otherwise, move them out of ${directory}`
    if (isCurrent && node.position().revision === 0) throw new Error(message)
    logger.warn(message, { event: 'redis_files_ignored' })
  }

  /** Returns '' if there are no files. If they cannot be listed, a new node fails when it opens them. */
  #listing(): string {
    try {
      const lines = redisFilesIn(this.#names).map((path) => {
        const { size, mtimeMs } = statSync(path)
        return `${basename(path)} ${size} ${Math.floor(mtimeMs / 1000)}\n`
      })
      return lines.join('')
    } catch {
      return ''
    }
  }

  async #openFiles(): Promise<OpenRedisData | null> {
    const { directory, mayBeTruncated } = this.#names
    const found = findRedisData(this.#names)
    if (found === null) return null
    if (this.#config.cluster.length > 0)
      throw new Error(
        `Only a single node imports ${found.paths[0]}. Move Redis' files out of ${directory}, start the cluster, ` +
          'and run kvorum import',
      )
    const inputs = await Promise.all(found.paths.map((path) => ImportInput.open(path)))
    return { kind: found.kind, inputs, mayBeTruncated }
  }

  async #import(source: OpenRedisData, listing: string, logger: Logger): Promise<void> {
    const { data, nodeId, shards, replicas, memory, lowSpaceBytes } = this.#config
    const files = source.inputs.map(({ name }) => name)
    logger.info("Importing Redis' data. The ports stay closed until it is done", {
      event: 'redis_import_started',
      files,
    })
    const node = new ScratchNode(shards, { data, nodeId, replicas, memory, lowSpaceBytes })
    let link: ClusterLink | undefined
    try {
      link = await ClusterLink.open({ url: [await node.url] }, { abort: node.exited })
      const commands = new KeyCommands(link)
      // A node that was started in another way has forbidden discarding, and may have served clients.
      if ((await commands.sizes()).size > 0) throw new Error(`${data} already has keys`)
      await allowDiscarding(data)
      await importRedisFiles(source, link, node.exited, logger)
      await checkKeysFit(commands, this.#config, logger)
      const keys = [...(await commands.sizes()).values()].reduce((sum, size) => sum + size, 0)
      await writeFile(join(data, IMPORTED), listing, { flush: true })
      // The child still holds the directory's lock, so no other container can have begun again.
      await endInitialization(data)
      logger.info("Imported Redis' data. Its files are no longer used", {
        event: 'redis_import_finished',
        keys,
      })
    } catch (error) {
      throw new Error(
        `${(error as Error).message}. Redis' files were not changed. Fix the cause and start again. To start empty, ` +
          `move them out of ${this.#names.directory}; kvorum import --max-errors can then copy a part of the data`,
      )
    } finally {
      link?.close()
      await node.close()
      await closeFiles(source)
    }
  }
}

async function closeFiles(source: OpenRedisData | null): Promise<void> {
  for (const input of source?.inputs ?? []) await input.close()
}

/** Returns false if no linearizable read succeeds in time. */
async function waitUntilReadable(node: Executor, clock: Clock): Promise<boolean> {
  const session = node.openSession()
  const command = { spec: must(node.commands.get('dbsize'), 'dbsize'), database: 0, args: [] }
  const deadlineMs = clock.monotonicMs() + REPLAY_MS
  const options = { session, consistency: 'linearizable', deadlineMs, principal: ROOT } as const
  try {
    for (; clock.monotonicMs() < deadlineMs; await delay(POLL_MS)) {
      const { reply } = await new Promise<ExecuteResult>((done) => node.execute(command, options, done))
      if (!isErrorReply(reply)) return true
    }
    return false
  } finally {
    node.closeSession(session)
  }
}
