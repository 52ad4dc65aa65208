/** Counters for the outcomes of restoring the keys, or the rows, of a backup. */
import { visibleText } from '../../remote/text-width.ts'

/** The maximum number of distinct failure reasons that are recorded. */
const REASONS_MAX = 20

export class RestoreCounts {
  brought = 0
  /** Already in the cluster, with any value. */
  present = 0
  /** Their TTL has expired. */
  expired = 0
  failed = 0
  /** Failure reasons, each with a count and an example. */
  readonly reasons = new Map<string, { count: number; readonly example: string }>()
  #isObjectMissing = false

  /** Whether a key, a row or an object could not be restored. */
  get hasFailures(): boolean {
    return this.failed > 0 || this.#isObjectMissing
  }

  get total(): number {
    return this.brought + this.present + this.expired + this.failed
  }

  get json(): object {
    const { brought, present, expired, failed } = this
    const reasons = [...this.reasons].map(([reason, facts]) => ({ reason, ...facts }))
    return { brought, present, expired, failed, reasons }
  }

  fail(reason: string, example: string, count = 1): void {
    this.failed += count
    const known = this.reasons.get(reason)
    if (known !== undefined) known.count += count
    else if (this.reasons.size < REASONS_MAX) this.reasons.set(reason, { count, example })
  }

  /** Records that a user, namespace, storage or table was not recreated. That is a failure even without rows. */
  failToCreate(reason: string, what: string, rows = 0): void {
    this.#isObjectMissing = true
    this.fail(reason, what, rows)
  }

  /** `things`: keys or rows. */
  lines(things: string, isDryRun: boolean): readonly string[] {
    const number = (value: number): string => value.toLocaleString('en')
    const parts = [
      `${number(this.brought)} ${isDryRun ? 'would be restored' : 'restored'}`,
      `${number(this.present)} already present`,
      ...(this.expired === 0 ? [] : [`${number(this.expired)} expired`]),
      ...(this.failed === 0 ? [] : [`${number(this.failed)} failed`]),
    ]
    const reasons = [...this.reasons].map(
      ([reason, { count, example }]) =>
        `  ${number(count)} failed (for example ${visibleText(example)}): ${visibleText(reason)}`,
    )
    return [`${things}: ${parts.join(', ')}`, ...reasons]
  }
}
