/**
 * The parser of `redis-server [FILE] [--name value…]…` and of redis.conf, with Redis' rules for quoting and `include`.
 * Messages never quote a value, because it may be a password.
 */
import { isUtf8 } from 'node:buffer'
import { basename, dirname, join, resolve } from 'node:path'
import { splitInline } from '../../frontends/resp/inline.ts'
import { decodeText, readFailure } from '../../lib/text-file.ts'
import { globMatches } from '../../protocol/glob.ts'
import { usageError } from '../../remote/cli-error.ts'

const INCLUDE_DEPTH_MAX = 16
/** The origin of a directive that is an option. */
export const COMMAND = 'the command'

export interface RedisDirective {
  /** In lower case. */
  readonly name: string
  readonly values: readonly string[]
  /** 'redis.conf:3' or 'the command'. */
  readonly from: string
}

export interface RedisConfigFiles {
  readonly workingDirectory: string
  /** The path '-' is standard input. */
  read(path: string): Uint8Array
  list(directory: string): readonly string[]
}

/** Returns the directives in the order in which they apply. `include` is expanded, and `dir` is an absolute path. */
export function readDirectives(words: readonly string[], files: RedisConfigFiles): RedisDirective[] {
  const all: RedisDirective[] = []
  // Redis changes its working directory as soon as it reads `dir`.
  let directory = files.workingDirectory
  const add = (directives: readonly RedisDirective[], depth: number): void => {
    for (const directive of directives) {
      const { name, values, from } = directive
      if (name !== 'include' && name !== 'dir') all.push(directive)
      else if (name === 'dir') {
        directory = resolve(directory, onlyValue(directive))
        all.push({ name, values: [directory], from })
      } else if (depth === INCLUDE_DEPTH_MAX) throw usageError(`include (${from}) includes itself`)
      else {
        for (const path of matchingFiles(resolve(directory, onlyValue({ name, values, from })), files))
          add(directivesInFile(path, files), depth + 1)
      }
    }
  }
  const [first = '-'] = words
  const hasFile = !first.startsWith('-')
  const hasInput = words[0] === '-' || words.at(-1) === '-'
  if (hasFile) add(directivesInFile(resolve(directory, first), files), 0)
  if (hasInput) add(directivesInFile('-', files), 0)
  const options = words.slice(hasFile || words[0] === '-' ? 1 : 0, words.at(-1) === '-' ? -1 : undefined)
  add(directivesInOptions(options), 0)
  return all
}

export function onlyValue({ name, values, from }: RedisDirective): string {
  if (values.length === 1) return values[0] as string
  throw usageError(`${name} (${from}) requires one value, but has ${values.length}`)
}

function directivesInOptions(words: readonly string[]): RedisDirective[] {
  const from = COMMAND
  const directives: { name: string; values: string[]; from: string }[] = []
  for (const word of words) {
    const last = directives.at(-1)
    // An option's first value may begin with two dashes too.
    const needsValue = last?.values.length === 0 && last.name !== 'save' && last.name !== 'sentinel'
    if (word.startsWith('--') && !needsValue) {
      const [name = '', ...values] = wordsIn(word.slice(2), from)
      directives.push({ name: name.toLowerCase(), values, from })
    } else if (last !== undefined) last.values.push(word)
    else throw usageError('Expected redis-server [FILE] [--NAME VALUE]...')
  }
  return directives
}

function directivesInFile(path: string, files: RedisConfigFiles): RedisDirective[] {
  const shown = path === '-' ? 'stdin' : path
  let isForeign = false
  let text: string
  try {
    text = decodeText(files.read(path), () => {
      isForeign = true
    })
  } catch (error) {
    throw usageError(`Cannot read the configuration file ${shown}: ${readFailure(error)}`)
  }
  return text.split(/\r\n?|\n/).flatMap((line, at) => {
    const from = `${shown}:${at + 1}`
    if (/^\s*(?:#|$)/.test(line)) return []
    // Comments may be in any encoding.
    if (isForeign && line.includes('\uFFFD')) throw usageError(`${from} is not UTF-8. Save the file as UTF-8`)
    const [name = '', ...values] = wordsIn(line, from)
    return [{ name: name.toLowerCase(), values, from }]
  })
}

function wordsIn(line: string, from: string): string[] {
  const words = splitInline(Buffer.from(line))
  if (words === null) throw usageError(`Unbalanced quotes in ${from}`)
  if (!words.every((word) => isUtf8(word))) throw usageError(`A value in ${from} is not UTF-8`)
  return words.map(String)
}

/** A pattern may match nothing, whereas a plain name must exist. */
function matchingFiles(path: string, files: RedisConfigFiles): string[] {
  if (!/[*?[]/.test(path)) return [path]
  const pattern = basename(path)
  const matches = (name: string): boolean =>
    name.startsWith('.') === pattern.startsWith('.') && globMatches(Buffer.from(pattern), Buffer.from(name))
  return matchingFiles(dirname(path), files).flatMap((directory) =>
    files
      .list(directory)
      .filter(matches)
      .sort()
      .map((name) => join(directory, name)),
  )
}
