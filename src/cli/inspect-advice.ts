/** Operator advice for `kvorum inspect`: what each finding means and which command helps. */

import type { InspectionFinding } from '../node/inspect/findings.ts'
import type { NodeReport } from '../node/inspect/node-inspection.ts'
import type { Member } from '../protocol/members.ts'
import { type LogPosition, positionText } from '../replica/apply-trace.ts'
import { shellQuote } from './shell-quote.ts'

/** Returns one clause, without a full stop. */
export function meaningOf({ kind, part }: InspectionFinding, { log, store }: NodeReport): string {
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
export interface Advice {
  readonly text: string
  readonly command: string
}

/** What to do about all findings together. */
export function adviceFor(facts: NodeReport): readonly Advice[] {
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
export function membersOf({ store, formation }: NodeReport): readonly Member[] {
  return store?.members ?? formation?.members ?? []
}
