/** Deno and Bun, where scripts/install-test-packages.mjs installs them. */
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const INSTALLED = fileURLToPath(new URL('../../../.tmp/runtimes/node_modules', import.meta.url))
const isArm = process.arch === 'arm64'
const LIBRARY = process.platform === 'linux' ? '-glibc' : ''

export const DENO = `${INSTALLED}/@deno/${process.platform}-${process.arch}${LIBRARY}/deno`
export const BUN = `${INSTALLED}/@oven/bun-${process.platform}-${isArm ? 'aarch64' : 'x64'}/bin/bun`

/** With these, they stay off the network and out of the home directory. */
export const RUNTIME_VARIABLES = {
  DENO_NO_UPDATE_CHECK: '1',
  DENO_DIR: `${INSTALLED}/.cache`,
  DO_NOT_TRACK: '1',
  NO_COLOR: '1',
}

/** The reason to skip a test that needs them, or null. */
export const lacksRuntimes =
  [DENO, BUN].every(existsSync) || process.env.CI ? null : 'deno, bun: not installed'
