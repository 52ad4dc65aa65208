/** Runner of the ORM programs in ../orms/, and of the quick starts in the manual. */

import { mkdirSync, writeFileSync } from 'node:fs'
import type { PostgresVersion } from '../../../protocol/postgres-versions.ts'
import { blocksOfPage, type CodeBlock, patternOf, stepsOf } from '../../docs/code-blocks.ts'
import { type Application, PACKAGES, ROOT, runApplication } from '../applications.ts'
import type { TestEndpoint } from './servers.ts'
import { runSteps, type StepResults } from './step-runner.ts'

const INSTALLED = `${ROOT}.tmp/programs/orms/`
const PYTHON = `${ROOT}.tmp/python-orms/bin/python`
const GUIDE = 'docs/guides/orms.md'

const NEWEST_DJANGO = `${ROOT}.tmp/python-django/bin/python`

export interface Orm extends Application {
  /** The postgres_version of its role, and the version of its control. */
  readonly version?: PostgresVersion
}

export const ORMS: readonly Orm[] = [
  { ...nodeOrm('drizzle'), needs: `${PACKAGES}drizzle-kit` },
  ...['prisma', 'kysely', 'knex', 'typeorm', 'sequelize'].map(nodeOrm),
  ...['sqlalchemy', 'django'].map((name) => ({
    name,
    needs: PYTHON,
    command: PYTHON,
    args: [`${name}_uses.py`],
  })),
  { name: 'django-6', needs: NEWEST_DJANGO, command: NEWEST_DJANGO, args: ['django_uses.py'], version: 18 },
]

/** The commands of the guide that need Prisma's native schema engine, and their equivalents in WebAssembly. */
const SUBSTITUTES: Readonly<Record<string, string>> = { 'npx prisma db push': 'node ../prisma-push.mjs' }

/** Runs an ORM's program, and its quick start if it has one. */
export function runOrm(orm: Orm, server: TestEndpoint): Promise<StepResults> {
  return runSteps('orms', { ...server, version: orm.version }, async ({ cwd, newEnvironment, print }) => {
    const run = await runApplication({ ...orm, cwd }, await newEnvironment(), print)
    const blocks = blocksOfPage(ROOT, GUIDE).filter(({ chapter }) => chapter.toLowerCase() === orm.name)
    if (blocks.length === 0) return run.hasPassed
    print('step quick start\n')
    const problem = await runQuickStart(blocks, `${cwd}/quick-start`, await newEnvironment())
    if (problem !== null) print(`FAILED quick start\n${problem}\n`)
    return run.hasPassed && problem === null
  })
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
