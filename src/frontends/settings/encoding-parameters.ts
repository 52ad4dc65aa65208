/**
 * CONFIG parameters that only tune Redis' encodings and memory release, and that test suites and clients set routinely.
 * Those that affect OBJECT ENCODING, XTRIM or PFADD are cluster-wide, so that every node answers alike. The others are
 * stored and shown but have no effect; no reply depends on them in Redis either.
 */
import { DEFAULT_LIMITS, type LimitSetting, SPARSE_LIMIT } from '../../engine/cluster/settings.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { parseBytes } from '../connection/output-limits.ts'
import type { FrontendContext } from '../context.ts'
import type { ConfigParameter } from './config-parameter.ts'

/** The values set on each node. Other parameters have their default. */
const kept = new WeakMap<FrontendContext, Map<string, string>>()

/** Returns the normalized value, or null if it is invalid. */
type Read = (text: string) => string | null

export interface ParameterKind {
  readonly read: Read
  readonly problem: (text: string) => string
}

const integer = between(-(2n ** 31n), 2n ** 31n - 1n)
const count = between(0n, 2n ** 63n - 1n)
export const memory: ParameterKind = {
  read: (text) => parseBytes(text)?.toString() ?? null,
  problem: () => 'argument must be a memory value',
}
const yesNo: ParameterKind = {
  read: (text) => (['yes', 'no'].includes(text.toLowerCase()) ? text.toLowerCase() : null),
  problem: () => "argument must be 'yes' or 'no'",
}

export function between(from: bigint, to: bigint): ParameterKind {
  const parse = (text: string) => parseInteger(Buffer.from(text, 'latin1'))
  return {
    read: (text) => {
      const value = parse(text)
      return value !== null && value >= from && value <= to ? String(value) : null
    },
    problem: (text) =>
      parse(text) === null
        ? "argument couldn't be parsed into an integer"
        : `argument must be between ${from} and ${to} inclusive`,
  }
}

/** A cluster-wide setting and its older aliases. */
function share(kind: ParameterKind, setting: LimitSetting, ...older: readonly string[]): ConfigParameter[] {
  const check = (text: string): string | null => (kind.read(text) === null ? kind.problem(text) : null)
  const canonical = (text: string): string => kind.read(text) ?? text
  return [setting, ...older].map((name) => ({
    name,
    get: (frontend) => frontend.executor.setting(setting) ?? String(DEFAULT_LIMITS[setting]),
    change: { kind: 'cluster', setting, check, canonical },
  }))
}

export function keep(
  kind: ParameterKind,
  first: string,
  ...names: readonly [string, ...string[]]
): ConfigParameter[] {
  const [name] = names
  const get = (frontend: FrontendContext): string => kept.get(frontend)?.get(name) ?? first
  const apply = (frontend: FrontendContext, text: string): void => {
    const values = kept.get(frontend) ?? new Map<string, string>()
    kept.set(frontend, values.set(name, kind.read(text) ?? first))
  }
  const check = (text: string): string | null => (kind.read(text) === null ? kind.problem(text) : null)
  return names.map((one) => ({
    name: one,
    get,
    change: { kind: 'here', check, apply, flag: null, hasNoEffect: true, setting: get },
  }))
}

/** With their older names, as Redis has them. */
export const encodingParameters: readonly ConfigParameter[] = [
  keep(yesNo, 'yes', 'activerehashing'),
  share(count, 'hash-max-listpack-entries', 'hash-max-ziplist-entries'),
  share(memory, 'hash-max-listpack-value', 'hash-max-ziplist-value'),
  share(memory, SPARSE_LIMIT),
  keep(yesNo, 'no', 'lazyfree-lazy-eviction'),
  keep(yesNo, 'no', 'lazyfree-lazy-expire'),
  keep(yesNo, 'no', 'lazyfree-lazy-server-del'),
  keep(yesNo, 'yes', 'lazyfree-lazy-user-del'),
  keep(yesNo, 'no', 'lazyfree-lazy-user-flush'),
  keep(count, '0', 'list-compress-depth'),
  share(integer, 'list-max-listpack-size', 'list-max-ziplist-size'),
  share(count, 'set-max-intset-entries'),
  share(count, 'set-max-listpack-entries'),
  share(count, 'set-max-listpack-value'),
  share(memory, 'stream-node-max-bytes'),
  share(count, 'stream-node-max-entries'),
  share(count, 'zset-max-listpack-entries', 'zset-max-ziplist-entries'),
  share(memory, 'zset-max-listpack-value', 'zset-max-ziplist-value'),
].flat()
