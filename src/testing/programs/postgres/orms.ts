/**
 * Runner of the ORM programs in ../orms/, which know nothing about Kvorum, and of the quick starts in the manual.
 *
 * A program gets an empty database in DATABASE_URL, and a copy of its directory below the installed packages, where it
 * imports them by name and generates its migrations. It prints `step NAME` before each step and `FAILED NAME` after
 * one that fails. The runner adds the statements that the server rejected, including those that are meant to fail.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { blocksOfPage, type CodeBlock, patternOf, stepsOf } from '../../docs/code-blocks.ts'
import { type Application, PACKAGES, PROGRAMS, ROOT, runApplication } from '../applications.ts'
import { createDatabase, databaseUrl, type TestEndpoint } from './servers.ts'
import { type StatementObserver, withStatementProxy } from './statement-proxy.ts'

const INSTALLED = `${ROOT}.tmp/programs/orms/`
const PYTHON = `${ROOT}.tmp/python-orms/bin/python`
const GUIDE = 'docs/guides/orms.md'

export const ORMS: readonly Application[] = [
  { ...nodeOrm('drizzle'), needs: `${PACKAGES}drizzle-kit` },
  ...['prisma', 'kysely', 'knex', 'typeorm', 'sequelize'].map(nodeOrm),
  ...['sqlalchemy', 'django'].map((name) => ({
    name,
    needs: PYTHON,
    command: PYTHON,
    args: [`${name}_uses.py`],
  })),
]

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

/** The commands of the guide that need Prisma's native schema engine, and their equivalents in WebAssembly. */
const SUBSTITUTES: Readonly<Record<string, string>> = { 'npx prisma db push': 'node ../prisma-push.mjs' }

export interface OrmResult {
  readonly hasPassed: boolean
  readonly steps: number
  readonly failedSteps: readonly string[]
  readonly output: string
}

/** Runs an ORM's program, and its quick start if it has one. `sent` sees every statement. */
export async function runOrm(
  orm: Application,
  server: TestEndpoint,
  onOutput: (text: string) => void = () => {},
  sent: StatementObserver['sent'] = () => {},
): Promise<OrmResult> {
  let output = ''
  const print = (text: string): void => {
    output += text
    onOutput(text)
  }
  const failed = (statement: string, sqlState: string, message: string): void =>
    print(`  ERROR ${sqlState}: ${message}\n    in: ${statement.trim().replace(/\s*\n\s*/g, ' ')}\n`)
  mkdirSync(INSTALLED, { recursive: true })
  const directory = mkdtempSync(`${INSTALLED}run-`)
  try {
    cpSync(`${PROGRAMS}orms`, directory, { recursive: true })
    const hasPassed = await withStatementProxy(server.port, { sent, failed }, async (port) => {
      const newEnvironment = async () => ({
        ...ENVIRONMENT,
        DATABASE_URL: databaseUrl(port, await createDatabase(server)),
      })
      const run = await runApplication({ ...orm, cwd: directory }, await newEnvironment(), print)
      const blocks = blocksOfPage(ROOT, GUIDE).filter(({ chapter }) => chapter.toLowerCase() === orm.name)
      if (blocks.length === 0) return run.hasPassed
      print('step quick start\n')
      const problem = await runQuickStart(blocks, `${directory}/quick-start`, await newEnvironment())
      if (problem !== null) print(`FAILED quick start\n${problem}\n`)
      return run.hasPassed && problem === null
    })
    const named = (word: string): string[] => output.match(new RegExp(`(?<=^${word} ).*`, 'gm')) ?? []
    return { hasPassed, steps: named('step').length, failedSteps: named('FAILED'), output }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Writes the files that the blocks show and runs their commands. Returns the first problem, or null. */
async function runQuickStart(
  blocks: readonly CodeBlock[],
  cwd: string,
  environment: Readonly<Record<string, string>>,
): Promise<string | null> {
  mkdirSync(cwd)
  for (const { language, text } of blocks) {
    if (language !== 'console') {
      writeFileSync(`${cwd}/${text.slice('// '.length, text.indexOf('\n'))}`, text)
      continue
    }
    for (const { command, wanted } of stepsOf(text)) {
      const shell = { command: 'sh', args: ['-c', SUBSTITUTES[command] ?? command], cwd }
      const { hasPassed, output } = await runApplication(shell, environment)
      if (!hasPassed || !patternOf(wanted).test(output.trimEnd())) return `$ ${command}\n${output}`
    }
  }
  return null
}

function nodeOrm(name: string): Application {
  return { name, needs: `${INSTALLED}node_modules/${name}`, command: process.execPath, args: [`${name}.mjs`] }
}
