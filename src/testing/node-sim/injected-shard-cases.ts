/** The directed schedules for the injected bugs of shards, and what each violation must say. */
import type { shardBugs } from './injected-shard-bugs.ts'
import { MOVING_OWNERS, NO_FAULTS, type NodeSimParams, OWNERS } from './params.ts'

type Findings = Partial<Record<keyof typeof shardBugs, RegExp>>

/** Groups lag behind each other even on one node, which is much cheaper than three. */
const ONE_NODE: Partial<NodeSimParams> = {
  ...OWNERS,
  ...NO_FAULTS,
  ...{ nodes: 1, shards: 2, warmsUp: true, faultyMs: 2_000, latencyMs: 0.5, syncMs: 0.5, slowSync: 0 },
  ...{ clients: 0, backupMs: 0, groupStallMs: 0, relayFaultRate: 0.3, transactorThinkMs: 100 },
  ...{ memtableBytes: 256 * 1024, memtableLogBytes: 1024 * 1024, segmentBytes: 64 * 1024 },
}
const THREE_NODES = {
  ...ONE_NODE,
  nodes: 3,
  shards: 1,
  groupStallMs: 600,
  relayFaultRate: 0,
  laggingGroup: 0,
  ownerClients: 9,
  transactorThinkMs: 300,
}
/** The meta group fills small segments, while the shards write little. */
const FILLING: Partial<NodeSimParams> = {
  ...ONE_NODE,
  ...{ clients: 2, thinkMs: 15, valueBytes: 20_000, transactorThinkMs: 1_000, ownerMix: 'joins' },
  ...{ segmentBytes: 16 * 1024, memtableLogBytes: 32 * 1024, trailingLogBytes: 16 * 1024 },
}
/** Each shard is on one node, so most statements go through tunnels, which often break. */
const FORWARDING: Partial<NodeSimParams> = {
  ...ONE_NODE,
  ...{ nodes: 2, replicas: 1, departureMs: 0, ownerMix: 'joins', relayFaultRate: 0 },
  ...{ latencyMs: 5, resetOneMs: 30, faultyMs: 4_000 },
}

const UNVALIDATED = /violate a validated constraint|missing_index_entry/

export const SHARD_SCHEDULES: readonly (readonly [Partial<NodeSimParams>, Findings])[] = [
  [
    { ...ONE_NODE, ownerMix: 'schema' },
    {
      recordOutOfOrder: /skipped a record/,
      metaRowCount: UNVALIDATED,
      firstResultCommits: UNVALIDATED,
      deliverUnnumbered: /is repeated/,
    },
  ],
  [{ ...ONE_NODE, ownerMix: 'schema', shards: 1, relayFaultRate: 0.5 }, { resultNamesTable: UNVALIDATED }],
  [
    {
      ...ONE_NODE,
      ownerMix: 'schema',
      shards: 1,
      groupStallMs: 150,
      laggingGroup: 1,
      relayFaultRate: 0,
      ownerClients: 12,
    },
    { scanBeforePending: UNVALIDATED },
  ],
  [{ ...ONE_NODE, ownerMix: 'blocks', relayFaultRate: 0 }, { holdersSurvive: /outdated definition/ }],
  [
    { ...ONE_NODE, ownerMix: 'accounts' },
    {
      earlyAnswer: /after the revocation|answered with the groups at/,
      noOpAnswersAtOnce: /after the revocation|answered with the groups at/,
      noWaitBefore: /which was sent after it/,
    },
  ],
  [
    { ...ONE_NODE, ownerMix: 'accounts', shards: 4, relayFaultRate: 0.5, faultyMs: 6_000 },
    { trimUnordered: /whose outbox is/ },
  ],
  [{ ...THREE_NODES, ownerMix: 'schema' }, { applyReadsMeta: /wrote different rows/ }],
  [
    { ...THREE_NODES, ownerMix: 'accounts', owners: 2 },
    {
      shardAheadOfMeta: /stale read .* written after the revocation/,
      onlyRepliesWait: /live query .* written after the revocation/,
    },
  ],
  [{ ...THREE_NODES, ownerMix: 'joins', owners: 1 }, { snapshotsSwapped: /without the earlier SHARED row/ }],
  [
    {
      ...ONE_NODE,
      ownerMix: 'joins',
      relayFaultRate: 0,
      transactorThinkMs: 30,
      syncMs: 4,
      faultyMs: 1_000,
      backupMs: 100,
      backupsKept: 0,
      backupEveryMs: 0,
    },
    { backupWithoutPoint: /which began behind entry \d+, (has|lacks)/ },
  ],
  [
    { ...ONE_NODE, ownerMix: 'files', relayFaultRate: 0, faultyMs: 600, finalCrash: true },
    { foreignFilesRemoved: /every member has \S+parquet/ },
  ],
  [
    MOVING_OWNERS,
    {
      promotedBeforeDemotion: /lowered its fault tolerance/,
      replicaRevived: /revived the deleted replica/,
      replicaDeletedEarly: /deleted the voter/,
    },
  ],
  [FORWARDING, { forwardedTwice: /was written twice/ }],
  [FILLING, { segmentsNotFreed: /log segments/ }],
  [
    { ...FILLING, killMs: 500 },
    { partialRelocation: /ended itself without a reason|without the committed entry/ },
  ],
]
