/** Paths of the package's files. Compiled or bundled, this module is two directories below the package root. */
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

export function packageFile(path: string): string {
  return fileURLToPath(new URL(`../../${path}`, import.meta.url))
}

/** The version in package.json. */
export function packageVersion(): string {
  return (JSON.parse(readFileSync(packageFile('package.json'), 'utf8')) as { version: string }).version
}

/** The date of the sources in ISO 8601, as recorded by the build; null if the build did not know it. */
export function buildDate(): string | null {
  const path = packageFile('dist/build-date')
  return existsSync(path) ? readFileSync(path, 'utf8') : null
}
