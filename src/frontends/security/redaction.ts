/** Redaction of commands and SQL for MONITOR and SLOWLOG. Passwords are removed, as in Redis (R19). */

const REDACTED = Buffer.from('(redacted)')
const SECRET_SETTINGS = new Set([
  'requirepass',
  'masterauth',
  'masteruser',
  'tls-key-file-pass',
  'tls-client-key-file-pass',
])

/** Returns the command's words without secrets. `name` may be 'container|sub', and `args` excludes it. */
export function redactCommand(name: string, args: readonly Buffer[]): Buffer[] {
  const words = name.split('|').map((word) => Buffer.from(word))
  if (name === 'auth') return [...words, ...args.map(() => REDACTED)]
  if (name === 'hello' || name === 'migrate') return [...words, ...fromAuth(args)]
  if (name === 'acl|setuser') return [...words, ...args.map((arg, i) => (i === 0 ? arg : REDACTED))]
  if (name === 'config|set') return [...words, ...configSet(args)]
  return [...words, ...args]
}

/**
 * For HELLO 3 AUTH user password and MIGRATE … AUTH password KEYS …: redacts everything after the first AUTH, because
 * another option's value may also be the word AUTH.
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

/** Reduces the output of redactSql(), split into words, to the statement's first keyword and first table. */
export function outlineOfSql([sql = Buffer.alloc(0), ...words]: readonly Buffer[]): Buffer[] {
  const text = words.map(String).join('')
  const keyword = /^\w+/.exec(text)?.[0] ?? '…'
  const [, table = ''] = /\b(?:from|into|update|table)\s+([\w.]+)/i.exec(text) ?? []
  return [sql, Buffer.from(`${keyword} ${table} …`.replace('  ', ' '))]
}
