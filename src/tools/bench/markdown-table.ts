/** Markdown tables of benchmark results, in the format of docs/reference/benchmarks.md. */
export type Print = (line: string) => void

export function printTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  print: Print,
): void {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  print('')
  print(line(head))
  print(`|${'---|'.repeat(head.length)}`)
  for (const cells of rows) print(line(cells))
}

/** With a comma between thousands. */
export function withCommas(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',')
}
