/**
 * Parser for the fenced code blocks in the docs. Each block has a language, optionally followed by marks (```sh
 * terminal) that say how it is run or why it is not. The two tables here are exhaustive: any other block fails a test.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { filesBelow } from '../source-tree.ts'

/** The permitted languages, and what is done with a block of each. */
const LANGUAGES: Readonly<Record<string, string>> = {
  console: 'commands behind $, each run, its output compared with what is shown; ... stands for anything',
  sh: 'a script, run as a whole; every command of it must succeed',
  ts: 'a program: checked against the types of the package, then run; values in comments are compared',
  js: 'a test for Jest or Vitest, run by src/testing/runners/runners.process.test.ts, or a file that its page runs',
  prisma: 'a schema of an ORM quick start: written where its first line says',
  toml: 'a configuration of a node: read by its own parser, and written where its first line says',
  lua: 'a script: written where its first line says',
  yaml: 'a configuration of Prometheus: checked by promtool',
  promql: 'the expression of an alert: compared with the rules that are shipped',
  sql: 'an excerpt of an example',
  tsx: 'an excerpt of an example',
  text: 'a drawing, or lines of a protocol: not run',
}

/** The permitted marks. All but `excerpt` are for console and sh blocks. */
export const MARKS: Readonly<Record<string, string>> = {
  excerpt: 'a part of a file in examples/: compared with it by src/testing/docs/excerpts.test.ts',
  terminal: 'goes on in a terminal of its own: one for the script, or one for each $',
  joining: 'with terminal: starts a node that becomes ready only when a later command adds it',
  deploy: 'takes longer: run by npm run tool -- deploy',
  checkout: 'installs things or takes minutes: that the npm scripts and their arguments exist is checked',
  install: 'installs the package from a checkout in the home folder: run by src/cli/install.process.test.ts',
  orm: 'part of an ORM quick start: run by src/testing/programs/postgres/orms.ts',
  docker:
    'needs a Docker engine: run by npm run tool -- docker; that services, containers and files exist is checked',
  systemd:
    'changes users and services: run on a machine of its own by src/testing/deploy/systemd.process.test.ts',
  kubernetes:
    'needs a Kubernetes cluster: run by npm run tool -- deploy; that objects and files exist is checked',
}

export interface CodeBlock {
  /** The document, as a path in the project. */
  readonly page: string
  /** The line of the opening fence. */
  readonly line: number
  /** The heading above the block, or '' before the first heading. */
  readonly chapter: string
  readonly language: string
  readonly marks: readonly string[]
  /** Every line ends with a newline. */
  readonly text: string
}

/** README.md and everything below docs/. */
export function pagePaths(root: string): string[] {
  return ['README.md', 'CONTRIBUTING.md', ...filesBelow(root, 'docs').filter((path) => path.endsWith('.md'))]
}

/** Returns every fenced block of a document. Throws if one is not closed. */
export function blocksOfPage(root: string, page: string): CodeBlock[] {
  return blocksOf(page, readFileSync(join(root, page), 'utf8'))
}

const OPENING = /^( *)```(.*)$/

/** Returns every fenced block, with the fence's indentation removed. Throws if one is not closed. */
export function blocksOf(page: string, markdown: string): CodeBlock[] {
  const blocks: CodeBlock[] = []
  const lines = markdown.split('\n')
  let chapter = ''
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i] ?? ''
    chapter = /^#+ (.*)$/.exec(line)?.[1] ?? chapter
    const opening = OPENING.exec(line)
    if (opening === null) continue
    const [, indent = '', info = ''] = opening
    const end = lines.indexOf(`${indent}\`\`\``, i + 1)
    if (end < 0) throw new Error(`${page}:${i + 1}: the block has no end`)
    const [language = '', ...marks] = info.trim().split(/\s+/)
    const text = lines
      .slice(i + 1, end)
      .map((line) => `${line.slice(indent.length)}\n`)
      .join('')
    blocks.push({ page, line: i + 1, chapter, language, marks, text })
    i = end
  }
  return blocks
}

/** Explains why this block is invalid, or returns null. */
export function problemOf({ language, marks, text }: CodeBlock): string | null {
  if (!Object.hasOwn(LANGUAGES, language)) return `'${language}' is no language of a block`
  if (marks.join() === 'excerpt') return null
  if (language === 'sql' || language === 'tsx') return `a block of ${language} must be an excerpt`
  const unknown = marks.find((mark) => !Object.hasOwn(MARKS, mark))
  if (unknown !== undefined) return `'${unknown}' is no mark of a block`
  if (language === 'console' && !text.startsWith('$ ')) return 'a console begins with a command behind $'
  const isRun = language === 'sh' || language === 'console'
  return isRun || marks.length === 0 ? null : `a block of ${language} has no marks`
}

/** Finds indented code blocks, which the tests would miss. Returns 'page:line' for each. */
export function indentedBlocks(page: string, markdown: string): string[] {
  const prose = markdown.replace(/^( *)```[\s\S]*?^\1```/gm, (block) => block.replace(/[^\n]/g, ''))
  const lines = prose.split('\n')
  return lines.flatMap((line, i) => (/^ {4}\S/.test(line) && lines[i - 1] === '' ? [`${page}:${i + 1}`] : []))
}

export interface ConsoleStep {
  readonly command: string
  /** The output shown below the command, or '' if there is none. */
  readonly wanted: string
}

/** Splits a console block into commands, which follow `$ `. A trailing backslash continues the line. */
export function stepsOf(text: string): ConsoleStep[] {
  return text
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const [, command = '', wanted = ''] = /^((?:.*\\\n)*.*)\n?([\s\S]*)$/.exec(part.trimEnd()) ?? []
      return { command, wanted }
    })
}

/** Turns shown output into a pattern. `...` matches anything; on its own line it matches any number of lines. */
export function patternOf(wanted: string): RegExp {
  const parts = wanted.split(/(^\.{3}\n|\.{3})/m).map((part) => {
    if (part === '...\n') return '(?:[\\s\\S]*\\n)?'
    return part === '...' ? '[\\s\\S]*' : RegExp.escape(part)
  })
  return new RegExp(`^${parts.join('')}$`)
}
