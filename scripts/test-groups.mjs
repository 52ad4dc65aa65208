/**
 * Test files that share a process: to start one and to load the program into it takes longer than most tests of the lower
 * layers do, which neither start processes nor change what belongs to theirs.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ROOT } from './prepare.mjs'

const LAYERS = [
  'lib',
  'protocol',
  'sql',
  'lua',
  'raft',
  'engine',
  'storage',
  'transport',
  'replica',
  'services',
  'backup',
  'query',
  'node',
  'frontends',
]
/** Hooks outside a describe() would run for the tests of all files. */
const FOR_EACH_TEST = /^(before|after)Each\(/m
/** Files in a group: more would keep one of the processes busy at the end, while others have nothing left to do. */
const TOGETHER = 8
const FOLDER = join(ROOT, '.tmp', 'test-groups')

/** The files to give to node:test for `files`, which are paths below the root. */
export function inGroups(files) {
  rmSync(FOLDER, { recursive: true, force: true })
  mkdirSync(FOLDER, { recursive: true })
  const isLow = (file) =>
    LAYERS.includes(file.split(/[/\\]/)[1]) && !FOR_EACH_TEST.test(readFileSync(join(ROOT, file), 'utf8'))
  const low = files.filter(isLow)
  const groups = Array.from({ length: Math.ceil(low.length / TOGETHER) }, (_, i) => {
    const group = join(FOLDER, `group-${i}.mjs`)
    const imports = low
      .slice(i * TOGETHER, (i + 1) * TOGETHER)
      .map((file) => `import ${JSON.stringify(pathToFileURL(join(ROOT, file)).href)}\n`)
    writeFileSync(group, imports.join(''))
    return group
  })
  return [...files.filter((file) => !isLow(file)), ...groups]
}
