/**
 * Backup reports: what each node tells the others about its backup schedule, so that any of them can judge it. They are
 * not replicated, and the schedule never depends on them.
 */
import type { Group } from '../api/group.ts'
import type { Clock } from '../lib/clock.ts'
import type { BackupStatus } from '../protocol/backup-status.ts'
import type { PeerId } from '../protocol/members.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'
import { FrameType, type Transport } from '../transport/types.ts'
import { type BackupHistory, type BackupReport, judgeBackups, NO_REPORT } from './judge-backups.ts'

const INTERVAL_MS = 1_000
/** An older report of the leader says nothing about the present. */
const FRESH_MS = 6_000

export interface BackupReportsOptions {
  readonly self: PeerId
  readonly group: Group
  readonly clock: Clock
  readonly transport: Pick<Transport, 'send' | 'isConnected'>
}

export class BackupReports {
  readonly #options: BackupReportsOptions
  readonly #makeReport: () => BackupReport
  readonly #reports = new Map<PeerId, { readonly report: BackupReport; readonly atMs: number }>()
  /** Every node passes it on, so that it outlasts a restart of the leader. */
  #history: BackupHistory = NO_REPORT.history
  #nextMs = 0

  constructor(options: BackupReportsOptions, makeReport: () => BackupReport) {
    this.#options = options
    this.#makeReport = makeReport
  }

  receive(from: PeerId, payload: Buffer): void {
    const frame = decodeJsonFrame<BackupReport & { readonly kind: 'backups' }>(payload)
    if (frame !== null) this.#record(from, frame.header)
  }

  tick(): void {
    const { self, group, clock, transport } = this.#options
    if (clock.monotonicMs() < this.#nextMs) return
    this.#nextMs = clock.monotonicMs() + INTERVAL_MS
    const members = group.cluster.members.map(({ peerId }) => peerId)
    for (const node of this.#reports.keys()) if (!members.includes(node)) this.#reports.delete(node)
    const frame = { kind: 'backups', ...this.#recordOwn(), history: this.#history }
    const chunks = encodeJsonFrame(frame)
    for (const node of members)
      if (node !== self && transport.isConnected(node))
        transport.send(node, 'control', FrameType.backupReport, META_GROUP, chunks)
  }

  get status(): BackupStatus {
    const { group, clock } = this.#options
    const { members, voters, leader } = group.cluster
    this.#recordOwn()
    const nodes = members.map(({ peerId, name }) => {
      const { report = null, atMs = 0 } = this.#reports.get(peerId) ?? {}
      const isFresh = clock.monotonicMs() - atMs <= FRESH_MS
      return { name, report, isFresh, isLeader: peerId === leader, isVoter: voters.includes(peerId) }
    })
    const toWall = (logMs: number): number => group.state.wallTime.toWall(logMs)
    return judgeBackups({ nodes, history: this.#history, nowMs: group.logTimeMs(), toWall })
  }

  #recordOwn(): BackupReport {
    const report = this.#makeReport()
    this.#record(this.#options.self, report)
    return report
  }

  #record(node: PeerId, report: BackupReport): void {
    this.#reports.set(node, { report, atMs: this.#options.clock.monotonicMs() })
    const [known, { lastMs, retention }] = [this.#history, report.history]
    this.#history = {
      lastMs: Math.max(known.lastMs, lastMs),
      retention: (retention?.atMs ?? 0) > (known.retention?.atMs ?? 0) ? retention : known.retention,
    }
  }
}
