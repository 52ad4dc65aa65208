/**
 * Generator of the client's API reference, from the package's type declarations. Regular expressions suffice because
 * the compiler emits declarations in a fixed format.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { projectRoot } from '../../testing/project-root.ts'

const EXPORTS = /^export (?:type )?\{ (.+?),? \} from '\.\/(.+)\.[jt]s';$/gm
const COMMENT = String.raw`\/\*\*((?:(?!\*\/)[\s\S])*)\*\/`
/** Matches an optional comment and everything up to the next line with the same indentation. */
const MEMBERS = new RegExp(String.raw`^ {4}(?:${COMMENT}\n {4})?(\S.*(?:\n(?: {5,}| {4}[})]).*)*)`, 'gm')
/** The most important exports, which are listed first. */
const FIRST = [
  'connect',
  'Addresses',
  'ClientOptions',
  'Client',
  'KeyClient',
  'Coordination',
  'SqlClient',
  'KvorumError',
]

function declarations(module: string): string {
  return readFileSync(join(projectRoot(), 'dist', 'client', `${module}.d.ts`), 'utf8')
}

export function clientSections(): string {
  const rank = (name: string): number => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length)
  return [...declarations('web').matchAll(EXPORTS)]
    .flatMap(([, names = '', module = '']) =>
      names.split(', ').map((name) => ({ name: name.replace('type ', ''), module })),
    )
    .sort((a, b) => rank(a.name) - rank(b.name) || (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1))
    .map(({ name, module }) => section(name, declarations(module)))
    .join('\n\n')
}

/** Throws for an export without a comment. */
function section(name: string, text: string): string {
  const start = String.raw`export (?:declare )?((?:function|interface|class|type) ${name}\b.*)`
  const found = new RegExp(String.raw`^${COMMENT}\n${start}((?:\n[ })].*)*)`, 'm').exec(text)
  if (found === null) throw new Error(`Cannot document ${name}: it has no comment`)
  const [, comment = '', head = '', body = ''] = found
  const hasMembers = /^(interface|class)/.test(head)
  const declared = hasMembers ? head.replace(/ \{$/, '') : head + body
  const properties = new RegExp(String.raw`^export declare namespace ${name} \{\n([\s\S]*?)^\}`, 'm').exec(
    text,
  )?.[1]
  const members = [...(hasMembers ? body : (properties ?? '')).matchAll(MEMBERS)]
    .filter(
      ([, about = '', member = '']) =>
        !about.includes('@internal') && !/^(#|private |readonly name = )/.test(member),
    )
    .map(
      ([, about, member = '']) => `- ${signature(member)}${about === undefined ? '' : `: ${prose(about)}`}`,
    )
  return [`## ${name}`, signature(declared), prose(comment), members.join('\n')].filter(Boolean).join('\n\n')
}

function signature(text: string): string {
  const short = text
    .replace(/\s+/g, ' ')
    .replace(/\b(readonly|var) /g, '')
    .replace(/;$/, '')
    .replaceAll('; }', ' }')
  return `\`${short.replace(/^(\w+\?: .*) \| undefined$/, '$1')}\``
}

function prose(comment: string): string {
  return comment.replace(/\s*\n\s*\*?\s*/g, ' ').trim()
}
