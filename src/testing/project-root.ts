/** Locates the source checkout, for doc generation and tests. A running node must not use it. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The nearest ancestor directory that holds package.json and src/. Throws in an installed package. */
export function projectRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url))
  while (!existsSync(join(directory, 'package.json')) || !existsSync(join(directory, 'src'))) {
    const parent = dirname(directory)
    if (parent === directory)
      throw new Error('Cannot find the Kvorum source directory above the compiled code')
    directory = parent
  }
  return directory
}
