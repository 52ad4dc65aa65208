/** Formula escaping for CSV: a spreadsheet runs a cell that starts like a formula, even if the cell is quoted. */

/** Some spreadsheets skip leading white space, and East Asian editions also accept the full-width signs. */
const FORMULA_START = /^\s*[=+\-@＝＋－＠]/
/** A spreadsheet shows a signed number or a lone sign as it is. */
const HARMLESS = /^[+-](?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)?$/i

export function isFormula(cell: string): boolean {
  return FORMULA_START.test(cell) && !HARMLESS.test(cell)
}

/** Puts an apostrophe before a formula, which makes it text. Other cells are unchanged. Quote the cell afterward. */
export function escapeFormula(cell: string): string {
  return isFormula(cell) ? `'${cell}` : cell
}
