/** Locates the source checkout, for doc generation and tests. A running node must not use it. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The nearest ancestor directory that holds package.json and src/. Throws in an installed package. */
export function projectRoot(): string {
  let folder = dirname(fileURLToPath(import.meta.url))
  while (!existsSync(join(folder, 'package.json')) || !existsSync(join(folder, 'src'))) {
    const parent = dirname(folder)
    if (parent === folder) throw new Error('Cannot find the sources of kvorum above the compiled code')
    folder = parent
  }
  return folder
}
