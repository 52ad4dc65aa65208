/**
 * Cache flags: passes --maxmemory and its relatives on to the cluster-wide settings. The last change wins, whether it
 * is CONFIG SET or a flag that was added, changed or removed. The data directory records the flags that the node has
 * passed on, so a restart with the same flags changes nothing, and nodes with different flags do not take turns.
 */
import type { Executor } from '../api/executor.ts'
import type { Group } from '../api/group.ts'
import { internalCommands } from '../engine/commands/command-table.ts'
import { CACHE_DEFAULTS, type CacheSetting } from '../engine/eviction/limit.ts'
import { backoffMs } from '../lib/backoff.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import { isErrorReply } from '../protocol/reply.ts'
import { readFileIfPresent, writeFileAtomically } from '../storage/atomic-file.ts'
import type { Disk } from '../storage/disk.ts'
import { type CacheFlagValues, cacheFlagsOf } from './cache-fields.ts'
import type { NodeConfig } from './config-settings.ts'

const FILE = 'cache-flags.json'
const NAMES = Object.keys(CACHE_DEFAULTS) as readonly CacheSetting[]
const RETRY = { initialMs: 10, maxMs: 1_000 }
/** An election or the first upgrade of a new cluster takes fewer attempts, and is not worth a warning. */
const QUIET_ATTEMPTS = 12

export interface CacheFlagsParts {
  readonly node: Pick<Executor, 'whenStarted' | 'status'> & { readonly group: Group }
  readonly folder: string
  readonly disk: Disk
  readonly clock: Clock
  readonly logger: Logger
}

interface RecordedFlags {
  /** A cluster that was restored or recovered from this one has another ID, and gets the flags again. */
  readonly clusterId: string
  readonly flags: CacheFlagValues
}

export class CacheFlags {
  readonly #parts: CacheFlagsParts
  #flags: CacheFlagValues = {}
  /** Serializes the calls of apply(). */
  #last: Promise<void> = Promise.resolve()
  #pending = 0

  constructor(parts: CacheFlagsParts) {
    this.#parts = parts
  }

  get isPending(): boolean {
    return this.#pending > 0
  }

  /** Resolves once the cluster has the changed flags, which requires a quorum and may require an upgrade. */
  apply(config: NodeConfig): Promise<void> {
    this.#flags = cacheFlagsOf(config)
    this.#pending++
    this.#last = this.#last
      .then(() => this.#passOn())
      .catch(({ message }: Error) =>
        this.#parts.logger.error(
          `Cannot use ${this.#path}. If it is damaged, delete it to apply the maxmemory flags again`,
          {
            event: 'cache_flags_failed',
            error: message,
          },
        ),
      )
      .finally(() => this.#pending--)
    return this.#last
  }

  get #path(): string {
    return `${this.#parts.folder}/${FILE}`
  }

  async #passOn(): Promise<void> {
    const { node, clock, logger } = this.#parts
    const recorded = await this.#read()
    if (Object.keys({ ...recorded?.flags, ...this.#flags }).length === 0) return
    await new Promise<void>((done) => node.whenStarted(done))
    for (let attempts = 0; ; attempts++) {
      const flags = this.#flags
      const { clusterId } = node.status()
      const before = recorded?.clusterId === clusterId ? recorded.flags : {}
      const changed = NAMES.filter((name) => flags[name] !== before[name])
      const obstacle = (await this.#catchUp()) ?? (await this.#set(changed, flags))
      if (obstacle === null) {
        this.#warnOfOverridden(flags)
        // The record comes last, so that a crash repeats the change and does not lose it.
        return changed.length === 0 ? undefined : this.#write({ clusterId, flags })
      }
      if (attempts === QUIET_ATTEMPTS && changed.length > 0)
        logger.warn(`The change of ${changed.map((name) => `--${name}`).join(', ')} is waiting`, {
          event: 'cache_flags_waiting',
          reason: obstacle,
        })
      await new Promise<void>((done) => clock.setTimer(backoffMs(RETRY, attempts), done))
    }
  }

  /** Returns an error code, or null once this node has the current settings. */
  #catchUp(): Promise<string | null> {
    const { group } = this.#parts.node
    return new Promise((done) => group.readBarrier(group.ownReadOptions('linearizable'), done))
  }

  /** Sets all in one command, so that no limit ever applies to the wrong databases. Returns why it could not. */
  async #set(changed: readonly CacheSetting[], flags: CacheFlagValues): Promise<string | null> {
    const { node, logger } = this.#parts
    const values = changed
      .map((name) => [name, flags[name] ?? CACHE_DEFAULTS[name]] as const)
      .filter(([name, value]) => value !== this.#current(name))
    if (values.length === 0) return null
    const command = {
      code: internalCommands.settings.code,
      args: values.flat().map((text) => Buffer.from(text)),
    }
    const reply = await new Promise<Buffer>((done) =>
      node.group.submit(command, (result) => done(result.reply)),
    )
    if (isErrorReply(reply)) return reply.toString('utf8', 1).trimEnd()
    logger.info("The node's flags have changed the cluster's cache settings", {
      event: 'cache_flags_applied',
      ...Object.fromEntries(values),
    })
    return null
  }

  #current(name: CacheSetting): string {
    return this.#parts.node.group.state.setting(name) ?? CACHE_DEFAULTS[name]
  }

  #warnOfOverridden(flags: CacheFlagValues): void {
    for (const name of NAMES) {
      const [flag, current] = [flags[name], this.#current(name)]
      if (flag === undefined || flag === current) continue
      this.#parts.logger.warn(
        `--${name} is ${flag}, but CONFIG SET or another node has since set it to ${current}. ` +
          `Update the flag, or run CONFIG SET ${name} ${flag}`,
        { event: 'cache_flag_overridden' },
      )
    }
  }

  async #read(): Promise<RecordedFlags | null> {
    const bytes = await new Promise<Buffer | null>((resolve, reject) =>
      readFileIfPresent(this.#parts.disk, this.#path, (error, found) =>
        error === null ? resolve(found) : reject(error),
      ),
    )
    return bytes === null ? null : (JSON.parse(bytes.toString()) as RecordedFlags)
  }

  #write(record: RecordedFlags): Promise<void> {
    const bytes = Buffer.from(`${JSON.stringify(record)}\n`)
    return new Promise((resolve, reject) =>
      writeFileAtomically(this.#parts.disk, this.#path, bytes, (error) =>
        error === null ? resolve() : reject(error),
      ),
    )
  }
}
