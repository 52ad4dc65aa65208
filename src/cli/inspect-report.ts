/**
 * Output of `kvorum inspect` for one data directory: the findings, what they mean and which command helps. Text read
 * from files is escaped before it is printed.
 */
import type { DataDirectoryPart, InspectionFinding } from '../node/inspect/findings.ts'
import type { NodeReport } from '../node/inspect/node-inspection.ts'
import type { Member } from '../protocol/members.ts'
import { type LogPosition, positionText } from '../replica/apply-trace.ts'
import { bytesText } from './progress.ts'
import { shellQuote } from './shell-quote.ts'
import { visibleText } from './sql/text-width.ts'

const LABEL_WIDTH = 9

/** The human-readable report. */
export function reportOf(facts: NodeReport): string {
  const { identity, findings } = facts
  const lines = [`${facts.folder}: ${identity === null ? 'a node' : `the node ${identity.node}`}`]
  for (const [label, text] of factsOf(facts)) lines.push(`  ${label.padEnd(LABEL_WIDTH)} ${text}`)
  for (const finding of findings.list) {
    const { kind, file, offset, what } = finding
    const where =
      kind === 'crashing' ? file : `${file} ${kind === 'missing' ? 'is missing' : `at offset ${offset}`}`
    lines.push(`  ✗ ${where}: ${what}`, `      ${meaningOf(finding, facts)}`)
  }
  if (findings.count > findings.list.length)
    lines.push(`  ✗ and ${findings.count - findings.list.length} more places`)
  for (const { text, command } of adviceFor(facts)) {
    lines.push(`  ${text}`)
    if (command !== '') lines.push(`      ${command}`)
  }
  return lines.map(visibleText).join('\n')
}

function factsOf(facts: NodeReport): readonly (readonly [string, string])[] {
  const { identity, formation, log, store, findings } = facts
  const rows: [string, string][] = []
  if (identity !== null) rows.push(['since', identity.created])
  const isFound = (part: DataDirectoryPart): boolean => findings.list.some((finding) => finding.part === part)
  if (!isFound('formation')) rows.push(['cluster', clusterText(formation)])
  const members = membersOf(facts).map(({ name, peerAddress }) => `${name} (${peerAddress})`)
  if (members.length > 0) rows.push(['members', members.join(', ')])
  if (store === null && !isFound('manifest'))
    rows.push(['store', 'no tables yet: all keys and rows are in the log'])
  if (store !== null) {
    const { index, revision, files, bytes } = store
    rows.push(['store', `revision ${revision}, entry ${index}; ${files} tables, ${bytesText(bytes)}`])
    rows.push(['keys', listed(store.databases, ({ database, keys }) => `${keys} in database ${database}`)])
    rows.push(['rows', listed(store.tables, ({ name, rows: count }) => `${count} in ${name}`)])
  }
  const { firstIndex, lastIndex, lastTerm, hardState, segments, isWhole, isTorn, install } = log
  const entries = lastIndex < firstIndex ? 'no entries' : `entries ${firstIndex} to ${lastIndex}`
  const state = `term ${hardState.term}, committed up to ${hardState.commitIndex} at least`
  const level = `engine level ${log.engineLevel}`
  rows.push(['log', `${entries}, ${isWhole ? `${state}; ${level}` : 'then damage'}; ${segments} segments`])
  rows.push(['last', `entry ${lastIndex} of term ${lastTerm}`])
  if (facts.applyFailure?.count === 1)
    rows.push([
      '',
      `a process ended while applying entry ${facts.applyFailure.index}; any kill can cause that once`,
    ])
  if (isTorn) rows.push(['', 'it ends in a write that was cut off and that nobody was told of: no damage'])
  if (install !== null) rows.push(['', 'a received snapshot is half installed: the next start finishes that'])
  return rows
}

function clusterText(formation: NodeReport['formation']): string {
  if (formation === null || formation.state === 'accepted') return 'none yet'
  return `${formation.clusterId} (${formation.state})`
}

function listed<T>(items: readonly T[], text: (item: T) => string): string {
  return items.length === 0 ? 'none' : items.map(text).join(', ')
}

/** The report for --json. */
export function jsonOf(facts: NodeReport): object {
  const { folder, identity, formation, log, store, findings } = facts
  const { hardState, install, ...rest } = log
  return {
    folder,
    whole: findings.count === 0,
    identity,
    formation,
    log: { ...rest, ...hardState, unfinishedInstall: install?.index ?? null },
    store,
    applyFailure: facts.applyFailure,
    findings: findings.list.map((finding) => ({ ...finding, means: meaningOf(finding, facts) })),
    findingCount: findings.count,
    advice: adviceFor(facts),
  }
}

/** Returns one clause, without a full stop. */
function meaningOf({ kind, part }: InspectionFinding, { log, store }: NodeReport): string {
  if (kind === 'unfinished') return 'no node starts with it before that'
  if (kind === 'newer') return 'a later version of kvorum wrote it, and nothing is lost'
  if (kind === 'unreadable') return 'you may not read it, which says nothing about the file'
  if (kind === 'crashing') return 'the entry is intact, but every start applies it again'
  switch (part) {
    case 'identity':
      return 'nobody can tell whose folder this is'
    case 'formation':
      return 'the node does not know which cluster it belongs to'
    case 'manifest':
      return 'only the list of tables is gone, not the tables'
    case 'table':
      return 'this node has lost keys or rows'
    case 'log':
      if (kind === 'missing') return 'this node does not know any more what it has promised to others'
      return lostAfter(Math.max(store?.index ?? 0, log.lastIndex))
  }
}

function lostAfter(entry: number): string {
  return entry === 0
    ? 'nothing that it holds can be used'
    : `this node has lost what came after entry ${entry}`
}

/** A piece of advice and its command, or '' if there is none. */
interface Advice {
  readonly text: string
  readonly command: string
}

/** What to do about all findings together. */
function adviceFor(facts: NodeReport): readonly Advice[] {
  const { findings } = facts
  const kinds = new Set(findings.list.map(({ kind }) => kind))
  if (findings.count === 0) return [{ text: 'Nothing is wrong.', command: '' }]
  const isIntact = !kinds.has('damaged') && !kinds.has('missing')
  if (isIntact && kinds.has('crashing') && facts.applyFailure !== null)
    return skipping(facts, facts.applyFailure)
  if (kinds.has('unfinished')) return [{ text: 'Run the same command again.', command: '' }]
  if (isIntact) {
    const text = kinds.has('newer') ? 'Use the version that wrote it, or a later one.' : ''
    return [{ text: text || 'Run this as the user of the node, or as root.', command: '' }]
  }
  const advice: Advice[] = []
  if (kinds.has('missing'))
    advice.push({ text: 'If you have what is missing, put it back: nothing else was changed.', command: '' })
  return [...advice, ...replacement(facts)]
}

function skipping({ folder: directory, identity }: NodeReport, position: LogPosition): readonly Advice[] {
  const flag = `--skip ${positionText(position)}`
  if (identity !== null && identity.unfinished !== null)
    return [{ text: `Run the same command again with ${flag} added.`, command: '' }]
  return [
    {
      text: 'If other members have applied the entry, give this node as much memory as they have, or replace it.',
      command: '',
    },
    {
      text: 'If no node gets past it, stop them all and make a new cluster without it (docs/runbooks/crash-loop.md):',
      command: `kvorum recover --data ${shellQuote(directory)} ${flag}`,
    },
  ]
}

function replacement(facts: NodeReport): readonly Advice[] {
  const members = membersOf(facts)
  const self = members.find(({ incarnation }) => incarnation === facts.identity?.incarnation)
  const others = members.filter((member) => member !== self)
  const backup = { text: 'Take its data from a backup:', command: 'kvorum restore BACKUP --data NEW-FOLDER' }
  if (others.length === 0 && self !== undefined)
    return [{ ...backup, text: `No other node has this data. ${backup.text}` }]
  const who =
    others.length === 0 ? 'Other members, if there are any,' : `The other members (${namesOf(others)})`
  const name = shellQuote(self?.name ?? facts.identity?.node ?? 'NAME')
  return [
    {
      text:
        `${who} have all that was acknowledged. Move this folder away, start the node with an empty one, and tell ` +
        'another member:',
      command: `kvorum node replace ${name} ${name} ${shellQuote(self?.peerAddress ?? 'HOST:PORT')}`,
    },
    {
      text:
        'If most members are lost, begin again with the folder that has most: that whose last entry has the highest ' +
        'term, and of several the one with the highest number:',
      command: 'kvorum recover --data FOLDER',
    },
    ...(others.length === 0
      ? [{ ...backup, text: 'If there are no others, take its data from a backup:' }]
      : []),
  ]
}

function namesOf(members: readonly Member[]): string {
  return members.map(({ name }) => name).join(', ')
}

/** The members recorded in the store, or else the initial members. */
function membersOf({ store, formation }: NodeReport): readonly Member[] {
  return store?.members ?? formation?.members ?? []
}
