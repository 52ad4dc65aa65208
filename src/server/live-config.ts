/**
 * Configuration reload (SIGHUP) of secrets, certificates, password rules, backup settings, the cache flags and the log
 * level. All sources are read again, and any error leaves everything unchanged. Changed settings that need a restart
 * are logged.
 */
import type { Credentials } from '../frontends/security/credentials.ts'
import type { Logger } from '../lib/logger.ts'
import { CACHE_FIELDS } from './cache-fields.ts'
import type { NodeConfig, ResolvedConfig } from './config.ts'
import { type NodeSettingName, settingRows } from './config-settings.ts'
import type { NodeLogLevel } from './logging.ts'
import { lostPasswordProblem, recordPassword } from './password-marker.ts'
import type { NodeTls } from './tls/node-tls.ts'

const SECRETS = ['password', 'previousPassword', 'clusterSecret', 'previousClusterSecret'] as const
const BACKUPS = ['backupTo', 'backupEvery', 'backupKeep', 'backupLog', 'backupKeyFile', 'backupRoot'] as const
const PASSWORD_RULES = ['minPasswordLength', 'maxPasswordLength', 'enforcePasswordComplexity'] as const
const TLS_FILES = ['tlsCert', 'tlsKey', 'tlsKeyPassphrase', 'tlsCa', 'tlsCrl'] as const

export interface LiveParts {
  readonly logger: Logger
  readonly setLogLevel: (level: NodeLogLevel) => void
  readonly tls: NodeTls | null
  /** null until the frontends are listening. */
  readonly credentials: () => Credentials | null
  /** Reads the configuration from its sources again. Throws if it is invalid. */
  readonly read: () => Pick<ResolvedConfig, 'config' | 'warnings'>
}

export class LiveConfig {
  readonly #parts: LiveParts
  /** The configuration in effect. */
  #config: NodeConfig

  constructor(config: NodeConfig, parts: LiveParts) {
    this.#config = config
    this.#parts = parts
  }

  get config(): NodeConfig {
    return this.#config
  }

  /** The current cluster secret, then the previous one that is still accepted. Empty if there is none. */
  readonly clusterSecrets = (): readonly string[] => {
    const { clusterSecret, previousClusterSecret } = this.#config
    if (clusterSecret === '') return []
    return previousClusterSecret === '' ? [clusterSecret] : [clusterSecret, previousClusterSecret]
  }

  /** After CONFIG REWRITE: the flags that it wrote must not count as a change at the next start. */
  reloadCacheFlags(): void {
    const { config } = this.#parts.read()
    this.#config = {
      ...this.#config,
      ...Object.fromEntries(CACHE_FIELDS.map((name) => [name, config[name]])),
    }
  }

  /** Never throws: an error is logged, and nothing changes. */
  reload(): void {
    const { logger, read } = this.#parts
    try {
      const { config, warnings } = read()
      this.#apply(config)
      for (const warning of warnings)
        logger.warn(`Configuration warning: ${warning}`, { event: 'reload_warning' })
    } catch (error) {
      logger.error('Configuration reload failed; no settings were changed', {
        event: 'reload_failed',
        error: (error as Error).message,
      })
    }
  }

  #apply(next: NodeConfig): void {
    const { logger, tls, credentials, setLogLevel } = this.#parts
    const before = this.#config
    const changed = changedSettings(before, next)
    // TLS cannot be turned on or off, because the ports are already open.
    const canRenew = tls !== null && next.tlsCert !== ''
    const names: readonly NodeSettingName[] = [
      ...SECRETS,
      ...BACKUPS,
      ...PASSWORD_RULES,
      ...CACHE_FIELDS,
      'logLevel',
      ...(canRenew ? TLS_FILES : []),
    ]
    if ((before.clusterSecret === '') !== (next.clusterSecret === '')) {
      throw new Error('Adding or removing the cluster secret requires a restart')
    }
    const problem = lostPasswordProblem({ ...before, password: next.password })
    if (problem !== null) throw new Error(problem)
    // Do the step that can fail first.
    const isRenewed = canRenew && tls.renew(next)
    this.#config = { ...before, ...Object.fromEntries(names.map((name) => [name, next[name]])) }
    credentials()?.change(next.password, next.previousPassword)
    if (before.password !== next.password) recordPassword(this.#config, logger)
    if (before.password !== '' && next.password === '') {
      logger.warn('The password was removed: anyone who can reach this node can read and change the data', {
        event: 'password_removed',
      })
    }
    setLogLevel(next.logLevel)
    const live = changed.filter((name) => names.includes(name))
    const fixed = changed.filter((name) => !names.includes(name))
    logReload(logger, { live, fixed, isRenewed })
  }
}

function logReload(
  logger: Logger,
  { live, fixed, isRenewed }: { live: NodeSettingName[]; fixed: NodeSettingName[]; isRenewed: boolean },
): void {
  const changed = [...live.map(flagOf), ...(isRenewed ? ['certificate'] : [])]
  if (fixed.length > 0) {
    logger.warn('Some changed settings take effect only after a restart', {
      event: 'reload_needs_restart',
      settings: fixed.map(flagOf),
    })
  }
  if (changed.length > 0) logger.info('Configuration reloaded', { event: 'reload_applied', changed })
  else if (fixed.length === 0)
    logger.info('Configuration reloaded with no changes', { event: 'reload_unchanged' })
}

function changedSettings(before: NodeConfig, next: NodeConfig): NodeSettingName[] {
  const isSame = (name: NodeSettingName): boolean =>
    JSON.stringify(before[name]) === JSON.stringify(next[name])
  return settingRows().flatMap(([name]) => (isSame(name) ? [] : [name]))
}

function flagOf(name: NodeSettingName): string {
  const row = settingRows().find(([other]) => other === name)
  return `--${row?.[1].flag ?? name}`
}
