/** Shard logger: adds the shard's number to every line, and keeps many shards from repeating each other. */
import type { LogFields, Logger } from '../lib/logger.ts'

/**
 * These become debug lines. The meta group reports the state of the disk and the clock for the whole node, and of a
 * shard's election only the winner's line remains.
 */
const REPEATED = new Set([
  ...['disk_ok', 'disk_low', 'disk_full', 'log_disk_stalled', 'log_disk_recovered'],
  ...['clock_skewed', 'clock_recovered', 'outage_not_counted'],
  ...['election_started', 'following_leader', 'membership_change_proposed'],
])

export function shardLogger(logger: Logger, shard: number): Logger {
  const at = (level: keyof Logger) => (message: string, fields: LogFields) =>
    logger[REPEATED.has(fields.event) ? 'debug' : level](message, { ...fields, shard })
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}
