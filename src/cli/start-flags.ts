/** VikDB compatibility for `kvorum start`: single-dash flags and VikDB's flag names. All functions are pure. */

/** VikDB flags that have another name here, with their help texts. */
export const vikdbFlags = {
  'replication-port': 'Alias of --peer-port.',
  'memtable-max-size': 'Alias of --memtable-bytes.',
  'wal-path': 'Use PATH.kvorum as the data directory, unless --data is given.',
  'sstable-dir': 'Use DIR.kvorum as the data directory, unless --data or --wal-path is given.',
} as const

/** The minimum of --memtable-bytes. */
const MEMTABLE_BYTES_MIN = 64 * 1024
/** Global options that take the next word as their value. */
const VALUED = new Set(['-u', '--url', '-n', '--node', '--user', '--timeout', '--cacert', '--cert', '--key'])

/** Adds the second dash to single-dash flags in `names` that follow `start` or `config check`. */
export function withTwoDashes(argv: readonly string[], names: ReadonlySet<string>): string[] {
  const subcommandAt = indexOfSubcommand(argv)
  const takesNodeSettings =
    argv[subcommandAt] === 'start' || (argv[subcommandAt] === 'config' && argv[subcommandAt + 1] === 'check')
  if (!takesNodeSettings) return [...argv]
  return argv.map((word, at) => {
    const name = /^-([a-z][a-z-]+)(?:=.*)?$/s.exec(word)?.[1]
    return at > subcommandAt && name !== undefined && names.has(name) ? `-${word}` : word
  })
}

/** The index of the first argument that is neither an option nor an option's value. `--` counts as one. */
export function indexOfSubcommand(argv: readonly string[]): number {
  let at = 2
  while (argv[at]?.startsWith('-') === true && argv[at] !== '--') at += VALUED.has(argv[at] as string) ? 2 : 1
  return at
}

/** Replaces VikDB's flags with ours. Keys have no dashes in front. `notes` explain the effects to the user. */
export function translateFlags(flags: Readonly<Record<string, string>>): {
  readonly flags: Record<string, string>
  readonly notes: readonly string[]
} {
  const {
    'replication-port': peerPort,
    'memtable-max-size': memtable,
    'wal-path': wal,
    'sstable-dir': tables,
    ...rest
  } = flags
  const notes: string[] = []
  const out: Record<string, string> = { ...rest }
  if (peerPort !== undefined) out['peer-port'] ??= peerPort
  if (memtable !== undefined) out['memtable-bytes'] ??= atLeast(memtable, notes)
  const path = wal ?? tables
  if (path !== undefined && out.data === undefined) {
    out.data = `${path.replace(/\/+$/, '')}.kvorum`
    notes.push(`The log and SSTables are stored in ${out.data}. Existing VikDB files are not read or changed`)
  }
  return { flags: out, notes }
}

function atLeast(text: string, notes: string[]): string {
  if (!/^\d+$/.test(text) || Number(text) >= MEMTABLE_BYTES_MIN) return text
  notes.push(`--memtable-max-size ${text} is below the minimum; using ${MEMTABLE_BYTES_MIN}`)
  return String(MEMTABLE_BYTES_MIN)
}
