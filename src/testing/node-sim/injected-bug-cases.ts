/**
 * The injected bugs that the simulations of whole nodes and of clocks must find, each with the workload that finds it.
 * A bug that random faults rarely expose has a directed schedule: only the clients and faults that it needs.
 */

import { runClockHistory } from '../clock-sim/simulation.ts'
import { injectBug, isRaftBug, type RaftBug } from '../core-sim/injected-bugs.ts'
import { runMigrationSeed } from '../migration-sim/simulation.ts'
import type { MigrationSchedule, MigrationTheme } from '../migration-sim/themes.ts'
import type { InjectedBugCase } from './injected-bug-seeds.ts'
import { injectNodeBug, type NodeBug } from './injected-bugs.ts'
import { SHARD_SCHEDULES } from './injected-shard-cases.ts'
import { writeDuringMerge } from './layers/merge-writers.ts'
import { writeAmongRivals } from './layers/rival-writers.ts'
import {
  addIndexInPhase,
  INSERTS,
  mergeOnFullDisk,
  ONE_NODE,
  purgeInPhase,
  readThroughMerge,
  restoreInPhase,
} from './layers/scenarios.ts'
import {
  BUSY_TELLERS,
  LAYERED_WORKLOADS,
  MANY_SNAPSHOTS,
  NO_FAULTS,
  type NodeSimParams,
  TRANSACTORS,
  TRIGGER_WRITERS,
  WITHOUT_LEVELS,
  WITHOUT_WATCHERS,
} from './params.ts'
import { runPolicySeed } from './policies/simulation.ts'
import { runNodeSeed } from './simulation.ts'
import { runSoleMemberSeed } from './sole-member/simulation.ts'

type Bug = NodeBug | RaftBug

const HIDDEN_ROW = /got the row .*, which is hidden/
const WRONG_ENTRIES = /Wrong result.*CHECK DATABASE/

const LITTLE_MEMORY: Partial<NodeSimParams> = {
  watchers: 0,
  idempotentWriters: 0,
  olderPrograms: 0,
  otherProgramMs: 0,
  scripters: 2,
  tellers: 0,
  workers: 0,
  nodes: 3,
  faultyMs: 1_000,
  clients: 2,
  thinkMs: 10,
  valueBytes: 2_000,
  killMs: 300,
  memtableBytes: 8 * 1024,
  cacheBytes: 16 * 1024,
  ownMemory: false,
}

const BACKUPS: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  faultyMs: 1_200,
  clients: 3,
  backupMs: 150,
  backupsKept: 2,
  backupEveryMs: 400,
}

const WORKERS: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  faultyMs: 1_200,
  clients: 1,
  workers: 5,
}

const LIVE: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  mirrors: 6,
  clients: 1,
  liveTtlSeconds: 0,
}

const USERS: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  people: 3,
  clients: 1,
}

const LAGGING: Partial<NodeSimParams> = {
  ...USERS,
  nodes: 3,
  faultyMs: 4_000,
  clients: 3,
  valueBytes: 2_000,
  partitionMs: 500,
  crashMs: 0,
  killMs: 0,
  memtableBytes: 8 * 1024,
  memtableLogBytes: 16 * 1024,
  trailingLogBytes: 0,
}

/** The base of directed schedules: three nodes, a few key-value clients and no faults. */
const QUIET: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  ...NO_FAULTS,
  nodes: 3,
  faultyMs: 1_500,
  clients: 2,
  thinkMs: 20,
  valueBytes: 200,
  latencyMs: 0.5,
  syncMs: 0.5,
}

const FAILED_COMMIT = /Unexpected error \w+ for [^:]+: COMMIT|had lost a lock|Lost update/

/** Races between transactions need no faults. */
const TRANSACTIONS: Partial<NodeSimParams> = {
  ...TRANSACTORS,
  ...NO_FAULTS,
  nodes: 3,
  faultyMs: 2_500,
  latencyMs: 0.5,
  syncMs: 0.5,
  thinkMs: 200,
  transactorThinkMs: 5,
}

/** A node is away for longer than its lease. */
const EXPIRING: Partial<NodeSimParams> = {
  ...TRANSACTIONS,
  transactionMix: 'advisory',
  faultyMs: 14_000,
  outageMs: 12_000,
  transactorThinkMs: 100,
}

const LAYERS: Partial<NodeSimParams> = { ...TRANSACTIONS, usesLayers: true, nodes: 1, faultyMs: 800 }
const LIVE_LAYERS: Partial<NodeSimParams> = { ...QUIET, ...LAYERED_WORKLOADS.live, nodes: 1, faultyMs: 800 }
const LOST_ROWS = /Lost update|lists have|Part of a load/

const TRIGGERS: Partial<NodeSimParams> = {
  ...TRIGGER_WRITERS,
  ...NO_FAULTS,
  ...{ nodes: 1, shards: 0, clients: 0, groupStallMs: 0, laggingGroup: 0, relayFaultRate: 0, slowSync: 0 },
  ...{ triggerMix: 'all', faultyMs: 1_500, transactorThinkMs: 20, latencyMs: 0.5, syncMs: 0.5 },
  ...{ memtableBytes: 256 * 1024, memtableLogBytes: 1024 * 1024 },
}
const STALE_PLANS: Partial<NodeSimParams> = {
  ...TRIGGERS,
  nodes: 3,
  groupStallMs: 200,
  triggerMix: 'functions',
}
const SUBSCRIBERS: Partial<NodeSimParams> = {
  ...NO_FAULTS,
  ...{ subscribers: 3, nodes: 1, clients: 0, groupStallMs: 0, slowSync: 0, usesLayers: false },
  ...{ faultyMs: 2_500, transactorThinkMs: 15, latencyMs: 0.5, syncMs: 4 },
  ...{ memtableBytes: 256 * 1024, memtableLogBytes: 1024 * 1024 },
}
const UNAUDITED = /With the trigger on, the changes .*null/

/** A commit notices some of the changes that have passed its locks, and reports an internal error. */
const RIVALS_FINDING = /Lost update|Broken constraint|has changed although/

export const INJECTED_BUG_CASES: readonly InjectedBugCase[] = [
  ...inNodes(WITHOUT_WATCHERS, {
    readWithoutRound: /without a majority|Order on a connection|Not linearizable|Stale reads/,
    expiresUnconditionally: /Not linearizable/,
    duplicatesExecuted: /Not linearizable|executed twice|Order on a connection/,
    readsOvertaken: /Order on a connection/,
    acknowledgedBeforeSync: /damaged|lost|missing|committed entry/,
  }),
  // Only the clients that copy the keyspace or repeat their writes can find these.
  ...inNodes(WITHOUT_LEVELS, {
    idempotencyKeysNotKept: /Write \d+ of once0 found revision|wrote different rows/,
    pinsForgetOverwritten: /Two histories/,
  }),
  // A watcher must leave in the middle of a revision, so many of them take events in small batches.
  ...inNodes(
    { ...QUIET, nodes: 1, watchers: 12, pipeline: 12 },
    { watchSkipsRest: /Two histories|comes after/ },
  ),
  ...inNodes(
    { tellers: 0, workers: 0 },
    {
      levelNotAsked: /is at engine level \d+, n\d knows \d+/,
    },
  ),
  ...inNodes(
    { workers: 0 },
    {
      scriptsNotInState: /does not know script|lacks a script|wrote different rows/,
    },
  ),
  // This needs records that are not in memory.
  ...inNodes(LITTLE_MEMORY, {
    scriptsIgnoreMisses:
      /Not linearizable|different engine states|wrote different rows|attempt to concatenate .* \(a boolean/,
  }),
  ...inNodes(
    { ...QUIET, collectors: 2, clients: 1, ownMemory: true, memtableBytes: 8 * 1024 },
    {
      countOffAfterSplit: /Not linearizable|Collections: /,
      rankOffAfterSplit: /Not linearizable|Collections: /,
      drawsDifferAfterMiss: /wrote different rows|Not linearizable/,
      rowsLeftBehind: /belong to no key/,
    },
  ),
  // Power fails during log writes that span many sectors.
  ...inNodes(
    { ...QUIET, faultyMs: 4_000, crashWritingMs: 150, nodes: 1, valueBytes: 6_000, syncMs: 4 },
    { tornTailTaken: /[Dd]amaged|Cannot read/ },
  ),
  // After a reset, the leader sends entries again in smaller parts than the follower already has.
  ...inNodes(
    { ...QUIET, resetOneMs: 20, appendBytes: 512, latencyMs: 5, clients: 5, thinkMs: 6 },
    {
      shorterAppendTruncates: /which its leader n\d has|committed entry \d+: voters|lost acknowledged data/,
    },
  ),
  // A learner must acknowledge an entry before the voters' slow disks do.
  ...inNodes(
    { ...QUIET, faultyMs: 3_000, membershipMs: 200, syncMs: 4, slowSync: 0.1, thinkMs: 6 },
    { learnersCommit: /committed entry \d+: voters/ },
  ),
  // Clients read from a leader that has just been cut off.
  ...inNodes(
    { ...QUIET, faultyMs: 3_000, partitionMs: 200, clients: 6, pipeline: 1 },
    { readAcksKept: /Answered without a majority/ },
  ),
  // Bugs in backups and restores are cheap to look for without most other clients.
  ...inNodes(BACKUPS, {
    memtableLeftOut: /gave a backup of entry \d+; \d+ was committed before/,
    tablesOfOthersRemoved: /gets no new cluster: .*the file is missing/,
    revisionNotRaised: /is at revision \d+, the old cluster at/,
    replayStopsShort: /which began behind entry \d+, (has|lacks)/,
    unfinishedNotTold: /begins behind entry|ended itself without a reason/,
  }),
  ...inNodes(LIVE, {
    memberTooLate: /A copy from|Row \d+ was/,
    oldImageNotJudged: /A copy from|Row \d+ was/,
    birthNotKept: /A copy from/,
    floorNotAsked: /A copy from/,
    oldestLost: /A copy from|Row \d+ was/,
  }),
  // It shows only after a TRUNCATE near the end, when clients no longer reconnect.
  ...inNodes({ ...LIVE, nodes: 1, faultyMs: 600 }, { schemaNotTold: /A copy from|copies are whole/ }),
  ...inNodes(USERS, {
    warrantsNotCompared: /took effect in/,
    namesOwnRows: /begins with the rows of another one/,
    ownerKeptWithTable: /shows \w+ in own|wrote a row of/,
    accountsNotFollowed: /although incarnation|live queries end/,
    liveOutlivesAccount: /who may not hear of them any more|live queries end/,
    toldOfOthers: /n\d tells \w+ of/,
  }),
  // This needs a node that installs a snapshot while users are logged in to it.
  ...inNodes(LAGGING, {
    accountsOutliveSnapshot: /although incarnation|live queries end|who may not hear/,
  }),
  ...inNodes(WORKERS, {
    waitersServedTwice: /jobs were lost/,
    popsGivenUp: /jobs were lost/,
  }),
  ...inNodes({ ...LIVE, liveTtlSeconds: 3 }, { birthNotKept: /A copy from/ }).map((one) => ({
    ...one,
    name: `${one.name} in a stream`,
  })),
  ...inNodes(
    { ...QUIET, ...BUSY_TELLERS, clients: 1 },
    {
      changedRowsTaken: /accounts with/,
      changesNotValidated: /accounts with/,
    },
  ),
  ...inNodes(
    { ...TRANSACTIONS, transactionMix: 'queues' },
    { noQueueEdges: /an undetected deadlock/, strictOrder: /Unexpected error 40P01/ },
  ),
  ...inNodes(
    { ...TRANSACTIONS, transactionMix: 'families', transactors: 12, faultyMs: 1_500 },
    { planChecksOnlyItsRows: FAILED_COMMIT, trustsAbsent: FAILED_COMMIT },
  ),
  ...inNodes({ ...TRANSACTIONS, transactionMix: 'lists' }, { pipelinedRelease: FAILED_COMMIT }),
  ...inNodes({ ...TRANSACTIONS, transactionMix: 'skew' }, { readsNotValidated: /write skew/ }),
  ...inNodes(
    { ...TRANSACTIONS, transactionMix: 'advisory', transactors: 16 },
    { twoHolders: /an undetected deadlock/, planAlwaysRetried: /Livelock/ },
  ),
  ...inNodes(
    { ...TRANSACTIONS, transactionMix: 'migrations', nodes: 1, faultyMs: 300 },
    {
      stagedRecordsKept: /belongs to no table/,
      lastStagingSkipped: /Lost update|Part of a load|lists have|wrong row count/,
    },
  ),
  ...inNodes(EXPIRING, { implicitHolder: /had lost a lock/, planWithoutHolder: /had lost a lock/ }),
  ...inNodes({ ...EXPIRING, faultyMs: 9_000, outageMs: 7_000 }, { deadline5s: /has holder \d+/ }),
  ...inNodes(
    {
      ...TRANSACTIONS,
      ...MANY_SNAPSHOTS,
      transactionMix: 'lists',
      clients: 2,
      thinkMs: 10,
      transactors: 15,
      transactorThinkMs: 60,
    },
    { grantsByEffects: /clients finish/ },
  ),
  ...inNodes(
    { ...LAYERS, transactionMix: 'lists' },
    {
      writePassesMerge: LOST_ROWS,
      pointReadIgnoresLayer: LOST_ROWS,
      snapshotUsesNewestLayers: LOST_ROWS,
      layerEndsWithHolder: LOST_ROWS,
      savepointLosesSpilledRun: /lacks the reader's own|Lost update/,
    },
  ),
  ...inNodes(
    { ...LAYERS, transactionMix: 'families', transactors: 12 },
    { unmergedChildrenMissed: /an orphan/ },
  ),
  ...inNodes(LIVE_LAYERS, {
    liveStaysAttached: /A copy from|Row \d+ was/,
    liveCatchesUpEarly: /A copy from|Row \d+ was/,
  }),
  ...casesOf((seed) => failureOf(() => writeDuringMerge(seed, ONE_NODE)), {
    mergeOverwritesWrite: /CHECK DATABASE/,
    blindWritePassesMerge: /CHECK DATABASE/,
    seekWithFinalSeq: /The change log is wrong/,
  }),
  ...casesOf((seed) => failureOf(() => writeAmongRivals(seed, ONE_NODE)), {
    earlierStoredLocksLost: RIVALS_FINDING,
    writePassesStoredLock: RIVALS_FINDING,
    storedLockNotCopied: /A writer waits forever/,
    changeLogNotRead: /Lost update/,
  }),
  ...inScenario(readThroughMerge, {
    provisionalSeqShown: /The merge has changed the rows|precedes an earlier commit/,
    blocksFreedEarly: /Missing unfinished layer/,
    seqReservedAtStaging: /precedes an earlier commit/,
  }),
  ...inScenario(() => addIndexInPhase('merging', 1), { jobReadsHalfMerged: /CHECK DATABASE/ }),
  ...inScenario(() => purgeInPhase('staging', 0, INSERTS), { purgeDuringStagingMissed: /A purged user/ }),
  ...inScenario(() => restoreInPhase('merging', 2, 4), {
    reshardingOmitsLayer: /a block of a layer is left/,
  }),
  ...inScenario(() => mergeOnFullDisk(['n1'], 24), {
    mergeRefusedOnFullDisk: /the layers to end/,
    mergeExhaustsDisk: /the layers to end/,
  }),
  ...SHARD_SCHEDULES.flatMap(([params, findings]) => inNodes(params, findings)),
  ...inNodes(TRIGGERS, {
    cascadeWithoutEpoch: UNAUDITED,
    triggersSeenBeforeLock: UNAUDITED,
    answerNotCommitted: /took effect twice/,
    attemptNotUndone: /noted twice/,
  }),
  ...inNodes({ ...STALE_PLANS, shards: 1, triggerMix: 'cascades' }, { shardWithoutEpoch: UNAUDITED }),
  ...inNodes(STALE_PLANS, {
    routinesNotRebound: /in a query ran the replaced function/,
    inlinedWithoutEpoch: /in orders ran the replaced function/,
  }),
  ...inNodes(SUBSCRIBERS, {
    swapWithoutDebts: /Duplicate key/,
    outboxRowForgotten: /Lost: slot/,
    slotStartsAtCreation: /Lost or altered|Repeated/,
    trimmedTooFar: /Trimmed too far/,
    databaseMistaken: /Another database/,
  }),
  ...inNodes(
    { ...SUBSCRIBERS, nodes: 3 },
    { snapshotPinnedLate: /Different rows|Missing row|Duplicate key|Lost|Repeated/ },
  ),
  ...inNodes(
    { ...SUBSCRIBERS, usesLayers: true },
    {
      layerWithoutDebts: /Duplicate key/,
      readerPassesReservation: /Different rows|Missing row|Lost|LogReader.read/,
    },
  ),
  ...inMigrations('indexes', {
    unbuiltEntriesKept: /Wrong result|Unexpected error 23505/,
  }),
  ...inMigrations('indexes', {
    buildMissesInsert: WRONG_ENTRIES,
    buildMissesUpdate: WRONG_ENTRIES,
    batchIgnoresChanges: WRONG_ENTRIES,
  }),
  ...inMigrations('indexes', { buildMissesDelete: WRONG_ENTRIES }, [
    [1, 'load'],
    [0, 'createIndex'],
    [1, 'delete'],
    [1, 'delete'],
    'job',
  ]),
  ...inMigrations('indexes', { indexRemovalConflicts: /Unexpected error 40001/ }, [
    [0, 'createIndex'],
    'job',
    [0, 'dropIndex'],
    [1, 'snapshot'],
    [1, 'insert'],
    'job',
    [1, 'insert'],
    [1, 'commit'],
  ]),
  ...inMigrations('deferral', { deferredChecksLost: /Missing error: COMMIT.*23503/ }, [
    [0, 'begin'],
    [0, 'defer'],
    [0, 'load'],
    [0, 'load'],
    [0, 'changeTiming'],
    [0, 'changeTiming'],
    [0, 'commit'],
    [0, 'changeTiming'],
    'job',
  ]),
  ...inMigrations('keys', { pendingKeysOverlooked: /(Missing|Unexpected) error.*FOREIGN KEY/ }, [
    [0, 'addKey'],
    [1, 'dropConstraint'],
    'job',
  ]),
  ...inMigrations('sequences', { restartWithoutLock: /gives \d+ twice/ }),
  ...casesOf((seed) => runPolicySeed(seed).violation, {
    membershipsNotWatched: HIDDEN_ROW,
    setsEndTooLate: HIDDEN_ROW,
    layerKeepsSets: /which is hidden|its SELECT/,
    schemaKeepsSets: /which is hidden|its SELECT/,
    snapshotKeepsSets: /which is hidden|its SELECT/,
    allKeysReported: /got the key \d+, which is hidden/,
    filterChangeIgnored: /its SELECT/,
    restartResumes: /its SELECT/,
  }),
  ...casesOf(runSoleMemberSeed, {
    emptyCommitNotSynced: /was issued again/,
    manifestAheadOfLog: /ended itself.*missing/,
    archiveAheadOfLog: /archive|history/,
    learnerAheadOfLog: /conflicts with committed|entry \d+ differs|without the committed entry/,
  }),
  // R12: the last timestamp matters only when no process has carried the time.
  ...casesOf((seed) => runClockHistory(seed, ['restartAll']).violation, { lastStampIgnored: /Early|Late/ }),
  ...casesOf((seed) => runClockHistory(seed).violation, {
    timeNotCarried: /Early|Late/,
    sleepNotCounted: /Early|Late/,
  }),
]

function inNodes(params: Partial<NodeSimParams>, findings: Partial<Record<Bug, RegExp>>): InjectedBugCase[] {
  const options = { params: { usesLayers: false, ...params, migrators: 0, leaseHolders: 0, callers: 0 } }
  return casesOf((seed) => runNodeSeed(seed, options).violation, findings)
}

/** The scenario has no random faults, so every seed is the same. */
function inScenario(scenario: () => void, findings: Partial<Record<Bug, RegExp>>): InjectedBugCase[] {
  return casesOf(() => failureOf(scenario), findings)
}

function failureOf(scenario: () => void): string | null {
  try {
    scenario()
    return null
  } catch (error) {
    return (error as Error).message
  }
}

function inMigrations(
  theme: MigrationTheme,
  findings: Partial<Record<Bug, RegExp>>,
  schedule?: MigrationSchedule,
): InjectedBugCase[] {
  return casesOf((seed) => runMigrationSeed(seed, theme, schedule).violation, findings)
}

function casesOf(
  simulate: InjectedBugCase['simulate'],
  findings: Partial<Record<Bug, RegExp>>,
): InjectedBugCase[] {
  return Object.entries(findings).map(([name, finding]) => {
    const bug = name as Bug
    return { name, inject: () => (isRaftBug(bug) ? injectBug(bug) : injectNodeBug(bug)), simulate, finding }
  })
}
