/** What became of the keys, or of the rows, of a backup. */
import { visibleText } from '../sql/text-width.ts'

/** Reasons that are told apart. */
const REASONS_MAX = 20

export class Counts {
  brought = 0
  /** They exist now, whatever they hold. */
  present = 0
  /** Their lifetime is over. */
  expired = 0
  failed = 0
  /** Why some could not be brought back, how many, and one of them. */
  readonly reasons = new Map<string, { count: number; readonly example: string }>()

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

  /** `things`: keys or rows. */
  lines(things: string, isDryRun: boolean): readonly string[] {
    const number = (value: number): string => value.toLocaleString('en')
    const parts = [
      `${number(this.brought)} ${isDryRun ? 'would be brought back' : 'brought back'}`,
      `${number(this.present)} there already`,
      ...(this.expired === 0 ? [] : [`${number(this.expired)} expired since`]),
      ...(this.failed === 0 ? [] : [`${number(this.failed)} could not be`]),
    ]
    const reasons = [...this.reasons].map(
      ([reason, { count, example }]) =>
        `  ${number(count)}, like ${visibleText(example)}: ${visibleText(reason)}`,
    )
    return [`${things}: ${parts.join(', ')}`, ...reasons]
  }
}
