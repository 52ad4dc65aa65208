/**
 * A command in words that may be shown to others (MONITOR, SLOWLOG): passwords are left out, as Redis does (R19).
 */
import { SqlFailure } from '../../sql/errors/failure.ts'
import { INTEGER, Tokens } from '../../sql/parser/tokens.ts'

const REDACTED = Buffer.from('(redacted)')
const SECRET_SETTINGS = new Set([
  'requirepass',
  'masterauth',
  'masteruser',
  'tls-key-file-pass',
  'tls-client-key-file-pass',
])

/** The words of the command as it was sent; `name` is 'container|sub' for a subcommand, `args` are without it. */
export function showableWords(name: string, args: readonly Buffer[]): Buffer[] {
  const words = name.split('|').map((word) => Buffer.from(word))
  if (name === 'auth') return [...words, ...args.map(() => REDACTED)]
  if (name === 'hello' || name === 'migrate') return [...words, ...fromAuth(args)]
  if (name === 'acl|setuser') return [...words, ...args.map((arg, i) => (i === 0 ? arg : REDACTED))]
  if (name === 'config|set') return [...words, ...configSet(args)]
  return [...words, ...args]
}

/**
 * HELLO 3 AUTH user password, MIGRATE … AUTH password KEYS …: nothing behind the first word that may be meant is shown,
 * since another option's value can be called AUTH, too.
 */
function fromAuth(args: readonly Buffer[]): Buffer[] {
  const at = args.findIndex((arg) => /^auth2?$/i.test(arg.toString('latin1')))
  return args.map((arg, i) => (at >= 0 && i > at ? REDACTED : arg))
}

function configSet(args: readonly Buffer[]): Buffer[] {
  return args.map((arg, i) => {
    const setting = i % 2 === 1 ? (args[i - 1] as Buffer).toString('latin1').toLowerCase() : ''
    return SECRET_SETTINGS.has(setting) ? REDACTED : arg
  })
}

/** Of a request that showableSql() has made showable, cut into words: what it does, and with which table first. */
export function outlineOfSql([sql = Buffer.alloc(0), ...words]: readonly Buffer[]): Buffer[] {
  const text = words.map(String).join('')
  const verb = /^\w+/.exec(text)?.[0] ?? '…'
  const [, table = ''] = /\b(?:from|into|update|table)\s+([\w.]+)/i.exec(text) ?? []
  return [sql, Buffer.from(`${verb} ${table} …`.replace('  ', ' '))]
}

/** Of a long text so much is shown. */
const SQL_CHARACTERS = 4_000

/** SQL text that may be shown to others: '?' for every value in it, without comments. */
export function showableSql(text: string): string {
  const tokens = new Tokens()
  try {
    tokens.read(text.slice(0, SQL_CHARACTERS))
  } catch (error) {
    // What could not be read is not shown: it may be the beginning of a value.
    if (!(error instanceof SqlFailure)) throw error
  }
  let shown = ''
  for (let at = 0; at < tokens.count; at++) {
    const isApart = at > 0 && (tokens.starts[at] as number) > (tokens.ends[at - 1] as number)
    shown += `${isApart ? ' ' : ''}${(tokens.kinds[at] as number) >= INTEGER ? '?' : tokens.slice(at)}`
  }
  // Rows of an INSERT are alike.
  shown = shown.replace(/(\((?:\?, ?)*\?\))(?:, ?\1)+/g, '$1, …')
  return text.length > SQL_CHARACTERS ? `${shown} …` : shown
}
