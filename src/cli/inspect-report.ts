/** Output of `kvorum inspect` for one data directory. Text read from files is escaped before it is printed. */
import type { DataDirectoryPart } from '../node/inspect/findings.ts'
import type { NodeReport } from '../node/inspect/node-inspection.ts'
import { adviceFor, meaningOf, membersOf } from './inspect-advice.ts'
import { bytesText } from './progress.ts'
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
