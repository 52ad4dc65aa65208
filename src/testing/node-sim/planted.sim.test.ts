/** Planted mistakes are found by the simulation of whole nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { type Mistake as CoreMistake, isCoreMistake, plant } from '../core-sim/planted.ts'
import { type NodeSimParams, WITHOUT_LEVELS, WITHOUT_WATCHERS } from './params.ts'
import { type NodeMistake, plantNodeMistake } from './planted.ts'
import { runNodeSeed } from './simulation.ts'

/**
 * A mistake, the seeds that are tried first, and what the report of its discovery says. What a seed does changes with
 * every change of the product's timing: where these find nothing, the others do.
 */
type Planted = readonly (readonly [NodeMistake | CoreMistake, readonly number[], RegExp])[]
const ALL_SEEDS = Array.from({ length: 200 }, (_, i) => i + 1)

const planted: Planted = [
  ['readWithoutRound', [1], /without a majority|Order on a connection|Not linearizable|Stale reads/],
  ['expiresUnconditionally', [44, 10, 16], /Not linearizable/],
  ['duplicatesExecuted', [33, 16, 20, 23], /Not linearizable|executed twice|Order on a connection/],
  ['readsOvertaken', [6], /Order on a connection/],
  ['acknowledgedBeforeSync', [5], /damaged|lost|missing|committed entry/],
]

/** Mistakes that only the clients can find which copy the keyspace or repeat their writes. */
const plantedForWatchers: Planted = [
  ['idempotencyKeysNotKept', [2], /Write \d+ of once0 found revision|wrote different rows/],
  ['pinsForgetOverwritten', [1], /Two histories/],
  ['watchSkipsRest', [15], /Two histories|comes after/],
]

const plantedForLevels: Planted = [['levelNotAsked', [7, 11], /is at engine level \d+, n\d knows 1/]]

const plantedForScripts: Planted = [
  ['scriptsNotInState', [3, 2, 1], /does not know script|lacks a script|wrote different rows/],
]

/** Mistakes that want records which are not in memory. */
const plantedForMisses: Planted = [
  [
    'scriptsIgnoreMisses',
    [7, 23, 32],
    /Not linearizable|different engine states|wrote different rows|attempt to concatenate .* \(a boolean/,
  ],
]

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

/** Mistakes of collections. */
const plantedForCollections: Planted = [
  ['countOffAfterSplit', [1, 2, 3], /Not linearizable|Collections: /],
  ['rankOffAfterSplit', [1, 2, 3], /Not linearizable|Collections: /],
  ['drawsDifferAfterMiss', [1, 2, 3], /wrote different rows|Not linearizable/],
  ['rowsLeftBehind', [1, 2, 3], /belong to no key/],
]

/** Found by what every seed may draw, without the clients of collections. */
const plantedForAll: Planted = [
  ['tornTailTaken', [126], /[Dd]amaged|Cannot read/],
  [
    'shorterAppendTruncates',
    [44],
    /which its leader n\d has|committed entry \d+: voters|acknowledged data was lost/,
  ],
  ['learnersCommit', [7, 14, 28], /committed entry \d+: voters/],
  ['readAcksKept', [25, 28, 4], /Answered without a majority/],
]

/** Mistakes of backups and restores, which are cheap to look for without most other clients. */
const plantedForBackups: Planted = [
  ['memtableLeftOut', [1, 2, 3], /gave a backup of entry \d+; \d+ was committed before/],
  ['tablesOfOthersRemoved', [1, 3, 9], /gets no new cluster: .*the file is missing/],
  ['revisionNotRaised', [1, 2, 3], /is at revision \d+, the old cluster at/],
  ['replayStopsShort', [7, 9, 10], /which began behind entry \d+, (has|lacks)/],
  ['unfinishedNotTold', [10, 14, 17], /begins behind entry|ended itself without a reason/],
]
const BACKUPS: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  faultyMs: 1_200,
  clients: 3,
  backupMs: 150,
  backupsKept: 2,
  backupEveryMs: 400,
}

/** Mistakes of clients that wait, which lose jobs. */
const plantedForWorkers: Planted = [
  ['waitersServedTwice', [9, 7, 12], /jobs were lost/],
  ['popsGivenUp', [12], /jobs were lost/],
]
const WORKERS: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  engineLevel: ENGINE_LEVEL,
  faultyMs: 1_200,
  clients: 1,
  workers: 5,
}

function plantAny(mistake: NodeMistake | CoreMistake): () => void {
  return isCoreMistake(mistake) ? plant(mistake) : plantNodeMistake(mistake)
}

function tryAll(mistakes: Planted, params: Partial<NodeSimParams>): void {
  for (const [mistake, seeds, finding] of mistakes) tryOne(mistake, seeds, finding, params)
}

/** Mistakes of live queries, which their copies find. */
const plantedForLive: Planted = [
  ['memberTooLate', [2, 8, 14], /A copy from|Row \d+ was/],
  ['changesToldAgain', [75], /is told behind/],
  ['oldImageNotJudged', [1, 2, 3], /A copy from|Row \d+ was/],
  ['birthNotKept', [1, 2, 3], /A copy from/],
  ['floorNotAsked', [6], /A copy from/],
  ['oldestLost', [1, 2, 3], /A copy from|Row \d+ was/],
  ['schemaNotTold', [2, 26], /A copy from|copies are whole/],
]
const LIVE: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  engineLevel: ENGINE_LEVEL,
  mirrors: 6,
  clients: 1,
  liveTtlSeconds: 0,
}

/** Mistakes of accounts and of rows that have owners, which their users find. */
const plantedForPeople: Planted = [
  ['warrantsNotCompared', [8], /took effect in/],
  ['namesOwnRows', [1, 2, 3], /begins with the rows of another one/],
  ['ownerKeptWithTable', [1, 2, 3], /shows \w+ in own|wrote a row of/],
  ['accountsNotFollowed', [1, 2, 3], /although incarnation|live queries end/],
  ['liveOutlivesAccount', [1, 2, 3], /who may not hear of them any more|live queries end/],
  ['toldOfOthers', [1, 2, 3], /n\d tells \w+ of/],
]
const PEOPLE: Partial<NodeSimParams> = {
  ...WITHOUT_WATCHERS,
  engineLevel: ENGINE_LEVEL,
  people: 3,
  clients: 1,
}

/** Found where a node gets the state of another while people are logged in at it. */
const plantedForSnapshots: Planted = [
  ['accountsOutliveSnapshot', [9], /although incarnation|live queries end|who may not hear/],
]
const LAGGING: Partial<NodeSimParams> = {
  ...PEOPLE,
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

function tryOne(
  mistake: NodeMistake | CoreMistake,
  seeds: readonly number[],
  finding: RegExp,
  params: Partial<NodeSimParams>,
): void {
  test(`the planted mistake ${mistake} is found`, () => {
    const undo = plantAny(mistake)
    try {
      const options = { params: { ...params, migrators: 0, leaseHolders: 0 } }
      let found: string | null = null
      for (const seed of [...seeds, ...ALL_SEEDS]) found ??= runNodeSeed(seed, options).violation
      assert.match(found ?? 'no violation', finding)
    } finally {
      undo()
    }
  })
}

tryAll(planted, WITHOUT_WATCHERS)
tryAll(plantedForWatchers, WITHOUT_LEVELS)
tryAll(plantedForLevels, { tellers: 0, workers: 0 })
tryAll(plantedForScripts, { workers: 0 })
tryAll(plantedForMisses, LITTLE_MEMORY)
tryAll(plantedForCollections, { collectors: 2, tellers: 0, workers: 0 })
tryAll(plantedForAll, { collectors: 0, tellers: 0, people: 0, workers: 0 })
tryAll(plantedForBackups, BACKUPS)
tryAll(plantedForLive, LIVE)
tryAll(plantedForPeople, PEOPLE)
tryAll(plantedForSnapshots, LAGGING)
tryAll(plantedForWorkers, WORKERS)
// Of a stream, too, whoever was away hears of deletions.
tryOne('birthNotKept', [1], /A copy from/, { ...LIVE, liveTtlSeconds: 3 })
