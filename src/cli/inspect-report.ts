/**
 * Output of `kvorum inspect` for one data directory: the findings, what they mean and which command helps. Text read
 * from files is escaped before it is printed.
 */

import { bytesText } from '../lib/bytes-text.ts'
import type { DataDirectoryPart, InspectionFinding } from '../node/inspect/findings.ts'
import type { InspectedShard, NodeReport } from '../node/inspect/node-inspection.ts'
import { ALL_GROUPS } from '../node/missing-files.ts'
import type { Member } from '../protocol/members.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { visibleText } from '../remote/text-width.ts'
import { inShard, isCrashLoop, positionText } from '../replica/apply-trace.ts'
import { shellQuote } from './shell-quote.ts'

const LABEL_WIDTH = 9

/** The human-readable report. */
export function reportOf(facts: NodeReport): string {
  const { identity, findings } = facts
  const lines = [`${facts.folder}: ${identity === null ? 'unknown node' : `node ${identity.node}`}`]
  for (const [label, text] of factsOf(facts)) lines.push(`  ${label.padEnd(LABEL_WIDTH)} ${text}`)
  for (const finding of findings.list) {
    const { kind, file, offset, what } = finding
    const where =
      kind === 'crashing' ? file : `${file} ${kind === 'missing' ? 'is missing' : `at offset ${offset}`}`
    lines.push(`  ✗ ${where}: ${what}`, `      ${meaningOf(finding, facts)}`)
  }
  if (findings.count > findings.list.length)
    lines.push(`  ✗ and ${findings.count - findings.list.length} more problems`)
  for (const { text, command } of adviceFor(facts)) {
    lines.push(`  ${text}`)
    if (command !== '') lines.push(`      ${command}`)
  }
  return lines.map(visibleText).join('\n')
}

function factsOf(facts: NodeReport): readonly (readonly [string, string])[] {
  const { identity, formation, log, store, findings } = facts
  const rows: [string, string][] = []
  if (identity !== null) rows.push(['created', identity.created])
  const isFound = (part: DataDirectoryPart): boolean => findings.list.some((finding) => finding.part === part)
  if (!isFound('formation')) rows.push(['cluster', clusterText(formation)])
  const members = membersOf(facts).map(({ name, peerAddress }) => `${name} (${peerAddress})`)
  if (members.length > 0) rows.push(['members', members.join(', ')])
  if (store === null && !isFound('manifest'))
    rows.push([
      'store',
      facts.shards.length === 0
        ? 'no SSTables yet; all keys and rows are in the log'
        : 'the meta group has no SSTables yet',
    ])
  if (store !== null) {
    const { index, revision, files, bytes } = store
    rows.push(['store', `revision ${revision}, entry ${index}; ${files} SSTables, ${bytesText(bytes)}`])
    rows.push(['keys', listed(store.databases, ({ database, keys }) => `${keys} in database ${database}`)])
    rows.push(['rows', listed([...rowCounts(facts)], ([name, count]) => `${count} in ${name}`)])
    if (store.objects.length > 0)
      rows.push(['schema', listed(store.objects, ({ kind, name }) => `${kind} ${name}`)])
    const { holders, grants, waiters } = store.locks
    if (holders > 0) rows.push(['SQL locks', `${grants} granted, ${waiters} waiting, of ${holders} holders`])
  }
  const { firstIndex, lastIndex, lastTerm, hardState, segments, isWhole, isTorn, install } = log
  const entries = lastIndex < firstIndex ? 'no entries' : `entries ${firstIndex} to ${lastIndex}`
  const state = `term ${hardState.term}, committed at least up to entry ${hardState.commitIndex}`
  const level = `cluster version ${log.engineLevel}`
  rows.push([
    'log',
    `${entries}, ${isWhole ? `${state}; ${level}` : 'followed by damage'}; ${segments} segments`,
  ])
  rows.push(['last', `entry ${lastIndex} of term ${lastTerm}`])
  if (facts.applyFailure?.count === 1)
    rows.push([
      '',
      `the process exited once while applying entry ${facts.applyFailure.index}; this can happen whenever a node is killed`,
    ])
  if (isTorn)
    rows.push(['', 'the log ends with an incomplete write that was never acknowledged; this is harmless'])
  if (install !== null)
    rows.push(['', 'a snapshot is partly installed; the next start completes the installation'])
  for (const shard of facts.shards) rows.push([`shard ${shard.group}`, shardText(shard)])
  const absent = ALL_GROUPS.slice(1, 1 + (formation?.shards ?? 0)).filter((id) =>
    facts.shards.every(({ group }) => group !== id),
  )
  const deleted = absent.filter((id) => log.found(id).replica?.isDeleted)
  const others = absent.filter((id) => !deleted.includes(id))
  if (deleted.length > 0)
    rows.push(['moved', `shard ${deleted.join(', ')}: this node has deleted its replica`])
  if (others.length > 0 && isWhole)
    rows.push(['elsewhere', `shard ${others.join(', ')}: this node has never had a replica`])
  return rows
}

/** The rows of each table in the manifests of all groups. */
function rowCounts({ store, shards }: NodeReport): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const stored of [store, ...shards.map((shard) => shard.store)])
    for (const { name, rows } of stored?.tables ?? []) counts.set(name, (counts.get(name) ?? 0) + rows)
  return counts
}

function shardText({ log, store }: InspectedShard): string {
  const { firstIndex, lastIndex, lastTerm, hardState, install } = log
  const entries = lastIndex < firstIndex ? 'no log entries' : `log entries ${firstIndex} to ${lastIndex}`
  const parts = [
    `${entries}, term ${hardState.term}, committed at least up to entry ${hardState.commitIndex}`,
  ]
  parts.push(`last entry of term ${lastTerm}`)
  if (store === null) parts.push('no manifest')
  else {
    const rows = store.tables.reduce((sum, table) => sum + table.rows, 0)
    parts.push(`store at entry ${store.index}, catalog version ${store.catalogVersion}`)
    parts.push(`${rows} rows, ${store.files} SSTables, ${bytesText(store.bytes)}`)
  }
  if (install !== null) parts.push('a snapshot is partly installed')
  return parts.join('; ')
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
  return {
    folder,
    whole: findings.count === 0,
    identity,
    formation,
    log: logJson(log),
    store,
    applyFailure: facts.applyFailure,
    shards: facts.shards.map((shard) => ({ ...shard, log: logJson(shard.log) })),
    findings: findings.list.map((finding) => ({ ...finding, means: meaningOf(finding, facts) })),
    findingCount: findings.count,
    advice: adviceFor(facts),
  }
}

function logJson({ hardState, install, replica, ...rest }: InspectedShard['log']): object {
  return { ...rest, ...hardState, unfinishedInstall: install?.index ?? null, generation: replica?.generation }
}

/** Returns one clause, without a full stop. */
function meaningOf({ kind, part }: InspectionFinding, { log, store }: NodeReport): string {
  if (kind === 'unfinished') return 'the node cannot start until that operation is finished'
  if (kind === 'newer') return 'a newer version of Kvorum wrote this file; no data is lost'
  if (kind === 'unreadable') return 'you do not have permission to read this file, so it was not checked'
  if (kind === 'crashing') return 'the entry is intact, but the node applies it again at every start'
  switch (part) {
    case 'identity':
      return 'it is unknown which node this directory belongs to'
    case 'formation':
      return 'the node does not know which cluster it belongs to'
    case 'manifest':
      return 'the list of SSTables is lost, but the SSTables themselves are not'
    case 'table':
      return 'this node has lost keys or rows'
    case 'log':
      if (kind === 'missing')
        return 'this node has lost its record of the votes and log entries that it acknowledged'
      return lostAfter(Math.max(store?.index ?? 0, log.lastIndex))
  }
}

function lostAfter(entry: number): string {
  return entry === 0
    ? 'none of the data on this node can be used'
    : `this node has lost everything after entry ${entry}`
}

/** A piece of advice and its command, or '' if there is none. */
interface Advice {
  readonly text: string
  readonly command: string
}

const MORE_MEMORY: Advice = {
  text: 'If other members have applied the entry, give this node as much memory as they have, or replace it.',
  command: '',
}

/** What to do about all findings together. */
function adviceFor(facts: NodeReport): readonly Advice[] {
  const { findings } = facts
  const kinds = new Set(findings.list.map(({ kind }) => kind))
  if (findings.count === 0) return [{ text: 'No problems found.', command: '' }]
  const isIntact = !kinds.has('damaged') && !kinds.has('missing')
  if (isIntact && kinds.has('crashing')) return skipping(facts)
  if (kinds.has('unfinished')) return [{ text: 'Run the interrupted command again.', command: '' }]
  if (isIntact) {
    const text = kinds.has('newer') ? 'Use the version of Kvorum that wrote it, or a newer one.' : ''
    return [{ text: text || 'Run this command as the user that runs the node, or as root.', command: '' }]
  }
  const advice: Advice[] = []
  if (kinds.has('missing'))
    advice.push({
      text: 'If you still have the missing files, put them back. Nothing else was changed.',
      command: '',
    })
  return [...advice, ...replacement(facts)]
}

function skipping({ folder: directory, identity, applyFailure, shards }: NodeReport): readonly Advice[] {
  const flags = [{ group: META_GROUP, applyFailure }, ...shards].flatMap(
    ({ group, applyFailure: failure }) =>
      failure !== null && isCrashLoop(failure) ? `--skip ${positionText(inShard(failure, group))}` : [],
  )
  if (identity !== null && identity.unfinished !== null)
    return [{ text: `Run the interrupted command again with ${flags.join(' or ')} added.`, command: '' }]
  const first =
    'If no node can apply it, stop all nodes and create a new cluster without it (see docs/runbooks/crash-loop.md):'
  // A failure in one group ends the process, and so interrupts the others.
  const further = 'Or, if this group is the one at fault (the log event apply_failed names it):'
  return [
    MORE_MEMORY,
    ...flags.map((flag, at) => ({
      text: at === 0 ? first : further,
      command: `kvorum recover --data ${shellQuote(directory)} ${flag}`,
    })),
  ]
}

function replacement(facts: NodeReport): readonly Advice[] {
  const members = membersOf(facts)
  const self = members.find(({ incarnation }) => incarnation === facts.identity?.incarnation)
  const others = members.filter((member) => member !== self)
  const backup = { text: 'Restore it from a backup:', command: 'kvorum restore BACKUP --data NEW-DIR' }
  if (others.length === 0 && self !== undefined)
    return [{ ...backup, text: `No other node has this data. ${backup.text}` }]
  const who =
    others.length === 0 ? 'The other members, if there are any,' : `The other members (${namesOf(others)})`
  const name = shellQuote(self?.name ?? facts.identity?.node ?? 'NAME')
  return [
    {
      text:
        `${who} have every acknowledged write. Move this directory away, start the node with an empty one, and ` +
        'run this against another member:',
      command: `kvorum node replace ${name} ${name} ${shellQuote(self?.peerAddress ?? 'HOST:PORT')}`,
    },
    {
      text:
        'If a majority of the members is lost, recover from the most up-to-date data directory. That is the one ' +
        'whose last entry has the highest term or, if the terms are equal, the highest number:',
      command: 'kvorum recover --data DIR',
    },
    ...(others.length === 0
      ? [{ ...backup, text: 'If there are no other members, restore from a backup:' }]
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
