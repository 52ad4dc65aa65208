/**
 * Metric families: each is a row of the metrics table, with a function that reads its values on a scrape. No values are
 * stored here; each lives where it is counted.
 */
import type { NodeMetrics, NodeStatus } from '../../../api/execute.ts'
import type { Histogram } from '../../../lib/histogram.ts'
import type { FrontendContext } from '../../context.ts'

/** The inputs of one scrape, each collected once. */
export interface Scrape {
  readonly frontend: FrontendContext
  readonly status: NodeStatus
  readonly measured: NodeMetrics
  /** The process's open file descriptors, or null if the system does not report them. */
  readonly openFiles: number | null
}

/** Label values in the order of the family's label names, and the value. NaN means that it is absent. */
export type MetricSample = readonly [labels: readonly string[], value: number]
export type HistogramSample = readonly [labels: readonly string[], histogram: Histogram]

interface FamilyBase {
  /** As in the text format: counters end in _total. */
  readonly name: string
  readonly help: string
  readonly labels: readonly string[]
}

export interface ValueFamily extends FamilyBase {
  readonly type: 'counter' | 'gauge'
  readonly samples: (scrape: Scrape) => Iterable<MetricSample>
}

export interface HistogramFamily extends FamilyBase {
  readonly type: 'histogram'
  readonly samples: (scrape: Scrape) => Iterable<HistogramSample>
}

export type MetricFamily = ValueFamily | HistogramFamily

type Read = (scrape: Scrape) => number
type ReadAll = (scrape: Scrape) => Iterable<MetricSample>

export function counter(name: string, help: string, read: Read): MetricFamily {
  return { type: 'counter', name, help, labels: [], samples: (scrape) => [[[], read(scrape)]] }
}

export function gauge(name: string, help: string, read: Read): MetricFamily {
  return { type: 'gauge', name, help, labels: [], samples: (scrape) => [[[], read(scrape)]] }
}

export function counters(
  name: string,
  help: string,
  labels: readonly string[],
  samples: ReadAll,
): MetricFamily {
  return { type: 'counter', name, help, labels, samples }
}

export function gauges(
  name: string,
  help: string,
  labels: readonly string[],
  samples: ReadAll,
): MetricFamily {
  return { type: 'gauge', name, help, labels, samples }
}

export function histograms(
  name: string,
  help: string,
  labels: readonly string[],
  samples: (scrape: Scrape) => Iterable<HistogramSample>,
): MetricFamily {
  return { type: 'histogram', name, help, labels, samples }
}

/** Reads a named counter from NodeStatus.counters. It is 0 before bootstrap. */
export function counted(name: string): Read {
  return ({ status }) => status.counters[name] ?? 0
}

/** The databases that hold keys, plus database 0. */
export function databases({ keyspace }: NodeStatus): NodeStatus['keyspace'] {
  const first = keyspace.some(({ database }) => database === 0) ? [] : [{ database: 0, keys: 0, expires: 0 }]
  return [...first, ...keyspace]
}

/** 1 or 0. */
export function flag(isTrue: boolean): number {
  return isTrue ? 1 : 0
}
