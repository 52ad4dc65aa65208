/**
 * Runner of the programs in ../orms/ and ../apps/, which know nothing about Kvorum.
 *
 * A program gets a role with an empty database in DATABASE_URL, and a copy of its directory and of steps.mjs below the
 * installed packages, where it imports them by name and generates its files. It prints `step NAME` before each step
 * and `FAILED NAME` after one that fails. The runner adds the statements that the server rejected, including those
 * that are meant to fail.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { PROGRAMS, ROOT } from '../applications.ts'
import {
  createOwnedDatabase,
  databaseUrl,
  followGuide,
  type GuideSetup,
  type TestEndpoint,
} from './servers.ts'
import { withStatementProxy } from './statement-proxy.ts'

/** No tool may use the network. Prisma's CLI would download its native schema engine unless it is given a path. */
const ENVIRONMENT = {
  TZ: 'UTC',
  NO_COLOR: '1',
  PGSSLMODE: 'disable',
  PGGSSENCMODE: 'disable',
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
  CHECKPOINT_DISABLE: '1',
  PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false',
}

export interface StepResults {
  readonly hasPassed: boolean
  readonly steps: number
  readonly failedSteps: readonly string[]
  /** The SQLSTATEs of the rejected statements. */
  readonly errors: ReadonlySet<string>
  readonly output: string
}

interface Workspace {
  readonly cwd: string
  /** Creates a database, and returns the variables for a program that uses it. */
  newEnvironment(isAdministrator?: boolean, guide?: GuideSetup): Promise<Record<string, string>>
  print(text: string): void
}

/** `run` returns whether the program has passed. */
export async function runSteps(
  folder: 'orms' | 'apps',
  server: TestEndpoint,
  run: (workspace: Workspace) => Promise<boolean>,
): Promise<StepResults> {
  let output = ''
  const errors = new Set<string>()
  const print = (text: string): void => {
    output += text
  }
  const failed = (statement: string, sqlState: string, message: string): void => {
    errors.add(sqlState)
    print(`  ERROR ${sqlState}: ${message}\n    in: ${statement.trim().replace(/\s*\n\s*/g, ' ')}\n`)
  }
  const installed = `${ROOT}.tmp/programs/${folder}/`
  mkdirSync(installed, { recursive: true })
  const cwd = mkdtempSync(`${installed}run-`)
  try {
    cpSync(`${PROGRAMS}${folder}`, cwd, { recursive: true })
    cpSync(`${PROGRAMS}orms/steps.mjs`, `${cwd}/steps.mjs`)
    const hasPassed = await withStatementProxy(server.port, { failed }, (port) => {
      const newEnvironment = async (isAdministrator = false, guide?: GuideSetup) => {
        if (guide !== undefined) await followGuide(server, guide)
        const name = guide?.database ?? (await createOwnedDatabase(server))
        const user = isAdministrator ? undefined : (guide?.role ?? name)
        return { ...ENVIRONMENT, DATABASE_URL: databaseUrl(port, name, user) }
      }
      return run({ cwd, newEnvironment, print })
    })
    const named = (word: string): string[] => output.match(new RegExp(`(?<=^${word} ).*`, 'gm')) ?? []
    return { hasPassed, steps: named('step').length, failedSteps: named('FAILED'), errors, output }
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}
