/**
 * The translator of a replication stream: turns each command of Redis or Valkey into commands that have the same effect
 * here, with TTLs suspended. A source replicates only writes that took place, so conditions such as IFEQ can be
 * dropped. Other commands pass unchanged, and the cluster rejects those that it does not know.
 */
import { optionWord } from '../../protocol/arguments.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { WITHOUT_BLESSING, WITHOUT_PRODUCERS } from '../keys/collection-pages.ts'
import type { CommandArgs } from '../keys/key-commands.ts'
import type { TextOrBytes } from '../keys/key-record.ts'
import type { TransferStats } from '../task.ts'
import type { ReplicatedCommand } from './redis-replica.ts'
import type { SuspendedTtls } from './suspended-ttls.ts'

export const SKIP_REMEDY = 'use --max-errors N to skip it, which leaves the copy different from the source'
/** Commands that change no data. */
const IGNORED = new Set(['PING', 'REPLCONF', 'SELECT', 'MULTI', 'EXEC', 'PUBLISH', 'SPUBLISH'])
/** For each command or option that takes a time: its unit in ms, and whether it is relative. */
const TIMES = new Map<string, readonly [number, boolean]>([
  ...['EX', 'SETEX', 'EXPIRE', 'HEXPIRE'].map((word) => [word, [1000, true]] as const),
  ...['PX', 'PSETEX', 'PEXPIRE', 'HPEXPIRE'].map((word) => [word, [1, true]] as const),
  ...['EXAT', 'EXPIREAT', 'HEXPIREAT'].map((word) => [word, [1000, false]] as const),
  ...['PXAT', 'PEXPIREAT', 'HPEXPIREAT'].map((word) => [word, [1, false]] as const),
])
/** Options that change nothing in a write that took place. */
const CONDITIONS = new Set(['NX', 'XX', 'FNX', 'FXX', 'GET'])
/** The same, but followed by a value. */
const COMPARISONS = new Set(['IFEQ', 'IFNE', 'IFDEQ', 'IFDNE'])
const BIT_OPERATORS = new Set(['AND', 'OR', 'XOR', 'NOT'])
const DELIVERIES_DIFFER = 'XNACK SILENT did not lower the delivery counts in the copy'
const DISTANCES_DIFFER = 'The distances of STOREDIST were computed again, so their last digits may differ'
const TRIM_DIFFERS =
  'Redis replicates MINID ~ with DELREF with too low a threshold, so the copy may keep entries that were trimmed'
const NOTHING = Buffer.alloc(0)

export class ChangeTranslator {
  readonly #ttls: SuspendedTtls
  readonly #tally: TransferStats
  readonly #nowMs: () => number

  constructor(ttls: SuspendedTtls, tally: TransferStats, nowMs: () => number) {
    this.#ttls = ttls
    this.#tally = tally
    this.#nowMs = nowMs
  }

  /** Throws BadInput if the effect of the command cannot be reproduced. */
  translate({ name, args }: ReplicatedCommand): CommandArgs[] {
    const [key = NOTHING, second = NOTHING, third = NOTHING] = args
    if (IGNORED.has(name)) return []
    switch (name) {
      case 'SET':
        return [[name, key, second, ...this.#setOptions(name, key, args.slice(2))]]
      case 'SETEX':
      case 'PSETEX':
        return [['SET', key, third, 'PXAT', this.#keyTime(name, second)]]
      case 'MSETEX':
        return this.#msetex(args)
      case 'DELEX':
        return [['DEL', key]]
      case 'EXPIRE':
      case 'PEXPIRE':
      case 'EXPIREAT':
      case 'PEXPIREAT':
        return [['PEXPIREAT', key, this.#keyTime(name, second)]]
      case 'RESTORE':
      case 'RESTORE-ASKING': {
        const isAbsolute = args.slice(3).some((word) => optionWord(word) === 'ABSTTL')
        const time = Number(second) === 0 ? '0' : this.#keyTime(isAbsolute ? 'PXAT' : 'PX', second)
        return [['RESTORE', key, time, this.#ttls.dump(third, key), 'ABSTTL', 'REPLACE']]
      }
      case 'HSETNX':
        return [['HSET', ...args]]
      case 'HGETDEL':
        return [['HDEL', key, ...args.slice(3)]]
      case 'HSETEX': {
        const { options, fields } = splitFields(args.slice(1), 2)
        return [[name, key, ...this.#setOptions(name, key, options), ...fields]]
      }
      case 'HEXPIRE':
      case 'HPEXPIRE':
      case 'HEXPIREAT':
      case 'HPEXPIREAT': {
        // The condition stays, because Valkey also lists the fields for which it failed.
        const { options, fields } = splitFields(args.slice(2), 1)
        return [['HPEXPIREAT', key, this.#fieldTime(name, second, key), ...options, ...fields]]
      }
      case 'XADD':
      case 'XTRIM':
        return this.#streamWrite(name, args)
      case 'XNACK':
        return this.#xnack(args)
      case 'BLESS':
        this.#tally.warn(WITHOUT_BLESSING, `key ${quoteValue(second)}`)
        return []
      case 'XCFGSET':
      case 'XIDMPRECORD':
        this.#tally.warn(WITHOUT_PRODUCERS)
        return []
      default:
        this.#checkUnchanged(name, args)
        return [[name, ...args]]
    }
  }

  /** Reports the commands that would not have the source's effect, or that would fail with an unhelpful error. */
  #checkUnchanged(name: string, args: readonly Buffer[]): void {
    const [key = NOTHING, second = NOTHING] = args
    switch (name) {
      case 'BITOP':
        if (BIT_OPERATORS.has(optionWord(key))) break
        throw notReproducible(name, second, `the operator ${quoteValue(key)} is not supported`)
      case 'GEOSEARCHSTORE':
      case 'GEORADIUS':
      case 'GEORADIUSBYMEMBER':
        if (args.some((word) => optionWord(word) === 'STOREDIST')) this.#tally.warn(DISTANCES_DIFFER)
        break
      case 'ZUNIONSTORE':
      case 'ZINTERSTORE':
        if (!args.slice(2 + Number(second)).some((word) => optionWord(word) === 'COUNT')) break
        throw notReproducible(name, key, 'AGGREGATE COUNT is not supported')
    }
  }

  /** The options of SET, MSETEX or HSETEX, without conditions. */
  #setOptions(name: string, key: Buffer, options: readonly Buffer[]): TextOrBytes[] {
    const kept: TextOrBytes[] = []
    for (let at = 0; at < options.length; at++) {
      const word = optionWord(options[at] as Buffer)
      if (TIMES.has(word)) {
        const time = options[++at] ?? NOTHING
        kept.push('PXAT', name === 'HSETEX' ? this.#fieldTime(word, time, key) : this.#keyTime(word, time))
      } else if (COMPARISONS.has(word)) at++
      else if (!CONDITIONS.has(word)) kept.push(options[at] as Buffer)
    }
    return kept
  }

  /** MSETEX numkeys key value... options */
  #msetex([count, ...words]: readonly Buffer[]): CommandArgs[] {
    const length = Math.min(Number(count), words.length >> 1)
    const options = this.#setOptions('MSETEX', NOTHING, words.slice(2 * length))
    return Array.from({ length }, (_, at) => ['SET', ...words.slice(2 * at, 2 * at + 2), ...options])
  }

  /**
   * XNACK key group SILENT | FAIL | FATAL IDS numids id... [RETRYCOUNT count] [FORCE], with the options at either end.
   * As in a dump, the released entries go to the unnamed consumer, and have been idle for longer than any other.
   */
  #xnack([key = NOTHING, group = NOTHING, mode = NOTHING, ...words]: readonly Buffer[]): CommandArgs[] {
    this.#warnMissing('XNACK')
    const { ids, options } = splitIds(words)
    const count = optionWord(mode) === 'FATAL' ? ['RETRYCOUNT', `${Number.MAX_SAFE_INTEGER}`] : []
    if (optionWord(mode) === 'SILENT') this.#tally.warn(DELIVERIES_DIFFER, `key ${quoteValue(key)}`)
    return [['XCLAIM', key, group, '', '0', ...ids, 'TIME', '0', 'JUSTID', ...count, ...options]]
  }

  /** XADD or XTRIM. The source has replaced an approximate threshold by the exact one, so LIMIT no longer applies. */
  #streamWrite(name: string, [key = NOTHING, ...words]: readonly Buffer[]): CommandArgs[] {
    let trim: readonly Buffer[] = []
    let references = 'KEEPREF'
    let at = 0
    for (; at < words.length; at++) {
      const word = optionWord(words[at] as Buffer)
      if (word === 'MAXLEN' || word === 'MINID') {
        trim = words.slice(at, at + (/^[=~]$/.test(optionWord(words[at + 1] ?? NOTHING)) ? 3 : 2))
        at += trim.length - 1
      } else if (word === 'KEEPREF' || word === 'DELREF' || word === 'ACKED') {
        references = word
      } else if (word === 'IDMP' || word === 'IDMPAUTO') {
        this.#tally.warn(WITHOUT_PRODUCERS)
        at += word === 'IDMP' ? 2 : 1
      } else if (word === 'LIMIT') at++
      else if (word !== 'NOMKSTREAM') break
    }
    // Redis also replicates an idempotent XADD that was a duplicate and added nothing. Its ID is still unassigned.
    if (optionWord(words[at] ?? NOTHING) === '*') return []
    if (references === 'ACKED' && trim.length > 0)
      throw notReproducible(
        name,
        key,
        'with ACKED, the source does not replicate which entries it has deleted',
      )
    // The source writes "=" in place of "~", so only a threshold without either is known to have been exact.
    if (references === 'DELREF' && trim.length === 3 && optionWord(trim[0] as Buffer) === 'MINID')
      this.#tally.warn(TRIM_DIFFERS, `key ${quoteValue(key)}`)
    const policy = references === 'DELREF' ? [references] : []
    return [[name, key, ...trim, ...policy, ...words.slice(at)]]
  }

  #keyTime(word: string, time: Buffer): string {
    return `${this.#ttls.keyTime(this.#absolute(word, time))}`
  }

  #fieldTime(word: string, time: Buffer, key: Buffer): string {
    return `${this.#ttls.fieldTime(this.#absolute(word, time), key)}`
  }

  /** Only Redis before 7.0 replicates relative times. */
  #absolute(word: string, time: Buffer): number {
    const [unitMs, isRelative] = TIMES.get(word) ?? [1, false]
    return Math.max(1, Number(time) * unitMs + (isRelative ? this.#nowMs() : 0))
  }

  #warnMissing(feature: string): void {
    this.#tally.warn(
      `The effect of ${feature} was copied, but Kvorum will reject it when an application sends it`,
    )
  }
}

/** Separates `FIELDS numfields field...` from the options around it. Each field has `width` words. */
function splitFields(words: readonly Buffer[], width: 1 | 2): { options: Buffer[]; fields: Buffer[] } {
  const from = words.findIndex((word) => optionWord(word) === 'FIELDS')
  const to = from + 2 + width * Number(words[from + 1])
  return { options: [...words.slice(0, from), ...words.slice(to)], fields: words.slice(from, to) }
}

/** Separates `IDS numids id...` from the options around it. */
function splitIds(words: readonly Buffer[]): { options: Buffer[]; ids: Buffer[] } {
  const from = words.findIndex((word) => optionWord(word) === 'IDS')
  const to = from + 2 + Number(words[from + 1])
  return { options: [...words.slice(0, from), ...words.slice(to)], ids: words.slice(from + 2, to) }
}

function notReproducible(name: string, key: Buffer, why: string): BadInput {
  return new BadInput(`${name} ${quoteValue(key)}: ${why}`, SKIP_REMEDY)
}
