/**
 * IndexTraining (D35): the leader's job that keeps vector indexes trained. It samples one index at a time, and asks for
 * a background build (D33) of new cells when there are none yet, or when the vectors no longer fit the old ones.
 */

import type { Session } from '../../api/execute.ts'
import type { JobPass, JobSteps, LeaderJob } from '../../api/group.ts'
import { entryValuesOf } from '../../engine/write-plans/index-entries.ts'
import { type IndexShape, shapeOf } from '../../engine/write-plans/table-shape.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { hasRoomForCells, trainableMetric, trainedCompanion } from '../../sql/ddl/vector-companions.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { rowRangeOf } from '../../sql/rows/storage-keys.ts'
import { widthOf } from '../../sql/rows/vector-codes.ts'
import { isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { dimensionsOf, isVectorMethod } from '../../sql/schema/index-keys.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { reverseIndex } from '../../sql/schema/reverse-index.ts'
import type { CellMetric, TrainedCells } from '../../sql/schema/trained-cells.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { BackgroundBuilds } from '../backfill/background-builds.ts'
import { GatewayContext } from '../gateway-context.ts'
import { drive } from '../runtime/driver.ts'
import { thrownError } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { ResumableScan, type StepReader } from '../scans/resumable-scan.ts'
import { fitOf, sampleSizeFor, train } from './training.ts'
import { VectorSample } from './vector-sample.ts'

/** The sample that gives the mean and the fit. An index with fewer vectors keeps its cells. */
const FIRST_SAMPLE = 2_000
/** An index is sampled again once the table has had changes for this share of its vectors. */
const CHANGED_SHARE = 0.1
/** It is trained again once its vectors have grown or shrunk by this factor, or their fit has changed by this share. */
const [SIZE_FACTOR, FIT_SHARE] = [2, 0.1]
/** Samples that lead to no training take at most this share of the leader's time, for each index. */
const TIME_SHARE = 0.02
/** For trainings whose builds are canceled. Each also uses up versions of the table. */
const BACKOFF: Backoff = { initialMs: 2_000, maxMs: 3_600_000 }
/** A snapshot serves at most this many rows. */
const PART_ROWS = 200_000

const tablesWith = reverseIndex(isTable, ({ indexes }) =>
  indexes.some(({ declaredMethod }) => isVectorMethod(declaredMethod)) ? ['vectors'] : [],
)

/** What this leader knows of an index since it has got its current cells. */
interface Progress {
  /** The table's change counter when it was last found to need no training. */
  changes: number
  /** Its vectors when they were last counted. */
  vectors: number
  attempts: number
  nextMs: number
}

interface Subject {
  readonly table: TableDefinition
  readonly index: IndexShape
  readonly metric: CellMetric
  readonly cells: TrainedCells | undefined
}

export class IndexTraining implements LeaderJob {
  readonly name = 'vector_training'
  readonly intervalMs = 1_000
  readonly #deps: ReadDeps
  readonly #builds: BackgroundBuilds
  #progress = new Map<string, Progress>()
  /** Closing it ends the work at its next step. */
  #session: Session | null = null

  constructor(deps: ReadDeps, builds: BackgroundBuilds) {
    this.#deps = deps
    this.#builds = builds
  }

  *run(pass: JobPass): JobSteps {
    const { state } = this.#deps.host.group
    const known = this.#progress
    this.#progress = new Map()
    const subjects = [...tablesWith(state.tables.definitions, 'vectors')]
      .flatMap(subjectsOf)
      .map((subject) => {
        const { table, index, cells } = subject
        const { vectors = 0, changes = 0 } = cells?.training ?? {}
        const key = [table.id, index.definition.id, vectors, changes].join()
        const progress = known.get(key) ?? { changes, vectors, attempts: 0, nextMs: 0 }
        this.#progress.set(key, progress)
        return { subject, progress }
      })
    for (const { subject, progress } of subjects)
      if (this.#isDue(subject, progress))
        yield* pass.wait<void>((done) => this.#start(subject, progress, done))
  }

  stop(): void {
    if (this.#session !== null) this.#session.closed = true
  }

  #isDue({ table, cells }: Subject, { changes, vectors, attempts, nextMs }: Progress): boolean {
    const { group, clock } = this.#deps.host
    const { tables } = group.state
    const rows = tables.rowsOf(table.id)
    if (tables.definitions.tableById(table.id) !== table || isBeingChanged(table)) return false
    if (rows < (cells === undefined ? limits.sqlTrainedVectors : FIRST_SAMPLE)) return false
    if (clock.monotonicMs() < nextMs || this.#builds.isWaiting(table.id)) return false
    const isAsked = nextMs === 0 && (cells === undefined || cells.training.vectors === 0)
    // The rows are no measure, because few of them may have vectors.
    const enough =
      cells === undefined
        ? limits.sqlTrainedVectors - vectors
        : CHANGED_SHARE * Math.max(FIRST_SAMPLE, vectors)
    const hasChanged = Math.abs(tables.changesOf(table.id) - changes) >= enough
    return (isAsked || hasChanged || attempts > 0) && hasRoomForCells(tables.definitions, table, cells)
  }

  #start(subject: Subject, progress: Progress, done: () => void): void {
    const { group, clock, scheduler, onBug } = this.#deps.host
    const { table, index } = subject
    const own = group.ownReadOptions('stale')
    const options = { ...own, deadlineMs: Number.POSITIVE_INFINITY }
    const caller = { options, worked: () => {}, actor: { owner: '' } }
    const [beganMs, changes] = [clock.monotonicMs(), group.state.tables.changesOf(table.id)]
    const end = (isSettled: boolean): void => {
      const nowMs = clock.monotonicMs()
      progress.nextMs =
        nowMs + (isSettled ? (nowMs - beganMs) / TIME_SHARE : backoffMs(BACKOFF, progress.attempts))
      progress.attempts = isSettled ? 0 : progress.attempts + 1
      progress.changes = changes
      done()
    }
    const request = (cells: TrainedCells | null): void => {
      if (cells !== null)
        this.#builds.request(table.id, `cells of ${index.definition.id}`, (current) =>
          trainedCompanion(current, table, index.definition.id, cells),
        )
      end(cells === null)
    }
    this.#session = own.session
    drive(
      scheduler,
      newCells({ ...this.#deps, caller, view: (stored) => stored }, subject, changes, progress),
      request,
      (thrown) => {
        if (thrownError(thrown) === undefined) onBug(thrown as Error)
        end(false)
      },
    )
  }
}

function subjectsOf(table: TableDefinition): Subject[] {
  return shapeOf(table).gins.flatMap((index) => {
    const metric = trainableMetric(table, index.definition)
    const cells = table.indexes.find(({ companionOf }) => companionOf === index.definition.id)?.cells
    return metric === undefined ? [] : { table, index, metric, cells }
  })
}

/** Returns null if the index needs no training. */
function* newCells(
  reader: StepReader,
  subject: Subject,
  changes: number,
  progress: Progress,
): Pauses<TrainedCells | null> {
  const { host, reads, caller } = reader
  const { index, cells } = subject
  const slice = (): Slice => host.scheduler.currentSlice
  const width = widthOf(dimensionsOf(index.types[0] as SqlType) ?? 0)
  const memory = reads.memory.open(caller.options.principal)
  function* sampleOf(mean: Float32Array, capacity: number): Pauses<VectorSample> {
    // The rest is for the centroids while they are computed.
    memory.take(1.5 * capacity * width, 'The training of a vector index')
    const sample = new VectorSample(subject.metric, mean, capacity, new SeededRandom(changes))
    yield* fill(sample, reader, subject)
    return sample
  }
  try {
    const first = yield* sampleOf(cells?.mean ?? new Float32Array(width), FIRST_SAMPLE)
    progress.vectors = first.vectors
    if (first.vectors < (cells === undefined ? limits.sqlTrainedVectors : FIRST_SAMPLE)) return null
    if (cells !== undefined) {
      const { vectors, fit, sampleFit } = cells.training
      const isSameSize = first.vectors < SIZE_FACTOR * vectors && SIZE_FACTOR * first.vectors > vectors
      const fitNow = yield* reads.inSlices(caller, fitOf(cells, first, 0, first.size, slice))
      // The table has any mixture of the two kinds of vectors whose fits were measured.
      const isSameFit = fitNow >= (1 - FIT_SHARE) * fit && fitNow <= (1 + FIT_SHARE) * sampleFit
      if (isSameSize && isSameFit) return null
    }
    const sample = yield* sampleOf(first.ownMean(), sampleSizeFor(first.vectors, width))
    return sample.size < FIRST_SAMPLE ? null : yield* reads.inSlices(caller, train(sample, changes, slice))
  } finally {
    memory.release()
  }
}

function* fill(sample: VectorSample, reader: StepReader, { table, index }: Subject): Pauses {
  const { host } = reader
  const scan = new ResumableScan(reader, rowRangeOf(table))
  const context = new GatewayContext(host, 'root')
  const row = new StoredRow(context.meter)
  for (let rows = 0; !scan.isEnded;)
    yield* scan.read(context, (record) => {
      context.beginRow()
      const [vector] = entryValuesOf(index, row.read(table, record), context.meter) ?? []
      if (vector instanceof Float32Array && sample.offer(vector)) host.scheduler.currentSlice.weigh?.(8_192)
      return ++rows % PART_ROWS > 0
    })
}
