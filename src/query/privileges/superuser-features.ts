/**
 * What PostgreSQL allows only to superusers, among the things that Kvorum does not have. Other roles get 42501
 * instead of 0A000, because programs that run on hosted servers fall back on that code.
 */

import { SqlFailure } from '../../sql/errors/failure.ts'

/** Patterns for the subject of NOT_SUPPORTED. */
const FEATURES = `
  ALTER SYSTEM, CHECKPOINT, LOAD, SET SESSION AUTHORIZATION, the language (c|internal),
  COPY with a file or program on the server, the role option (CREATEROLE|SUPERUSER),
  CREATE (ACCESS METHOD|FOREIGN DATA WRAPPER|SUBSCRIPTION|TABLESPACE|(\\w+ )*LANGUAGE),
  (CREATE|ALTER|DROP) EVENT TRIGGER, the type event_trigger, PG_EVENT_TRIGGER.*,
  the extension (adminpack|amcheck|bloom|dblink|earthdistance|file_fdw|pageinspect),
  the extension pg_(buffercache|cron|prewarm|visibility),
  the extension (pgrowlocks|pgstattuple|plpython3u|postgis|postgres_fdw|sslinfo|xml2),
  the catalog pg_(backend_memory_contexts|config|file_settings|hba_file_rules|ident_file_mappings|shmem_allocations),
  LO_(EX|IM)PORT.*, PG_(BACKUP|LS|REPLICATION_ORIGIN|STAT_RESET|WAL_REPLAY)\\w*.*,
  PG_(CREATE_RESTORE_POINT|CURRENT_LOGFILE|PROMOTE|READ_(BINARY_)?FILE).*,
  PG_(RELOAD_CONF|ROTATE_LOGFILE|STAT_FILE|SWITCH_WAL).*`
const PATTERN = new RegExp(`^(?:${FEATURES.trim().split(/,\s+/).join('|')})$`)

export function isPrivileged(feature: string): boolean {
  return PATTERN.test(feature)
}

/** What a role gets in the `postgres` dialect in place of anything that was thrown. */
export function deniedIfPrivileged<Thrown>(isSuperuser: boolean, failure: Thrown): Thrown | SqlFailure {
  if (!(failure instanceof SqlFailure)) return failure
  const { feature, at } = failure
  if (feature === undefined || isSuperuser || !isPrivileged(feature)) return failure
  return new SqlFailure('NOT_PERMITTED', [`use ${feature}, which Kvorum does not support`], at)
}
