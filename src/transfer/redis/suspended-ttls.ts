/**
 * TTL suspension for `import --follow`. As for any replica, only the source decides when a key or a hash field expires:
 * one that expired here would be missing when its renewal arrives from the backlog. So expiry times are shifted far
 * into the future, and shifted back at the end.
 */
import { decodeDump, encodeDump, isDump } from '../../engine/values/any/rdb/dump-format.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { limitFieldTime } from '../keys/collection-pages.ts'
import { fieldEntry } from '../keys/dump-values.ts'
import { type CommandArgs, KeyCommands } from '../keys/key-commands.ts'
import type { TextOrBytes, TransferKey } from '../keys/key-record.ts'
import { expiryOf, keyOf, listingPages } from '../keys/listing-pages.ts'
import { amount } from '../summary.ts'
import type { TransferTask } from '../task.ts'

/** 142 000 years: longer than any real TTL, and the sum is still an exact integer. */
const KEY_SHIFT_MS = 2 ** 52
/** 1 115 years, which is half of the range of a field's expiry time. */
const FIELD_SHIFT_MS = 2 ** 45
const RESUMED_KEYS = 1_000
const RESUMED_FIELDS = 2_000
/** Reads each expiry again, because applications may already be writing to this cluster. */
const RESUME_KEYS = `for _, key in ipairs(KEYS) do
  local at = redis.call('PEXPIRETIME', key) - ${KEY_SHIFT_MS}
  if at > 0 then redis.call('PEXPIREAT', key, string.format('%.0f', at)) end
end`
/**
 * Does the same for a limited number of fields, from the cursor ARGV[1] in the first hash. Returns the number of hashes
 * that it finished, and the cursor in the next one. It is safe to repeat.
 */
const RESUME_FIELDS = `local cursor, left = ARGV[1], ${RESUMED_FIELDS}
for number, key in ipairs(KEYS) do
  while redis.call('TYPE', key).ok == 'hash' do
    if left <= 0 then return {number - 1, cursor} end
    local page = redis.call('HSCAN', key, cursor, 'COUNT', left, 'NOVALUES')
    for _, name in ipairs(page[2]) do
      local at = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, name)[1] - ${FIELD_SHIFT_MS}
      if at > 0 then redis.call('HPEXPIREAT', key, string.format('%.0f', at), 'FIELDS', 1, name) end
    end
    cursor, left = page[1], left - #page[2] - 1
    if cursor == '0' then break end
  end
  cursor = '0'
end
return {#KEYS, cursor}`

export class SuspendedTtls {
  readonly #task: TransferTask
  readonly #commands: KeyCommands
  /** Without any, resume() need not read the fields of every hash. */
  #hasFieldTtls = false

  constructor(task: TransferTask) {
    this.#task = task
    this.#commands = new KeyCommands(task.link)
  }

  /** The suspended form of a key's expiry time; 0 = no TTL. */
  keyTime(expiresAt: number): number {
    return expiresAt === 0 ? 0 : Math.min(expiresAt, KEY_SHIFT_MS - 1) + KEY_SHIFT_MS
  }

  /** The same for a field of the hash `key`. */
  fieldTime(expiresAt: number, key: TextOrBytes): number {
    if (expiresAt === 0) return 0
    this.#hasFieldTtls = true
    return limitFieldTime(expiresAt, key, this.#task.tally, FIELD_SHIFT_MS - 1) + FIELD_SHIFT_MS
  }

  record(record: TransferKey): TransferKey {
    const expiresAt = this.keyTime(record.expiresAt)
    if (record.type !== 'hash') return { ...record, expiresAt }
    const entries = record.entries.map(([name, value, time]) =>
      fieldEntry(name as Buffer, value as Buffer, this.fieldTime(Number(time ?? 0), record.key)),
    )
    return { ...record, expiresAt, entries }
  }

  /** A payload of RESTORE. One that cannot be read is returned unchanged, and the cluster gives the reason. */
  dump(payload: Buffer, key: Buffer): Buffer {
    const value = isDump(payload) ? decodeDump(payload) : payload
    if (Buffer.isBuffer(value) || value.type !== 'hash') return payload
    if (value.fields.every(({ expiresAt }) => expiresAt === 0)) return payload
    const fields = value.fields.map((field) => ({
      ...field,
      expiresAt: this.fieldTime(field.expiresAt, key),
    }))
    return encodeDump({ ...value, fields })
  }

  /** Restores the real expiry times. */
  async resume(): Promise<void> {
    const { link, listener } = this.#task
    const sizes = await this.#commands.sizes()
    const total = [...sizes.values()].reduce((sum, size) => sum + size, 0)
    let seen = 0
    for (const database of sizes.keys()) {
      const listing = { database, prefix: Buffer.alloc(0), isKeysOnly: true, onBreak: () => {} }
      for await (const items of listingPages(link, listing)) {
        await this.#resumeKeys(database, items.filter((item) => expiryOf(item) > KEY_SHIFT_MS).map(keyOf))
        if (this.#hasFieldTtls) {
          await this.#resumeFields(database, items.filter(({ type }) => type === 'hash').map(keyOf))
        }
        seen += items.length
        listener.progress('Restoring TTLs', seen, total, (count) => amount(count, 'key'))
      }
    }
  }

  async #resumeKeys(database: number, keys: CommandArgs): Promise<void> {
    for (let at = 0; at < keys.length; at += RESUMED_KEYS) {
      const some = keys.slice(at, at + RESUMED_KEYS)
      const { refusal } = await this.#commands.write(
        database,
        ['EVAL', RESUME_KEYS, `${some.length}`, ...some],
        0,
      )
      if (refusal !== null) throw new CliError(exitCodes.failed, refusal.message)
    }
  }

  async #resumeFields(database: number, keys: CommandArgs): Promise<void> {
    for (let at = 0, cursor = '0'; at < keys.length;) {
      const some = keys.slice(at, at + RESUMED_KEYS)
      const words = ['EVAL', RESUME_FIELDS, `${some.length}`, ...some, cursor]
      const [finished, next] = await this.#commands.read<[number, string]>(database, words)
      at += finished
      cursor = next
    }
  }
}
