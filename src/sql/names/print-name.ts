/** Printing of a name, in quotes unless it would be read back unchanged without them. */

import { isColumnWord } from './keywords.ts'

export function printName(name: string): string {
  return /^[a-z_][a-z0-9_]*$/.test(name) && isColumnWord(name) ? name : `"${name.replaceAll('"', '""')}"`
}
